package io.millrace.proxy.feature.drill.report;

import org.jspecify.annotations.NullMarked;

/**
 * A named counter of a {@link Timeline}.
 *
 * @param pool empty unless the kind is {@link Kind#POOL_ZONE}
 * @param target whether the drill fails what it counts
 */
@NullMarked
record Series(Kind kind, String pool, String name, boolean target) {
    /** What is counted. A recording has a limited number of series of each kind. */
    enum Kind {
        /** Requests to the zones of this name, in all pools that the drill touches. */
        ZONE(12),
        /** Requests to one zone of one pool. */
        POOL_ZONE(32),
        /** Requests sent over this link. */
        LINK(12),
        /** DNS answers that begin with an address of this pool. */
        ADDRESS_POOL(12);

        final int limit;

        Kind(int limit) {
            this.limit = limit;
        }
    }

    /** The series that takes what is beyond the limit. */
    Series others() {
        return new Series(kind, pool.isEmpty() ? "" : "(others)", "(others)", target);
    }
}
