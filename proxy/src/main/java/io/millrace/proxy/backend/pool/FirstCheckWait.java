package io.millrace.proxy.backend.pool;

import io.millrace.proxy.config.HealthCheckConfig;
import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.Worker;
import org.jspecify.annotations.NullMarked;

/**
 * Delays a request, a connection or held datagrams while their pool awaits first health check results. It retries on
 * every tick of the worker, so the health thread needs no list of waiting clients.
 *
 * <p>Threading: its worker. Limits: the first results end a wait within one check timeout. If checks queue or reloads
 * keep adding endpoints, it ends after that timeout plus the pool's connect budget.
 */
@NullMarked
public final class FirstCheckWait extends Deadline {

    private final Worker worker;
    private final Runnable retry;
    private final long endNanos;

    public FirstCheckWait(Worker worker, Pool pool, Runnable retry) {
        HealthCheckConfig check = pool.config().healthCheck();
        long timeoutNanos = check == null ? 0 : check.timing().timeout().toNanos();
        this.worker = worker;
        this.retry = retry;
        this.endNanos = worker.nowNanos()
                + timeoutNanos
                + pool.timeouts().connectBudget().toNanos();
    }

    /** Schedules the next retry. Returns false if the wait has reached its limit. */
    public boolean tryWait() {
        if (worker.nowNanos() - endNanos >= 0) {
            return false;
        }
        worker.setDeadline(this, 0);
        return true;
    }

    public void cancel() {
        worker.cancelDeadline(this);
    }

    @Override
    protected void onDeadline() {
        retry.run();
    }
}
