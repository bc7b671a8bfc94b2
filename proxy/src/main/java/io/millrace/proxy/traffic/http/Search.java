package io.millrace.proxy.traffic.http;

import io.millrace.proxy.backend.overload.RequestKinds;
import io.millrace.proxy.backend.pool.AffinityOutcome;
import io.millrace.proxy.backend.pool.EndpointSearch;
import io.millrace.proxy.backend.pool.EndpointSlot;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.PoolRef;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.Priority;
import io.millrace.proxy.config.UpstreamProtocol;
import io.millrace.proxy.stats.tally.Course;
import io.millrace.proxy.traffic.policy.RoutePlan;
import java.util.List;

/**
 * The {@link EndpointSearch} of an HTTP request, which adds trials, private connections and a second chance for an endpoint
 * whose connection was lost. Its {@link ConnectionFinder} connects. Used for one exchange after the other.
 *
 * <p>It ends with {@link BackendCall#onFound} or {@link BackendCall#fail}, possibly before the call that sets it off has returned.
 *
 * <p>Threading: the worker of the client's connection.
 */
final class Search extends EndpointSearch {

    final ConnectionFinder finder;
    private final BackendCall exchange;
    private final Exchange owner;
    private final RequestSampling sampling;

    /** The endpoint whose connection was lost last, to be connected to once more when there is no other; null when it was. */
    private Endpoint lost;

    /** Whether a client that is bound was kept at its endpoint though its connection was lost. */
    private boolean stayed;

    /** Whether the request is queued for the endpoint of a connection that belongs to the client. */
    private boolean privateQueued;

    Search(BackendCall exchange, Exchange owner) {
        super(exchange.worker);
        this.finder = new ConnectionFinder(exchange, owner, this);
        this.exchange = exchange;
        this.owner = owner;
        this.sampling = exchange.attempt.sampling;
    }

    /** Begins for a new exchange, after {@link #reset}. */
    void begin(long nowNanos) {
        lost = null;
        stayed = false;
        privateQueued = false;
        finder.idleAllowed = true;
        if (!tryPrivate(nowNanos) && !tryTrial(nowNanos)) {
            next(nowNanos);
        }
    }

    /** One of the {@link RequestKinds}; 0 in a pool without {@code overload}. */
    private long kind() {
        return pool().controlsOverload()
                ? RequestKinds.of(owner.request.plan().label().hashCode() + RequestSampling.kind(exchange.head()))
                : 0;
    }

    /** A connection that belongs to the client goes before balancing and session affinity: it holds the client's login. */
    private boolean tryPrivate(long nowNanos) {
        boolean multiplexed = owner.downstream.spoken().multiplexed();
        PrivateUpstream own =
                owner.downstream.privateUpstreams().take(pool(), owner.request, exchange.logsIn(), multiplexed);
        if (own == null) {
            return false;
        }
        if (!own.connection().roomy()) {
            own.closeIdle();
            return false;
        }
        if (slotIfLimited() != null && !slot.tryAcquire(pool(), own.endpoint())) {
            if (!own.tryKeep()) {
                own.closeIdle();
            }
            privateQueued = true;
            awaitSlot();
            return true;
        }
        exchange.attempt.begin(own.endpoint(), slot, kind(), nowNanos);
        finder.sendOver(own.connection(), nowNanos);
        return true;
    }

    /** A trial needs no room under a learned limit, which it helps to correct. A configured limit holds. */
    private boolean tryTrial(long nowNanos) {
        Endpoint trial = sampling.pickTrial(nowNanos);
        if (trial == null) {
            return false;
        }
        if (pool().limited() && !slotIfLimited().tryAcquire(pool(), trial)) {
            releaseSlot();
            sampling.end();
            return false;
        }
        owner.course().trial(Course.TrialResult.USED);
        connect(trial, nowNanos);
        return true;
    }

    @Override
    public void next(long nowNanos) {
        if (sampling.isTrial()) {
            // A trial has failed. The search starts over, as if there had been none.
            sampling.end();
            owner.course().trial(Course.TrialResult.DISCARDED);
            owner.armRequestTimeout();
            exchange.receiver.begin();
            releaseSlot();
            reset(pool(), nowNanos);
            lost = null;
        }
        if (privateQueued) {
            privateQueued = false;
            exchange.use(refresh(), nowNanos);
            if (tryPrivate(nowNanos)) {
                return;
            }
        }
        super.next(nowNanos);
    }

    @Override
    protected Endpoint pick(Pool version, List<Endpoint> tried, long nowNanos) {
        Endpoint endpoint = exchange.pick(version, tried, nowNanos);
        if (endpoint == null && lost != null && (slot == null || !slot.blocked())) {
            boolean usable = version.has(lost) && !version.rulesOut(lost) && exchange.bond.permits(version, lost);
            endpoint = usable ? lost : null;
            lost = null;
        }
        return endpoint;
    }

    @Override
    protected void connect(Endpoint endpoint, long nowNanos) {
        if (pool().live().fence().blocks(endpoint)) {
            skip(endpoint);
            return;
        }
        exchange.attempt.begin(endpoint, slot, kind(), nowNanos);
        finder.goTo(endpoint, nowNanos);
    }

    @Override
    protected void fail(Reason reason) {
        if (reason == Reason.NO_ENDPOINT) {
            owner.recorder.noEndpoint();
            exchange.fail(Failure.UNAVAILABLE);
        } else if (pool().controlsOverload()) {
            exchange.fail(Failure.OVERLOADED);
        } else {
            exchange.fail(reason == Reason.QUEUE_FULL ? Failure.QUEUE_FULL : Failure.QUEUE_TIMEOUT);
        }
    }

    @Override
    protected void onWait(String step) {
        owner.tap.waitFor(step, pool());
    }

    @Override
    protected List<PoolRef> routedPools() {
        RoutePlan plan = owner.routeAfterReloadOrNull();
        // A request that has no script cannot go over FastCGI, and one that has a script is meant for its old servers.
        boolean hasScript = exchange.fastCgiParams() != null;
        return plan == null
                ? List.of()
                : plan.pools().stream()
                        .filter(ref -> hasScript == (ref.get().upstreamProtocol() == UpstreamProtocol.FASTCGI))
                        .toList();
    }

    @Override
    protected void onResumed() {
        exchange.sendRest();
    }

    @Override
    protected boolean awaitsRestarts() {
        return exchange.retriesConnects;
    }

    @Override
    protected EndpointSlot slotIfLimited() {
        Pool pool = pool();
        if (!pool.limited()
                && !(pool.controlsOverload()
                        && (slot != null || pool.counters().limiter().engaged()))) {
            return null;
        }
        if (slot == null) {
            slot = new EndpointSlot(worker, pool, exchange.queues ? this : null);
        }
        slot.classify(
                pool.controlsOverload() ? owner.request.plan().forwarding().priority() : Priority.NORMAL, kind());
        return slot;
    }

    @Override
    public void onSlot(Endpoint endpoint) {
        if (!privateQueued) {
            super.onSlot(endpoint);
            return;
        }
        again();
        onResumed();
    }

    /** Gives the slot to the caller; null if there is none. */
    EndpointSlot takeSlot() {
        EndpointSlot taken = slot;
        slot = null;
        return taken;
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
        if (!stayed && exchange.bond.outcomeOrNull() == AffinityOutcome.KEPT) {
            stayed = true;
            return;
        }
        exclude(endpoint);
        lost = endpoint;
    }

    /** Begins once more for the same exchange, at {@code endpoint} and over HTTP/1.1. */
    void againOverHttp1(Endpoint endpoint) {
        long nowNanos = worker.nowNanos();
        renewBudget(nowNanos);
        exchange.attempt.begin(endpoint, slot, kind(), nowNanos);
        finder.goAlone(endpoint, nowNanos, false);
    }

    @Override
    public void stop() {
        super.stop();
        finder.stop();
    }

    /** As {@link #skip}, but comes back to {@code endpoint} if there is no other. */
    void postpone(Endpoint endpoint) {
        lost = lost == null ? endpoint : lost;
        skip(endpoint);
    }

    /** An endpoint that was left for the end of its connections only may be tried once more when there is no other. */
    void onNoRoom(Endpoint endpoint) {
        if (hasTried(endpoint)) {
            lost = endpoint;
        }
        next(worker.nowNanos());
        onResumed();
    }
}
