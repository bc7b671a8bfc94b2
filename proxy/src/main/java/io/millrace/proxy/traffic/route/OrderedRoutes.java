package io.millrace.proxy.traffic.route;

import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The routes of one host pattern in file order. Their conditions include their paths. Immutable. */
@NullMarked
final class OrderedRoutes<T> implements RouteGroup<T> {
    private final List<Route<T>> routes;
    private final boolean anyGuarded;
    private final @Nullable GuardIndex<T> guards;

    OrderedRoutes(List<Route<T>> routes, RouteRules rules) {
        if (routes.size() == 1) {
            this.routes = List.of(routes.get(0));
            this.anyGuarded = routes.get(0).guarded();
        } else {
            this.routes =
                    routes.stream().sorted(Comparator.comparingInt(Route::rank)).toList();
            this.anyGuarded = routes.stream().anyMatch(Route::guarded);
        }
        this.guards = GuardIndex.of(this.routes, rules);
    }

    @Override
    public @Nullable GuardIndex<T> guards() {
        return guards;
    }

    @Override
    public List<Route<T>> inOrder() {
        return routes;
    }

    @Override
    public @Nullable Route<T> match(RouteRequest request, @Nullable Route<T> best) {
        for (int i = 0; i < routes.size() && (best == null || routes.get(i).rank() < best.rank()); i++) {
            if (Candidates.accepts(routes.get(i), request)) {
                return routes.get(i);
            }
        }
        return best;
    }

    @Override
    public boolean anyGuarded() {
        return anyGuarded;
    }
}
