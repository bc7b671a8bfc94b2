package io.millrace.proxy.feature.drill.report;

import io.millrace.gtm.manager.TrafficManager;
import io.millrace.gtm.manager.TrafficStatus;
import io.millrace.healthcheck.pool.PoolStatus;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.feature.drill.Drill;
import io.millrace.proxy.feature.drill.DrillPlan;
import io.millrace.proxy.feature.drill.report.DrillReport.CacheUse;
import io.millrace.proxy.feature.links.LinkLoss;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.WallClock;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Measures one drill on this node, from the baseline until traffic has returned.
 *
 * <p>It counts the pools that have a target. A drill of address pools alone counts all pools, since the addresses may be
 * this node's own listeners. So does a drill that fails a node. Threading: any thread but a worker or the health loop.
 */
@NullMarked
final class Recorder {
    static final long INTERVAL_MILLIS = 50;
    /** How long after the rollback the return of traffic is waited for. */
    static final long RETURN_LIMIT_MILLIS = TimeUnit.HOURS.toMillis(1);
    /** Once the routing is restored, traffic is watched for this long, or longer if it is thin. */
    private static final long MIN_CONFIRM_MILLIS = 1_000;

    static final long MAX_CONFIRM_MILLIS = 5_000;
    private static final long CONFIRMING_REQUESTS = 20;
    private static final long HEALTH_INTERVAL_MILLIS = 1_000;

    private final Drill drill;
    private final String node;
    private final boolean resumed;
    private final TrafficSource source;
    private final boolean allPools;
    private final boolean failsThisNode;
    private final Map<String, PoolTargets> targets = new HashMap<>();
    private final Map<String, Double> routedShares = new HashMap<>();
    private final Map<String, Double> measuredShares = new HashMap<>();
    private final TimelineWriter writer = new TimelineWriter();
    private final LoadPeaks peaks = new LoadPeaks();
    private final LinkPeaks linkPeaks;
    private final DnsWatch dns;
    private final @Nullable ErrorWindow errors;
    private final long startNanos;
    private final long startWallMillis;

    private Counters last;
    /** It stays true if a reload removes the targets. */
    private boolean hasEndpoints;

    private boolean routingChanged;
    private long healthReadMillis = -HEALTH_INTERVAL_MILLIS;
    private @Nullable Long detectedMillis;
    private @Nullable Long endMillis;
    private @Nullable Long restoredMillis;
    private @Nullable Long unreadyMillis;
    private @Nullable Long readyMillis;
    private long atTargetsWhenRestored;
    private boolean finished;
    private CacheUse cache = CacheUse.NONE;

    /** Must be created just before the targets fail. */
    Recorder(Drill drill, String node, boolean resumed, TrafficSource source, List<Counters> baseline) {
        this.drill = drill;
        this.node = node;
        this.resumed = resumed;
        this.source = source;
        DrillPlan plan = drill.plan();
        allPools = countsAllPools(plan);
        failsThisNode = plan.nodes().contains(node);
        dns = new DnsWatch(plan.addressPools(), dnsStatus());
        DrillPlan.Abort abort = plan.abort();
        errors = abort == null ? null : new ErrorWindow(abort);
        last = Counters.read(source, this::counts);
        findShares(baseline);

        List<LinkLoss> linkPrediction = resumed || plan.links().isEmpty()
                ? List.of()
                : source.linkHeadroom().without(Set.copyOf(plan.links()));
        Counters start = Counters.read(source, this::counts);
        linkPeaks = new LinkPeaks(linkPrediction, start);
        startNanos = start.nanos();
        startWallMillis = WallClock.source().millis();
        last = baseline.isEmpty() ? start : baseline.get(0);
        baseline.forEach(this::record);
        record(start);
        // The baseline is not part of the fault.
        cache = CacheUse.NONE;
        checkErrors(0);
    }

    /** Continues what a predecessor has recorded. {@code idle} is a reading from before this process had clients. */
    Recorder(Drill drill, SavedMeasurement.OfRecorder saved, TrafficSource source, Counters idle) {
        Recording recording = saved.recording();
        DrillPlan plan = drill.plan();
        this.drill = drill;
        this.source = source;
        node = recording.node();
        resumed = recording.resumed();
        allPools = countsAllPools(plan);
        failsThisNode = plan.nodes().contains(node);
        startNanos = saved.startNanos();
        startWallMillis = recording.startWallMillis();
        routedShares.putAll(saved.routedShares());
        measuredShares.putAll(saved.measuredShares());
        atTargetsWhenRestored = saved.atTargetsWhenRestored();
        hasEndpoints = recording.hasEndpoints();
        detectedMillis = recording.detectedMillis();
        endMillis = recording.endMillis();
        restoredMillis = recording.restoredMillis();
        finished = recording.finished();
        cache = Objects.requireNonNullElse(recording.cache(), CacheUse.NONE);
        for (DrillReport.FailedNode own : recording.failedNodes()) {
            unreadyMillis = own.unreadyMillis();
            readyMillis = own.readyMillis();
        }
        writer.restore(recording);
        peaks.restore(recording);
        linkPeaks = LinkPeaks.restore(recording.links(), Counters.read(source, pool -> true));
        dns = new DnsWatch(plan.addressPools(), null);
        dns.restore(saved.dns());
        errors = plan.abort() == null ? null : new ErrorWindow(plan.abort());
        if (errors != null) {
            errors.restore(recording.timeline());
        }
        last = idle;
    }

    synchronized SavedMeasurement.OfRecorder save() {
        return new SavedMeasurement.OfRecorder(
                recording(), startNanos, routedShares, measuredShares, atTargetsWhenRestored, dns.save());
    }

    private static boolean countsAllPools(DrillPlan plan) {
        return plan.addressPools().size() == plan.fail().size() || !plan.nodes().isEmpty();
    }

    private void findShares(List<Counters> baseline) {
        for (PoolStatus status : source.health()) {
            Counters.OfPool now = last.pools().get(status.name());
            if (now != null && !resumed) {
                double routed = targets(now.pool).routedShare(status);
                routedShares.put(status.name(), routed);
                measuredShares.put(status.name(), targets(now.pool).measuredShare(baseline, now, routed));
            }
        }
    }

    /** Takes one sample. Returns why the drill must be aborted, or null. */
    synchronized @Nullable String sample() {
        if (finished) {
            return null;
        }
        long millis = record(Counters.read(source, this::counts));
        dns.update(dnsStatus(), millis, endMillis != null);
        if (writer.full()) {
            writer.thin(recording());
        }
        if (failsThisNode) {
            watchReadiness(millis);
        }
        if (endMillis != null) {
            watchReturn(millis, endMillis);
            return null;
        }
        peaks.update(last, source);
        linkPeaks.update(last.nanos());
        boolean nodeOut = !failsThisNode || unreadyMillis != null;
        if (detectedMillis == null
                && nodeOut
                && dns.detected()
                && holdsInAllPools(millis, (pool, status) -> pool.out(status))) {
            detectedMillis = millis;
        }
        return checkErrors(millis);
    }

    private void watchReadiness(long millis) {
        if (endMillis == null && unreadyMillis == null && !source.ready()) {
            unreadyMillis = millis;
        } else if (endMillis != null && readyMillis == null && source.ready()) {
            readyMillis = millis;
        }
    }

    private @Nullable String checkErrors(long millis) {
        return errors == null
                ? null
                : errors.add(millis, writer.count(Timeline.REQUESTS), writer.count(Timeline.FAILED));
    }

    private void watchReturn(long millis, long rollbackMillis) {
        if (restoredMillis == null
                && holdsInAllPools(
                        millis,
                        (pool, status) -> pool.restored(status, routedShares.getOrDefault(status.name(), 0.0)))) {
            restoredMillis = millis;
            atTargetsWhenRestored = writer.count(Timeline.AT_TARGETS);
        }
        boolean confirming =
                !hasEndpoints || writer.count(Timeline.AT_TARGETS) - atTargetsWhenRestored >= CONFIRMING_REQUESTS;
        boolean confirmed = restoredMillis != null
                && millis - restoredMillis >= (confirming ? MIN_CONFIRM_MILLIS : MAX_CONFIRM_MILLIS);
        boolean nodeBack = !failsThisNode || readyMillis != null;
        finished = (confirmed && nodeBack && dns.returned()) || millis - rollbackMillis >= RETURN_LIMIT_MILLIS;
    }

    /** Asks the health thread only after a change of the routing, and once in a while. Otherwise it returns false. */
    private boolean holdsInAllPools(long millis, BiPredicate<PoolTargets, PoolStatus> condition) {
        if (!hasEndpoints) {
            return true;
        }
        // A change of links leaves the routing as it is.
        boolean mayHaveChanged = routingChanged || !drill.plan().links().isEmpty();
        if (!mayHaveChanged && millis - healthReadMillis < HEALTH_INTERVAL_MILLIS) {
            return false;
        }
        routingChanged = false;
        healthReadMillis = millis;
        return source.health().stream().allMatch(status -> {
            PoolTargets pool = targets.get(status.name());
            return pool == null || condition.test(pool, status);
        });
    }

    /** Must be called just before the rollback. */
    synchronized void end() {
        endMillis = record(Counters.read(source, this::counts));
        routingChanged = true;
    }

    /** Stops measuring before traffic has returned. */
    synchronized void finish() {
        finished = true;
    }

    synchronized Recording.Stage stage() {
        return Recording.Stage.of(endMillis, finished);
    }

    boolean resumed() {
        return resumed;
    }

    /** The time since the drill started on this node. */
    long ageMillis() {
        return TimeUnit.NANOSECONDS.toMillis(NanoClock.now() - startNanos);
    }

    synchronized Recording recording() {
        return new Recording(
                drill.id(),
                node,
                startWallMillis,
                resumed,
                hasEndpoints,
                detectedMillis,
                endMillis,
                restoredMillis,
                finished,
                writer.series(),
                writer.timeline(),
                dns.changes(),
                peaks.zones(),
                peaks.addressPools(),
                linkPeaks.all(node),
                failsThisNode ? List.of(new DrillReport.FailedNode(node, unreadyMillis, readyMillis)) : List.of(),
                cache);
    }

    private long record(Counters now) {
        for (Counters.OfPool pool : now.pools().values()) {
            Counters.OfPool before = last.pools().get(pool.pool.name());
            // A pool that was removed and added again has new counters.
            if (before != null && before.pool.counters().equals(pool.pool.counters()) && counts(pool.pool)) {
                routingChanged |= !before.routing.equals(pool.routing);
                writer.add(before, pool, targets(pool.pool), measuredShares.getOrDefault(pool.pool.name(), 0.0));
                if (endMillis == null) {
                    cache = cache.plus(pool.cache.minus(before.cache));
                }
            }
        }
        List<String> failed = drill.plan().addressPools();
        now.dnsAnswers().forEach((pool, count) -> {
            long added = count - last.dnsAnswers().getOrDefault(pool, 0L);
            if (added > 0 && !failed.isEmpty()) {
                writer.add(new Series(Series.Kind.ADDRESS_POOL, "", pool, failed.contains(pool)), added);
            }
        });
        last = now;
        long millis = Math.floorDiv(now.nanos() - startNanos, 1_000_000);
        writer.sample(millis);
        return millis;
    }

    private boolean counts(Pool pool) {
        return allPools || targets(pool).any();
    }

    private PoolTargets targets(Pool pool) {
        PoolTargets known = targets.get(pool.name());
        if (known == null || !known.isOf(pool)) {
            known = new PoolTargets(pool, drill.plan());
            targets.put(pool.name(), known);
            hasEndpoints |= known.any();
        }
        return known;
    }

    private @Nullable TrafficStatus dnsStatus() {
        TrafficManager manager = source.dns();
        return manager == null ? null : manager.status();
    }
}
