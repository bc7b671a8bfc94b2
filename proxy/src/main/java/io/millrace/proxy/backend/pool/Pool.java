package io.millrace.proxy.backend.pool;

import io.millrace.healthcheck.PassOver;
import io.millrace.healthcheck.pool.MemberPlan;
import io.millrace.healthcheck.pool.PoolHealth;
import io.millrace.healthcheck.pool.PoolPlan;
import io.millrace.healthcheck.pool.Routing;
import io.millrace.healthcheck.slow.PoolSampler;
import io.millrace.proxy.backend.overload.LearnedLimit;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.backend.upstream.IdleQuota;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.PoolTimeouts;
import io.millrace.proxy.config.SendProxy;
import io.millrace.proxy.config.UpstreamConfig;
import io.millrace.proxy.config.UpstreamHttp2Config;
import io.millrace.proxy.config.UpstreamProtocol;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.tls.ClientTls;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.Predicate;

/**
 * One pool of one configuration: its endpoints, which of them gets the next pick, and its timeouts.
 *
 * <p>Threading: immutable but for the routing, which any thread may replace, and for what belongs to each worker: its turns and
 * its {@link Load}.
 */
public final class Pool {

    private final PoolConfig config;
    private final ClientTls tls;
    private final PoolCounters counters;
    private final PoolPlan plan;
    private final List<Endpoint> inOrder;
    private final Map<Endpoint, Integer> places = new HashMap<>();
    private final Endpoint[] endpoints;
    private final Algorithm algorithm;
    private final KeyRule keyRule;
    private final Affinity affinity;
    private final int[] tiers;
    private final long connectNanos;
    private final Picker[] pickerOfWorker;
    private final Load[] loadOfWorker;

    /** By worker, the slot for which a pick is under way; null in a pool without limits. */
    private final EndpointSlot[] picking;

    private final IdleQuota idleQuota;
    private final boolean mayShare;
    private final PoolSampler sampler;
    private final DownEndpoints downEndpoints = new DownEndpoints();
    private volatile Lanes lanes;
    private volatile Routing decision;
    private volatile Runnable onDecision = () -> {};
    private volatile int retryEpoch;
    private volatile boolean unreachable;
    /** When it last stopped being unreachable; null if it never was. */
    private volatile Long reachableSinceNanos;

    /** When a sticky client last found that connects to all endpoints had failed; null for never. */
    private volatile Long allFailedNanos;

    private volatile ReplacedPools replaced = ReplacedPools.NONE;

    /**
     * @param tls null for clear text
     * @param affinity null where clients do not stay
     * @param plan its members are {@code endpoints}, in the same order
     */
    Pool(
            PoolConfig config,
            ClientTls tls,
            Affinity affinity,
            PoolCounters counters,
            PoolPlan plan,
            List<Endpoint> endpoints,
            int workers,
            long seed) {
        this.config = config;
        this.tls = tls;
        this.counters = counters;
        this.plan = plan;
        this.inOrder = List.copyOf(endpoints);
        this.endpoints = endpoints.toArray(Endpoint[]::new);
        this.tiers = plan.members().stream().mapToInt(MemberPlan::tier).toArray();
        this.connectNanos = config.timeouts().connect().toNanos();
        this.algorithm = new Algorithm(config.balance(), config.hash(), plan.members(), this.endpoints);
        this.keyRule = config.hash() == null ? null : KeyRule.of(config.hash());
        this.affinity = affinity;
        for (int place = 0; place < this.endpoints.length; place++) {
            places.putIfAbsent(this.endpoints[place], place);
        }
        this.pickerOfWorker = new Picker[workers];
        this.loadOfWorker = new Load[workers];
        this.picking = limited() || controlsOverload() ? new EndpointSlot[workers] : null;
        SplittableRandom seeds = new SplittableRandom(seed);
        for (int worker = 0; worker < workers; worker++) {
            Activity activity = new Activity(this.endpoints, worker, workers, algorithm.estimatesLatency());
            pickerOfWorker[worker] = new Picker(this.endpoints, algorithm, activity, seeds.split());
            loadOfWorker[worker] = new Load(config.retryBudget());
        }
        this.idleQuota = IdleQuota.of(config.idleConnections().max(), workers);
        UpstreamConfig upstream = config.upstream();
        boolean chosenByEndpoint = upstream.protocol() == UpstreamProtocol.AUTO && upstream.tls() != null;
        this.mayShare =
                (upstream.protocol() == UpstreamProtocol.H2 || chosenByEndpoint) && !upstream.identifiesClient();
        this.sampler = config.connections().overload() == null
                ? null
                : new PoolSampler(inOrder.stream().map(Endpoint::sampler).toList(), this::pressure);
        routeThisVersion(PoolHealth.initial(plan));
    }

    private PoolSampler.Pressure pressure(int place, long nowNanos) {
        LearnedLimit limit = endpoints[place].learnedLimit();
        if (limit.backlogged(nowNanos)) {
            return PoolSampler.Pressure.BACKLOGGED;
        }
        return limit.enforced(nowNanos) ? PoolSampler.Pressure.LIMITED : PoolSampler.Pressure.NONE;
    }

    /** Null without {@code overload}. */
    public PoolSampler samplerOrNull() {
        return sampler;
    }

    /** Whether a pool that is made of these would be this one, but for its clients. */
    boolean isMadeOf(PoolConfig other, String localZone, ClientTls otherTls) {
        return tls == otherTls && Objects.equals(plan.localZone(), localZone) && config.equals(other);
    }

    /** Directs all picks that follow. Threading: any thread, one at a time. */
    public void route(Routing routing) {
        routeThisVersion(routing);
        decision = routing;
        onDecision.run();
        if (replaced != ReplacedPools.NONE && !lanes.awaitsChecks()) {
            replaced.route(routing, inOrder);
            replaced = counters.connectsWaiting().get() > 0 ? replaced : ReplacedPools.NONE;
        }
    }

    /** The latest health decision; null before the first one. */
    public Routing decisionOrNull() {
        return decision;
    }

    /** Sets the one listener for new decisions. It runs on the health loop and must not block. */
    public void onDecision(Runnable listener) {
        onDecision = listener;
    }

    void routeThisVersion(Routing routing) {
        lanes = Lanes.of(routing, algorithm, lanes);
        counters.outcomes().touch();
    }

    /** Takes over from the previous version of this pool, in which clients may still wait for first checks or for a restart. */
    void replace(Pool previous) {
        if (previous.awaitsChecks() || counters.connectsWaiting().get() > 0) {
            replaced = previous.replaced.plus(previous);
        }
    }

    /**
     * Whether an endpoint's first health check is under way, so that a client whose pick fails should try again with a
     * {@link FirstCheckWait}. Call it before the pick: the result may arrive between the two.
     */
    public boolean awaitsChecks() {
        return lanes.awaitsChecks();
    }

    /**
     * The active version of a pool with discovery, else this one. A client that has run out of endpoints goes on there, because a
     * deployment may have replaced them all.
     */
    public Pool latest() {
        return config.discovered() ? active() : this;
    }

    /** The version of this pool in the active configuration; this one if the pool has been removed. It takes a lock. */
    public Pool active() {
        Pool active = counters.limiter().activePool();
        return active == null ? this : active;
    }

    Lanes lanes() {
        return lanes;
    }

    /** What makes the key by which {@link #pickOrNull} chooses; null for a pool that does not hash, which takes any key. */
    public KeyRule keyRuleOrNull() {
        return keyRule;
    }

    /**
     * The endpoint to use next: of the lane whose turn it is by share, else of any lane in order, one that is neither tried nor
     * passed over; when there is none, one that is only passed over, since some chance is better than none, as
     * long as only a few were tried. The routing's fallback members come last. Null when all of these were tried.
     *
     * @param tried endpoints that failed this connection or exchange already; null stands for none
     * @param key as {@link #keyRuleOrNull} says, of {@code balance.HashKey}
     * @param nowNanos the present instant: how old counts of what is under way may be is a matter of microseconds
     */
    public Endpoint pickOrNull(Worker worker, List<Endpoint> tried, long key, long nowNanos) {
        counters.outcomes().touch();
        Picker picker = pickerOfWorker[worker.index()];
        int picked = picker.pick(lanes, tried, key, nowNanos, connectNanos);
        if (picked < 0) {
            picked = picker.pickFallback(lanes, tried, tiers);
        }
        if (picked < 0) {
            return null;
        }
        // A hash names one endpoint, which the client waits for as a sticky one does, unless the pool spills.
        EndpointSlot slot = picking == null ? null : picking[worker.index()];
        if (slot != null && (!algorithm.hashes() || (slot.isRequest() && spills()))) {
            Endpoint assigned = slot.assign(this, endpoints[picked]);
            if (assigned == null) {
                return null;
            }
            picked = placeOf(assigned);
        }
        counters.picks().count(worker.index(), tiers[picked]);
        return endpoints[picked];
    }

    /** Whether requests and connections need an {@link EndpointSlot}. */
    public boolean limited() {
        return config.connections().limits() != null;
    }

    /** Whether it has {@code overload}. */
    public boolean controlsOverload() {
        return config.connections().overload() != null;
    }

    boolean spills() {
        return controlsOverload() && config.connections().overload().spill();
    }

    /** Makes the worker's picks take their slot through {@code slot}, until it is set to null. */
    void picking(Worker worker, EndpointSlot slot) {
        picking[worker.index()] = slot;
    }

    /**
     * The endpoint at {@code place} in {@link #endpoints}, taken for a client that is bound to it; null when it cannot be used: it is
     * down, ejected, passed over, or in maintenance. One that drains can.
     */
    public Endpoint keptOrNull(Worker worker, int place, long nowNanos) {
        counters.outcomes().touch();
        Lanes current = lanes;
        if (current.pending(place) || !pickerOfWorker[worker.index()].keep(current, place, nowNanos, connectNanos)) {
            return null;
        }
        counters.picks().count(worker.index(), tiers[place]);
        return endpoints[place];
    }

    /**
     * The endpoint to use next for a client that is bound to the one at {@code place}: that one as long as it can be used, or else any,
     * or null where the client may not go elsewhere or waits for that endpoint's first check. The other arguments are those of {@link #pickOrNull}.
     */
    public Endpoint pickBoundOrNull(Worker worker, int place, List<Endpoint> tried, long key, long nowNanos) {
        if (lanes.pending(place)) {
            return null;
        }
        if (tried == null || !tried.contains(endpoints[place])) {
            boolean ignoresBackoff = !endpoints[place].passOver().inUse() && lanes.keeps(place) && inOutage(nowNanos);
            Endpoint own = keptOrNull(worker, place, nowNanos);
            if (own != null) {
                counters.affinity().kept().increment();
                return own;
            }
            if (affinity.failsWhenDown() && lanes.keeps(place) && restarting(endpoints[place], nowNanos)) {
                return endpoints[place];
            }
            if (!affinity.failsWhenDown() && ignoresBackoff) {
                counters.affinity().kept().increment();
                counters.picks().count(worker.index(), tiers[place]);
                return endpoints[place];
            }
            if (tried == null) {
                counters.affinity().unusable().increment();
            }
        }
        return affinity.failsWhenDown() && !onIdleTier(place) ? null : pickOrNull(worker, tried, key, nowNanos);
    }

    /**
     * Whether no endpoint is a better choice than a client's own. This outlasts the first successful connect, because
     * the health loop needs a moment to end the backoff of the other endpoints.
     */
    private boolean inOutage(long nowNanos) {
        if (lanes.panic() || allInBackoff()) {
            allFailedNanos = nowNanos;
            return true;
        }
        Long lastNanos = allFailedNanos;
        return lastNanos != null && nowNanos - lastNanos < PassOver.FIRST_MOMENT_NANOS;
    }

    private boolean allInBackoff() {
        Lanes current = lanes;
        for (int place = 0; place < endpoints.length; place++) {
            if (endpoints[place].passOver().inUse() && (current.keeps(place) || current.contain(place))) {
                return false;
            }
        }
        return true;
    }

    /** Whether an endpoint is healthy or held, and loses its sticky clients because another tier gets all traffic. */
    private boolean onIdleTier(int place) {
        Lanes current = lanes;
        return !current.keeps(place)
                && (current.contain(place) || endpoints[place].outage().held());
    }

    private boolean restarting(Endpoint endpoint, long nowNanos) {
        return endpoint.outage()
                        .remainingNanos(config.connections().retryWindow().toNanos(), nowNanos)
                > 0;
    }

    /**
     * Whether {@code endpoint} has gone DOWN or is held, and must not be connected to. This also holds in a pool that a reload has replaced, whose
     * routing is out of date.
     */
    public boolean rulesOut(Endpoint endpoint) {
        return endpoint.outage().held() || (endpoint.outage().down() && !lanes.usesDown(placeOf(endpoint)));
    }

    /** Whether a working endpoint takes new traffic; failing ones that are tried as a last resort do not count. Threading: any. */
    public boolean canServe() {
        return lanes.canServe();
    }

    /** Whether a pick can find a {@code wanted} endpoint that is not DOWN. Threading: any. */
    public boolean offers(Predicate<Endpoint> wanted) {
        return lanes.offer(member -> !endpoints[member].outage().down() && wanted.test(endpoints[member]));
    }

    /** Whether an endpoint in service passes its check, even if it is ejected or in connect backoff. Threading: any. */
    public boolean hasEndpoint() {
        Lanes current = lanes;
        return current.canServe() || current.fallback().length > 0;
    }

    /**
     * A number that changes when the failures of connects until now were due to this node's network. The endpoints that failed a
     * client then deserve another try, before any other. Threading: any.
     */
    public int retryEpoch() {
        return retryEpoch;
    }

    /** Threading: one thread at a time. */
    public void nextRetryEpoch() {
        retryEpoch = retryEpoch + 1;
    }

    /** Sets whether this node may have lost its way to all of the pool's endpoints. Threading: one thread at a time. */
    public void unreachable(boolean now, long nowNanos) {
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

    public DownEndpoints downEndpoints() {
        return downEndpoints;
    }

    public boolean has(Endpoint endpoint) {
        return places.containsKey(endpoint);
    }

    /** The place of an endpoint that it has. */
    public int placeOf(Endpoint endpoint) {
        return places.get(endpoint);
    }

    /** Returns null for the attempts at an earlier version's endpoints if all have left, so that a session applies again. */
    public List<Endpoint> stillTried(List<Endpoint> tried) {
        return tried == null || tried.stream().noneMatch(places::containsKey) ? null : tried;
    }

    /** The tier in which it has {@code endpoint}. */
    public int tierOf(Endpoint endpoint) {
        return tiers[placeOf(endpoint)];
    }

    /** Whether {@code endpoint}, which may be null, is the one at {@code place}. */
    public boolean isAt(int place, Endpoint endpoint) {
        return endpoints[place] == endpoint;
    }

    /** How its clients stay with their endpoints; null where they do not. */
    public Affinity affinityOrNull() {
        return affinity;
    }

    /** Another object after each decision where traffic goes; for those who remember what they asked {@link #keeps}. */
    public Object routing() {
        return lanes;
    }

    /** Whether what goes to {@code endpoint} already may go on: the same rule as for sticky clients. */
    public boolean keeps(Endpoint endpoint) {
        Integer place = places.get(endpoint);
        return place != null && lanes.keeps(place);
    }

    /** How many picks went to each tier, by its number, since a pool of this name is there. Threading: any thread. */
    public long[] picksByTier() {
        return counters.picks().sums();
    }

    /** Counts connections that the kernel has sent to one of its endpoints. Threading: any thread. */
    public void forwarded(Endpoint endpoint, long connections) {
        counters.picks().forwarded(tierOf(endpoint), connections);
        endpoint.exchanges().add(connections);
    }

    /** This pool as health decisions see it. */
    public PoolPlan plan() {
        return plan;
    }

    public String name() {
        return config.name();
    }

    /** What it was made from, with addresses in place of host names. */
    public PoolConfig config() {
        return config;
    }

    public PoolTimeouts timeouts() {
        return config.timeouts();
    }

    /** TLS that its endpoints are spoken to with; null for clear text. */
    public ClientTls tlsOrNull() {
        return tls;
    }

    /** The PROXY header that its connections begin with. Such a connection serves one client alone, and is never kept. */
    public SendProxy sendProxy() {
        return config.upstream().proxyProtocol();
    }

    /** Which version of HTTP its endpoints are spoken to in. */
    public UpstreamProtocol upstreamProtocol() {
        return config.upstream().protocol();
    }

    /** Whether its endpoints may speak HTTP/2, in which several exchanges share a connection. */
    public boolean mayShare() {
        return mayShare;
    }

    public UpstreamHttp2Config http2() {
        return config.upstream().http2();
    }

    public PoolCounters counters() {
        return counters;
    }

    public Load load(Worker worker) {
        return loadOfWorker[worker.index()];
    }

    /** How many idle connections the workers may keep per endpoint. */
    public IdleQuota idleQuota() {
        return idleQuota;
    }

    public long idleAgeNanos() {
        return config.idleConnections().age().toNanos();
    }

    /** In the order of the plan's members. */
    public List<Endpoint> endpoints() {
        return inOrder;
    }
}
