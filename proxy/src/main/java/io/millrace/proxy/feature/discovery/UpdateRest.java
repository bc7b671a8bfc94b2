package io.millrace.proxy.feature.discovery;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/** How long changes wait after an update, so that a stream of them is applied in batches. Pure. */
@NullMarked
public final class UpdateRest {

    /** No change may wait a second. */
    private static final long LONGEST_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** Updates then take a fortieth of the time. */
    private static final int FACTOR = 39;

    /** The rest grows with each batch while there are more than 20 changes a second, and stays short for single ones. */
    private static final long PER_CHANGE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** Even a single change of endpoints is followed by a rest of this many times its duration. */
    private static final int LEAST_FACTOR = 9;

    /** A terminating endpoint gets requests during a rest, so only large pools, whose updates cost more, rest long. */
    private static final long PER_ENDPOINT_NANOS = TimeUnit.MICROSECONDS.toNanos(100);

    private UpdateRest() {}

    /** The rest after an update that has applied so many changes in {@code tookNanos}. */
    public static long nanos(long tookNanos, int changes) {
        return Math.min(LONGEST_NANOS, Math.min(FACTOR * tookNanos, changes * PER_CHANGE_NANOS));
    }

    /** The same for changes in pools that have so many {@code endpoints} together. */
    static long nanos(long tookNanos, int changes, int endpoints) {
        long batchingNanos = Math.min(nanos(tookNanos, changes), endpoints * PER_ENDPOINT_NANOS);
        return Math.clamp(LEAST_FACTOR * tookNanos, batchingNanos, LONGEST_NANOS);
    }
}
