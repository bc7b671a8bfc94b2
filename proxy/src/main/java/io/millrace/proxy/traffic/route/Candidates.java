package io.millrace.proxy.traffic.route;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The routes with the same host and path: those with a condition, in order, and the one that takes the rest. */
@NullMarked
record Candidates<T>(List<Route<T>> conditional, @Nullable Route<T> otherwise) {

    static <T> @Nullable Candidates<T> of(@Nullable List<Route<T>> routes) {
        if (routes == null) {
            return null;
        }
        List<Route<T>> conditional = new ArrayList<>(routes);
        conditional.removeIf(route -> route.condition() == null);
        // The prefix / and no path match the same requests, and the prefix wins.
        Route<T> otherwise = routes.stream()
                .filter(route -> route.condition() == null)
                .min(Comparator.comparing(route -> route.path() == null))
                .orElse(null);
        return new Candidates<>(conditional, otherwise);
    }

    /** The first candidate that accepts the request, or {@code fallback}. */
    static <T> @Nullable Route<T> first(
            @Nullable Candidates<T> candidates, RouteRequest request, @Nullable Route<T> fallback) {
        if (candidates == null) {
            return fallback;
        }
        for (int i = 0; i < candidates.conditional.size(); i++) {
            if (accepts(candidates.conditional.get(i), request)) {
                return candidates.conditional.get(i);
            }
        }
        return candidates.otherwise == null || request.skips(candidates.otherwise) ? fallback : candidates.otherwise;
    }

    static boolean accepts(Route<?> route, RouteRequest request) {
        Predicate<RouteRequest> condition = route.condition();
        return !request.skips(route) && (condition == null || condition.test(request));
    }
}
