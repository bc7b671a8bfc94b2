package io.millrace.proxy.traffic.log;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What has gone wrong with a log lately. Threading: any thread reports faults, and one polls. */
@NullMarked
public final class LogFaults {

    /** Longer than the pause between two attempts of any destination. */
    private static final long SHOWN_NANOS = TimeUnit.SECONDS.toNanos(6);

    private record Failure(String text, long nanos) {}

    private volatile @Nullable Failure failure;
    private volatile boolean overflowed;
    private @Nullable Long overflowNanos;

    public void onError(String text, long nowNanos) {
        failure = new Failure(text, nowNanos);
    }

    /** A line found the queue full. */
    public void onOverflow() {
        if (!overflowed) {
            overflowed = true;
        }
    }

    public @Nullable String recentError(long nowNanos) {
        Failure last = failure;
        return last != null && nowNanos - last.nanos() < SHOWN_NANOS ? last.text() : null;
    }

    /** Whether lines were dropped lately. An overflow counts from the poll that finds it. */
    public boolean pollOverflow(long nowNanos) {
        if (overflowed) {
            overflowed = false;
            overflowNanos = nowNanos;
        }
        return overflowNanos != null && nowNanos - overflowNanos < SHOWN_NANOS;
    }
}
