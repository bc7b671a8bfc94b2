package io.millrace.proxy.traffic.route;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The routes of one group whose guards may cover a request of another route, by the start of their paths in any case.
 *
 * <p>Threading: immutable.
 * <br>Limits: looks at no more bytes of a path than the longest of these starts has, plus one.
 */
@NullMarked
final class GuardIndex<T> {
    private final List<Route<T>> anywhere;
    private final ByteKeys<List<Route<T>>> byStem;

    private GuardIndex(Map<String, List<Route<T>>> routes) {
        this.anywhere = routes.getOrDefault("", List.of());
        routes.remove("");
        this.byStem = ByteKeys.forwardIgnoringCase(routes);
    }

    /** Null if there are no such routes. */
    @SuppressWarnings("ReferenceEquality")
    static <T> @Nullable GuardIndex<T> of(List<Route<T>> routes, RouteRules rules) {
        Map<String, List<Route<T>>> byStem = null;
        for (Route<T> route : routes) {
            if (mayCoverOthers(route, rules)) {
                byStem = byStem == null ? new HashMap<>(2) : byStem;
                for (String stem : route.scope().stems()) {
                    List<Route<T>> same = byStem.computeIfAbsent(stem, unseen -> new ArrayList<>(1));
                    if (same.isEmpty() || same.get(same.size() - 1).scope() != route.scope()) {
                        same.add(route);
                    }
                }
            }
        }
        return byStem == null ? null : new GuardIndex<>(byStem);
    }

    private static boolean mayCoverOthers(Route<?> route, RouteRules rules) {
        RouteScope scope = route.scope();
        if (scope == null || !(route.guarded() || rules.exemptRoutes())) {
            return false;
        }
        // Whatever wins over a whole host is a part of it.
        return scope.hasOtherSpellings()
                || (route.guarded() && !rules.fileOrder() && (route.rank() > 0 || scope.hasConditions()));
    }

    /** Those whose paths have no fixed start. */
    List<Route<T>> anywhere() {
        return anywhere;
    }

    ByteKeys<List<Route<T>>> byStem() {
        return byStem;
    }
}
