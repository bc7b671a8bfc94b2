package io.millrace.proxy.backend.pool;

import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.ConnectionPolicy;
import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.Worker;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Lets one request or connection that has run out of endpoints wait for one that restarts. Nothing has been sent yet, so a retry is
 * safe for every method and protocol.
 *
 * <p>The retry window belongs to the endpoint's outage, not to the request: all waiters give up together, and later arrivals do not
 * wait at all.
 *
 * <p>Threading: its worker. Limits: {@link ConnectionPolicy#maxWaiting} for each pool.
 */
@NullMarked
final class ConnectRetry extends Deadline {

    /** The worker's timer adds up to {@link #TIMER_SLACK_NANOS}, so a waiter retries about four times a second. */
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(150);

    private static final long TIMER_SLACK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final Worker worker;
    private final Pool pool;
    private final Runnable retry;
    private final long endNanos;

    private ConnectRetry(Worker worker, Pool pool, Runnable retry, long endNanos) {
        this.worker = worker;
        this.pool = pool;
        this.retry = retry;
        this.endNanos = endNanos;
    }

    /**
     * Takes a place among the pool's waiters, which {@link #end} gives back. Returns null if no endpoint went away recently or too
     * many wait already.
     *
     * @param tried the endpoints that failed the caller; null for none
     * @param budgetNanos what is left of the caller's connect budget
     * @param retry tries all endpoints again
     */
    static @Nullable ConnectRetry begin(
            Worker worker, Pool pool, @Nullable List<Endpoint> tried, long budgetNanos, Runnable retry) {
        ConnectionPolicy policy = pool.config().connections();
        long nowNanos = worker.nowNanos();
        long windowNanos = policy.retryWindow().toNanos();
        long remainingNanos = pool.live().downEndpoints().remainingNanos(windowNanos, nowNanos);
        if (tried != null) {
            for (Endpoint endpoint : tried) {
                remainingNanos = Math.max(remainingNanos, endpoint.outage().remainingNanos(windowNanos, nowNanos));
            }
        }
        long waitNanos = Math.min(remainingNanos, budgetNanos - PAUSE_NANOS - TIMER_SLACK_NANOS);
        if (waitNanos <= 0) {
            return null;
        }
        AtomicInteger waiting = pool.counters().connectsWaiting();
        if (waiting.getAndUpdate(count -> count < policy.maxWaiting() ? count + 1 : count) >= policy.maxWaiting()) {
            return null;
        }
        return new ConnectRetry(worker, pool, retry, nowNanos + waitNanos);
    }

    /** Schedules the next retry. Returns false if the window is over. */
    boolean trySchedule() {
        long nowNanos = worker.nowNanos();
        if (nowNanos - endNanos >= 0) {
            return false;
        }
        pool.live().downEndpoints().requestProbes(nowNanos);
        worker.setDeadline(this, PAUSE_NANOS);
        return true;
    }

    /** Stops waiting. Call it exactly once. */
    void end() {
        worker.cancelDeadline(this);
        pool.counters().connectsWaiting().decrementAndGet();
    }

    @Override
    protected void onDeadline() {
        retry.run();
    }
}
