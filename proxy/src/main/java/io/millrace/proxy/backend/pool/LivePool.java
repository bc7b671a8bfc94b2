package io.millrace.proxy.backend.pool;

import io.millrace.proxy.net.loop.Worker;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The identity of a pool, and the owner of what outlives its versions: the counters, the queue, the retry budget and
 * what is known of outages. It lasts through changes of settings and endpoints, and through a rename.
 *
 * <p>Threading: any thread, unless a method says otherwise.
 */
@NullMarked
public final class LivePool {

    private final PoolCounters counters;
    private final @Nullable Load[] loads;
    private final DownEndpoints downEndpoints = new DownEndpoints();
    private final EndpointFence fence = new EndpointFence(this);
    private volatile PoolRef active = new PoolRef();
    private volatile int retryEpoch;
    private volatile boolean unreachable;
    private volatile @Nullable Long reachableSinceNanos;

    LivePool(int workers) {
        counters = new PoolCounters(workers);
        loads = new Load[workers];
    }

    /** The pool in the active configuration, or in the last one that had it. */
    public PoolRef active() {
        return active;
    }

    /** The listeners now route to {@code next}. Then {@link #follow} it. */
    synchronized void activate(PoolRef next) {
        active = next;
    }

    /** Serves the queue from a version with a new routing, unless the listeners do not route to it yet. */
    public synchronized void follow(Pool version, long nowNanos) {
        if (version.ref().equals(active)) {
            counters.limiter().follow(version, nowNanos);
        }
    }

    PoolCounters counters() {
        return counters;
    }

    /** Threading: that worker. */
    public Load load(Worker worker) {
        Load load = loads[worker.index()];
        if (load == null) {
            load = new Load(() -> active.get().config().retryBudget());
            loads[worker.index()] = load;
        }
        return load;
    }

    public EndpointFence fence() {
        return fence;
    }

    public DownEndpoints downEndpoints() {
        return downEndpoints;
    }

    /**
     * Changes when the failed connects so far were due to this node's network. The endpoints that have failed a client
     * then deserve another try, before any other.
     */
    public int retryEpoch() {
        return retryEpoch;
    }

    public synchronized void nextRetryEpoch() {
        retryEpoch++;
    }

    /** Sets whether this node may have lost its path to all of the pool's endpoints. */
    public synchronized void unreachable(boolean now, long nowNanos) {
        if (unreachable && !now) {
            reachableSinceNanos = nowNanos;
        }
        unreachable = now;
    }

    /** Whether the node's own network may be why a client that arrived at {@code arrivedNanos} fails to connect. */
    public boolean cutOffSince(Worker worker, long arrivedNanos) {
        if (unreachable || worker.cutOffSince(arrivedNanos)) {
            return true;
        }
        Long sinceNanos = reachableSinceNanos;
        return sinceNanos != null && arrivedNanos - sinceNanos < 0;
    }
}
