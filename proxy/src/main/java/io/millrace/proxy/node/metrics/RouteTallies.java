package io.millrace.proxy.node.metrics;

import io.millrace.healthcheck.ListDiff;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.stats.tally.Tally;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * What has come of all that took each route. An update keeps the tallies of routes that stay.
 *
 * <p>Threading: any thread. Limits: as many as there are routes in the configuration, and one for each listener: none is a client's making.
 */
public final class RouteTallies {

    /** Of the route without host and path, and of what has no route. */
    public static final String ANY = "*";

    public static final String UNROUTED = "-";

    private final Map<String, OfListener> listeners = new LinkedHashMap<>();

    private record Shared(Tally tally, int routes) {}

    private static final class OfListener {
        final Map<String, Shared> byLabel = new LinkedHashMap<>();
        List<RouteConfig> routes = List.of();
        String withoutRoute;

        void update(ListenerConfig listener) {
            ListDiff diff = ListDiff.byIdentity(routes, listener.routes());
            List<RouteConfig> removed = diff.removed(routes);
            String before = withoutRoute;
            routes = listener.routes();
            withoutRoute = listener.protocol().speaksHttp()
                    ? UNROUTED
                    : listener.pool() != null && listener.protocol() != Protocol.UDP ? ANY : null;
            diff.added(routes).forEach(route -> count(route.label(), 1));
            count(withoutRoute, 1);
            removed.forEach(route -> count(route.label(), -1));
            count(before, -1);
        }

        private void count(String label, int change) {
            if (label != null) {
                byLabel.compute(
                        label,
                        (unused, known) -> known == null
                                ? new Shared(new Tally(), change)
                                : known.routes() + change == 0
                                        ? null
                                        : new Shared(known.tally(), known.routes() + change));
            }
        }
    }

    public synchronized void update(Config config) {
        listeners
                .keySet()
                .retainAll(config.listeners().stream().map(ListenerConfig::name).collect(Collectors.toSet()));
        config.listeners()
                .forEach(each -> listeners
                        .computeIfAbsent(each.name(), added -> new OfListener())
                        .update(each));
    }

    /** A copy of a listener's tallies, by route label. */
    public synchronized Map<String, Tally> byLabel(String listener) {
        Map<String, Tally> copy = new LinkedHashMap<>();
        listeners
                .getOrDefault(listener, new OfListener())
                .byLabel
                .forEach((label, shared) -> copy.put(label, shared.tally()));
        return copy;
    }

    public Tally of(ListenerConfig listener, String route) {
        return ofOrNull(listener.name(), route);
    }

    public synchronized Tally ofOrNull(String listener, String route) {
        Shared shared = listeners.containsKey(listener)
                ? listeners.get(listener).byLabel.get(route)
                : null;
        return shared == null ? null : shared.tally();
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
