package io.millrace.proxy.feature.capacity;

import io.millrace.gtm.answer.AnswerTable;
import io.millrace.healthcheck.event.Change;
import io.millrace.healthcheck.pool.MemberPlan;
import io.millrace.healthcheck.pool.PoolStatus;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.config.value.Workload;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.OverrideReview;
import io.millrace.proxy.control.Registration;
import io.millrace.proxy.control.StateMessage;
import io.millrace.proxy.control.store.StateDirectory;
import io.millrace.proxy.control.store.StoredFiles;
import io.millrace.proxy.feature.capacity.Situation.PoolState;
import io.millrace.proxy.feature.gtm.ActiveGtm;
import io.millrace.proxy.feature.gtm.NodeGtm;
import io.millrace.proxy.feature.links.NodeLinks;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.Rounds;
import io.millrace.proxy.net.loop.WallClock;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.net.transfer.TransferSink;
import io.millrace.proxy.net.transfer.UpgradePart;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The peak demand and the capacity check of a node. Its thread samples the load each second. It repeats the check, with
 * metrics and alarms, only while a capacity is declared or learned.
 *
 * <p>Threading: any thread but a worker or the health loop.
 */
@NullMarked
public final class NodeCapacity implements FeaturePart, OverrideReview, UpgradePart {
    private static final String PEAK_FILE = "demand.bin";
    private static final int MAX_PEAK_BYTES = 16 << 20;
    private static final long SAMPLE_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long SAVE_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** The check of a large configuration is repeated less often, so that it takes 5 % of a core at most. */
    private static final int PAUSE_PER_CHECK_TIME = 20;

    private static final StateMessage<SavedCapacity> STATE = new StateMessage<>("capacity/1", SavedCapacity.class);

    /** What passes to the successor in an upgrade. */
    record SavedCapacity(
            DemandTracker.SavedDemand demand,
            List<Workload> window,
            @Nullable List<LearnedCapacity.Share> learned) {}

    private final NodeContext node;
    private final DemandTracker tracker = new DemandTracker();
    private final LearnedCapacity learned = new LearnedCapacity();
    private final DemandSampling sampling;
    private final CapacityMetrics metrics;
    private final CapacityAlarms alarms = new CapacityAlarms();
    private final Rounds rounds = new Rounds("millrace-capacity", SAMPLE_NANOS, SAMPLE_NANOS, this::round);
    private volatile @Nullable StoredFiles files;
    private volatile long savedChanges;
    private volatile @Nullable CapacityCheck latest;
    private volatile Supplier<@Nullable String> runningDrill = () -> null;
    private long nextCheckNanos = NanoClock.now();
    private long nextSaveNanos = NanoClock.now();
    private long lastCheckTookNanos;

    NodeCapacity(NodeContext node) {
        this.node = node;
        this.sampling = new DemandSampling(node, tracker, learned);
        this.metrics = new CapacityMetrics(new Registration(node.metrics()));
    }

    @Override
    public void onStarted() {
        STATE.take(node.inheritance(), this::inherit);
        node.health().alsoTrackProblems(alarms::isOpen);
        node.inheritance().onceReleased(this::openFile);
        refresh();
        node.inheritance().onceReleased(rounds::start);
    }

    private void openFile() {
        StateDirectory directory = node.store();
        if (directory != null) {
            StoredFiles stored = directory.files("capacity", MAX_PEAK_BYTES);
            stored.load(PEAK_FILE, content -> {
                if (!tracker.restore(content, WallClock.source().millis())) {
                    throw new IOException("damaged or of another format version");
                }
                return tracker;
            });
            files = stored;
        }
    }

    @Override
    public void offer(TransferSink successor) throws IOException {
        successor.send(STATE.of(new SavedCapacity(tracker.save(MAX_PEAK_BYTES), sampling.window(), learned.shares())));
    }

    @Override
    public void release(TransferSink successor) throws IOException {
        close();
        offer(successor);
    }

    @Override
    public boolean receive(TransferMessage message) {
        return STATE.receive(message, this::inherit);
    }

    private void inherit(SavedCapacity saved) {
        tracker.inherit(saved.demand(), WallClock.source().millis());
        sampling.inherit(saved.window());
        if (saved.learned() != null) {
            saved.learned().forEach(learned::add);
        }
    }

    /** Predicts from the health, overrides and peak demand of this moment. */
    public WhatIf whatIf() {
        return whatIf(pools(null), answers());
    }

    @Override
    public UnaryOperator<Object> before(Subject subject) {
        Supplier<WhatIf> whatIf = switch (subject) {
            case Pools(String name) -> () -> whatIf(pools(name), null);
            case Dns() -> () -> whatIf(List.of(), answers());
        };
        return new OverloadWarnings(whatIf)::addTo;
    }

    /** Marks the alarms with the drill that {@code name} returns, if any. */
    public void markDrills(Supplier<@Nullable String> name) {
        runningDrill = name;
    }

    private WhatIf whatIf(List<PoolState> pools, @Nullable AnswerTable answers) {
        CapacityConfig capacity = config();
        return new WhatIf(new Situation(
                pools,
                answers,
                capacity,
                tracker.demand(capacity.demands()),
                node.part(NodeLinks.class).health().headroom(),
                learned.byEndpoint()));
    }

    /** Runs the N-1 check now. */
    public CapacityCheck check() {
        return CapacityCheck.of(whatIf(), config().declared(), tracker.nodes());
    }

    /** The result of the last repeated check; null if no capacity is declared or learned. */
    public @Nullable CapacityCheck latest() {
        return latest;
    }

    /** Takes a balancer's report of its load. Returns false if there are too many reports. */
    public boolean reportDemand(String addressPool, String balancer, Workload load, Duration validity) {
        return tracker.report(addressPool, balancer, load, NanoClock.now() + validity.toNanos());
    }

    /** The load that the balancers of each address pool report now. */
    public Map<String, Workload> reportedLoads() {
        return tracker.demand(Map.of()).reported();
    }

    /** Forgets the peak demand and the learned capacities, on all nodes of a cluster. */
    public void resetPeaks() {
        long nowMillis = WallClock.source().millis();
        tracker.reset(nowMillis);
        learned.expire(tracker.resetMillis(), nowMillis);
    }

    private boolean round() {
        if (rounds.ending()) {
            return true;
        }
        sampling.sample();
        long beganNanos = NanoClock.now();
        if (beganNanos - nextCheckNanos >= 0 && node.serving()) {
            refresh();
            raiseAlarms();
            // The shorter of two times, so that one pause of the process does not suspend the check.
            long tookNanos = NanoClock.now() - beganNanos;
            nextCheckNanos = beganNanos + PAUSE_PER_CHECK_TIME * Math.min(tookNanos, lastCheckTookNanos);
            lastCheckTookNanos = tookNanos;
        }
        if (beganNanos - nextSaveNanos >= 0) {
            nextSaveNanos = beganNanos + SAVE_NANOS;
            save();
        }
        return true;
    }

    private void refresh() {
        CapacityCheck check = config().declared() || !learned.shares().isEmpty() ? check() : null;
        latest = check;
        metrics.show(check);
    }

    private void raiseAlarms() {
        List<Change> events = alarms.next(latest, runningDrill.get());
        if (!events.isEmpty() && !rounds.ending()) {
            node.health()
                    .wire()
                    .loop()
                    .execute(() ->
                            events.forEach(event -> node.health().journal().record(event, NanoClock.now())));
        }
    }

    private void save() {
        StoredFiles stored = files;
        if (stored != null && tracker.changes() != savedChanges) {
            savedChanges = tracker.changes();
            stored.save(PEAK_FILE, () -> tracker.stored(MAX_PEAK_BYTES));
        }
    }

    /** Must run before the state directory is released. */
    @Override
    public void close() {
        rounds.end(SAMPLE_NANOS);
        sampling.stopReporting();
        save();
        files = null;
    }

    private CapacityConfig config() {
        return node.active().config().find(CapacityConfig.class);
    }

    private @Nullable AnswerTable answers() {
        ActiveGtm gtm = NodeGtm.active(node);
        return gtm == null ? null : gtm.manager().status().table();
    }

    /** All, or only the one of this name. */
    private List<PoolState> pools(@Nullable String name) {
        List<PoolState> pools = readPools(name);
        if (pools != null || node.stopping()) {
            return Objects.requireNonNullElse(pools, List.of());
        }
        return node.betweenReloads(() -> Objects.requireNonNullElse(readPools(name), List.<PoolState>of()));
    }

    /** Returns null if a reload has changed the pools between the two reads. */
    private @Nullable List<PoolState> readPools(@Nullable String name) {
        List<Pool> running = node.active().pools().stream()
                .filter(pool -> name == null || pool.name().equals(name))
                .toList();
        Map<String, PoolStatus> statuses = new HashMap<>();
        List<PoolStatus> read =
                name == null ? node.health().pools() : node.health().pools(List.of(name));
        read.forEach(status -> statuses.put(status.name(), status));
        List<PoolState> pools = new ArrayList<>();
        for (Pool pool : running) {
            PoolStatus status = statuses.get(pool.name());
            if (status == null || !sameMembers(pool, status)) {
                return null;
            }
            pools.add(new PoolState(pool.config(), pool.plan(), status));
        }
        return pools;
    }

    private static boolean sameMembers(Pool pool, PoolStatus status) {
        return pool.plan().members().stream()
                .map(MemberPlan::name)
                .toList()
                .equals(status.members().stream()
                        .map(member -> member.plan().name())
                        .toList());
    }
}
