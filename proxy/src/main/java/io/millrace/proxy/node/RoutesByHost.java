package io.millrace.proxy.node;

import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.RouteOrder;
import io.millrace.proxy.config.policy.MatchConfig;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * The routes of a listener that requests for each host can reach. It may name too many, never too few: a route with
 * only a {@code host-regex} counts as one for any host.
 */
@NullMarked
final class RoutesByHost {
    private static final String ANY_HOST = "";

    private final List<RouteConfig> routes;
    private final boolean inFileOrder;

    /** By host, the positions of the wanted routes. */
    private final Map<String, List<Integer>> wanted = new HashMap<>();

    /** By host, the position of its first route that matches every request. */
    private final Map<String, Integer> catchAll = new HashMap<>();

    /** Answers only with the routes that pass {@code filter}. */
    RoutesByHost(ListenerConfig listener, Predicate<RouteConfig> filter) {
        routes = listener.routes();
        inFileOrder = listener.routeOrder() == RouteOrder.FILE;
        for (int position = 0; position < routes.size(); position++) {
            MatchConfig match = routes.get(position).match();
            boolean isWanted = filter.test(routes.get(position));
            for (String host : match.hosts().isEmpty() ? List.of(ANY_HOST) : match.hosts()) {
                if (isWanted) {
                    wanted.computeIfAbsent(host, unseen -> new ArrayList<>()).add(position);
                }
                if (matchesEveryRequest(match)) {
                    catchAll.putIfAbsent(host, position);
                }
            }
        }
    }

    /** The hosts and wildcards of those routes, with "" for any host. */
    Set<String> hosts() {
        return wanted.keySet();
    }

    List<RouteConfig> reachedBy(String host) {
        List<RouteConfig> reached = new ArrayList<>();
        int firstCatchAll = Integer.MAX_VALUE;
        for (String pattern : patternsOf(host)) {
            for (int position : wanted.getOrDefault(pattern, List.of())) {
                RouteConfig route = routes.get(position);
                boolean beforeCatchAll = inFileOrder
                        ? position < firstCatchAll
                        : firstCatchAll == Integer.MAX_VALUE || route.match().scheme() != null;
                if (beforeCatchAll) {
                    reached.add(route);
                }
            }
            firstCatchAll = Math.min(firstCatchAll, catchAll.getOrDefault(pattern, Integer.MAX_VALUE));
        }
        return reached;
    }

    /** For {@code a.b.c}: itself, {@code *.b.c}, {@code *.c} and any host. */
    private static List<String> patternsOf(String host) {
        List<String> patterns = new ArrayList<>(List.of(host));
        for (String pattern = host; !pattern.equals(ANY_HOST); ) {
            int dot = pattern.indexOf('.', pattern.startsWith("*") ? 2 : 0);
            pattern = dot < 0 ? ANY_HOST : "*" + pattern.substring(dot);
            patterns.add(pattern);
        }
        return patterns;
    }

    private static boolean matchesEveryRequest(MatchConfig match) {
        return !match.hasConditions()
                && match.scheme() == null
                && match.hostRegexes().isEmpty()
                && match.pathRegexes().isEmpty()
                && match.pathSuffixes().isEmpty()
                && (match.paths().isEmpty() || match.paths().contains("/"))
                && (match.pathPrefixes().isEmpty() || match.pathPrefixes().contains("/"));
    }
}
