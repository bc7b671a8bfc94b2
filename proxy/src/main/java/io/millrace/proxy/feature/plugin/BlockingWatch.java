package io.millrace.proxy.feature.plugin;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Notices a filter that blocks although it declares that it does not. One slow call may be class loading or a garbage
 * collection, so it takes two within a minute. Threading: any thread.
 */
@NullMarked
final class BlockingWatch {
    static final long SLOW_MILLIS = 100;
    private static final long WINDOW_NANOS = TimeUnit.MINUTES.toNanos(1);

    private @Nullable Long lastSlowEndNanos;
    private volatile @Nullable Long blocksUntilNanos;

    void onCall(long beganNanos, long endNanos) {
        if (endNanos - beganNanos >= TimeUnit.MILLISECONDS.toNanos(SLOW_MILLIS)) {
            onSlowCall(beganNanos, endNanos);
        }
    }

    private synchronized void onSlowCall(long beganNanos, long endNanos) {
        // One pause of the JVM delays the calls of all workers, so calls that overlap count as one.
        long gapNanos = lastSlowEndNanos == null ? WINDOW_NANOS : beganNanos - lastSlowEndNanos;
        if ((gapNanos >= 0 && gapNanos < WINDOW_NANOS) || blocks(beganNanos)) {
            blocksUntilNanos = endNanos + WINDOW_NANOS;
        }
        if (gapNanos >= 0) {
            lastSlowEndNanos = endNanos;
        }
    }

    /** Whether the filter has to run on its own threads for now. */
    boolean blocks(long nowNanos) {
        Long untilNanos = blocksUntilNanos;
        return untilNanos != null && untilNanos - nowNanos > 0;
    }
}
