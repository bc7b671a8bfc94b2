package io.millrace.proxy.feature.gtm;

import io.millrace.gtm.answer.AnswerTable;
import io.millrace.gtm.answer.Conditions;
import io.millrace.gtm.answer.PolicyStatus;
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
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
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
            OverrideTarget target,
            TrafficOverride.Setting setting,
            Origin origin,
            @Nullable String expires,
            @Nullable Boolean force)
            throws Problem {
        Duration lasting = Steering.lastingOrNull(expires);
        Instant until = lasting == null ? null : origin.at().plus(lasting);
        TrafficOverride override = new TrafficOverride(target, setting, origin, until);
        Steering.refuseToEmpty(force, () -> emptiedBy(target, override));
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

    CompletableFuture<Delivery> clear(OverrideTarget target, Origin origin, @Nullable Boolean force) throws Problem {
        if (decisions.trafficOverrides().decision(target) == null) {
            String hint = manager.status().overrides().stream()
                    .map(TrafficOverride::target)
                    .filter(other -> overlap(target, other))
                    .findFirst()
                    .map(other -> " (there is one of " + other + ")")
                    .orElse("");
            throw new Problem(HttpResponseStatus.CONFLICT, "there is no override of " + target + hint);
        }
        Steering.refuseToEmpty(force, () -> emptiedBy(target, null));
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

    /** One line for each policy that would lose its last available pool; {@code override} is null to clear one. */
    private List<String> emptiedBy(OverrideTarget target, @Nullable TrafficOverride override) {
        AnswerTable table = manager.status().table();
        Conditions now = table.conditions();
        Map<OverrideTarget, TrafficOverride> overrides = new HashMap<>(now.overrides());
        overrides.compute(target, (_, _) -> override);
        List<PolicyStatus> before = table.policies();
        List<PolicyStatus> after =
                table.with(new Conditions(now.health(), overrides, now.holds())).policies();
        return IntStream.range(0, before.size())
                .filter(i -> serves(before.get(i)) && !serves(after.get(i)))
                .mapToObj(i -> before.get(i).id())
                .map(id -> "policy " + id.policy() + " of " + id.service() + " would have no available address pool")
                .toList();
    }

    private static boolean serves(PolicyStatus policy) {
        return policy.available(policy.role());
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
