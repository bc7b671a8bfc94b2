package io.millrace.proxy.feature.drill;

import io.millrace.gtm.manager.AddressPoolDrill;
import io.millrace.gtm.manager.TrafficManager;
import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.healthcheck.pool.InjectedFailure;
import io.millrace.proxy.backend.health.NodeHealth;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.control.decision.Decision;
import io.millrace.proxy.control.decision.DecisionRefusedException;
import io.millrace.proxy.control.decision.Delivery;
import io.millrace.proxy.control.decision.NodeCondition;
import io.millrace.proxy.control.decision.NodeConditions;
import io.millrace.proxy.feature.capacity.DrillTarget;
import io.millrace.proxy.feature.drill.DrillEnd.Reason;
import io.millrace.proxy.feature.drill.DrillRecords.Lease;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.transfer.Inheritance;
import java.security.SecureRandom;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the drill that the leases name on this node, and ends it.
 *
 * <p>A timed drill ends at its end time on the wall clock, or after its duration on the monotonic clock, whichever
 * comes first. Neither needs another node, so a wrong clock can shorten a drill but not prolong it.
 *
 * <p>Threading: {@link #abort} and the getters on any thread, the rest on any but a worker or the health loop. The
 * state changes under the lock of the decisions.
 */
@NullMarked
public final class Drills {

    private static final Logger LOG = LoggerFactory.getLogger(Drills.class);

    private static final String TIME_IS_UP = "its time is up";

    /** A flapping endpoint must not flood the alarms of a hold. */
    private static final long ALARM_GAP_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** How long a node that starts during a drill waits for the reports of its peers before it aborts the drill. */
    private static final long PEER_WAIT_NANOS = TimeUnit.SECONDS.toNanos(3);

    /**
     * A drill on this node.
     *
     * @param end null while it runs
     * @param alarm the latest reason for which a hold would have been aborted
     */
    public record State(
            Drill drill, @Nullable DrillEnd end, @Nullable String alarm) {}

    /** A drill that was started or stopped, and how far that has got. */
    public record Order(Drill drill, CompletableFuture<Delivery> delivery) {}

    /** {@code byProbes} is false for a drill that was running before this process, whose targets are out already. */
    private record Running(
            Drill drill,
            Lease lease,
            long startNanos,
            boolean byProbes,
            @Nullable Future<?> deadline,
            Map<Reason, Long> alarmNanos) {}

    private final DrillRecords records;
    private final NodeConditions peers;
    private final NodeHealth health;
    private final DrilledMembers members;
    private final LinkDrill links;
    private final DrillEvents events;
    private final Inheritance inheritance;
    private final AtomicBoolean abortDeferred = new AtomicBoolean();
    private final List<DrillListener> listeners = new CopyOnWriteArrayList<>();
    private Map<Lease, Optional<Drill>> parsed = Map.of();
    private @Nullable TrafficManager manager;

    /** Null until the node has its first configuration. */
    private volatile @Nullable Config config;

    /** The drill of the predecessor, in an upgrade. */
    private volatile @Nullable SavedDrill inherited;

    /** Whether a successor has taken over. */
    private boolean released;

    private volatile boolean awaitsPeers;

    private volatile @Nullable Running running;
    private volatile @Nullable State latest;

    Drills(
            DrillRecords records,
            NodeConditions peers,
            NodeHealth health,
            DrilledMembers members,
            LinkDrill links,
            Inheritance inheritance) {
        this.inheritance = inheritance;
        this.records = records;
        this.peers = peers;
        this.health = health;
        this.members = members;
        this.links = links;
        this.events = new DrillEvents(health);
        health.alsoTrackProblems(event -> DrillEvents.isOpenAlarm(event, running()));
        records.follow(this::apply);
        peers.listen(this::abortIfLastNode);
    }

    /** Add listeners before the node's decisions are opened, so that they also see a drill that resumes. */
    public void listen(DrillListener listener) {
        listeners.add(listener);
    }

    public @Nullable Drill running() {
        Running now = running;
        return now == null ? null : now.drill();
    }

    /** Whether this node must report unready: the drill fails it, and another node can take over. */
    public boolean failsThisNode() {
        Drill drill = running();
        if (drill == null || !targetsThisNode(drill)) {
            return false;
        }
        SavedDrill earlier = inherited(drill);
        return hasSurvivor(drill) || (awaitsPeers && earlier != null && earlier.failsNode());
    }

    private boolean targetsThisNode(Drill drill) {
        return drill.plan().nodes().contains(records.node());
    }

    private boolean hasSurvivor(Drill drill) {
        return !NodeTargets.survivors(peers.own(), peers.current(), drill.plan().nodes(), tracked())
                .isEmpty();
    }

    private @Nullable List<String> tracked() {
        Config active = config;
        return active == null ? null : active.virtualAddresses().track();
    }

    private void abortIfLastNode() {
        Drill drill = running();
        if (drill != null && !awaitsPeers && targetsThisNode(drill) && !hasSurvivor(drill)) {
            abort(drill.id(), Reason.REAL_FAILURE, "no ready node is left to take over from node " + records.node());
        }
    }

    /** The nodes that a plan can name, as this node sees them now. */
    public NodeTargets nodes() {
        SortedMap<String, Boolean> reachable = records.otherNodes();
        SortedMap<String, NodeCondition> reports = new TreeMap<>(peers.current());
        if (records.inCluster()) {
            reachable.put(records.node(), true);
            reports.put(records.node(), peers.own());
        }
        return new NodeTargets(reachable, reports, tracked());
    }

    /** The running drill, or else the last one that this process ran. */
    public @Nullable State latest() {
        return latest;
    }

    /** The {@link #latest} drill, for a successor. Call it under the lock of the decisions. */
    @Nullable
    SavedDrill save() {
        State state = latest;
        Running now = running;
        if (state == null) {
            return null;
        }
        Drill drill = state.drill();
        return new SavedDrill(
                drill.id(),
                DrillLeases.text(drill),
                drill.node(),
                drill.origin(),
                state.end(),
                state.alarm(),
                now == null ? 0 : now.startNanos(),
                targets(drill, Objects.requireNonNull(config)),
                failsThisNode());
    }

    /** Takes the result of a predecessor's {@link #save}: before the decisions are opened, and again at its release. */
    void inherit(SavedDrill saved) {
        records.locked(() -> {
            inherited = saved;
            Drill drill = running();
            DrillEnd end = saved.end();
            if (drill == null && end != null) {
                saved.drill().ifPresent(ended -> latest = new State(ended, end, null));
            } else if (drill != null && drill.id().equals(saved.id()) && saved.alarm() != null) {
                latest = new State(drill, null, saved.alarm());
            }
        });
    }

    private @Nullable SavedDrill inherited(Drill drill) {
        SavedDrill saved = inherited;
        return saved != null && saved.end() == null && saved.id().equals(drill.id()) ? saved : null;
    }

    /** Leaves the drills to a successor. The targets stay out for the requests that drain. Call it under the lock. */
    void release() {
        released = true;
    }

    /** Why no drill can start now; null if one can. */
    public @Nullable String conflict() {
        Drill other = running();
        return other == null
                ? null
                : "drill " + other.plan().name() + " is running, started by "
                        + other.origin().by() + " on node " + other.node()
                        + " (expected: one drill at a time; `millrace drill stop` ends it)";
    }

    /** Starts a drill on all nodes. It may still lose against one that another node starts at the same time. */
    public Order start(DrillPlan plan, boolean hold, boolean forced, Origin origin) throws DecisionRefusedException {
        String time = DateTimeFormatter.ofPattern("yyyyMMdd-HHmmss", Locale.ROOT)
                .format(origin.at().atOffset(ZoneOffset.UTC));
        String id = "%s-%06x".formatted(time, new SecureRandom().nextInt(1 << 24));
        Drill drill = new Drill(id, plan, hold, forced, records.node(), origin);
        return new Order(drill, records.start(id, DrillLeases.text(drill), origin, drill.endsAt(), this::conflict));
    }

    /** Stops the drill {@code id} on all nodes; with null, whichever runs. Returns null if none runs. */
    public @Nullable Order stop(@Nullable String id, Origin origin) throws DecisionRefusedException {
        Running now = running;
        if (now != null && id != null && !now.drill().id().equals(id)) {
            throw new DecisionRefusedException(
                    "that drill is not running; drill " + now.drill().plan().name() + " is, and was not stopped");
        }
        return now == null ? null : new Order(now.drill(), records.stop(now.lease(), DrillLeases.stopping(origin)));
    }

    /** Ends this drill on all nodes if it still runs; for a hold it raises an alarm instead. Does not wait. */
    public void abort(String id, Reason reason, String detail) {
        if (inheritance.waiting()) {
            // The predecessor is still in charge. If it has not ended the drill by then, this process does.
            if (abortDeferred.compareAndSet(false, true)) {
                inheritance.onceServing(() -> abort(id, reason, detail));
            }
            return;
        }
        records.execute(() -> {
            Running now = running;
            if (released || now == null || !now.drill().id().equals(id)) {
                return;
            }
            if (now.drill().hold()) {
                raiseAlarm(now, reason, detail);
            } else {
                records.end(now.lease(), DrillLeases.ending(records.node(), reason, detail));
            }
        });
    }

    private void raiseAlarm(Running hold, Reason reason, String detail) {
        latest = new State(hold.drill(), null, detail);
        long nowNanos = NanoClock.now();
        Long lastNanos = hold.alarmNanos().get(reason);
        if (lastNanos == null || nowNanos - lastNanos >= ALARM_GAP_NANOS) {
            hold.alarmNanos().put(reason, nowNanos);
            events.alarm(hold.drill(), reason, detail);
        }
    }

    /** Applies drills to this traffic manager too; null for none. Call it before the manager answers. */
    public void attach(@Nullable TrafficManager next) {
        records.locked(() -> {
            if (!Objects.equals(next, manager)) {
                manager = next;
                injectIntoDns(running);
            }
        });
    }

    /** Call it when a configuration takes effect. Other nodes may have targets that this one never had. */
    public void onConfig(Config next) {
        records.locked(() -> {
            Config before = config;
            config = next;
            Drill drill = running();
            if (drill == null) {
                return;
            }
            // Also after a reload, which may change the addresses without any news from a peer.
            awaitPeers(drill);
            SavedDrill earlier = inherited(drill);
            if (before != null) {
                abortIfRemoved(drill, targets(drill, before), next, "a reload");
            } else if (earlier != null) {
                abortIfRemoved(drill, earlier.targets(), next, "an upgrade");
            }
            if (before == null) {
                // Only now are there alarms to receive the events.
                announce(drill);
            }
        });
    }

    /** A drill goes on when a controller removes its targets, which may return at any time. */
    void onRefresh(Config next) {
        records.locked(() -> {
            config = next;
        });
    }

    private static List<String> targets(Drill drill, Config config) {
        return drill.plan().fail().stream()
                .filter(new DrillNames(config, List.of(), List.of())::has)
                .map(DrillTarget::toString)
                .toList();
    }

    private void abortIfRemoved(Drill drill, List<String> had, Config next, String change) {
        Set<String> has = Set.copyOf(targets(drill, next));
        had.stream()
                .filter(target -> !has.contains(target))
                .forEach(target -> abort(drill.id(), Reason.RECONFIGURED, change + " removed " + target));
    }

    private void announce(Drill drill) {
        if (!inheritance.waiting()) {
            events.started(drill);
        }
        if (drill.hold()) {
            events.holding(drill);
        }
    }

    private void awaitPeers(Drill drill) {
        if (targetsThisNode(drill)) {
            inheritance.onceReleased(() -> {
                var unused = records.schedule(this::stopAwaitingPeers, PEER_WAIT_NANOS);
            });
        }
    }

    private void stopAwaitingPeers() {
        awaitsPeers = false;
        abortIfLastNode();
    }

    private void apply(List<Lease> leases) {
        if (released || (leases.isEmpty() && running == null)) {
            return;
        }
        Map<Lease, Optional<Drill>> known = parsed;
        parsed = new HashMap<>();
        leases.forEach(
                lease -> parsed.put(lease, known.containsKey(lease) ? known.get(lease) : DrillLeases.parse(lease)));
        List<Drill> drills = leases.stream()
                .flatMap(lease -> drillOf(lease).stream())
                .filter(drill -> !expiredHere(drill))
                .toList();
        Drill chosen = DrillLeases.choose(drills).orElse(null);
        Running before = running;
        if (before != null && !before.drill().equals(chosen)) {
            rollBack(before, endOf(before, drills.contains(before.drill()) ? chosen : null));
        }
        for (Lease lease : leases) {
            Drill drill = drillOf(lease).orElse(null);
            if (drill == null || chosen == null) {
                continue;
            }
            if (drill.equals(chosen) && running == null) {
                inject(drill, lease);
            } else if (!drill.equals(chosen) && drill.node().equals(records.node())) {
                // Only its own node withdraws a drill. Another one may have missed the end of the older drill.
                endSoon(lease, Reason.SUPERSEDED, lostTo(chosen));
            }
        }
    }

    private Optional<Drill> drillOf(Lease lease) {
        return parsed.getOrDefault(lease, Optional.empty());
    }

    /** A wall clock that is set back must not revive it. */
    private boolean expiredHere(Drill drill) {
        State last = latest;
        DrillEnd end = last != null && last.drill().equals(drill) ? last.end() : null;
        return end != null && end.reason() == Reason.EXPIRED;
    }

    private DrillEnd endOf(Running ended, @Nullable Drill winner) {
        Decision tombstone = records.tombstone(ended.lease());
        if (tombstone != null) {
            return DrillLeases.end(tombstone);
        }
        if (winner != null) {
            return DrillLeases.endHere(records.node(), Reason.SUPERSEDED, lostTo(winner));
        }
        if (ended.drill().node().equals(records.node())) {
            // This clock set the end time, so it also holds for nodes whose clocks are behind.
            endSoon(ended.lease(), Reason.EXPIRED, TIME_IS_UP);
        }
        return DrillLeases.endHere(records.node(), Reason.EXPIRED, TIME_IS_UP);
    }

    private static String lostTo(Drill winner) {
        return "drill " + winner.plan().name() + " of node " + winner.node() + " takes precedence";
    }

    private void endSoon(Lease lease, Reason reason, String detail) {
        records.execute(() -> records.end(lease, DrillLeases.ending(records.node(), reason, detail)));
    }

    private void inject(Drill drill, Lease lease) {
        DrillPlan plan = drill.plan();
        SavedDrill earlier = inherited(drill);
        long nowNanos = NanoClock.now();
        long startNanos = earlier == null ? nowNanos : earlier.startNanos();
        boolean resumed = config == null || inheritance.waiting();
        boolean byProbes = plan.depth() == DrillPlan.Depth.PROBE && !resumed;
        Future<?> deadline = drill.hold()
                ? null
                : records.schedule(
                        () -> abort(drill.id(), Reason.EXPIRED, TIME_IS_UP),
                        plan.duration().toNanos() - (nowNanos - startNanos));
        running = new Running(drill, lease, startNanos, byProbes, deadline, new EnumMap<>(Reason.class));
        latest = new State(drill, null, earlier == null ? null : earlier.alarm());
        if (config != null) {
            announce(drill);
        }
        notifyListeners(listener -> listener.onStarted(drill, resumed));
        members.follow(plan);
        health.setDrill(new InjectedFailure(
                plan.name(), byProbes, !drill.hold(), drill.forced(), members::contains, onRealFailure(drill)));
        links.start(plan, byProbes, detail -> {
            // The first configuration of a successor reports the links that were down already.
            if (config != null) {
                onRealFailure(drill).accept(detail);
            }
        });
        injectIntoDns(running);
        awaitsPeers = resumed;
        if (resumed && config != null) {
            awaitPeers(drill);
        }
        abortIfLastNode();
    }

    private void injectIntoDns(@Nullable Running now) {
        Drill drill = now == null ? null : now.drill();
        if (manager != null) {
            manager.setDrill(
                    drill == null || drill.plan().addressPools().isEmpty()
                            ? null
                            : new AddressPoolDrill(
                                    drill.plan().name(),
                                    Set.copyOf(drill.plan().addressPools()),
                                    now != null && now.byProbes(),
                                    !drill.hold(),
                                    drill.forced(),
                                    onRealFailure(drill)));
        }
    }

    private Consumer<String> onRealFailure(Drill drill) {
        return detail -> abort(drill.id(), Reason.REAL_FAILURE, detail);
    }

    private void rollBack(Running ended, DrillEnd end) {
        if (ended.deadline() != null) {
            ended.deadline().cancel(false);
        }
        running = null;
        notifyListeners(listener -> listener.onEnded(ended.drill(), end));
        if (!inheritance.waiting()) {
            events.ended(ended.drill(), end);
        }
        links.end();
        health.setDrill(null);
        members.follow((DrillPlan) null);
        injectIntoDns(null);
        latest = new State(ended.drill(), end, null);
    }

    /** No listener can prevent a rollback. */
    private void notifyListeners(Consumer<DrillListener> call) {
        for (DrillListener listener : listeners) {
            try {
                call.accept(listener);
            } catch (RuntimeException e) {
                LOG.error("a drill listener failed", e);
            }
        }
    }
}
