package io.millrace.proxy.traffic.route;

import io.millrace.proxy.traffic.wire.RequestHead;
import java.util.Collection;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The routes of one listener, asked for the one that a request matches.
 *
 * <p>The lowest {@link Route#rank} wins. In file order, that is all. Otherwise the host decides next:
 * its exact name, then the longest {@code *.suffix}, then any host. Within the routes of that host
 * the path decides: exact, then regular expressions in their order, then the longest prefix on a segment border, then no path.
 * Among routes with the same host and path, those with a condition come first. Of two equal routes the first counts.
 *
 * <pre>
 *   api.example.com  /v1   -> one        api.example.com/v1/x   one
 *   *.example.com    /v1   -> two        api.example.com/v2     three, although api.example.com has routes of its own
 *   any host               -> three      www.example.com/v1     two
 * </pre>
 *
 * <p>By default, paths are compared in their normal form:
 * {@code /a/../v1} and {@code /%761} match {@code /v1}; {@code /a%2Fb} is one
 * segment; {@code //v1} is not {@code /v1}.
 *
 * <p>Threading: immutable.
 * <br>Limits: one pass over at most as many bytes of host and path as the longest configured ones have, however many routes
 * there are; nothing is allocated. Conditions, regular expressions and, in file order, the routes of the host are tried
 * one by one.
 * <br>Why: when no route of the host has the path, the less specific hosts are asked, at last those for any host. nginx does
 * not do that, it asks within one server block only. But here routes are one flat list whose last entry reads "and everything
 * else", and a listener's catch-all pool has to keep that promise. Who wants no fallback for a host gives it a route without
 * a path.
 */
public final class RouteTable<T> {

    private final Hosts<T> hosts;
    private final PathView form;
    private final boolean upperCaseMethods;
    private final OtherReadings<T> refused = OtherReadings.refusal();

    private final int guarded;

    /** Null when no route is guarded. */
    private final Ambiguity<T> ambiguity;

    public RouteTable(List<Route<T>> routes) {
        this(routes, RouteRules.DEFAULT);
    }

    public RouteTable(List<Route<T>> routes, RouteRules rules) {
        this(routes, rules, null);
    }

    /** Shares the path indexes of the hosts that have the same routes in the previous table. */
    public RouteTable(List<Route<T>> routes, RouteRules rules, RouteTable<T> previousOrNull) {
        this.hosts = new Hosts<>(routes, rules, previousOrNull == null ? null : previousOrNull.hosts);
        this.form = rules.form();
        this.upperCaseMethods = rules.upperCaseMethods();
        this.guarded = guarded(routes);
        this.ambiguity = guarded > 0 ? new Ambiguity<>(routes, rules, hosts) : null;
    }

    private RouteTable(RouteTable<T> before, Hosts<T> hosts, int guarded, Ambiguity<T> ambiguity) {
        this.guarded = guarded;
        this.hosts = hosts;
        this.form = before.form;
        this.upperCaseMethods = before.upperCaseMethods;
        this.ambiguity = ambiguity;
    }

    /**
     * A copy with other routes, at the cost of their hosts only. That takes the same rules, and routes for exact host
     * names; null if a new table is needed. In file order, a route is known by its rank. Otherwise the lists must have
     * all the old and all the new routes of their hosts.
     */
    public RouteTable<T> editedOrNull(List<Route<T>> removed, List<Route<T>> added, RouteRules rules) {
        boolean exact = Stream.concat(removed.stream(), added.stream())
                .allMatch(route -> route.host() != null
                        && !route.host().startsWith("*")
                        && !route.host().startsWith("["));
        int nextGuarded = guarded - guarded(removed) + guarded(added);
        int newHosts = (int) added.stream().map(Route::host).distinct().count();
        if (!exact
                || (nextGuarded > 0) != (guarded > 0)
                || !hosts.canAdd(newHosts, rules)
                || (ambiguity != null && !ambiguity.canAdd(newHosts))) {
            return null;
        }
        Hosts<T> edited = new Hosts<>(hosts, removed, added);
        return new RouteTable<>(
                this,
                edited,
                nextGuarded,
                ambiguity == null ? null : new Ambiguity<>(ambiguity, removed, added, edited));
    }

    private static <T> int guarded(List<Route<T>> routes) {
        return (int) routes.stream().filter(Route::guarded).count();
    }

    /**
     * The target for a request, or {@code null} when no route matches. A path that does not begin with a slash, such as
     * the asterisk of {@code OPTIONS *}, is matched by routes without a path and by the prefix {@code /}.
     */
    public T match(RouteRequest request) {
        Route<T> route = route(request);
        return route == null ? null : route.target();
    }

    /**
     * Null unless the guard of another route covers the request, or a backend could read its host or path as that of
     * another route, with either route guarded. A path that cannot be decoded, one that climbs out of its pool's routes
     * and an ambiguous method are refused too.
     *
     * @param chosen the request's {@link #route}
     */
    public OtherReadings<T> otherReadingsOrNull(RouteRequest request, Route<T> chosen) {
        if (isUndecodable(request) || hasAmbiguousMethod(request) || leavesPool(request, chosen)) {
            return refused;
        }
        return ambiguity == null ? null : ambiguity.of(request, chosen);
    }

    /** Whether the path has {@code ..} in some reading, and not all readings lead to the pools of the chosen route. */
    public boolean leavesPool(RouteRequest request, Route<T> chosen) {
        return chosen != null
                && !request.isPlain()
                && ClimbingPaths.climbs(request)
                && ClimbingPaths.leavesPool(
                        hosts.find(request.bytes, request.hostStart, request.hostEnd), request, chosen, form);
    }

    /** Whether the file's path belongs to a route with a check that the request's own route lacks. */
    public boolean isGuarded(OwnPath file, RouteRequest request) {
        return isGuarded(file, request, null);
    }

    /** The same, and adds the other guarded routes of that path to {@code passedOrNull}, so that their limits can apply. */
    public boolean isGuarded(OwnPath file, RouteRequest request, Collection<T> passedOrNull) {
        return ambiguity != null && ambiguity.isGuarded(file, request, route(request), passedOrNull);
    }

    /** Whether routes see decoded paths, and this one has NUL or climbs above the root. */
    public boolean isUndecodable(RouteRequest request) {
        return form == PathView.DECODED && !request.lookAt(form);
    }

    /** Whether routes in file order test the method, and this one has a lower-case letter. */
    public boolean hasAmbiguousMethod(RouteRequest request) {
        if (upperCaseMethods) {
            RequestHead head = request.head();
            for (int at = head.methodStart(); at < head.methodEnd(); at++) {
                if (head.bytes()[at] >= 'a' && head.bytes()[at] <= 'z') {
                    return true;
                }
            }
        }
        return false;
    }

    /** Whether the host is one of these patterns. */
    public static Predicate<RouteRequest> hostIn(List<String> patterns) {
        Hosts<String> hosts = new Hosts<>(
                patterns.stream().map(host -> new Route<>(host, null, host)).toList(), RouteRules.DEFAULT);
        return request -> hosts.find(request.bytes, request.hostStart, request.hostEnd) != null;
    }

    /** The route that has the target of {@link #match}. */
    public Route<T> route(RouteRequest request) {
        HostRoutes<T> routes = hosts.find(request.bytes, request.hostStart, request.hostEnd);
        return routes != null && request.lookAt(form) ? routes.match(request) : null;
    }
}
