package io.millrace.proxy.feature.discovery;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/** How long changes wait after an update, so that a stream of them is applied in batches. Pure. */
@NullMarked
public final class UpdateRest {

    /** No change may wait a second. */
    static final long LONGEST_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** Updates then take a fortieth of the time. */
    private static final int FACTOR = 39;

    /** The rest grows with each batch while there are more than 20 changes a second, and stays short for single ones. */
    private static final long PER_CHANGE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private UpdateRest() {}

    /** The rest after an update that has applied so many changes in {@code tookNanos}. */
    public static long nanos(long tookNanos, int changes) {
        return Math.min(LONGEST_NANOS, Math.min(FACTOR * tookNanos, changes * PER_CHANGE_NANOS));
    }
}
