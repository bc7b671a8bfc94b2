package io.millrace.proxy.traffic.http;

import io.millrace.healthcheck.outlier.Passage;
import io.millrace.proxy.backend.overload.RequestKinds;
import io.millrace.proxy.backend.pool.AffinityOutcome;
import io.millrace.proxy.backend.pool.ConnectRetry;
import io.millrace.proxy.backend.pool.EndpointSlot;
import io.millrace.proxy.backend.pool.FirstCheckWait;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.ConnectFailure;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.PoolTimeouts;
import io.millrace.proxy.config.Priority;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.stats.tally.Course;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * The search of an exchange for a way to the backend: it picks one endpoint after the other, until its {@link ConnectionFinder} has a
 * connection to one. Used for one exchange after the other.
 *
 * <p>It ends with {@link BackendCall#onFound} or {@link BackendCall#fail}, possibly before the call that sets it off has returned.
 *
 * <p>Threading: the worker of the client's connection. Time: all connects and waits of one search within the pool's connect budget.
 */
final class Search implements EndpointSlot.Waiter {

    /*
     *   attempt ──endpoint picked──┬──idle connection, or room on a shared one────────────────> found
     *      ^ │                     ├──none idle──────> connecting ──connected────────────────> found
     *      │ │                     └──no room────────> awaited ─────room, or its own socket──> found
     *      │ └──no endpoint left, budget spent──> failed      │
     *      └──────────connect failed, nothing to wait for─────┘
     *
     * In a pool with limits, an attempt first takes a slot at its endpoint, and may wait in the queue for it.
     * What comes of a wait comes in a turn of its own: the client's side is then told to go on (`BackendCall.sendRest`).
     */
    final ConnectionFinder finder;

    private final Worker worker;
    private final BackendCall exchange;
    private final Exchange owner;

    /** What the endpoint is judged by: the exchange's, begun here for each endpoint anew. */
    private final Passage passage;

    private final Bond bond;

    private Pool pool;
    private long key;
    private List<Endpoint> tried;
    private int retryEpoch;

    /** One of the {@link RequestKinds}; 0 in a pool without {@code overload}. */
    private long kind;

    /** The endpoint whose connection was lost last, to be connected to once more when there is no other; null when it was. */
    private Endpoint lost;

    /** Whether a client that is bound was kept at its endpoint though its connection was lost. */
    private boolean stayed;

    /** Null unless the exchange waits for an endpoint to restart. */
    private ConnectRetry retry;

    /** Null unless this exchange has had to wait for first health checks. */
    private FirstCheckWait checkWait;

    /** Null unless the pool has limits. It outlasts the search: {@link #releaseSlot} ends it. */
    private EndpointSlot slot;

    /** Whether the request waits in the pool's queue, or was turned away there. */
    private boolean queued;

    /** Whether that wait is for the endpoint of a connection that belongs to the client. */
    private boolean privateQueued;

    /** Since when the search goes on: its budget is not what an endpoint had that answered nothing. */
    private long begunNanos;

    Search(BackendCall exchange, Exchange owner) {
        this.finder = new ConnectionFinder(exchange, owner, this);
        this.worker = exchange.worker;
        this.exchange = exchange;
        this.owner = owner;
        this.passage = exchange.passage;
        this.bond = exchange.bond;
    }

    /**
     * Begins for a new exchange.
     *
     * @param hashKey by which the pool chooses, where it hashes
     */
    void begin(Pool searched, long hashKey, long nowNanos) {
        tried = null;
        usePool(searched, hashKey);
        kind = searched.controlsOverload()
                ? RequestKinds.of(owner.request.plan().label().hashCode() + RequestSampling.kind(exchange.head()))
                : 0;
        lost = null;
        stayed = false;
        finder.begin();
        queued = false;
        begunNanos = nowNanos;
        if (!tryPrivate(nowNanos)) {
            attempt(nowNanos);
        }
    }

    /** Also for a queued request that moves on to the pool's next version. */
    void usePool(Pool searched, long hashKey) {
        pool = searched;
        key = hashKey;
        tried = searched.stillTried(tried);
    }

    Pool pool() {
        return pool;
    }

    /** A connection that belongs to the client goes before balancing and session affinity: it holds the client's login. */
    private boolean tryPrivate(long nowNanos) {
        boolean multiplexed = owner.downstream.spoken().multiplexed();
        PrivateUpstream own = owner.downstream.privateUpstreams().take(pool, exchange.logsIn(), multiplexed);
        if (own == null) {
            return false;
        }
        if (!own.connection().roomy()) {
            own.closeIdle();
            return false;
        }
        if (limited() && !slot().tryAcquire(pool, own.endpoint())) {
            if (!own.tryKeep()) {
                own.closeIdle();
            }
            awaitSlot(true);
            return true;
        }
        beginAttempt(own.endpoint(), nowNanos);
        finder.sendOver(own.connection());
        return true;
    }

    /**
     * Leaves {@code endpoint} for another one; it gets a second chance when there is no other. A client that is bound to it stays at
     * first: what was lost may be no more than a connection that had been idle for too long.
     *
     * @param endpoint null if only the link has failed, so that the same endpoint may be picked again
     */
    void leave(Endpoint endpoint) {
        if (slot != null) {
            slot.release();
        }
        if (endpoint == null) {
            return;
        }
        if (!stayed && bond.outcomeOrNull() == AffinityOutcome.KEPT) {
            stayed = true;
            return;
        }
        addTried(endpoint);
        lost = endpoint;
    }

    /** Begins once more for the same exchange. */
    void again() {
        begunNanos = worker.nowNanos();
        attempt(begunNanos);
    }

    /** Begins once more for the same exchange, at {@code endpoint} and over HTTP/1.1. */
    void againOverHttp1(Endpoint endpoint) {
        begunNanos = worker.nowNanos();
        beginAttempt(endpoint, begunNanos);
        finder.goAlone(endpoint, begunNanos, false);
    }

    /** Ends without an outcome. Harmless when it has ended. */
    void stop() {
        endRetry();
        if (checkWait != null) {
            checkWait.cancel();
            checkWait = null;
        }
        finder.stop();
    }

    /** Gives up the place among those who wait for a restart. */
    void endRetry() {
        if (retry != null) {
            retry.end();
            retry = null;
        }
    }

    /** Goes on with another endpoint if a connection to one that is {@code down} is being opened or waited for. */
    void disconnectFrom(Predicate<Endpoint> down) {
        Endpoint target = finder.pendingEndpoint();
        if (target != null && down.test(target)) {
            stop();
            moveOnFrom(target);
        }
    }

    void moveOnFrom(Endpoint down) {
        owner.tap.finishStep("endpoint_down");
        skip(down, worker.nowNanos());
        exchange.sendRest();
    }

    /** Goes on with another endpoint. */
    void skip(Endpoint endpoint, long nowNanos) {
        passage.end();
        addTried(endpoint);
        attempt(nowNanos);
    }

    /** As {@link #skip}, but comes back to {@code endpoint} if there is no other. */
    void postpone(Endpoint endpoint, long nowNanos) {
        lost = lost == null ? endpoint : lost;
        skip(endpoint, nowNanos);
    }

    /** An endpoint that was left for the end of its connections only may be tried once more when there is no other. */
    void onNoRoom(Endpoint endpoint) {
        passage.end();
        if (hasTried(endpoint)) {
            lost = endpoint;
        }
        attempt(worker.nowNanos());
        exchange.sendRest();
    }

    void onConnectFailed(Endpoint endpoint, ConnectFailure failure) {
        owner.recorder.connectFailed(failure);
        if (!failure.blamesEndpoint()) {
            exchange.fail(Failure.OUT_OF_RESOURCES);
            return;
        }
        if (retry == null && !finder.excuses(failure)) {
            passage.failed(worker.nowNanos());
        } else {
            passage.end();
        }
        owner.course().retried();
        pool.counters().connectFailovers().increment();
        addTried(endpoint);
        attempt(worker.nowNanos());
        exchange.sendRest();
    }

    boolean hasTried(Endpoint endpoint) {
        return tried != null && tried.contains(endpoint);
    }

    /** What is left of the connect budget. */
    long leftNanos(long nowNanos) {
        return pool.timeouts().connectBudget().toNanos() - (nowNanos - begunNanos);
    }

    private void addTried(Endpoint endpoint) {
        if (tried == null) {
            tried = new ArrayList<>(2);
        }
        tried.add(endpoint);
    }

    // ---- an endpoint

    private void attempt(long nowNanos) {
        if (retryEpoch != pool.retryEpoch()) {
            retryEpoch = pool.retryEpoch();
            tried = null;
        }
        if (tryTrial(nowNanos)) {
            return;
        }
        boolean awaitsChecks = pool.awaitsChecks();
        Endpoint endpoint = limited() ? slot().pick(pool, tried, () -> pickOrNull(nowNanos)) : pickOrNull(nowNanos);
        if (slotBlocked()) {
            awaitSlot(false);
            return;
        }
        if (endpoint == null && pool.latest() != pool) {
            lost = null;
            exchange.moveTo(pool.latest());
            attempt(nowNanos);
            return;
        }
        if (endpoint == null && awaitsChecks && tryAwaitChecks()) {
            owner.tap.waitFor("first_check", pool);
            return;
        }
        if (endpoint == null) {
            waitForRestartOrFail(nowNanos);
            return;
        }
        finder.goTo(endpoint, nowNanos);
    }

    /** A trial needs no room under a learned limit, which it helps to correct. A configured limit holds. */
    private boolean tryTrial(long nowNanos) {
        boolean firstAttempt = tried == null && slot == null;
        if (exchange.sampling.isTrial()) {
            // A trial has failed. The search starts over, as if there had been none.
            owner.course().trial(Course.TrialResult.DISCARDED);
            exchange.receiver.begin();
            releaseSlot();
            tried = null;
            lost = null;
            begunNanos = nowNanos;
        }
        Endpoint trial = exchange.sampling.pickTrial(firstAttempt, nowNanos);
        if (trial == null) {
            return false;
        }
        if (pool.limited() && !slot().tryAcquire(pool, trial)) {
            releaseSlot();
            exchange.sampling.end();
            return false;
        }
        owner.course().trial(Course.TrialResult.USED);
        finder.goTo(trial, nowNanos);
        return true;
    }

    private Endpoint pickOrNull(long nowNanos) {
        Endpoint endpoint = bond.pickOrNull(pool, worker, tried, key, nowNanos);
        if (endpoint == null && !slotBlocked()) {
            endpoint = lost == null || pool.rulesOut(lost) ? null : lost;
            lost = null;
        }
        return endpoint;
    }

    /** The wait does not count against the connect budget. */
    private boolean tryAwaitChecks() {
        passage.end();
        if (checkWait == null) {
            checkWait = new FirstCheckWait(worker, pool, () -> {
                again();
                exchange.sendRest();
            });
        }
        return checkWait.tryWait();
    }

    private void waitForRestartOrFail(long nowNanos) {
        passage.end();
        if (retry == null && exchange.retriesConnects()) {
            retry = ConnectRetry.begin(worker, pool, tried, leftNanos(nowNanos), () -> {
                tried = null;
                attempt(worker.nowNanos());
                exchange.sendRest();
            });
        }
        if (retry == null || !retry.trySchedule()) {
            owner.recorder.noEndpoint();
            exchange.fail(Failure.UNAVAILABLE);
        } else {
            owner.tap.waitFor("connect_retry", pool);
        }
    }

    // ---- endpoint limits

    private boolean limited() {
        return pool.limited()
                || (pool.controlsOverload()
                        && (slot != null || pool.counters().limiter().engaged()));
    }

    /** An attempt at {@code endpoint} begins. */
    void beginAttempt(Endpoint endpoint, long nowNanos) {
        owner.tap.attempt(pool, endpoint, exchange.sampling.isTrial());
        passage.begin(endpoint.traffic(), worker.index(), nowNanos);
        if (kind != 0) {
            exchange.load.begin(pool, endpoint, slot, kind, nowNanos);
        }
    }

    private EndpointSlot slot() {
        if (slot == null) {
            Priority priority = kind == 0
                    ? Priority.NORMAL
                    : owner.request.plan().forwarding().priority();
            slot = new EndpointSlot(worker, pool, exchange.queues() ? this : null, priority, kind);
        }
        return slot;
    }

    private boolean slotBlocked() {
        return slot != null && slot.blocked();
    }

    private void awaitSlot(boolean forPrivate) {
        passage.end();
        privateQueued = forPrivate;
        queued = true;
        owner.tap.waitFor("queue", pool);
        if (!slot.waiting()) {
            exchange.fail(kind == 0 ? Failure.QUEUE_FULL : Failure.OVERLOADED);
        } else {
            // The slot has the queue's deadline. This replaces a previous attempt's with that of the whole request.
            owner.arm(PoolTimeouts.NEVER.toNanos());
        }
    }

    boolean queued() {
        return queued;
    }

    @Override
    public void onSlot(Endpoint endpoint) {
        queued = false;
        begunNanos = worker.nowNanos();
        if (!privateQueued) {
            finder.goTo(endpoint, begunNanos);
        } else if (!tryPrivate(begunNanos)) {
            attempt(begunNanos);
        }
        exchange.sendRest();
    }

    @Override
    public void onPickAgain(Pool current) {
        againIn(current);
        exchange.sendRest();
    }

    /** As {@link #again}, in this version of the pool. */
    void againIn(Pool current) {
        queued = false;
        if (current != pool) {
            lost = null;
            exchange.moveTo(current);
        }
        again();
    }

    @Override
    public void onQueueTimeout() {
        exchange.fail(kind == 0 ? Failure.QUEUE_TIMEOUT : Failure.OVERLOADED);
    }

    /** The request, or the tunnel that it became, is over. */
    void releaseSlot() {
        if (slot != null) {
            slot.release();
            slot = null;
        }
    }
}
