package io.millrace.proxy.backend.overload;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Picks out the instant responses among slower ones. They may have passed the endpoint's queue, as a static file or a hit in the
 * application's cache does, and then say nothing about it.
 *
 * <p>Threading: its owner's.
 */
@NullMarked
final class InstantResponses {

    static final long MAX_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /** So many in a row are no exception: the endpoint is quick. */
    private static final int MANY = 24;

    private int inARow;

    boolean isException(long latencyNanos, long othersNanos) {
        inARow = latencyNanos < MAX_NANOS ? Math.min(inARow + 1, MANY) : 0;
        return inARow > 0 && inARow < MANY && othersNanos > 3 * MAX_NANOS;
    }
}
