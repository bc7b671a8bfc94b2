package io.millrace.proxy.backend.pool;

import io.millrace.healthcheck.PassOver;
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
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.Predicate;

/**
 * One version of a {@link LivePool}: its endpoints, which of them gets the next pick, and its timeouts.
 *
 * <p>Threading: immutable but for the routing, which any thread may replace, and for what belongs to each worker: its turns.
 */
public final class Pool {

    private final PoolConfig config;
    private final ClientTls tls;
    private final LivePool live;
    private final PoolRef ref;
    private final PoolCounters counters;
    private final PoolPlan plan;
    private final EndpointTable table;
    private final Endpoint[] endpoints;
    private final Algorithm algorithm;
    private final KeyRule keyRule;
    private final Affinity affinity;
    private final int[] tiers;
    private final long connectNanos;
    private final long seed;

    /** Each worker makes its own at its first pick, since most versions and most pools see few workers. */
    private final Picker[] pickerOfWorker;

    /** By worker, the slot for which a pick is under way; null in a pool without limits. */
    private final EndpointSlot[] picking;

    private final IdleQuota idleQuota;
    private final boolean mayShare;
    private final PoolSampler sampler;
    private volatile Lanes lanes = Lanes.NONE;
    private volatile Routing decision;
    private volatile Runnable onDecision = () -> {};

    /** The lanes of its successor that a replaced version has last taken over. */
    private Lanes inherited;

    /** When a sticky client last found that connects to all endpoints had failed; null for never. */
    private volatile Long allFailedNanos;

    /**
     * It offers no endpoint until it is given a {@link #route}.
     *
     * @param tls null for clear text
     * @param affinity null where clients do not stay
     * @param before the version that {@code members} follow; null for none
     */
    Pool(
            PoolConfig config,
            ClientTls tls,
            Affinity affinity,
            LivePool live,
            PoolRef ref,
            PoolMembers members,
            Pool before,
            int workers,
            long seed) {
        this.config = config;
        this.tls = tls;
        this.live = live;
        this.ref = ref;
        this.counters = live.counters();
        this.plan = members.plan();
        this.table = members.table();
        this.endpoints = table.endpoints;
        this.tiers = table.tiers;
        this.connectNanos = config.timeouts().connect().toNanos();
        this.algorithm =
                new Algorithm(config.balance(), config.hash(), members, before == null ? null : before.algorithm);
        this.keyRule = config.hash() == null ? null : KeyRule.of(config.hash());
        this.affinity = affinity;
        this.seed = seed;
        this.pickerOfWorker = new Picker[workers];
        this.picking = limited() || controlsOverload() ? new EndpointSlot[workers] : null;
        this.idleQuota = IdleQuota.of(config.idleConnections().max(), workers);
        UpstreamConfig upstream = config.upstream();
        boolean chosenByEndpoint = upstream.protocol() == UpstreamProtocol.AUTO && upstream.tls() != null;
        this.mayShare =
                (upstream.protocol() == UpstreamProtocol.H2 || chosenByEndpoint) && !upstream.identifiesClient();
        this.sampler = config.connections().overload() == null
                ? null
                : new PoolSampler(table.inOrder.stream().map(Endpoint::sampler).toList(), this::pressure);
        counters.outcomes().touch();
    }

    private Picker picker(Worker worker) {
        Picker picker = pickerOfWorker[worker.index()];
        return picker != null ? picker : newPicker(worker.index());
    }

    private Picker newPicker(int worker) {
        SplittableRandom seeds = new SplittableRandom(seed);
        for (int earlier = 0; earlier < worker; earlier++) {
            var unused = seeds.split();
        }
        Activity activity = algorithm.looksAtActivity()
                ? new Activity(table.traffic, worker, pickerOfWorker.length, algorithm.estimatesLatency())
                : null;
        pickerOfWorker[worker] = new Picker(table, algorithm, activity, seeds.split());
        return pickerOfWorker[worker];
    }

    EndpointTable table() {
        return table;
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

    /** Whether both versions send a client to the same endpoints, given the same health. */
    boolean hasSameTiers(Pool other) {
        return Arrays.equals(endpoints, other.endpoints)
                && Arrays.equals(tiers, other.tiers)
                && config.tiers().equals(other.config.tiers());
    }

    /** Directs all picks that follow, and makes this the current version of its {@link #ref}. Threading: any thread, one at a time. */
    public void route(Routing routing) {
        lanes = Lanes.of(routing, algorithm, lanes);
        counters.outcomes().touch();
        ref.set(this);
        decision = routing;
        onDecision.run();
    }

    /** Brings a replaced version up to date with the health of the endpoints that it shares with {@code successor}. */
    synchronized void inheritHealth(Pool successor) {
        Lanes decided = successor.lanes;
        if (decided != inherited && decision != null) {
            lanes = Lanes.of(InheritedRouting.of(this, decision, successor, decided), algorithm, lanes);
            inherited = successor == this ? lanes : decided;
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

    /**
     * Whether an endpoint's first health check is under way, so that a client whose pick fails should try again with a
     * {@link FirstCheckWait}. Call it before the pick: the result may arrive between the two.
     */
    public boolean awaitsChecks() {
        return lanes.awaitsChecks();
    }

    public LivePool live() {
        return live;
    }

    public PoolRef ref() {
        return ref;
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
        Picker picker = picker(worker);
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
     * One of its endpoints, taken for a client that is bound to it; null when it cannot be used: it is
     * down, ejected, passed over, or in maintenance. One that drains can.
     */
    public Endpoint keptOrNull(Worker worker, Endpoint own, long nowNanos) {
        return keptOrNull(worker, placeOf(own), nowNanos);
    }

    private Endpoint keptOrNull(Worker worker, int place, long nowNanos) {
        counters.outcomes().touch();
        Lanes current = lanes;
        if (current.pending(place) || !picker(worker).keep(current, place, nowNanos, connectNanos)) {
            return null;
        }
        counters.picks().count(worker.index(), tiers[place]);
        return endpoints[place];
    }

    /**
     * The endpoint to use next for a client that is bound to {@code own}: that one as long as it can be used, or else any,
     * or null where the client may not go elsewhere or waits for that endpoint's first check. The other arguments are those of {@link #pickOrNull}.
     */
    public Endpoint pickBoundOrNull(Worker worker, Endpoint own, List<Endpoint> tried, long key, long nowNanos) {
        int place = placeOf(own);
        if (lanes.pending(place)) {
            return null;
        }
        if (tried == null || !tried.contains(own)) {
            boolean ignoresBackoff = !own.passOver().inUse() && lanes.keeps(place) && inOutage(nowNanos);
            if (keptOrNull(worker, place, nowNanos) != null) {
                counters.affinity().kept().increment();
                return own;
            }
            if (affinity.failsWhenDown() && lanes.keeps(place) && restarting(own, nowNanos)) {
                return own;
            }
            if (!affinity.failsWhenDown() && ignoresBackoff) {
                counters.affinity().kept().increment();
                counters.picks().count(worker.index(), tiers[place]);
                return own;
            }
            if (tried == null) {
                counters.affinity().unusable().increment();
            }
        }
        return releases(own) ? pickOrNull(worker, tried, key, nowNanos) : null;
    }

    /** Whether a client that cannot use its {@code own} endpoint may go to another. */
    public boolean releases(Endpoint own) {
        int place = placeOf(own);
        return !lanes.pending(place) && (!affinity.failsWhenDown() || onIdleTier(place));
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
     * Whether {@code endpoint} has gone DOWN, is held or is fenced, and must not be connected to. This also holds in a version that a reload has replaced, whose
     * routing is out of date. With manual failback, so is a removed endpoint: nothing would mark it as held.
     */
    public boolean rulesOut(Endpoint endpoint) {
        return endpoint.outage().held()
                || live.fence().blocks(endpoint)
                || (endpoint.retired() && config.tiers().manualFailback())
                || (endpoint.outage().down() && !lanes.usesDown(placeOf(endpoint)));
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

    public boolean has(Endpoint endpoint) {
        return table.find(endpoint) >= 0;
    }

    /** The place of an endpoint that it has. */
    public int placeOf(Endpoint endpoint) {
        int place = table.find(endpoint);
        if (place < 0) {
            throw new IllegalArgumentException("pool " + name() + " has no endpoint " + endpoint);
        }
        return place;
    }

    /** The tier in which it has {@code endpoint}. */
    public int tierOf(Endpoint endpoint) {
        return tiers[placeOf(endpoint)];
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
        int place = table.find(endpoint);
        return place >= 0 && lanes.keeps(place);
    }

    /** How many picks went to each tier, by its number, in all versions. Threading: any thread. */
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

    /** How many idle connections the workers may keep per endpoint. */
    public IdleQuota idleQuota() {
        return idleQuota;
    }

    public long idleAgeNanos() {
        return config.idleConnections().age().toNanos();
    }

    /** In the order of the plan's members. */
    public List<Endpoint> endpoints() {
        return table.inOrder;
    }
}
