package io.millrace.proxy.traffic.route;

import io.millrace.proxy.traffic.wire.RequestHead;
import java.util.List;

/**
 * The routes of one listener, asked for the most specific one that a request matches.
 *
 * <p>The host decides first: its exact name, then the longest {@code *.suffix}, then any host. Within the routes of that host
 * the path decides: exact, then regular expressions in their order, then the longest prefix on a segment border, then no path.
 * Among routes with the same host and path, those with a condition come first. Of two equal routes the first counts.
 *
 * <pre>
 *   api.example.com  /v1   -> one        api.example.com/v1/x   one
 *   *.example.com    /v1   -> two        api.example.com/v2     three, although api.example.com has routes of its own
 *   any host               -> three      www.example.com/v1     two
 * </pre>
 *
 * <p>Paths are compared in their normal form: {@code /a/../v1} and {@code /%761} match {@code /v1}; {@code /a%2Fb} is one
 * segment; {@code //v1} is not {@code /v1}.
 *
 * <p>Threading: immutable.
 * <br>Limits: one pass over at most as many bytes of host and path as the longest configured ones have, however many routes
 * there are; nothing is allocated, except for the normal form of a path that is not written in it. Conditions and regular
 * expressions are tried one by one.
 * <br>Why: when no route of the host has the path, the less specific hosts are asked, at last those for any host. nginx does
 * not do that, it asks within one server block only. But here routes are one flat list whose last entry reads "and everything
 * else", and a listener's catch-all pool has to keep that promise. Who wants no fallback for a host gives it a route without
 * a path.
 */
public final class RouteTable<T> {

    private static final byte[] ROOT = {'/'};

    private final Hosts<T> hosts;

    /** Null when no route is guarded. */
    private final Ambiguity<T> ambiguity;

    public RouteTable(List<Route<T>> routes) {
        this.hosts = new Hosts<>(routes);
        this.ambiguity = routes.stream().anyMatch(Route::guarded) ? new Ambiguity<>(routes) : null;
    }

    /** The target for a request, or {@code null} when no route matches. */
    public T match(RequestHead request) {
        Route<T> route = route(request);
        return route == null ? null : route.target();
    }

    /** Null unless a backend could read the host or path of a request as that of another route, with either route guarded. */
    public OtherReadings<T> otherReadingsOrNull(RequestHead request) {
        return ambiguity != null && ambiguity.mayApplyTo(request) ? ambiguity.of(request, route(request)) : null;
    }

    /**
     * The target for the host {@code bytes[hostStart, hostEnd)} and the path {@code bytes[pathStart, pathEnd)}, or
     * {@code null} when no route matches.
     *
     * <p>The host comes without a port, an IPv6 literal in its brackets; it may be empty, which only routes for any host
     * match. The path comes without the query. An empty path counts as {@code /}. One that does not begin with a slash, such
     * as the asterisk of {@code OPTIONS *}, is matched by routes without a path and by the prefix {@code /}. Routes with a
     * condition do not match.
     */
    public T match(byte[] bytes, int hostStart, int hostEnd, int pathStart, int pathEnd) {
        Route<T> route = route(bytes, hostStart, hostEnd, pathStart, pathEnd, null);
        return route == null ? null : route.target();
    }

    private Route<T> route(RequestHead request) {
        return route(
                request.bytes(),
                request.hostStart(),
                request.hostEnd(),
                request.pathStart(),
                request.pathEnd(),
                request);
    }

    private Route<T> route(byte[] bytes, int hostStart, int hostEnd, int pathStart, int pathEnd, RequestHead request) {
        HostRoutes<T> routes = hosts.find(bytes, hostStart, hostEnd);
        if (routes == null) {
            return null;
        }
        if (pathStart == pathEnd) {
            return routes.match(ROOT, 0, ROOT.length, request);
        }
        if (bytes[pathStart] != '/' || NormalPath.isNormal(bytes, pathStart, pathEnd)) {
            return routes.match(bytes, pathStart, pathEnd, request);
        }
        byte[] normal = NormalPath.of(bytes, pathStart, pathEnd);
        return routes.match(normal, 0, normal.length, request);
    }
}
