package io.millrace.proxy.traffic.route;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The requests that the author of a {@link Route} meant, which its guards cover even if another route takes them. Paths
 * are compared loosely: without case and without a final slash. Threading: any thread.
 */
@NullMarked
public interface RouteScope {

    /** Whole segments in lower case, without a final slash. Every path that it covers starts with one of these. */
    List<String> stems();

    /** Whether it covers requests that it does not match: other spellings of a path, or HEAD for GET. */
    boolean hasOtherSpellings();

    boolean hasConditions();

    /** False only if it does not cover the request. Allocates nothing. */
    boolean mayCover(RouteRequest request);

    /** Whether it has the request's path, and the request meets its other conditions. The table has found the host. */
    boolean covers(RouteRequest request);

    /** Whether its {@code not} has the request. */
    boolean excludes(RouteRequest request);

    List<String> pools();

    /** Whether both routes have a pool or directory in common. */
    boolean sharesBackends(RouteScope other);

    /** Whether it names one path only. */
    boolean isExact();

    /** Whether its paths and conditions are a part of the other's. */
    boolean isWithin(RouteScope other);

    /** What it asks of the requests that {@code taker} wins by precedence, if that is no exception from it. */
    GuardDemand inOverlap(RouteScope taker);

    /** What it asks of the requests that {@code taker} gets only because of their spelling. */
    GuardDemand inOtherSpelling(RouteScope taker);
}
