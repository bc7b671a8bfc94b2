package io.millrace.proxy.traffic.route;

import org.jspecify.annotations.NullMarked;

/**
 * How a protected route relates to one other route that takes some of the requests which it covers.
 *
 * @param guarded the protected route, with only the checks that it demands, if it demands any
 */
@NullMarked
record GuardClaim<T>(Route<T> guarded, Kind kind, GuardDemand demand) {

    enum Kind {
        /** The other route is a part of the protected one, as /admin/login is of /admin, or comes first in the file. */
        EXCEPTION,
        /** It wins by precedence, as an expression does over a prefix. */
        OVERLAP,
        /** It would lose if the request were spelled as the protected path is. */
        SPELLING
    }

    /** For a taker that is tried before the protected route. */
    static <T> GuardClaim<T> onEarlier(Route<T> taker, Route<T> guarded, boolean fileOrder) {
        RouteScope own = taker.scope();
        return fileOrder || own.isExact() || (Precedence.isHostWithin(taker, guarded) && own.isWithin(guarded.scope()))
                ? of(guarded, Kind.EXCEPTION, GuardDemand.NONE)
                : of(guarded, Kind.OVERLAP, guarded.scope().inOverlap(own));
    }

    static <T> GuardClaim<T> onOtherSpelling(Route<T> taker, Route<T> guarded) {
        return of(guarded, Kind.SPELLING, guarded.scope().inOtherSpelling(taker.scope()));
    }

    private static <T> GuardClaim<T> of(Route<T> guarded, Kind kind, GuardDemand demand) {
        return new GuardClaim<>(
                demand.types().isEmpty() ? guarded : guarded.withChecks(demand.checks(), demand.pageChecks()),
                kind,
                demand);
    }
}
