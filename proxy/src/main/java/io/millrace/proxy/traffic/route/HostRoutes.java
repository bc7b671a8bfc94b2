package io.millrace.proxy.traffic.route;

import io.millrace.proxy.traffic.wire.RequestHead;

/**
 * The routes of one host pattern, and those to ask when none of them has the path.
 *
 * @param lessSpecific the next shorter suffix that the same hosts match, at last those for any host; {@code null} at the end
 */
record HostRoutes<T>(Paths<T> paths, HostRoutes<T> lessSpecific) {

    /** The route for {@code bytes[start, end)}, the shape of which {@link RouteTable#match} describes. */
    Route<T> match(byte[] bytes, int start, int end, RequestHead request) {
        for (HostRoutes<T> routes = this; routes != null; routes = routes.lessSpecific) {
            Route<T> route = routes.paths.match(bytes, start, end, request);
            if (route != null) {
                return route;
            }
        }
        return null;
    }

    /** Whether a request for this host can match a guarded route. */
    boolean anyGuarded() {
        return paths.anyGuarded() || lessSpecific != null && lessSpecific.anyGuarded();
    }
}
