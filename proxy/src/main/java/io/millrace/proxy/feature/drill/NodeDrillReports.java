package io.millrace.proxy.feature.drill;

import io.micrometer.core.instrument.Tags;
import io.millrace.gtm.manager.TrafficManager;
import io.millrace.healthcheck.pool.PoolStatus;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.Pools;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.value.Workload;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.RecoveryPart;
import io.millrace.proxy.control.Registration;
import io.millrace.proxy.control.decision.NodeDecisions;
import io.millrace.proxy.feature.capacity.NodeCapacity;
import io.millrace.proxy.feature.capacity.Prediction;
import io.millrace.proxy.feature.drill.report.DrillReport;
import io.millrace.proxy.feature.drill.report.DrillReport.ShiftTimes;
import io.millrace.proxy.feature.drill.report.DrillReport.Verdict;
import io.millrace.proxy.feature.drill.report.DrillReports;
import io.millrace.proxy.feature.drill.report.TrafficSource;
import io.millrace.proxy.feature.gtm.ActiveGtm;
import io.millrace.proxy.feature.gtm.NodeGtm;
import io.millrace.proxy.feature.links.LinkHeadroom;
import io.millrace.proxy.feature.links.NodeLinks;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.net.transfer.TransferSink;
import io.millrace.proxy.net.transfer.UpgradePart;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Connects drills and their measuring to a node: what is measured, when it starts and stops, and its metrics. */
@NullMarked
final class NodeDrillReports implements FeaturePart, RecoveryPart, UpgradePart {
    private static final String PREFIX = "millrace.drill.";

    private final NodeContext node;
    private final DrilledMembers members = new DrilledMembers();
    private final Drills drills;
    private final DrillReports reports;
    private final DrillUpgrade upgrade;
    private @Nullable Future<?> baseline;

    NodeDrillReports(NodeContext node) {
        this.node = node;
        Config config = node.active().config();
        NodeDecisions decisions = node.decisions();
        LinkDrill links = new LinkDrill(node.part(NodeLinks.class).health());
        node.health().journal().listen(links);
        DrillRecords records = new DrillRecords(decisions.store());
        this.drills = new Drills(records, decisions.peers(), node.health(), members, links, node.inheritance());
        node.part(NodeGtm.class).decisions().follow(drills::attach);
        node.part(NodeCapacity.class).markDrills(this::runningName);
        this.reports = new DrillReports(
                config.node().name(),
                new Source(),
                decisions.store().shared(),
                config.cluster() != null,
                node.store(),
                (id, reason) -> drills.abort(id, DrillEnd.Reason.ERROR_RATE, reason));
        this.upgrade = new DrillUpgrade(node.inheritance(), records, drills, reports);
        drills.listen(upgrade);
    }

    Drills drills() {
        return drills;
    }

    DrillReports reports() {
        return reports;
    }

    private @Nullable String runningName() {
        Drill drill = drills.running();
        return drill == null ? null : drill.plan().name();
    }

    /** The reports must be there before the decisions, which may resume a drill. */
    @Override
    public void open() {
        reports.load();
        upgrade.open();
    }

    @Override
    public void onStarted() {
        upgrade.awaitRelease();
    }

    @Override
    public void offer(TransferSink successor) throws IOException {
        upgrade.offer(successor);
    }

    @Override
    public void release(TransferSink successor) throws IOException {
        upgrade.release(successor);
    }

    @Override
    public boolean receive(TransferMessage message) {
        return upgrade.receive(message);
    }

    @Override
    public RecoveryPart recovery() {
        return this;
    }

    @Override
    public @Nullable String withdrawal() {
        String drill = runningName();
        return drill != null && drills.failsThisNode() ? "drill " + drill + " has failed this node" : null;
    }

    @Override
    public Prepared<Void> refresh(Config next) {
        return Prepared.onCommit(() -> drills.onRefresh(next));
    }

    @Override
    public Prepared<Void> prepare(Config next) {
        return Prepared.onCommit(() -> commit(next));
    }

    @Override
    public void onPools(Config config, Pools pools) {
        members.follow(pools.all());
    }

    @Override
    public Map<Object, Consumer<Registration>> metrics() {
        return Map.of(this, this::addMeters);
    }

    /** Without an admin listener or a cluster, nobody can start a drill. */
    private void commit(Config next) {
        drills.onConfig(next);
        if (baseline == null && (next.admin() != null || next.cluster() != null)) {
            baseline = reports.watchBaseline(node.health().wire().loop());
        }
    }

    private void addMeters(Registration metrics) {
        metrics.gauge(
                PREFIX + "running",
                "1 while a drill or a hold runs on this node, else 0",
                Tags.empty(),
                drills,
                measured -> measured.running() == null ? 0 : 1);
        for (Verdict verdict : List.of(Verdict.PASSED, Verdict.FAILED, Verdict.INCONCLUSIVE, Verdict.STOPPED)) {
            metrics.counter(
                    PREFIX + "verdicts",
                    "Drills by the verdict of their report",
                    Tags.of("verdict", Registration.label(verdict)),
                    reports,
                    counted -> (double) counted.count(verdict));
        }
        last(
                metrics,
                "last.passed",
                "1 if the last drill passed, else 0",
                Tags.empty(),
                report -> report.passed() ? 1 : 0);
        last(
                metrics,
                "last.start.seconds",
                "Unix time at which the last drill started",
                Tags.empty(),
                report -> seconds(report.startedAt().toEpochMilli()));
        last(
                metrics,
                "last.failed.requests",
                "Requests that failed during the last drill, on all nodes",
                Tags.empty(),
                report -> (double) report.requests().failed());
        time(metrics, "detect", ShiftTimes::detectMillis);
        time(metrics, "move_50", ShiftTimes::move50Millis);
        time(metrics, "move_90", ShiftTimes::move90Millis);
        time(metrics, "dns_change", ShiftTimes::dnsChangeMillis);
        time(metrics, "return", ShiftTimes::returnMillis);
    }

    private void time(Registration metrics, String phase, Function<ShiftTimes, @Nullable Long> millis) {
        last(
                metrics,
                "last.phase.seconds",
                "The times that the last drill measured",
                Tags.of("phase", phase),
                report -> seconds(millis.apply(report.times())));
    }

    /** The value is NaN, which a scrape leaves out, until there is a report. */
    private void last(Registration metrics, String name, String help, Tags tags, ToDoubleFunction<DrillReport> value) {
        metrics.gauge(PREFIX + name, help, tags, reports, measured -> {
            DrillReport report = measured.lastJudged();
            return report == null ? Double.NaN : value.applyAsDouble(report);
        });
    }

    private static double seconds(@Nullable Long millis) {
        return millis == null ? Double.NaN : millis.doubleValue() / 1_000;
    }

    @Override
    public void close() {
        if (baseline != null) {
            baseline.cancel(false);
        }
        reports.close();
    }

    private final class Source implements TrafficSource {
        @Override
        public List<Pool> pools() {
            return node.active().pools();
        }

        @Override
        public List<PoolStatus> health() {
            return node.health().pools();
        }

        @Override
        public boolean ready() {
            // The condition that the node publishes follows a drill only with its next step.
            return node.ready();
        }

        @Override
        public void flushTallies() {
            node.workers().ledger().addUp(NanoClock.now());
        }

        @Override
        public Prediction predict(DrillPlan plan) {
            return node.part(NodeCapacity.class).whatIf().without(plan.fail());
        }

        @Override
        public LinkHeadroom linkHeadroom() {
            return node.part(NodeLinks.class).health().headroom();
        }

        @Override
        public Map<String, Workload> reportedLoads() {
            return node.part(NodeCapacity.class).reportedLoads();
        }

        @Override
        public @Nullable TrafficManager dns() {
            ActiveGtm gtm = NodeGtm.active(node);
            return gtm == null ? null : gtm.manager();
        }
    }
}
