package io.millrace.proxy.feature.gtm;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.gtm.model.OverrideTarget;
import io.millrace.gtm.model.TrafficOverride;
import io.millrace.proxy.config.OverrideScope;
import io.millrace.proxy.control.decision.Decision;
import io.millrace.proxy.control.report.Words;
import java.time.Instant;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** An address that is forced online or offline, or a pinned policy. */
@NullMarked
public record GtmOverrideReport(
        @JsonPropertyDescription("What it applies to, in words")
        String target,

        @JsonPropertyDescription("Missing for a pin, or for an address in all pools") @Nullable
        String pool,

        @JsonPropertyDescription("Missing for a pin, or for a whole pool") @Nullable
        String address,

        @JsonPropertyDescription("Missing unless it is a pin") @Nullable
        String service,

        @JsonPropertyDescription("Missing unless one policy of the service is pinned") @Nullable
        String policy,

        TrafficOverride.Setting state,

        @JsonPropertyDescription("Who set the override") String by,

        @JsonPropertyDescription("Address from which it was set")
        String from,

        String reason,
        Instant at,

        @JsonPropertyDescription("Expiry time; missing if it never expires") @Nullable
        Instant until,

        @JsonPropertyDescription("Missing except in /gtm/overrides") @Nullable
        OverrideScope scope,

        @JsonPropertyDescription("The node that took the call; missing except in /gtm/overrides") @Nullable
        String node) {

    static GtmOverrideReport of(TrafficOverride override) {
        return of(override, null);
    }

    public static GtmOverrideReport of(TrafficOverride override, @Nullable Decision decision) {
        OverrideTarget target = override.target();
        return new GtmOverrideReport(
                target.toString(),
                target instanceof OverrideTarget.Addresses addresses ? addresses.pool() : null,
                target instanceof OverrideTarget.Addresses addresses ? addresses.address() : null,
                target instanceof OverrideTarget.Policies policies ? policies.service() : null,
                target instanceof OverrideTarget.Policies policies ? policies.policy() : null,
                override.setting(),
                override.origin().by(),
                override.origin().from(),
                override.origin().reason(),
                override.origin().at(),
                override.until(),
                decision == null ? null : decision.scope(),
                decision == null ? null : decision.node());
    }

    static @Nullable GtmOverrideReport ofNullable(@Nullable TrafficOverride override) {
        return override == null ? null : of(override);
    }

    /** The setting, who made it and why. */
    public String describe() {
        return (service != null ? "pinned to " : "forced ")
                + Words.word(state)
                + Words.whoAndWhy(until, by, reason)
                + Words.where(scope, node);
    }
}
