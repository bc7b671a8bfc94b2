package io.millrace.proxy.node.cluster;

import io.micrometer.core.instrument.Tags;
import io.millrace.healthcheck.schedule.Check;
import io.millrace.healthcheck.tier.FailbackProgress;
import io.millrace.proxy.backend.health.NodeHealth;
import io.millrace.proxy.backend.health.Reachability;
import io.millrace.proxy.backend.health.Silence;
import io.millrace.proxy.backend.health.Witnesses;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.config.ClusterConfig;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.DetectionProfile;
import io.millrace.proxy.config.VirtualAddresses;
import io.millrace.proxy.control.RecoveryPart;
import io.millrace.proxy.control.Registration;
import io.millrace.proxy.control.decision.Decisions;
import io.millrace.proxy.control.decision.NodeCondition;
import io.millrace.proxy.control.decision.NodeCondition.State;
import io.millrace.proxy.control.decision.NodeDecisions;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.sessionsync.gossip.PeerLink;
import io.millrace.sessionsync.replicate.Replica;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether a node of a cluster should get clients, and brings it back after a loss of its network. A node that
 * loses its peers and its endpoints together is probably the one that failed, so it discards what it concluded meanwhile.
 *
 * <pre>
 *   CONNECTED --peers and endpoints are silent--> ISOLATED --either answers--> REJOINING
 *       ^                                                                          | it has the peers' sessions and
 *       '------------------- all pools have results ------- CHECKING <-------------' records, or has waited for them
 * </pre>
 *
 * <p>Threading: the public methods and the callbacks on any thread; the work is done under the lock of the decisions.
 */
@NullMarked
public final class Recovery {

    private static final Logger LOG = LoggerFactory.getLogger(Recovery.class);
    private static final long STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** Peers and endpoints that fall silent further apart than this are separate failures. */
    private static final long TOGETHER_NANOS = TimeUnit.SECONDS.toNanos(30);

    private enum Phase {
        CONNECTED(null),
        ISOLATED("isolated: no peer and no endpoint answers"),
        REJOINING("rejoining: waiting for the sessions and holds of the cluster"),
        CHECKING("rejoining: checking all endpoints");

        final @Nullable String problem;

        Phase(@Nullable String problem) {
            this.problem = problem;
        }
    }

    private record Active(Config config, Collection<Pool> pools) {}

    private final NodeDecisions decisions;
    private final List<RecoveryPart> parts;
    private final Decisions store;
    private final NodeHealth health;
    private final List<Worker> workers;
    private final Replica replica;
    private final long readyWithinNanos;

    /** How long living peers take to reconnect. */
    private final long peerWaitNanos;

    private final BooleanSupplier serving;
    private final BooleanSupplier featuresReady;
    private final AddressTracking tracking;
    private final PoolRestarts restarts;
    private final AtomicBoolean queued = new AtomicBoolean();
    private volatile @Nullable Active active;
    private volatile Phase phase = Phase.CONNECTED;
    private volatile @Nullable String yielding;
    private volatile boolean hasPeers;

    /** When it lost its last peer; null if it has peers or never had any. */
    private volatile @Nullable Long aloneSinceNanos;

    private long silencesEnded;

    /** When the present wait for peers or for first checks began. */
    private long phaseNanos;

    private boolean hasServed;
    private boolean inheritsFailbacks;

    public Recovery(
            NodeDecisions decisions,
            List<RecoveryPart> parts,
            NodeHealth health,
            List<Worker> workers,
            Replica replica,
            ClusterConfig cluster,
            BooleanSupplier serving,
            BooleanSupplier featuresReady) {
        this.decisions = decisions;
        this.parts = parts;
        this.store = decisions.store();
        this.health = health;
        this.workers = workers;
        this.replica = replica;
        this.readyWithinNanos = cluster.readyWithin().toNanos();
        this.peerWaitNanos = TimeUnit.SECONDS.toNanos(cluster.detection() == DetectionProfile.WIDE ? 10 : 5);
        this.serving = serving;
        this.featuresReady = featuresReady;
        this.restarts = new PoolRestarts(decisions, health);
        this.tracking = new AddressTracking(decisions.peers(), health, restarts);
    }

    /** Why the node should get no clients although it serves; null if it should. */
    public @Nullable String problem() {
        String withdrawal = withdrawal();
        if (withdrawal != null) {
            return withdrawal;
        }
        Active now = active;
        String problem = now != null && now.config().virtualAddresses().neverYields() ? null : phase.problem;
        return problem != null ? problem : yielding;
    }

    private @Nullable String withdrawal() {
        return parts.stream()
                .map(RecoveryPart::withdrawal)
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
    }

    public void addMeters(Registration meters) {
        meters.gauge(
                "millrace.cluster.isolated",
                "1 from the loss of all peers and endpoints until the node has rejoined, else 0",
                Tags.empty(),
                this,
                of -> of.phase == Phase.CONNECTED ? 0 : 1);
        meters.gauge(
                "millrace.cluster.yielding",
                "1 while ha.track makes the node leave the virtual addresses to a peer, else 0",
                Tags.empty(),
                this,
                of -> of.yielding == null ? 0 : 1);
    }

    /** Takes the pools of a configuration. Call it after their health checks have begun, and before they get clients. */
    public void onPools(Config config, Collection<Pool> pools) {
        boolean first = active == null;
        List<Pool> copy = List.copyOf(pools);
        Reachability reachability = health.reachability();
        Map<String, List<Check>> further = new LinkedHashMap<>();
        parts.forEach(part -> further.putAll(part.checks(config)));
        reachability.watch(Witnesses.of(config, copy, further, reachability::isLocal), this::wake);
        active = new Active(config, copy);
        if (first) {
            decisions.peers().listen(this::wake);
            if (!inheritsFailbacks) {
                store.guarded(() -> restarts.takeOver(copy));
            }
            store.guarded(this::tick);
        }
    }

    /** Has pools that arrive after the start continue the failbacks of the peers. Call it after {@link #onPools}. */
    public void onLatePools(Collection<Pool> added) {
        if (!added.isEmpty()) {
            store.guarded(() -> restarts.takeOver(added));
        }
    }

    /** The pools continue the failbacks of a predecessor process, and not those of the peers. Call it before {@link #onPools}. */
    public void inheritFailbacks() {
        inheritsFailbacks = true;
    }

    /** Takes the links to the peers, on the replication thread. */
    public void onLinks(List<PeerLink> links) {
        boolean had = hasPeers;
        hasPeers = links.stream().anyMatch(PeerLink::reachable);
        if (had != hasPeers) {
            aloneSinceNanos = hasPeers ? null : store.nowNanos();
            if (!hasPeers && active != null) {
                health.reachability().test();
            }
            wake();
        }
    }

    private void wake() {
        store.executeOnce(queued, this::step);
    }

    private void tick() {
        Active now = active;
        // A step reads every pool. Silence and news from peers do not wait for it.
        boolean calm = phase == Phase.CONNECTED
                && !restarts.pending()
                && !health.reachability().silence().silent();
        int stretch = calm && now != null ? Math.min(4, 1 + now.pools().size() / 1_000) : 1;
        var unused = store.schedule(this::tick, stretch * STEP_NANOS);
        step();
    }

    private void step() {
        Active now = active;
        if (now == null) {
            return;
        }
        long nowNanos = store.nowNanos();
        Silence silence = health.reachability().silence();
        boolean returned = silence.ends() != silencesEnded;
        silencesEnded = silence.ends();
        boolean helpless = (silence.silent() || returned) && !hasLocalEndpoint(now);
        boolean cutOff = helpless && lostPeersAround(silence.sinceNanos());
        if (cutOff && silence.lasting()) {
            enter(Phase.ISOLATED);
        } else if (phase == Phase.ISOLATED || (cutOff && returned)) {
            phaseNanos = nowNanos;
            restarts.schedule(now.pools(), silence, nowNanos);
            enter(Phase.REJOINING);
        }
        if (returned) {
            // The clients that arrived until now move no session and eject no endpoint, even if their connects end
            // later.
            workers.forEach(worker -> worker.markCutOff(nowNanos));
        }
        replica.cutOff(cutOff || (phase == Phase.REJOINING && !hasPeers));
        long waitNanos = hasPeers ? readyWithinNanos : Math.min(readyWithinNanos, peerWaitNanos);
        boolean caughtUp =
                (hasPeers && replica.settled() && store.shared().caughtUp()) || nowNanos - phaseNanos >= waitNanos;
        restarts.update(now.pools(), silence, phase != Phase.REJOINING || caughtUp, nowNanos);
        if (phase == Phase.REJOINING && caughtUp && !restarts.pending()) {
            phaseNanos = nowNanos;
            enter(Phase.CHECKING);
        } else if (phase == Phase.CHECKING
                && ((now.pools().stream().noneMatch(Pool::awaitsChecks)
                                && parts.stream().allMatch(RecoveryPart::caughtUp))
                        || nowNanos - phaseNanos >= readyWithinNanos)) {
            enter(Phase.CONNECTED);
        }
        if (phase == Phase.CONNECTED) {
            restarts.restartContradicted(now.pools());
        }
        track(now, nowNanos);
        report(now);
    }

    private boolean hasLocalEndpoint(Active now) {
        List<String> track = now.config().virtualAddresses().track();
        if (track != null && !track.isEmpty()) {
            return now.pools().stream()
                    .filter(pool -> track.contains(pool.name()))
                    .anyMatch(restarts::hasLocalEndpoint);
        }
        return now.pools().stream().anyMatch(restarts::hasLocalEndpoint)
                || parts.stream()
                        .flatMap(part -> part.servers(now.config()).stream())
                        .filter(ip -> !now.config().virtualAddresses().isVirtual(ip))
                        .anyMatch(health.reachability()::isLocal);
    }

    private boolean lostPeersAround(long silentSinceNanos) {
        Long sinceNanos = aloneSinceNanos;
        return sinceNanos != null
                && (phase != Phase.CONNECTED || Math.abs(sinceNanos - silentSinceNanos) <= TOGETHER_NANOS);
    }

    private void enter(Phase next) {
        if (next == Phase.ISOLATED && phase != next) {
            LOG.warn(
                    "this node is isolated: no peer and no endpoint answers; it is not ready until its network returns");
        } else if (next == Phase.REJOINING && phase != next) {
            LOG.info("the network has returned; this node rejoins its cluster and checks all endpoints");
        } else if (next == Phase.CONNECTED) {
            LOG.info(hasPeers ? "this node has rejoined its cluster" : "no peer has returned; this node serves alone");
        }
        phase = next;
    }

    private void track(Active now, long nowNanos) {
        String reason = tracking.reason(now.config().virtualAddresses(), now.pools(), nowNanos);
        if (reason != null && yielding == null) {
            LOG.warn("this node is not ready, so that a peer serves the virtual addresses: {}", reason);
        } else if (reason == null && yielding != null) {
            LOG.info("this node no longer yields the virtual addresses to a peer");
        }
        yielding = reason;
    }

    private void report(Active now) {
        hasServed |= serving.getAsBoolean();
        State state;
        if (!hasServed || phase != Phase.CONNECTED) {
            state = State.UNSETTLED;
        } else if (!serving.getAsBoolean() || !featuresReady.getAsBoolean() || withdrawal() != null) {
            state = State.WITHDRAWN;
        } else {
            state = yielding == null ? State.READY : State.YIELDING;
        }
        Set<Long> served = now.pools().stream()
                .filter(pool -> pool.hasEndpoint() && !restarts.lacking().contains(pool.name()))
                .map(pool -> NodeCondition.id(pool.name()))
                .collect(Collectors.toSet());
        // Read after the served pools: a pool that has just begun to serve must not be reported without its holds.
        Map<Long, List<FailbackProgress>> shared = new HashMap<>();
        decisions
                .holds()
                .forPeers(health.failbacks())
                .forEach((pool, tiers) -> shared.put(NodeCondition.id(pool), tiers));
        VirtualAddresses ha = now.config().virtualAddresses();
        Map<Long, NodeCondition.PolicyHold> holds = new HashMap<>();
        parts.forEach(part -> holds.putAll(part.holds()));
        decisions
                .peers()
                .publish(new NodeCondition(
                        state,
                        AddressTracking.hash(ha),
                        served,
                        tracking.confirm(now.config().virtualAddresses(), now.pools()),
                        shared,
                        holds,
                        parts.stream()
                                .flatMap(part -> part.heldAddresses().stream())
                                .toList()));
    }
}
