package io.millrace.proxy.control.report;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The share of each pool's traffic that has failed lately, from its counters at earlier reports. It measures only
 * while reports are requested, so an unwatched node does no work for it. Threading: any.
 */
@NullMarked
public final class RecentFailures {

    /** With a report every second, the window is one to two steps long. */
    private static final long STEP_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final long MAX_AGE_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** Among fewer requests, one failure would be a large share. */
    private static final int MIN_TOTAL = 20;

    private record Counts(long nanos, long total, long failed) {}

    private record Window(Counts start, Counts nextStart) {}

    private final Map<String, Window> windows = new HashMap<>();
    private long sweptNanos;

    /** Notes a pool's counters. Returns null with too little traffic since a recent report. */
    public synchronized @Nullable Double percent(String pool, long total, long failed, long nowNanos) {
        if (Math.abs(nowNanos - sweptNanos) > STEP_NANOS) {
            windows.values().removeIf(window -> nowNanos - window.nextStart().nanos() > MAX_AGE_NANOS);
            sweptNanos = nowNanos;
        }
        Counts now = new Counts(nowNanos, total, failed);
        Window window = windows.getOrDefault(pool, new Window(now, now));
        if (nowNanos - window.nextStart().nanos() >= STEP_NANOS) {
            window = new Window(window.nextStart(), now);
        }
        windows.put(pool, window);
        // A reload that removes endpoints lowers the counters.
        long gained = total - window.start().total();
        long lost = Math.max(0, failed - window.start().failed());
        return gained < MIN_TOTAL ? null : (Double) Math.min(100, 100.0 * lost / gained);
    }
}
