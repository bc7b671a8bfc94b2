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

    /** Asks the sticky session or the balancer. The version may be another one for each call. */
    protected abstract @Nullable Endpoint pick(Pool version, @Nullable List<Endpoint> excluded, long nowNanos);

    /** Ends with {@link #stop}, {@link #skip} or {@link #failOver}, possibly before it returns. */
    protected abstract void connect(Endpoint endpoint, long nowNanos);

    protected abstract void fail(Reason reason);

    /** A wait begins, which a tap shows as {@code kind}. */
    protected abstract void onWait(String kind);

    /** The pools that the active configuration may route the client to. Asked only after a reload. */
    protected abstract List<PoolRef> routedPools();

    /** The search has continued after a wait, in an event loop turn of its own. */
    protected abstract void onResumed();

    /** Returns the {@link #slot}, which it creates when needed; null if no limit applies. */
    protected abstract @Nullable EndpointSlot slotIfLimited();

    /** The port that the client has connected to. Asked only for an endpoint without a port. */
    protected int listenerPort() {
        return 0;
    }

    protected boolean awaitsRestarts() {
        return true;
    }

    /** Prepares a new search, which {@link #next} starts. */
    public final void reset(Pool searched, long nowNanos) {
        pool = searched;
        pool = activeVersion();
        tried = null;
        renewBudget(nowNanos);
    }

    protected final void renewBudget(long nowNanos) {
        queued = false;
        budgetStartNanos = nowNanos;
    }

    /** The version of the last pick. An attempt connects by its settings. */
    public final Pool pool() {
        return requireNonNull(pool);
    }

    /** The version for the next pick. It has only servers that the client's old or new configuration routes it to. */
    public final Pool activeVersion() {
        PoolRef ref = pool().ref();
        Pool own = ref.get();
        if (!ref.replaced()) {
            return own;
        }
        for (PoolRef routed : routedPools()) {
            Pool next = routed.get();
            if (!routed.replaced()
                    && (next.live().equals(own.live()) || next.name().equals(own.name()))) {
                return next;
            }
        }
        Pool successor = own.live().active().get();
        Pool kept = successor.hasSameTiers(own) ? successor : own;
        if (kept.ref().replaced()) {
            kept.inheritHealth(successor);
        }
        return kept;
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
        RecoveryProbe.beginIfNeeded(worker, pool(), endpoint, endpoint.lacksPort() ? listenerPort() : 0);
        skip(endpoint);
    }

    /** Continues with a new connect budget. */
    public final void again() {
        renewBudget(worker.nowNanos());
        next(budgetStartNanos);
    }

    /** Makes the {@link #activeVersion} its {@link #pool}. A slot does not pass to another pool. */
    protected final Pool refresh() {
        Pool current = activeVersion();
        if (!current.live().equals(pool().live())) {
            releaseSlot();
        }
        pool = current;
        return current;
    }

    public void next(long nowNanos) {
        Pool current = refresh();
        EndpointFence fence = current.live().fence();
        if (fence.delays(current.ref())) {
            awaitSwitch();
            return;
        }
        if (retryEpoch != current.live().retryEpoch()) {
            retryEpoch = current.live().retryEpoch();
            tried = null;
        }
        boolean awaitsChecks = current.awaitsChecks();
        EndpointSlot limit = slotIfLimited();
        if (limit == null) {
            releaseSlot();
        }
        Endpoint endpoint = limit == null
                ? pick(current, tried, nowNanos)
                : limit.pick(current, tried, () -> pick(current, tried, nowNanos));
        if (endpoint != null && current.ref().replaced() && current.rulesOut(endpoint)) {
            skip(endpoint);
        } else if (endpoint != null) {
            connect(endpoint, nowNanos);
        } else if (limit != null && limit.blocked()) {
            awaitSlot();
        } else if (!activeVersion().equals(current)) {
            next(nowNanos);
        } else if (awaitsChecks && tryAwaitChecks()) {
            onWait("first_check");
        } else if (tryAwaitRestart(nowNanos)) {
            onWait("connect_retry");
        } else if (fence.delays(current.ref()) || tryForgetUnreachable(fence)) {
            awaitSwitch();
        } else {
            fail(Reason.NO_ENDPOINT);
        }
    }

    /**
     * With {@code close-on: failback}, a client cannot go to the standby by itself. It tries the unreachable endpoints
     * again, until one accepts or their failures have moved the traffic.
     */
    private boolean tryForgetUnreachable(EndpointFence fence) {
        return fence.hasStandby()
                && tried != null
                && tried.removeIf(each -> !each.passOver().inUse());
    }

    private void awaitSwitch() {
        if (tryAwaitChecks()) {
            onWait("connect_retry");
        } else {
            fail(Reason.NO_ENDPOINT);
        }
    }

    private boolean tryAwaitChecks() {
        if (checkWait == null) {
            checkWait = new FirstCheckWait(worker, pool(), this::onPickAgain);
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
    public final void onPickAgain() {
        again();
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
