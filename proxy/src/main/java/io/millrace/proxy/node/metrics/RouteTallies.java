package io.millrace.proxy.node.metrics;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.stats.tally.Tally;
import io.millrace.proxy.traffic.policy.PolicyScope;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * What has come of all that took each route. Those of the next configuration take over the tallies and the policy state
 * of routes that stay.
 *
 * <p>Threading: immutable. Limits: as many as there are routes in the configuration, and one for each listener: none is a client's making.
 */
public record RouteTallies(Map<Name, Tally> byName, Map<Name, PolicyScope> scopes) {

    public static final RouteTallies NONE = new RouteTallies(Map.of(), Map.of());

    /** Of the route without host and path, and of what has no route. */
    public static final String ANY = "*";

    public static final String UNROUTED = "-";

    /** In place of a route, for the policies of a listener. */
    private static final String WHOLE_LISTENER = "";

    /** @param route its host and path as in the configuration */
    public record Name(String listener, String route) {}

    public RouteTallies next(Config config) {
        Map<Name, Tally> next = new LinkedHashMap<>();
        Map<Name, PolicyScope> nextScopes = new LinkedHashMap<>();
        for (ListenerConfig listener : config.listeners()) {
            List<Name> routes = listener.routes().stream()
                    .map(route -> new Name(listener.name(), route.label()))
                    .toList();
            routes.forEach(route -> keep(next, route));
            if (listener.pool() != null && listener.protocol() != Protocol.UDP) {
                keep(next, new Name(listener.name(), ANY));
            }
            if (listener.protocol().speaksHttp()) {
                keep(next, new Name(listener.name(), UNROUTED));
                keepScope(nextScopes, new Name(listener.name(), WHOLE_LISTENER));
            }
            routes.forEach(route -> keepScope(nextScopes, route));
        }
        return new RouteTallies(next, nextScopes);
    }

    private void keep(Map<Name, Tally> next, Name name) {
        Tally known = byName.get(name);
        next.computeIfAbsent(name, unseen -> known == null ? new Tally() : known);
    }

    private void keepScope(Map<Name, PolicyScope> next, Name name) {
        PolicyScope known = scopes.get(name);
        next.computeIfAbsent(name, unseen -> known == null ? new PolicyScope() : known.next());
    }

    public PolicyScope scope(ListenerConfig listener) {
        return scopes.get(new Name(listener.name(), WHOLE_LISTENER));
    }

    public PolicyScope scope(ListenerConfig listener, String route) {
        return scopes.get(new Name(listener.name(), route));
    }

    public Tally of(ListenerConfig listener, String route) {
        return byName.get(new Name(listener.name(), route));
    }

    public Tally ofOrNull(String listener, String route) {
        return byName.get(new Name(listener, route));
    }

    /** Of a listener whose connections all go one way. */
    public Tally ofAll(ListenerConfig listener) {
        return byName.get(new Name(listener.name(), ANY));
    }

    /** Of requests that no route is for. */
    public Tally ofUnrouted(ListenerConfig listener) {
        return byName.get(new Name(listener.name(), UNROUTED));
    }
}
