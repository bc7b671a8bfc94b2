package io.millrace.proxy.cli;

import org.jspecify.annotations.NullMarked;

/** Decides when the garbage in the old generation is worth the pause of a full collection. Threading: one thread. */
@NullMarked
final class CollectionSchedule {
    /** No smaller old generation is collected. */
    static final long MIN_IDLE_BYTES = 64L << 20;

    /** The least time between two collections, as a multiple of the first one's pause. */
    private static final int SPACING = 200;

    /** Timers and monitoring promote a little even on an idle node: less than this part of the old generation. */
    private static final int QUIET_PART = 64;

    private final long minBusyBytes;
    private final long startBytes;
    private long earliestNanos;

    /** The live heap without clients or work. A collection in the middle of a preview finds up to twice as much. */
    private long idleLiveBytes;

    /**
     * No old generation below {@code minBusyBytes} is collected under traffic.
     *
     * @param startBytes stands for the live heap until the first collection, so that a large node does not pause at once
     */
    CollectionSchedule(long minBusyBytes, long startBytes, long nowNanos) {
        this.startBytes = startBytes;
        this.minBusyBytes = minBusyBytes;
        idleLiveBytes = startBytes;
        earliestNanos = nowNanos;
    }

    /** Whether the old generation has grown so little between two looks that no work can be under way. */
    static boolean isQuiet(long earlierBytes, long usedBytes) {
        return usedBytes - earlierBytes < usedBytes / QUIET_PART;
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
                ? usedBytes > Math.max(MIN_IDLE_BYTES, Math.min(liveBytes, idleLiveBytes) * 4 / 3)
                : usedBytes > Math.max(minBusyBytes, 2 * baseBytes) && nowNanos - earliestNanos >= 0;
    }

    void onCollected(long leftBytes, boolean idle, long beganNanos, long endedNanos) {
        if (idle) {
            idleLiveBytes = leftBytes;
        }
        earliestNanos = beganNanos + SPACING * (endedNanos - beganNanos);
    }
}
