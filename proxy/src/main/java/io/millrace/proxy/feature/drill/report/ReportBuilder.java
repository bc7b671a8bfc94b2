package io.millrace.proxy.feature.drill.report;

import io.millrace.proxy.feature.capacity.Prediction;
import io.millrace.proxy.feature.drill.Drill;
import io.millrace.proxy.feature.drill.DrillEnd;
import io.millrace.proxy.feature.drill.report.DrillReport.CacheUse;
import io.millrace.proxy.feature.drill.report.DrillReport.NodeResult;
import io.millrace.proxy.feature.drill.report.DrillReport.RequestCounts;
import io.millrace.proxy.feature.drill.report.DrillReport.ShiftTimes;
import io.millrace.proxy.feature.drill.report.DrillReport.Verdict;
import io.millrace.sessionsync.shared.SharedState.Confirmation;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Computes a {@link DrillReport} from the recordings of all nodes. Pure. */
@NullMarked
final class ReportBuilder {
    private final Drill drill;
    private final @Nullable DrillEnd end;
    private final Totals totals;
    /** Without the requests to failed nodes as targets, since those need not return. */
    private final Totals returnable;
    /** The rollback, or the present while the drill runs. */
    private final long endMillis;

    /** {@code end} is null while the drill runs. */
    ReportBuilder(Drill drill, @Nullable DrillEnd end, Totals totals) {
        this.drill = drill;
        this.end = end;
        this.totals = NodeShift.asTargets(totals, drill.plan().nodes());
        this.returnable = totals;
        Long rollback = totals.endMillis();
        this.endMillis = rollback == null ? totals.commonMillis() : rollback;
    }

    /**
     * Builds the report.
     *
     * @param peers the other nodes
     * @param complete whether to give the verdict
     * @param returning whether a node still watches the return of traffic
     */
    DrillReport build(
            Map<String, Confirmation> peers, @Nullable Prediction prediction, boolean complete, boolean returning) {
        List<DnsChange> dns = dnsChanges();
        ShiftTimes times = times(dns, end != null && !returning);
        RequestCounts counts = counts();
        List<NodeResult> nodes = NodeCoverage.of(totals, peers, end != null);
        Long restored = totals.rolledBack().latest(Recording::restoredMillis);
        List<DrillReport.FailedNode> failedNodes = drill.plan().nodes().stream()
                .map(node -> NodeShift.readiness(totals, node, endMillis))
                .toList();
        Judge judge = new Judge(
                drill.plan(),
                new Judge.Evidence(
                        times,
                        counts,
                        dns,
                        nodes,
                        failedNodes,
                        totals.recordings().anyMatch(Recording::hasEndpoints),
                        diverted(times),
                        restored == null ? null : (Long) (restored - endMillis)));
        Judge.Outcome outcome = complete && end != null ? judge.outcome(end, returning) : judge.pending(end);
        Instant startedAt = startedAt();
        long settledMillis = times.move90Millis() == null ? 0 : times.move90Millis();
        long changedMillis = times.dnsChangeMillis() == null ? 0 : times.dnsChangeMillis();
        return new DrillReport(
                drill.id(),
                drill.plan().name(),
                drill.plan().fail().stream().map(Object::toString).toList(),
                drill.plan().depth(),
                drill.hold(),
                drill.forced(),
                drill.origin().by(),
                drill.node(),
                drill.origin().reason(),
                startedAt,
                end == null ? null : startedAt.plusMillis(endMillis),
                endMillis,
                end == null ? null : new DrillReport.EndCause(end.reason(), end.detail(), end.by(), end.node()),
                outcome.verdict(),
                outcome.verdict() == Verdict.PASSED,
                complete,
                returning,
                outcome.summary(),
                outcome.notes(),
                times,
                counts,
                outcome.expectations(),
                new ZoneLoads(totals, settledMillis, endMillis, prediction).all(),
                new AddressPoolLoads(totals, changedMillis, endMillis, prediction)
                        .all(drill.plan().addressPools()),
                totals.recordings()
                        .flatMap(recording -> recording.links().stream())
                        .toList(),
                failedNodes,
                dns,
                nodes,
                ChartData.of(
                        totals,
                        drill.plan().nodes(),
                        returning || end == null ? totals.commonMillis() : totals.lastMillis()));
    }

    /** Only the traffic after the detection can show that a move has failed. */
    private double diverted(ShiftTimes times) {
        Long detected = times.detectMillis();
        return totals.expected(times.move90Millis() == null && detected != null ? detected : 0, endMillis);
    }

    /** By the clock of the node that started the drill, so that all nodes report the same instant. */
    private Instant startedAt() {
        return totals.witnesses().stream()
                .filter(part -> part.recording().node().equals(drill.node()))
                .findFirst()
                .map(part -> Instant.ofEpochMilli(part.recording().startWallMillis() - part.offsetMillis()))
                .orElse(drill.startedAt());
    }

    private ShiftTimes times(List<DnsChange> dns, boolean returnMeasured) {
        DnsChange slowest = dns.stream().reduce(DnsChange::slowest).orElse(null);
        Totals rolledBack = returnable.rolledBack();
        Long returned = returnMeasured
                ? TrafficShift.returned(rolledBack, endMillis, rolledBack.latest(Recording::restoredMillis))
                : null;
        Long moved50 = TrafficShift.moved(totals, 0.5, endMillis);
        Long moved90 = TrafficShift.moved(totals, 0.9, endMillis);
        return new ShiftTimes(
                detected(moved50),
                moved50,
                moved90,
                slowest == null ? null : slowest.changeMillis(),
                returned == null ? null : (Long) Math.max(0, returned - endMillis),
                slowest == null ? null : slowest.returnMillis());
    }

    /** A detection is seen a sample or two after it happened, which must not put it after the move that it caused. */
    private @Nullable Long detected(@Nullable Long movedMillis) {
        Long seen = totals.latest(Recording::detectedMillis);
        return seen != null && movedMillis != null && seen - movedMillis <= 3 * Recorder.INTERVAL_MILLIS
                ? (Long) Math.min(seen, movedMillis)
                : seen;
    }

    private RequestCounts counts() {
        long total = totals.duringFault(Timeline.REQUESTS);
        long failed = totals.duringFault(Timeline.FAILED);
        long last = totals.lastMillis();
        double requests = totals.between(Timeline.REQUESTS, totals.firstMillis(), endMillis);
        double share = requests < 1 ? 0 : totals.expected(totals.firstMillis(), endMillis) / requests;
        return new RequestCounts(
                total,
                failed,
                totals.duringFault(Timeline.RETRIED),
                totals.duringFault(Timeline.AT_TARGETS),
                Units.rounded(Math.min(1, share), 4),
                Math.max(0, Math.round(totals.between(Timeline.FAILED, 0, last)) - failed),
                totals.series(Series.Kind.ADDRESS_POOL).stream()
                        .mapToLong(totals::duringFault)
                        .sum(),
                cacheUse(total));
    }

    /** The total is interpolated, so it may be a little below what the nodes have counted. */
    private @Nullable CacheUse cacheUse(long total) {
        CacheUse sum = totals.recordings()
                .map(Recording::cache)
                .filter(Objects::nonNull)
                .reduce(CacheUse.NONE, CacheUse::plus);
        long served = Math.min(total, sum.served());
        return served == 0 ? null : new CacheUse(served, Math.min(served, sum.staleOnError()));
    }

    private List<DnsChange> dnsChanges() {
        Map<List<String>, DnsChange> byPolicy = new LinkedHashMap<>();
        for (Totals.Part part : totals.witnesses()) {
            boolean lost = end != null && part.recording().endMillis() == null;
            for (DnsChange change : part.recording().dns()) {
                DnsChange shifted = change.shifted(part.offsetMillis(), part.offsetMillis() - endMillis);
                if (!lost) {
                    byPolicy.merge(List.of(change.service(), change.policy()), shifted, DnsChange::slowest);
                }
            }
        }
        return List.copyOf(byPolicy.values());
    }
}
