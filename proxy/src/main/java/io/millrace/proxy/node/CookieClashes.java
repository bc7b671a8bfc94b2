package io.millrace.proxy.node;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.CookieConfig;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.net.tls.keys.Loading;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Cookies of several pools that browsers keep in one place, so that each pool undoes what the others have bound.
 *
 * <p>Threading: any. Limits: takes time by the number of routes, not by its square.
 */
final class CookieClashes {

    private static final String ANY_HOST = "";

    /** What a browser has one value for. Cookies know no port and no scheme: all listeners are one. */
    private record Place(String site, String name, String path) {
        static Place of(CookieConfig cookie, String host) {
            return new Place(cookie.domain() == null ? host : cookie.domain(), cookie.name(), cookie.path());
        }
    }

    private CookieClashes() {}

    /** Warns of each group of pools once. */
    static void warn(Config config, Loading loading) {
        Set<Set<String>> told = new HashSet<>();
        places(config).forEach((place, pools) -> {
            if (pools.size() > 1 && told.add(pools)) {
                loading.warn("pools " + String.join(" and ", pools) + ": each gives clients of "
                        + (place.site().equals(ANY_HOST) ? "any host" : place.site()) + " a cookie " + place.name()
                        + ", in place of that of the other (expected: a name for each)");
            }
        });
    }

    /** The pools that give a cookie for each place. */
    private static Map<Place, Set<String>> places(Config config) {
        Map<Place, Set<String>> places = new LinkedHashMap<>();
        Map<String, CookieConfig> cookies = cookies(config.pools());
        if (cookies.isEmpty()) {
            return places;
        }
        List<Map<String, List<RouteConfig>>> listeners = config.listeners().stream()
                .filter(listener -> listener.protocol().speaksHttp())
                .map(CookieClashes::byHost)
                .toList();
        Set<String> hosts = new TreeSet<>();
        listeners.forEach(routes -> hosts.addAll(routes.keySet()));
        for (String host : hosts) {
            for (Map<String, List<RouteConfig>> routes : listeners) {
                for (String pool : reached(routes, host, cookies)) {
                    CookieConfig cookie = cookies.get(pool);
                    if (cookie != null) {
                        places.computeIfAbsent(Place.of(cookie, host), any -> new TreeSet<>())
                                .add(pool);
                    }
                }
            }
        }
        return places;
    }

    private static Map<String, CookieConfig> cookies(List<PoolConfig> pools) {
        Map<String, CookieConfig> cookies = new HashMap<>();
        for (PoolConfig pool : pools) {
            if (pool.affinity() != null && pool.affinity().cookie() != null) {
                cookies.put(pool.name(), pool.affinity().cookie());
            }
        }
        return cookies;
    }

    private static Map<String, List<RouteConfig>> byHost(ListenerConfig listener) {
        Map<String, List<RouteConfig>> byHost = new HashMap<>();
        for (RouteConfig route : listener.routes()) {
            for (String host :
                    route.host() == null ? List.of(ANY_HOST) : route.match().hosts()) {
                byHost.computeIfAbsent(host, unseen -> new ArrayList<>()).add(route);
            }
        }
        return byHost;
    }

    /** The pools that requests for {@code host} may come to: less specific hosts are asked until one has a route for every path. */
    private static Set<String> reached(
            Map<String, List<RouteConfig>> routes, String host, Map<String, CookieConfig> cookies) {
        Set<String> pools = new HashSet<>();
        String asked = host;
        while (true) {
            List<RouteConfig> own = routes.getOrDefault(asked, List.of());
            own.forEach(route -> pools.addAll(rivals(route, cookies)));
            if (asked.equals(ANY_HOST) || own.stream().anyMatch(CookieClashes::takesEveryPath)) {
                return pools;
            }
            asked = lessSpecific(asked);
        }
    }

    /** One pool for each cookie name. Pools of one split may share a name, since a client stays with one of them. */
    private static List<String> rivals(RouteConfig route, Map<String, CookieConfig> cookies) {
        Set<String> names = new HashSet<>();
        return route.action().pools().stream()
                .filter(pool ->
                        cookies.containsKey(pool) && names.add(cookies.get(pool).name()))
                .toList();
    }

    private static boolean takesEveryPath(RouteConfig route) {
        return !route.match().hasConditions()
                && route.match().hostRegexes().isEmpty()
                && (route.path() == null || route.match().paths().contains("/"));
    }

    /** Of {@code a.b.c} this is {@code *.b.c}, and of that {@code *.c}. */
    private static String lessSpecific(String host) {
        int dot = host.indexOf('.', host.startsWith("*") ? 2 : 0);
        return dot < 0 ? ANY_HOST : "*" + host.substring(dot);
    }
}
