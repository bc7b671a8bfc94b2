package io.millrace.proxy.feature.cache;

import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.policy.PolicyConfig;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What decides, besides its {@link RouteIds ID}, whether a route can use stored responses. */
@NullMarked
record CachedRoute(String label, Set<String> pools, List<String> rewrites, boolean authenticates) {

    static CachedRoute of(ListenerConfig listener, RouteConfig route) {
        List<PolicyConfig> policies = Stream.concat(
                        route.policies().inheritedFrom(listener.policies()).values().stream(),
                        route.policies().all().stream())
                .filter(policy -> !policy.isOff())
                .toList();
        return new CachedRoute(
                "listener " + listener.name() + ", route " + route.label(),
                route.pool() == null ? route.policies().pools() : Set.of(route.pool()),
                policies.stream()
                        .map(PolicyConfig::describe)
                        .filter(line -> line.startsWith("rewrite"))
                        .toList(),
                policies.stream().anyMatch(policy -> policy.protection() == PolicyConfig.Protection.AUTHENTICATION));
    }

    /** Whether it finds the responses of a pool, and {@code next}, the route with its ID after a reload, would not. */
    boolean loses(String pool, @Nullable CachedRoute next) {
        return pools.contains(pool) && (next == null || !next.pools.contains(pool) || !next.rewrites.equals(rewrites));
    }
}
