package io.millrace.proxy.traffic.guard;

import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.policy.Policies;
import io.millrace.proxy.config.policy.PolicyConfig;
import io.millrace.proxy.config.policy.PolicyConfig.Protection;
import io.millrace.proxy.config.policy.PolicyKey;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Which guards of a protected route hold for a request that another route takes, judged by policies and actions. */
@NullMarked
final class GuardExemptions {

    private GuardExemptions() {}

    /** Whether both routes have a pool or directory in common. */
    static boolean shareBackends(RouteConfig one, RouteConfig other) {
        return !Collections.disjoint(one.action().sources(), other.action().sources());
    }

    /**
     * For a route that wins over the protected one: the guards for which it has neither a replacement nor {@code off}.
     * Authentication or an allow list replaces any guard, since such a route is meant for insiders.
     */
    static Map<PolicyKey<?, ?>, PolicyConfig> inOverlap(RouteConfig taker, RouteConfig guarded) {
        Policies own = taker.policies();
        boolean forInsiders = own.all().stream()
                .map(PolicyConfig::protection)
                .anyMatch(kind -> kind == Protection.AUTHENTICATION || kind == Protection.ALLOW);
        // A route that only refuses does not show what it protects, so any backend or directory counts.
        boolean onlyRefuses = guarded.action().protects();
        if (forInsiders || taker.action().sources().isEmpty() || !(onlyRefuses || shareBackends(taker, guarded))) {
            return new HashMap<>();
        }
        Map<PolicyKey<?, ?>, PolicyConfig> guards =
                new HashMap<>(guarded.policies().byType());
        guards.entrySet()
                .removeIf(guard -> !guard.getValue().protects() || replaces(own, guard.getKey(), guard.getValue()));
        return guards;
    }

    private static boolean replaces(Policies own, PolicyKey<?, ?> type, PolicyConfig guard) {
        if (type.phase() == PolicyKey.Phase.ACTION) {
            // An action has no off of its own.
            return own.byType().entrySet().stream()
                    .anyMatch(policy -> policy.getValue().isOff()
                            && policy.getKey().key().name().equals("access"));
        }
        PolicyConfig like = own.byType().get(type);
        return like != null && (like.isOff() || like.equals(guard) || guard.protection() == Protection.RATE_LIMIT);
    }

    /**
     * For a route that gets a request only because of its spelling: every guard that it lacks, the listener's included.
     * Nobody chose that route for the request, so its {@code off} and its other guards do not count.
     */
    static Map<PolicyKey<?, ?>, PolicyConfig> inOtherSpelling(
            RouteConfig taker, RouteConfig guarded, Policies listener) {
        if (taker.action().sources().isEmpty()) {
            return new HashMap<>();
        }
        Map<PolicyKey<?, ?>, PolicyConfig> guards =
                new HashMap<>(guarded.policies().inheritedFrom(listener));
        guards.entrySet()
                .removeIf(guard ->
                        !guard.getValue().protects() || !taker.policies().overrides(guard.getKey()));
        Set<Object> passed = taker.checks(listener);
        guarded.policies().byType().forEach((type, guard) -> {
            if (guard.protects()
                    && !passed.contains(guard.check(guarded.match()))
                    && (guard.protection() == Protection.RATE_LIMIT
                            || !guard.equals(taker.policies().byType().get(type)))) {
                guards.put(type, guard);
            }
        });
        return guards;
    }
}
