package io.millrace.proxy.traffic.route;

import org.jspecify.annotations.NullMarked;

/**
 * How the routes of one table match.
 *
 * @param hostConditions whether a condition of any route looks at the host
 * @param upperCaseMethods whether other methods are refused, because a backend may or may not read "get" as GET
 * @param exemptRoutes whether a route is exempt from a guard of the listener, which then protects all others
 */
@NullMarked
public record RouteRules(
        boolean fileOrder, PathView form, boolean hostConditions, boolean upperCaseMethods, boolean exemptRoutes) {
    static final RouteRules DEFAULT = new RouteRules(false, PathView.NORMALIZED, false, false, false);
}
