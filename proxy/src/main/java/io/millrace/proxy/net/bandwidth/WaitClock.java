package io.millrace.proxy.net.bandwidth;

import org.jspecify.annotations.NullMarked;

/** How long a connection has waited for its bandwidth group. Time: comes in as an argument. Threading: one worker. */
@NullMarked
final class WaitClock {
    private boolean waiting;
    private long changedNanos;
    private long waitedNanos;
    private long excusedNanos;

    void update(boolean waitsNow, long nowNanos) {
        if (waiting != waitsNow) {
            waitedNanos = totalNanos(nowNanos);
            changedNanos = nowNanos;
            waiting = waitsNow;
        }
    }

    long totalNanos(long nowNanos) {
        return waitedNanos + (waiting ? nowNanos - changedNanos : 0);
    }

    /**
     * How much longer a timeout that has just expired must run; 0 for not at all. Each wait counts once, and no timeout
     * runs for more than {@code timeoutNanos} after the last wait.
     */
    long takeExtensionNanos(long timeoutNanos, long nowNanos) {
        long owedNanos = totalNanos(nowNanos) - excusedNanos;
        excusedNanos += owedNanos;
        return waiting
                ? Math.max(1, Math.min(owedNanos, timeoutNanos))
                : Math.max(0, Math.min(owedNanos, timeoutNanos - (nowNanos - changedNanos)));
    }
}
