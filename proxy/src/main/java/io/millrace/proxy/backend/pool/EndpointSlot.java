package io.millrace.proxy.backend.pool;

import io.millrace.proxy.backend.overload.Permit;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.EndpointLimits;
import io.millrace.proxy.config.Priority;
import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.Worker;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One request's or connection's share of a pool with a limit: a slot at an endpoint, or a place in the queue.
 *
 * <p>Threading: its worker. While it waits, the {@link EndpointLimiter} changes it from any thread under its monitor.
 */
@NullMarked
public final class EndpointSlot extends Deadline {

    /** How a wait in the queue ends. Each call comes in an event loop turn of its own. */
    public interface Waiter {
        /** The client now has a slot at the one endpoint that it waited for. */
        void onSlot(Endpoint endpoint);

        /** The client is to {@link EndpointSlot#pick} again. */
        void onPickAgain();

        /** The wait has timed out, or the client has been shed. */
        void onQueueTimeout();
    }

    /* IDLE ──all full──> QUEUED ──any thread──> WOKEN ──its worker──> IDLE, with or without a slot. */
    enum State {
        IDLE,
        QUEUED,
        WOKEN
    }

    /** With {@code overload}, the bounds of the time after which a waiter checks whether it is to be shed. */
    private static final long MIN_REVIEW_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private static final long MAX_REVIEW_NANOS = TimeUnit.MILLISECONDS.toNanos(400);

    Priority priority = Priority.NORMAL;

    /** One of the {@code RequestKinds} for an HTTP request in a pool with {@code overload}, else 0. */
    long kind;

    private final Worker worker;
    private final EndpointLimiter limiter;
    /** Null for a slot that never waits. */
    private final @Nullable Waiter waiter;

    State state = State.IDLE;

    @Nullable
    Endpoint held;

    @Nullable
    Endpoint pinnedTo;

    @Nullable
    List<Endpoint> tried;

    /** Its age in the queue; 0 until it first waits. */
    long sequence;

    boolean rejected;

    /** Whether it has just left the queue to pick again, and so may return even if that is full. */
    boolean woken;

    /** Whether it was woken because another client got its place in a full queue. */
    boolean displaced;

    /** The endpoint that the balancer or the sticky session chose. */
    @Nullable
    Endpoint preferred;

    /** The configuration of the pool that it picked from. */
    @Nullable
    PoolRef pickedFrom;

    /** Those of the version that it picked from. They apply to an endpoint that has left the pool. */
    @Nullable
    EndpointLimits limits;

    /** Its part of the learned limit of {@link #held}. */
    @Nullable
    Permit permit;

    /** The worker's own view of {@link #state}: whether one of the {@link Waiter} calls is still to come. */
    private boolean waiting;

    /** Whether {@link #held} came from the queue and no pick has used it yet. */
    private boolean granted;

    private long waitBeganNanos;
    private long waitedNanos;
    private long timeoutNanos;

    public EndpointSlot(Worker worker, Pool pool, @Nullable Waiter waiter) {
        this.worker = worker;
        this.limiter = pool.counters().limiter();
        this.waiter = waiter;
    }

    /** Sets how {@code overload} treats the request from its next pick on. */
    public void classify(Priority nextPriority, long nextKind) {
        if (!waiting) {
            priority = nextPriority;
            kind = nextKind;
        }
    }

    /** A slot for a connection that is already open, even above the limit. */
    public static EndpointSlot occupy(Worker worker, Pool pool, Endpoint endpoint) {
        EndpointSlot slot = new EndpointSlot(worker, pool, null);
        slot.limiter.occupy(slot, pool, endpoint);
        return slot;
    }

    /**
     * Gives up the previous slot and takes one for the next attempt. Returns null if there is no endpoint, or if the client
     * is {@link #blocked}.
     *
     * @param triedBefore the endpoints that have failed the client; not to be changed while it waits
     * @param balancer picks from {@code pool}, with session affinity if there is any
     */
    public @Nullable Endpoint pick(
            Pool pool, @Nullable List<Endpoint> triedBefore, Supplier<@Nullable Endpoint> balancer) {
        // The queue grants by the active configuration, which may use an endpoint that this client's does not.
        if (!granted
                || !pool.has(Objects.requireNonNull(held))
                || !pool.ref().equals(pool.live().active())) {
            release();
        }
        granted = false;
        tried = triedBefore;
        Endpoint picked;
        pool.picking(worker, this);
        try {
            picked = balancer.get();
        } finally {
            pool.picking(worker, null);
        }
        if (blocked()) {
            return null;
        }
        if (picked == null) {
            release();
            return null;
        }
        return tryAcquire(pool, picked) ? picked : null;
    }

    /** Replaces the balancer's choice with an endpoint that has room, before the client is bound to it; null if none has. */
    @Nullable
    Endpoint assign(Pool pool, Endpoint preferred) {
        return held != null || limiter.tryAcquireUnlocked(this, pool, preferred)
                ? held
                : limiter.acquireAny(this, pool, preferred);
    }

    /** Takes a slot at {@code endpoint} and no other. Returns false if the client is {@link #blocked}. */
    public boolean tryAcquire(Pool pool, Endpoint endpoint) {
        if (endpoint.equals(held)) {
            return true;
        }
        release();
        return limiter.tryAcquireUnlocked(this, pool, endpoint) || limiter.acquire(this, pool, endpoint);
    }

    /** Whether the last pick found the endpoints full. The client is then either {@link #waiting} or rejected. */
    public boolean blocked() {
        return waiting || rejected;
    }

    boolean isRequest() {
        return kind != 0;
    }

    Endpoint preferred() {
        return Objects.requireNonNull(preferred);
    }

    long nowNanos() {
        return worker.nowNanos();
    }

    long waitedNanos(long nowNanos) {
        return waitedNanos + (state == State.QUEUED ? nowNanos - waitBeganNanos : 0);
    }

    void onResponse() {
        if (permit != null) {
            limiter.onResponse(this);
        }
    }

    boolean mayWait() {
        return waiter != null;
    }

    public boolean waiting() {
        return waiting;
    }

    /** Gives up the slot or the place in the queue. Harmless without either. */
    public void release() {
        if (waiting || (held != null && !limiter.tryReleaseUnlocked(this))) {
            limiter.release(this);
        }
        worker.cancelDeadline(this);
        waiting = false;
        rejected = false;
        granted = false;
    }

    /** Called within a pick. The timeout covers all waits of the client together. */
    void onEnqueued(long queueTimeoutNanos) {
        timeoutNanos = queueTimeoutNanos;
        waiting = true;
        waitBeganNanos = worker.nowNanos();
        arm(waitedNanos);
    }

    private void arm(long totalWaitNanos) {
        long leftNanos = Math.max(0, timeoutNanos - totalWaitNanos);
        long reviewNanos = Math.max(MIN_REVIEW_NANOS, Math.min(totalWaitNanos / 2, MAX_REVIEW_NANOS));
        worker.setDeadline(this, isRequest() ? Math.min(leftNanos, reviewNanos) : leftNanos);
    }

    /** Threading: any thread. */
    void resumeOnWorker() {
        worker.execute(this::resume);
    }

    private void resume() {
        if (!limiter.tryResume(this)) {
            return;
        }
        worker.cancelDeadline(this);
        waiting = false;
        waitedNanos += worker.nowNanos() - waitBeganNanos;
        if (displaced) {
            Objects.requireNonNull(waiter).onQueueTimeout();
            return;
        }
        if (held != null && pinnedTo != null) {
            Objects.requireNonNull(waiter).onSlot(held);
            return;
        }
        granted = held != null;
        woken = true;
        Objects.requireNonNull(waiter).onPickAgain();
        woken = false;
    }

    @Override
    protected void onDeadline() {
        long totalWaitNanos = waitedNanos + worker.nowNanos() - waitBeganNanos;
        if (limiter.tryExpire(this, !isRequest() || totalWaitNanos >= timeoutNanos)) {
            waiting = false;
            Objects.requireNonNull(waiter).onQueueTimeout();
        } else {
            arm(totalWaitNanos);
        }
    }
}
