package io.millrace.proxy.traffic.policy;

import io.millrace.proxy.backend.pool.PoolRef;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.policy.MatchConfig;
import io.millrace.proxy.config.policy.Policies;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What a policy may use while it is compiled.
 *
 * @param listener the listener's name
 * @param listenerPolicies those of the listener itself
 * @param route null for a listener's shared policy, and for requests that match no route
 * @param pools finds the pools that the policy names
 * @param parts the running parts of the node's features
 */
@NullMarked
public record PolicyContext(
        String listener,
        Policies listenerPolicies,
        @Nullable RouteConfig route,
        PolicyScope scope,
        Function<String, PoolRef> pools,
        List<?> parts,
        FilePresence files) {

    /** The part of the feature that the policy belongs to. It has prepared the same configuration. */
    public <T> T part(Class<T> type) {
        return parts.stream()
                .filter(type::isInstance)
                .map(type::cast)
                .findFirst()
                .orElseThrow();
    }

    public PoolRef pool(String name) {
        return pools.apply(name);
    }

    /** What the route matches; every request if there is no route. */
    public MatchConfig match() {
        return route == null ? MatchConfig.of(null, null) : route.match();
    }

    /** Equal for the same listener or route in the next configuration. It tells apart routes that share a scope. */
    public Object owner() {
        return route == null ? listener : Objects.requireNonNullElse(route.name(), route.match());
    }
}
