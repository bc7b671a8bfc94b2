package io.millrace.proxy.cli;

import org.jspecify.annotations.NullMarked;

/** Decides when the garbage in the old generation is worth the pause of a full collection. Threading: one thread. */
@NullMarked
final class CollectionSchedule {
    /** No smaller old generation is collected. */
    static final long MIN_IDLE_BYTES = 64L << 20;

    /** The least time between two collections, as a multiple of the first one's pause. */
    private static final int SPACING = 200;

    private final long minBusyBytes;
    private final long startBytes;
    private long earliestNanos;

    /**
     * No old generation below {@code minBusyBytes} is collected under traffic.
     *
     * @param startBytes stands for the live heap until the first collection, so that a large node does not pause at once
     */
    CollectionSchedule(long minBusyBytes, long startBytes, long nowNanos) {
        this.startBytes = startBytes;
        this.minBusyBytes = minBusyBytes;
        earliestNanos = nowNanos;
    }

    /**
     * Whether to collect now.
     *
     * @param liveBytes what the last full collection has left; 0 before the first
     * @param idle whether the node has no clients and no other work
     */
    boolean isDue(long usedBytes, long liveBytes, boolean idle, long nowNanos) {
        long baseBytes = liveBytes == 0 ? startBytes : liveBytes;
        return idle
                ? usedBytes > Math.max(MIN_IDLE_BYTES, liveBytes + liveBytes / 3)
                : usedBytes > Math.max(minBusyBytes, 2 * baseBytes) && nowNanos - earliestNanos >= 0;
    }

    void onCollected(long beganNanos, long endedNanos) {
        earliestNanos = beganNanos + SPACING * (endedNanos - beganNanos);
    }
}
