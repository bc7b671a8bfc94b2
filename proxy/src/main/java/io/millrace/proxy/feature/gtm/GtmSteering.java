package io.millrace.proxy.feature.gtm;

import io.millrace.gtm.manager.TrafficManager;
import io.millrace.gtm.model.OverrideTarget;
import io.millrace.gtm.model.TrafficOverride;
import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.proxy.config.OverrideScope;
import io.millrace.proxy.control.admin.Problem;
import io.millrace.proxy.control.admin.Scoped;
import io.millrace.proxy.control.admin.Steering;
import io.millrace.proxy.control.decision.Delivery;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Applies every operator change to the traffic manager, and logs what changed, who did it, from where and why. */
@NullMarked
final class GtmSteering {

    private static final Logger LOG = LoggerFactory.getLogger(GtmSteering.class);

    private final TrafficManager manager;
    private final GtmDecisions decisions;
    private final @Nullable OverrideScope scope;

    /** {@code scope} is null for the node's default. */
    GtmSteering(TrafficManager manager, GtmDecisions decisions, @Nullable OverrideScope scope) {
        this.decisions = decisions;
        this.scope = scope;
        this.manager = manager;
    }

    /** @param expires a duration such as 30m; null for never */
    CompletableFuture<Delivery> set(
            OverrideTarget target, TrafficOverride.Setting setting, Origin origin, @Nullable String expires)
            throws Problem {
        Duration lasting = Steering.lastingOrNull(expires);
        Instant until = lasting == null ? null : origin.at().plus(lasting);
        TrafficOverride override = new TrafficOverride(target, setting, origin, until);
        CompletableFuture<Delivery> delivery =
                Scoped.make(() -> decisions.trafficOverrides().set(override, scope));
        LOG.info(
                "admin: {} is {} {}{}, by {}",
                target,
                target instanceof OverrideTarget.Addresses ? "forced" : "pinned to",
                setting,
                until == null ? "" : ", until " + until,
                origin);
        return delivery;
    }

    CompletableFuture<Delivery> clear(OverrideTarget target, Origin origin) throws Problem {
        if (decisions.trafficOverrides().decision(target) == null) {
            String hint = manager.status().overrides().stream()
                    .map(TrafficOverride::target)
                    .filter(other -> overlap(target, other))
                    .findFirst()
                    .map(other -> " (there is one of " + other + ")")
                    .orElse("");
            throw new Problem(HttpResponseStatus.CONFLICT, "there is no override of " + target + hint);
        }
        CompletableFuture<Delivery> delivery =
                Scoped.make(() -> decisions.trafficOverrides().clear(target, origin, scope));
        LOG.info("admin: {} is as configured, by {}", target, origin);
        return delivery;
    }

    CompletableFuture<Delivery> failBack(OverrideTarget.Policies target, Origin origin) throws Problem {
        CompletableFuture<Delivery> delivery =
                Scoped.make(() -> decisions.trafficHolds().failBack(target, origin, scope));
        LOG.info("admin: failback of {}, by {}", target, origin);
        return delivery;
    }

    private static boolean overlap(OverrideTarget one, OverrideTarget other) {
        if (one instanceof OverrideTarget.Addresses a && other instanceof OverrideTarget.Addresses b) {
            return (a.pool() != null
                            && Objects.equals(a.pool(), b.pool())
                            && (a.address() == null || b.address() == null))
                    || (a.address() != null && Objects.equals(a.address(), b.address()));
        }
        return one instanceof OverrideTarget.Policies a
                && other instanceof OverrideTarget.Policies b
                && a.service().equals(b.service());
    }
}
