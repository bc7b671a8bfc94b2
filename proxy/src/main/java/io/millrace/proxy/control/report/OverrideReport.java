package io.millrace.proxy.control.report;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.pool.AdminOverride;
import io.millrace.proxy.config.OverrideScope;
import io.millrace.proxy.control.decision.PoolOverrides;
import java.time.Instant;

/** What an operator said at run time, above the configuration. */
public record OverrideReport(
        @JsonPropertyDescription("Missing for all pools") String pool,

        String zone,

        @JsonPropertyDescription("Missing for a whole zone") String endpoint,

        @JsonPropertyDescription("Missing for a weight override")
        AdminState state,

        @JsonPropertyDescription("Missing for a state override")
        Integer weight,

        @JsonPropertyDescription("Who set the override") String by,

        @JsonPropertyDescription("Address from which it was set")
        String from,

        String reason,
        Instant at,

        @JsonPropertyDescription("Expiry time; missing if it never expires")
        Instant until,

        OverrideScope scope,

        @JsonPropertyDescription("The node that took the call")
        String node) {

    /** @param scope that of the override, with the zone in which its endpoint is now */
    public static OverrideReport of(PoolOverrides.Active active, AdminOverride.Scope scope) {
        AdminOverride override = active.override();
        int slash = scope.member() == null ? 0 : scope.member().indexOf('/');
        return new OverrideReport(
                scope.pool(),
                scope.member() == null ? scope.zone() : scope.member().substring(0, slash),
                scope.member() == null ? null : scope.member().substring(slash + 1),
                override.state(),
                override.weight(),
                override.origin().by(),
                override.origin().from(),
                override.origin().reason(),
                override.origin().at(),
                override.untilOrNull(),
                active.decision().scope(),
                active.decision().node());
    }
}
