package io.millrace.proxy.feature.cache;

import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A circuit breaker for the refreshes of one pool's stale responses. While it is open, they are served at once, and one of
 * them a second is refreshed in the background. The first response that is no server error closes it.
 * So does a time without failures, because the backend may have recovered while no client asked.
 *
 * <p>Threading: any thread.
 */
@NullMarked
final class PoolBreaker {

    /** The least time between two refreshes of one response in the background, or of all while the pool fails. */
    static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** For this long after it has failed, a response lets the others go first. */
    private static final long YIELD_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** How long a failure counts. It is longer than the pauses between refreshes, which confirm it. */
    private static final long FAILURE_NANOS = 3 * RETRY_NANOS;

    private static final int FAILURES_TO_OPEN = 5;

    /** The responses that have failed since the last success. Guarded by this. */
    private final Set<StoredResponse> failed = new HashSet<>();

    private volatile int failures;
    private volatile long openUntilNanos;
    private volatile @Nullable Long probedNanos;
    private volatile @Nullable Long servedStaleNanos;

    boolean open(long nowNanos) {
        return failures >= FAILURES_TO_OPEN && nowNanos - openUntilNanos < 0;
    }

    /**
     * A request failed for which there was a stale response. Other failures say too little: any client can cause a 500. Each
     * response counts once, since one broken page is no outage.
     */
    synchronized void onFailure(StoredResponse stale, long nowNanos) {
        stale.triedNanos = nowNanos;
        stale.failingUntilNanos = nowNanos + FAILURE_NANOS;
        stale.failing = true;
        openUntilNanos = nowNanos + FAILURE_NANOS;
        if (failures < FAILURES_TO_OPEN && failed.add(stale)) {
            failures = failed.size();
        }
    }

    /** A refresh in the background has begun. Recent failures count until it has a result or is overdue. */
    synchronized void onRefresh(StoredResponse stale, long nowNanos) {
        long untilNanos = nowNanos + stale.timing.patienceNanos() + RETRY_NANOS;
        if (stale.failedRecently(nowNanos)) {
            stale.failingUntilNanos = untilNanos;
        }
        if (open(nowNanos)) {
            openUntilNanos = untilNanos;
        }
    }

    /** @param refreshed the stored response that the request was for, if there was one */
    void onSuccess(@Nullable StoredResponse refreshed) {
        if (refreshed != null) {
            refreshed.failing = false;
        }
        if (failures != 0) {
            synchronized (this) {
                failed.clear();
                failures = 0;
            }
        }
    }

    /** Whether it is time to refresh a response in the background, which the caller then does. */
    boolean tryRefresh(StoredResponse stale, boolean poolFails, long nowNanos) {
        long sinceNanos = nowNanos - stale.triedNanos;
        // Otherwise a popular page that stays broken would take every attempt, and hide the pool's return.
        boolean yields = stale.failing && sinceNanos < YIELD_NANOS;
        if (sinceNanos < RETRY_NANOS || (poolFails && !tryProbe(yields ? 2 * RETRY_NANOS : RETRY_NANOS, nowNanos))) {
            return false;
        }
        stale.triedNanos = nowNanos;
        return true;
    }

    private synchronized boolean tryProbe(long pauseNanos, long nowNanos) {
        Long last = probedNanos;
        if (last != null && nowNanos - last < pauseNanos) {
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
