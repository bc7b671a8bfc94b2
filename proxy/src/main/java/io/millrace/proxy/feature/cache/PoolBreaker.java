package io.millrace.proxy.feature.cache;

import org.jspecify.annotations.Nullable;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * A circuit breaker for the refreshes of one pool's stale responses. While it is open, they are served at once, and one of
 * them a second is refreshed in the background. The first response that is no server error closes it.
 *
 * <p>Threading: any thread.
 */
@NullMarked
final class PoolBreaker {

    /** The time between two attempts while the pool, or one URL, fails. */
    static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final int FAILURES_TO_OPEN = 5;

    private volatile int failures;
    private volatile @Nullable Long probedNanos;
    private volatile @Nullable Long servedStaleNanos;

    boolean open() {
        return failures >= FAILURES_TO_OPEN;
    }

    /** A request failed for which there was a stale response. Other failures say too little: any client can cause a 500. */
    synchronized void onFailure(StoredResponse stale, long nowNanos) {
        stale.failedNanos = nowNanos;
        stale.failing = true;
        failures = Math.min(FAILURES_TO_OPEN, failures + 1);
    }

    /** @param refreshed the stored response that the request was for, if there was one */
    void onSuccess(@Nullable StoredResponse refreshed) {
        if (refreshed != null) {
            refreshed.failing = false;
        }
        if (failures != 0) {
            failures = 0;
        }
    }

    /** Whether it is time for an attempt, which the caller then makes. */
    synchronized boolean tryProbe(long nowNanos) {
        Long last = probedNanos;
        if (last != null && nowNanos - last < RETRY_NANOS) {
            return false;
        }
        probedNanos = nowNanos;
        return true;
    }

    void onServedStale(long nowNanos) {
        servedStaleNanos = nowNanos;
    }

    /** Whether a client has got a stale response in place of an error since then. */
    boolean servedStaleSince(long nanos) {
        Long last = servedStaleNanos;
        return last != null && last - nanos >= 0;
    }
}
