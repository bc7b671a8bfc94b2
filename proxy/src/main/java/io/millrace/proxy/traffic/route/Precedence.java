package io.millrace.proxy.traffic.route;

import java.util.Comparator;
import org.jspecify.annotations.NullMarked;

/** The order in which a {@link RouteTable} tries two routes that match the same request. */
@NullMarked
@SuppressWarnings("ReferenceEquality") // A scope is an identity.
final class Precedence {

    /** Lower comes first. Routes that are equal here are in one group, which keeps their order. */
    private static final Comparator<Route<?>> ORDER = Comparator.<Route<?>>comparingInt(Route::rank)
            .thenComparingInt(route -> -hostWeight(route))
            .thenComparingInt(route -> -pathWeight(route))
            .thenComparingInt(Precedence::placeOnPath);

    private Precedence() {}

    /** {@code group} has the second route. */
    static <T> boolean isTriedBefore(Route<T> route, Route<T> other, RouteGroup<T> group) {
        int order = ORDER.compare(route, other);
        if (order != 0) {
            return order < 0;
        }
        return group.inOrder().stream()
                .filter(each -> each.scope() == route.scope() || each.scope() == other.scope())
                .findFirst()
                .map(first -> first.scope() == route.scope())
                .orElse(true);
    }

    static boolean isHostWithin(Route<?> route, Route<?> other) {
        return hostWeight(route) >= hostWeight(other);
    }

    private static int hostWeight(Route<?> route) {
        return route.host() == null
                ? 0
                : route.host().startsWith("*") ? route.host().length() : Integer.MAX_VALUE;
    }

    private static int pathWeight(Route<?> route) {
        if (route.pathRegex() != null) {
            return Integer.MAX_VALUE - 1;
        }
        String path = route.path() == null ? "/" : route.path();
        if (path.startsWith("=")) {
            return Integer.MAX_VALUE;
        }
        return (int) path.chars().filter(c -> c == '/').count() - (path.endsWith("/") ? 1 : 0);
    }

    private static int placeOnPath(Route<?> route) {
        return route.pathRegex() != null || route.condition() != null ? 0 : route.path() != null ? 1 : 2;
    }
}
