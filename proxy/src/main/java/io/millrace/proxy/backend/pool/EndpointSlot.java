package io.millrace.proxy.backend.pool;

import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.Worker;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One request's or connection's share of a pool with {@code limits}: a slot at an endpoint, or a place in the queue.
 *
 * <p>Threading: its worker. While it waits, the {@link EndpointLimiter} changes it from any thread under its monitor.
 */
@NullMarked
public final class EndpointSlot extends Deadline {

    /** How a wait in the queue ends. Each call comes in an event loop turn of its own. */
    public interface Waiter {
        /** The client now has a slot at the one endpoint that it waited for. */
        void onSlot(Endpoint endpoint);

        /** The client is to {@link EndpointSlot#pick} again in {@code pool}, which a reload may have replaced. */
        void onPickAgain(Pool pool);

        void onQueueTimeout();
    }

    /* IDLE ──all full──> QUEUED ──any thread──> WOKEN ──its worker──> IDLE, with or without a slot. */
    enum State {
        IDLE,
        QUEUED,
        WOKEN
    }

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

    /** The worker's own view of {@link #state}: whether one of the {@link Waiter} calls is still to come. */
    private boolean waiting;

    /** Whether {@link #held} came from the queue and no pick has used it yet. */
    private boolean granted;

    private long waitBeganNanos;
    private long waitedNanos;

    public EndpointSlot(Worker worker, Pool pool, @Nullable Waiter waiter) {
        this.worker = worker;
        this.limiter = pool.counters().limiter();
        this.waiter = waiter;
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
        if (!granted) {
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
        return held != null ? held : limiter.acquireAny(this, pool, preferred);
    }

    /** Takes a slot at {@code endpoint} and no other. Returns false if the client is {@link #blocked}. */
    public boolean tryAcquire(Pool pool, Endpoint endpoint) {
        if (endpoint.equals(held)) {
            return true;
        }
        release();
        return limiter.acquire(this, pool, endpoint);
    }

    /** Whether the last pick found the endpoints full. The client is then either {@link #waiting} or rejected. */
    public boolean blocked() {
        return waiting || rejected;
    }

    boolean mayWait() {
        return waiter != null;
    }

    public boolean waiting() {
        return waiting;
    }

    /** Gives up the slot or the place in the queue. Harmless without either. */
    public void release() {
        if (waiting || held != null) {
            limiter.release(this);
        }
        worker.cancelDeadline(this);
        waiting = false;
        rejected = false;
        granted = false;
    }

    /** Called within a pick. The timeout covers all waits of the client together. */
    void onEnqueued(long timeoutNanos) {
        waiting = true;
        waitBeganNanos = worker.nowNanos();
        worker.setDeadline(this, Math.max(0, timeoutNanos - waitedNanos));
    }

    /** Threading: any thread. */
    void resumeOnWorker(Pool current) {
        worker.execute(() -> resume(current));
    }

    private void resume(Pool current) {
        if (!limiter.tryResume(this)) {
            return;
        }
        worker.cancelDeadline(this);
        waiting = false;
        waitedNanos += worker.nowNanos() - waitBeganNanos;
        if (held != null && pinnedTo != null) {
            Objects.requireNonNull(waiter).onSlot(held);
            return;
        }
        granted = held != null;
        Objects.requireNonNull(waiter).onPickAgain(current);
    }

    @Override
    protected void onDeadline() {
        if (limiter.tryExpire(this)) {
            waiting = false;
            Objects.requireNonNull(waiter).onQueueTimeout();
        }
    }
}
