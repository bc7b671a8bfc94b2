package io.millrace.proxy.node;

import io.micrometer.core.instrument.Tags;
import io.millrace.gtm.manager.TrafficManager;
import io.millrace.healthcheck.pool.PoolStatus;
import io.millrace.proxy.backend.health.LinkHeadroom;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.DrillPlan;
import io.millrace.proxy.config.Workload;
import io.millrace.proxy.feature.capacity.Prediction;
import io.millrace.proxy.feature.drill.DrillEnd;
import io.millrace.proxy.feature.drill.report.DrillReport;
import io.millrace.proxy.feature.drill.report.DrillReport.ShiftTimes;
import io.millrace.proxy.feature.drill.report.DrillReport.Verdict;
import io.millrace.proxy.feature.drill.report.DrillReports;
import io.millrace.proxy.feature.drill.report.TrafficSource;
import io.millrace.proxy.net.loop.NanoClock;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Connects the measuring of drills to a node: what is measured, when it starts and stops, and its metrics. */
@NullMarked
final class NodeDrillReports implements NodePart<DrillReports> {
    private static final String PREFIX = "millrace.drill.";

    private final Node node;
    private final DrillReports reports;
    private boolean loaded;
    private @Nullable Future<?> baseline;

    NodeDrillReports(Node node, Config config, NodeDecisions decisions) {
        this.node = node;
        this.reports = new DrillReports(
                config.node().name(),
                new Source(),
                decisions.store().shared(),
                config.cluster() != null,
                config.node().stateDir(),
                (id, reason) -> decisions.drills().abort(id, DrillEnd.Reason.ERROR_RATE, reason));
        decisions.drills().listen(reports);
    }

    DrillReports reports() {
        return reports;
    }

    /** Must be prepared before the decisions, which may resume a drill. */
    @Override
    public Prepared<DrillReports> prepare(Config next) {
        if (!loaded) {
            loaded = true;
            reports.load();
        }
        return new Prepared<>(reports, () -> commit(next), () -> {});
    }

    /** Without an admin listener or a cluster, nobody can start a drill. */
    private void commit(Config next) {
        if (baseline == null && (next.admin() != null || next.cluster() != null)) {
            baseline = reports.watchBaseline(node.health().wire().loop());
        }
    }

    void addMeters(Registration metrics) {
        metrics.gauge(
                PREFIX + "running",
                "1 while a drill or a hold runs on this node, else 0",
                Tags.empty(),
                node,
                measured -> measured.drills().running() == null ? 0 : 1);
        for (Verdict verdict : List.of(Verdict.PASSED, Verdict.FAILED, Verdict.INCONCLUSIVE)) {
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
            return node.inForce().pools();
        }

        @Override
        public List<PoolStatus> health() {
            return node.health().pools();
        }

        @Override
        public boolean ready() {
            // The condition that the node publishes follows a drill only with its next step.
            Recovery recovery = node.recoveryOrNull();
            return node.stage() == Node.Stage.SERVING && (recovery == null || recovery.problem() == null);
        }

        @Override
        public void flushTallies() {
            node.workers().ledger().addUp(NanoClock.now());
        }

        @Override
        public Prediction predict(DrillPlan plan) {
            return node.capacity().whatIf().without(plan.fail());
        }

        @Override
        public LinkHeadroom linkHeadroom() {
            return node.health().links().headroom();
        }

        @Override
        public Map<String, Workload> reportedLoads() {
            return node.capacity().reportedLoads();
        }

        @Override
        public @Nullable TrafficManager dns() {
            ActiveGtm gtm = node.gtmOrNull();
            return gtm == null ? null : gtm.manager();
        }
    }
}
