package io.millrace.proxy.feature.ha;

import io.micrometer.core.instrument.Tags;
import io.millrace.healthcheck.event.Cause;
import io.millrace.healthcheck.event.Change;
import io.millrace.healthcheck.event.Times;
import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.RecoveryPart;
import io.millrace.proxy.control.Registration;
import io.millrace.proxy.control.decision.ClusterCall;
import io.millrace.proxy.control.decision.Decision;
import io.millrace.proxy.control.decision.NodeConditions;
import io.millrace.proxy.control.decision.NodeDrains;
import io.millrace.proxy.control.report.Words;
import io.millrace.proxy.feature.ha.DrainProgress.Phase;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.traffic.client.ConnectionFilter;
import java.net.InetAddress;
import java.net.SocketException;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Watches which virtual addresses this node holds, and carries out its drain.
 *
 * <p>Threading: any thread but a worker. Its own thread runs only while the node has virtual addresses or is drained.
 * A step waits for the workers, so it never runs under the lock of the decisions.
 */
@NullMarked
final class NodeHa implements FeaturePart, RecoveryPart {

    private static final Logger LOG = LoggerFactory.getLogger(NodeHa.class);

    private static final String EVENT_POOL = "node:ha";
    private static final long STEP_MILLIS = 250;

    /** How many times a drained node ends its traffic again: a busy worker opens more from its sockets' queues. */
    private static final int REPEATED_DISCONNECTS = 20;

    /** A drained node that starts waits this long for the first report of a peer before it serves. */
    private static final long FIRST_REPORT_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** A query without parameters. */
    record Query() {}

    /** The peers that a node has heard to be ready. */
    record ReadyPeers(List<String> names) {}

    private final NodeContext node;
    private final String name;
    private final NodeDrains drains;
    private final NodeConditions peers;
    private final Holders holders;
    private final DrainProgress progress;
    private final ClusterCall<Query, NodeState> states;
    private final ClusterCall<Query, ReadyPeers> readyPeers;
    private final ScheduledExecutorService thread = OnDemandThread.named("millrace-ha");
    private final AtomicBoolean ticking = new AtomicBoolean();

    private volatile boolean running;
    private volatile HaConfig ha = HaConfig.NONE;
    private volatile List<InetAddress> held = List.of();
    private volatile Holders.View view = Holders.View.NONE;
    private volatile @Nullable String unreadyReason;
    private volatile @Nullable String suspension;
    private CompletableFuture<Integer> disconnect = CompletableFuture.completedFuture(0);
    private int disconnectsLeft;
    private long startedNanos;
    private boolean awaitsPeers;

    /** Whether {@link #held} is from a time when the node served. The first addresses are no news. */
    private boolean hasBaseline;

    NodeHa(NodeContext node) {
        this.node = node;
        name = node.decisions().store().node();
        drains = new NodeDrains(node.decisions().store());
        peers = node.decisions().peers();
        holders = new Holders(name, node.decisions().inCluster());
        progress = new DrainProgress(node.workers()::hasConnectionsOlderThan);
        states = node.decisions().calls().register("node-state/1", Query.class, NodeState.class, _ -> state());
        readyPeers = node.decisions().calls().register("ready-peers/1", Query.class, ReadyPeers.class, _ -> ready());
        node.decisions().store().follow(_ -> startTicking());
    }

    NodeDrains drains() {
        return drains;
    }

    ClusterCall<Query, NodeState> states() {
        return states;
    }

    /** The other nodes that reply, and have not heard that {@code peer} is ready. */
    List<String> unawareOfReady(String peer) {
        return readyPeers.askAll(new Query()).byNode().entrySet().stream()
                .filter(each ->
                        !each.getKey().equals(peer) && !each.getValue().names().contains(peer))
                .map(Map.Entry::getKey)
                .toList();
    }

    private ReadyPeers ready() {
        return new ReadyPeers(peers.current().entrySet().stream()
                .filter(peer -> peer.getValue().ready())
                .map(Map.Entry::getKey)
                .toList());
    }

    Holders.View view() {
        return view;
    }

    /** Why this node serves although it is drained; null if it does not. */
    @Nullable
    String suspension() {
        return suspension;
    }

    @Override
    public RecoveryPart recovery() {
        return this;
    }

    @Override
    public List<InetAddress> heldAddresses() {
        return held;
    }

    @Override
    public @Nullable String unreadyReason() {
        return unreadyReason;
    }

    @Override
    public Prepared<Void> prepare(Config next) {
        return Prepared.onCommit(() -> {
            ha = HaConfig.of(next);
            startTicking();
        });
    }

    @Override
    public Map<Object, Consumer<Registration>> metrics() {
        Map<Object, Consumer<Registration>> groups = new HashMap<>();
        groups.put(
                NodeHa.class,
                metrics -> metrics.gauge(
                        "millrace.node.drained",
                        "1 while a drain of this node fails its readiness check, else 0",
                        Tags.empty(),
                        this,
                        of -> of.unreadyReason == null ? 0 : 1));
        for (InetAddress ip : ha.ips()) {
            groups.put(
                    List.of(NodeHa.class, ip),
                    metrics -> metrics.gauge(
                            "millrace.ha.address.held",
                            "1 while this node holds the virtual address, else 0",
                            Tags.of("address", IpLiteral.text(ip)),
                            this,
                            of -> of.held.contains(ip) ? 1 : 0));
        }
        return groups;
    }

    @Override
    public synchronized void onStarted() {
        startedNanos = NanoClock.now();
        awaitsPeers = node.decisions().inCluster() && !node.inheritance().waiting();
        running = true;
        step();
        startTicking();
    }

    @Override
    public void close() {
        synchronized (this) {
            running = false;
        }
        OnDemandThread.finish(thread);
    }

    private void startTicking() {
        boolean needed = !ha.addresses().isEmpty()
                || !view.addresses().isEmpty()
                || drains.of(name) != null
                || progress.phase() != Phase.IN_SERVICE;
        if (running && needed && ticking.compareAndSet(false, true)) {
            var unused = thread.schedule(this::tick, STEP_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    private void tick() {
        try {
            step();
            repeatDisconnect();
        } catch (RuntimeException bug) {
            LOG.error("cannot follow the virtual addresses", bug);
        }
        ticking.set(false);
        startTicking();
    }

    private synchronized void step() {
        if (!running) {
            return;
        }
        long nowNanos = NanoClock.now();
        do {
            updateHeld();
            view = holders.update(ha, held, peers.current(), nowNanos);
            // The old process of an upgrade has left the cluster, and would take that for the loss of its peers.
        } while (!node.stopping() && advanceDrain(nowNanos));
    }

    private void updateHeld() {
        List<InetAddress> before = held;
        try {
            held = HeldAddresses.onMachine(ha, isReady());
        } catch (SocketException e) {
            LOG.debug("cannot list this machine's addresses: {}", e.getMessage());
        }
        if (hasBaseline && node.serving()) {
            recordMoves(Kind.ADDRESS_GAINED, held, before, "not held", "held");
            recordMoves(Kind.ADDRESS_LOST, before, held, "held", "not held");
        }
        hasBaseline |= node.serving();
    }

    private void recordMoves(Kind kind, List<InetAddress> in, List<InetAddress> notIn, String before, String after) {
        for (InetAddress ip : in) {
            if (!notIn.contains(ip)) {
                String readiness = isReady() ? "ready" : Objects.requireNonNullElse(unreadyReason, "not ready");
                record(kind, IpLiteral.text(ip), before, after, "node " + name + " is " + readiness);
            }
        }
    }

    private boolean isReady() {
        return node.ready() && FeaturePart.allReady(node.parts(FeaturePart.class));
    }

    private boolean advanceDrain(long nowNanos) {
        Decision drain = drains.of(name);
        Phase before = progress.phase();
        boolean changed = progress.advance(facts(drain, nowNanos), nowNanos);
        Phase phase = progress.phase();
        unreadyReason = drain != null && phase.unready()
                ? "drained"
                        + (drain.origin().reason().isEmpty()
                                ? ""
                                : ": " + drain.origin().reason())
                : null;
        suspension = phase != Phase.SUSPENDED
                ? null
                : progress.takeoverFailed()
                        ? "no peer took over the virtual addresses; check Keepalived there, then drain it again"
                        : "no peer is ready to take over";
        if (changed) {
            String cause = Objects.requireNonNullElseGet(suspension, () -> drains.cause(name));
            record(Kind.ADMIN_CHANGED, name, Words.word(before), Words.word(phase), cause);
            if (phase.endsKeepAlive() != before.endsKeepAlive()) {
                node.workers().onEach(worker -> worker.suspendKeepAlive(phase.endsKeepAlive()));
            }
            if (phase == Phase.DRAINED) {
                // Their packets now go to another node, so they could only time out, with their backend connections.
                disconnect = ConnectionFilter.sentTo(ha::isVirtual).disconnect(node.workers());
                disconnectsLeft = REPEATED_DISCONNECTS;
            }
        }
        return changed;
    }

    /** Only for VRRP addresses: the others stay on the machine, where new clients may still reach them. */
    private synchronized void repeatDisconnect() {
        if (running && progress.phase() == Phase.DRAINED && disconnectsLeft > 0 && disconnect.isDone()) {
            disconnectsLeft--;
            disconnect =
                    ConnectionFilter.sentTo(ip -> ha.instanceOf(ip) != null).disconnect(node.workers());
        }
    }

    private DrainProgress.Facts facts(@Nullable Decision drain, long nowNanos) {
        Config config = node.active().config();
        awaitsPeers &= peers.current().isEmpty() && nowNanos - startedNanos < FIRST_REPORT_NANOS;
        Duration withdrawal = ha.bgp() == null ? Duration.ZERO : AddressHandover.WITHDRAWAL;
        return new DrainProgress.Facts(
                drain,
                awaitsPeers || hasSuccessor(),
                !held.isEmpty(),
                view.notTakenOverFrom(name).isEmpty(),
                view.hasVacancy(),
                config.node().shutdownGrace(),
                Collections.max(List.of(config.node().shutdownDelay(), withdrawal)));
    }

    private boolean hasSuccessor() {
        return peers.current().entrySet().stream()
                .anyMatch(peer ->
                        drains.of(peer.getKey()) == null && peer.getValue().canReplace(peers.own(), ha.track()));
    }

    private void record(Kind kind, String subject, String before, String after, String cause) {
        node.health()
                .record(new Change(
                        kind, EVENT_POOL, subject, before, after, List.of(Cause.seen(cause)), Times.UNKNOWN));
    }

    /** It first takes a step, so that the reply shows the effect of a change that has just arrived. */
    private synchronized NodeState state() {
        step();
        int inFlight = node.openConnections();
        List<String> holds = held.stream().map(IpLiteral::text).toList();
        return new NodeState(
                name, progress.phase(), isReady(), hasSuccessor(), holds, inFlight, pending(holds, inFlight));
    }

    private @Nullable String pending(List<String> holds, int inFlight) {
        List<String> notTakenOver = view.notTakenOverFrom(name);
        return switch (progress.phase()) {
            case IN_SERVICE -> null;
            case SUSPENDED -> "it stays ready: " + suspension;
            case DRAINING ->
                "it stays ready until its connections have ended, for up to "
                        + Words.lasting(
                                node.active().config().node().shutdownGrace().toMillis());
            case MOVING -> {
                if (!holds.isEmpty()) {
                    yield "it still holds " + Words.list(holds);
                }
                yield notTakenOver.isEmpty()
                        ? "its traffic is moving"
                        : "no other node holds " + Words.list(notTakenOver) + " yet";
            }
            case DRAINED -> inFlight == 0 ? null : "connections and flows in flight: " + inFlight;
        };
    }
}
