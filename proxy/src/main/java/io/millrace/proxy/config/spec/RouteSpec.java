package io.millrace.proxy.config.spec;

import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.RouteOrder;
import io.millrace.proxy.config.policy.MatchConfig;
import io.millrace.proxy.config.policy.PathForm;
import io.millrace.proxy.config.policy.Policies;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The keys of a route, and those of a listener that say how its routes match. */
public final class RouteSpec {
    static final Key<RouteOrder> ORDER = Key.withDefault(
            "route-order",
            Scalars.oneOf(RouteOrder.class),
            "specific",
            "Which matching route wins: the most specific one, or the first in the file (all but tcp and udp)");
    public static final Key<PathForm> PATH_FORM = Key.withDefault(
            "path-form",
            Scalars.oneOf(PathForm.class),
            "normalized",
            "The path that match and rewrite see: without dot segments and needless escapes (normalized), as sent"
                    + " (raw), or decoded as in nginx (http only)");

    public static final Key<Values> MATCH = Key.section(
            "match",
            MatchSpec.SECTION,
            "Conditions that a request must meet; for tls, only source and the server name as host. Omit to"
                    + " match everything");
    static final Key<String> POOL = Key.optional(
            "pool",
            Scalars.name("a pool"),
            "none",
            "Pool that serves matching traffic; required unless the route has another action");

    static final Key<String> NAME = Key.optional(
            "name",
            Scalars.name("a route"),
            "from match",
            "Name of the route in logs and metrics, unique within its listener");

    private static final List<Key<?>> PLAIN_KEYS = List.of(MATCH, POOL, NAME);

    static final Section SECTION = new Section(PolicySpec.withRouteKeys(NAME, MATCH, POOL)).cached();

    private RouteSpec() {}

    /** Whether a route has no policy, and no action but a pool. */
    static boolean isPlain(Values route) {
        return route.saysOnly(PLAIN_KEYS);
    }

    /** These routes of a listener, or the one for all its traffic if it lists none. */
    static List<RouteConfig> buildAll(Values listener, List<Located<Values>> items) {
        PathForm form = listener.of(PATH_FORM);
        if (!listener.says(ListenerSpec.ROUTES)) {
            MatchConfig any = MatchSpec.build(Values.NONE, form);
            return List.of(route(any, null, listener, PolicySpec.listenerAction(listener)));
        }
        boolean fileOrder = listener.of(ORDER) == RouteOrder.FILE;
        List<RouteConfig> written = items.stream()
                .map(route -> route.value().built(RouteConfig.class, form, () -> build(route.value(), form)))
                .toList();
        List<RouteConfig> routes = WildcardPaths.resolve(written, fileOrder);
        return fileOrder ? withUniqueLabels(routes) : routes;
    }

    static RouteConfig build(Values route, PathForm form) {
        return route(MatchSpec.build(route.of(MATCH), form), route.of(NAME), route, PolicySpec.routePolicies(route));
    }

    /** The pool of a FastCGI route belongs to its action. */
    private static RouteConfig route(MatchConfig match, String name, Values owner, Policies policies) {
        return new RouteConfig(match, name, policies.speaksFastCgi() ? null : owner.of(POOL), policies);
    }

    /** Numbers the routes whose default name is taken. */
    private static List<RouteConfig> withUniqueLabels(List<RouteConfig> routes) {
        Map<String, Integer> uses = new HashMap<>();
        routes.stream().filter(route -> route.name() != null).forEach(route -> uses.put(route.name(), 1));
        List<RouteConfig> unique = new ArrayList<>();
        for (RouteConfig route : routes) {
            int use = route.name() == null ? uses.merge(route.label(), 1, Integer::sum) : 1;
            unique.add(
                    use == 1
                            ? route
                            : new RouteConfig(
                                    route.match(), route.label() + "#" + use, route.pool(), route.policies()));
        }
        return unique;
    }
}
