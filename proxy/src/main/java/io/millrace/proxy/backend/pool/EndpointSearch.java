package io.millrace.proxy.backend.pool;

import static java.util.Objects.requireNonNull;

import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.net.loop.Worker;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Picks one endpoint after another for an HTTP request or a TCP connection, until the subclass has a connection. Without
 * an endpoint it waits for a slot, for first health checks or for a restart, and then fails.
 *
 * <p>Threading: the client's worker. Time: connects and the wait for a restart share the pool's connect budget.
 */
@NullMarked
public abstract class EndpointSearch implements EndpointSlot.Waiter {

    /** Why a search fails. */
    protected enum Reason {
        NO_ENDPOINT,
        QUEUE_FULL,
        QUEUE_TIMEOUT
    }

    protected final Worker worker;
    private @Nullable Pool pool;
    private @Nullable List<Endpoint> tried;
    private @Nullable ConnectRetry restartWait;
    private @Nullable FirstCheckWait checkWait;
    private int retryEpoch;
    private long budgetStartNanos;
    private boolean queued;

    /** Null unless the pool has limits. It outlasts the search, until {@link #releaseSlot}. */
    protected @Nullable EndpointSlot slot;

    protected EndpointSearch(Worker worker) {
        this.worker = worker;
    }

    /** Asks the sticky session or the balancer. */
    protected abstract @Nullable Endpoint pick(@Nullable List<Endpoint> excluded, long nowNanos);

    /** Ends with {@link #stop}, {@link #skip} or {@link #failOver}, possibly before it returns. */
    protected abstract void connect(Endpoint endpoint, long nowNanos);

    protected abstract void fail(Reason reason);

    /** A wait begins, which a tap shows as {@code kind}. */
    protected abstract void onWait(String kind);

    /** A reload or discovery has replaced the {@link #pool}. */
    protected abstract void onPoolReplaced();

    /** The search has continued after a wait, in an event loop turn of its own. */
    protected abstract void onResumed();

    /** Returns the {@link #slot}, which it creates when needed; null if no limit applies. */
    protected abstract @Nullable EndpointSlot slotIfLimited();

    protected boolean awaitsRestarts() {
        return true;
    }

    /** Prepares a new search, which {@link #next} starts. */
    public final void reset(Pool searched, long nowNanos) {
        pool = searched;
        tried = null;
        renewBudget(nowNanos);
    }

    protected final void renewBudget(long nowNanos) {
        queued = false;
        budgetStartNanos = nowNanos;
    }

    public final Pool pool() {
        return requireNonNull(pool);
    }

    /** What is left of the connect budget. */
    public final long leftNanos(long nowNanos) {
        return pool().timeouts().connectBudget().toNanos() - (nowNanos - budgetStartNanos);
    }

    /** Whether the client waits in the pool's queue, or was rejected there. */
    public final boolean queued() {
        return queued;
    }

    /** Whether failed connects are expected, and so do not count against their endpoints. */
    public final boolean waitsForRestart() {
        return restartWait != null;
    }

    public final boolean hasTried(Endpoint endpoint) {
        return tried != null && tried.contains(endpoint);
    }

    protected final void exclude(Endpoint endpoint) {
        if (tried == null) {
            tried = new ArrayList<>(2);
        }
        tried.add(endpoint);
    }

    /** Continues with another endpoint. */
    public final void skip(Endpoint endpoint) {
        exclude(endpoint);
        next(worker.nowNanos());
    }

    /** As {@link #skip}, after a failed connect. */
    public final void failOver(Endpoint endpoint) {
        pool().counters().connectFailovers().increment();
        skip(endpoint);
    }

    /** Continues in this version of the pool, with a new connect budget. */
    public final void againIn(Pool current) {
        moveTo(current);
        renewBudget(worker.nowNanos());
        next(budgetStartNanos);
    }

    public void next(long nowNanos) {
        Pool current = pool();
        if (retryEpoch != current.retryEpoch()) {
            retryEpoch = current.retryEpoch();
            tried = null;
        }
        boolean awaitsChecks = current.awaitsChecks();
        EndpointSlot limit = slotIfLimited();
        if (limit == null) {
            releaseSlot();
        }
        Endpoint endpoint =
                limit == null ? pick(tried, nowNanos) : limit.pick(current, tried, () -> pick(tried, nowNanos));
        if (endpoint != null) {
            connect(endpoint, nowNanos);
        } else if (limit != null && limit.blocked()) {
            awaitSlot();
        } else if (moveTo(current.latest())) {
            next(nowNanos);
        } else if (awaitsChecks && tryAwaitChecks()) {
            onWait("first_check");
        } else if (tryAwaitRestart(nowNanos)) {
            onWait("connect_retry");
        } else {
            fail(Reason.NO_ENDPOINT);
        }
    }

    private boolean moveTo(Pool current) {
        boolean replaced = current != pool;
        if (replaced) {
            pool = current;
            tried = current.stillTried(tried);
            onPoolReplaced();
        }
        return replaced;
    }

    private boolean tryAwaitChecks() {
        if (checkWait == null) {
            checkWait = new FirstCheckWait(worker, pool(), () -> onPickAgain(pool()));
        }
        return checkWait.tryWait();
    }

    private boolean tryAwaitRestart(long nowNanos) {
        if (restartWait == null && awaitsRestarts()) {
            restartWait = ConnectRetry.begin(worker, pool(), tried, leftNanos(nowNanos), () -> {
                tried = null;
                next(worker.nowNanos());
                onResumed();
            });
        }
        return restartWait != null && restartWait.trySchedule();
    }

    protected final void awaitSlot() {
        boolean rejected = !requireNonNull(slot).waiting();
        queued = true;
        onWait("queue");
        if (rejected) {
            fail(Reason.QUEUE_FULL);
        }
    }

    @Override
    public void onSlot(Endpoint endpoint) {
        renewBudget(worker.nowNanos());
        connect(endpoint, budgetStartNanos);
        onResumed();
    }

    @Override
    public final void onPickAgain(Pool current) {
        againIn(current);
        onResumed();
    }

    @Override
    public final void onQueueTimeout() {
        fail(Reason.QUEUE_TIMEOUT);
    }

    /** Ends the waits for checks and restarts. Harmless if there are none. */
    public void stop() {
        if (restartWait != null) {
            restartWait.end();
            restartWait = null;
        }
        if (checkWait != null) {
            checkWait.cancel();
            checkWait = null;
        }
    }

    /** Gives up the slot or the place in the queue. */
    public final void releaseSlot() {
        if (slot != null) {
            slot.release();
            slot = null;
        }
    }
}
