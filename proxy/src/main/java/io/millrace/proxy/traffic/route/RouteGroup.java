package io.millrace.proxy.traffic.route;

import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Routes of one host pattern. */
@NullMarked
interface RouteGroup<T> {

    /** Its route for the request if that has a lower rank than {@code best}, or else {@code best}. */
    @Nullable
    Route<T> match(RouteRequest request, @Nullable Route<T> best);

    boolean anyGuarded();

    @Nullable
    GuardIndex<T> guards();

    /** Of two routes with equal {@link Precedence}, the one that comes first here is tried first. */
    List<Route<T>> inOrder();
}
