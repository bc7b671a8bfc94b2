package io.millrace.proxy.node.metrics;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.stats.tally.Tally;
import io.millrace.proxy.traffic.policy.PolicyCounter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;

/**
 * What has come of all that took each route. Those of the next configuration take over the tallies of routes that stay.
 *
 * <p>Threading: immutable. Limits: as many as there are routes in the configuration, and one for each listener: none is a client's making.
 */
public record RouteTallies(Map<String, Map<String, Tally>> byListener) {

    public static final RouteTallies NONE = new RouteTallies(Map.of());

    /** Of the route without host and path, and of what has no route. */
    public static final String ANY = "*";

    public static final String UNROUTED = "-";

    /** @param route empty for the policies of the listener */
    public record PolicyCounters(String listener, String route, List<PolicyCounter> counters) {}

    public RouteTallies next(Config config) {
        Map<String, Map<String, Tally>> next = new LinkedHashMap<>();
        for (ListenerConfig listener : config.listeners()) {
            Map<String, Tally> known = byListener.getOrDefault(listener.name(), Map.of());
            Map<String, Tally> own = new LinkedHashMap<>(2 * listener.routes().size());
            Function<String, Tally> keep = route -> Objects.requireNonNullElseGet(known.get(route), Tally::new);
            listener.routes().forEach(route -> own.computeIfAbsent(route.label(), keep));
            if (listener.pool() != null && listener.protocol() != Protocol.UDP) {
                own.computeIfAbsent(ANY, keep);
            }
            if (listener.protocol().speaksHttp()) {
                own.computeIfAbsent(UNROUTED, keep);
            }
            next.put(listener.name(), own);
        }
        return new RouteTallies(next);
    }

    public Tally of(ListenerConfig listener, String route) {
        return ofOrNull(listener.name(), route);
    }

    public Tally ofOrNull(String listener, String route) {
        return byListener.getOrDefault(listener, Map.of()).get(route);
    }

    /** Of a listener whose connections all go one way. */
    public Tally ofAll(ListenerConfig listener) {
        return of(listener, ANY);
    }

    /** Of requests that no route is for. */
    public Tally ofUnrouted(ListenerConfig listener) {
        return of(listener, UNROUTED);
    }
}
