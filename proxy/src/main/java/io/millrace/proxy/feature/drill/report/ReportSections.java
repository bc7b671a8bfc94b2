package io.millrace.proxy.feature.drill.report;

import io.millrace.proxy.config.value.Workload;
import io.millrace.proxy.config.value.Workload.Measure;
import io.millrace.proxy.control.report.Percent;
import io.millrace.proxy.control.report.Words;
import io.millrace.proxy.feature.drill.DrillPlan;
import io.millrace.proxy.feature.drill.report.DrillReport.AddressPoolLoad;
import io.millrace.proxy.feature.drill.report.DrillReport.RequestCounts;
import io.millrace.proxy.feature.drill.report.DrillReport.ShiftTimes;
import io.millrace.proxy.feature.drill.report.DrillReport.ZoneLoad;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The content of a report in words and tables, shared by its text and HTML forms. */
@NullMarked
final class ReportSections {
    private static final String NONE = "-";

    /** A labelled value, with a remark that may be empty. */
    record Fact(String label, String value, String remark) {}

    /** A table. The columns from {@code firstNumeric} up to {@code endNumeric} hold numbers. */
    record Table(String title, List<String> header, List<List<String>> rows, int firstNumeric, int endNumeric) {
        boolean numeric(int column) {
            return column >= firstNumeric && column < endNumeric;
        }
    }

    private final DrillReport report;

    ReportSections(DrillReport report) {
        this.report = report;
    }

    /** What was done, by whom, and how it ended. */
    List<Fact> about() {
        String how = "depth " + Words.word(report.depth()) + (report.hold() ? ", hold" : "")
                + (report.forced() ? ", forced" : "");
        List<Fact> facts = new ArrayList<>();
        facts.add(new Fact("Targets", String.join(", ", report.targets()), how));
        facts.add(new Fact(
                "Started",
                report.startedAt().truncatedTo(ChronoUnit.SECONDS) + " by " + report.by() + " on " + report.node(),
                report.reason()));
        DrillReport.EndCause end = report.end();
        String duration = Units.time(report.durationMillis());
        facts.add(
                end == null
                        ? new Fact("Measured", "for " + duration + " so far", "")
                        : new Fact("Ended", "after " + duration + ": " + end.detail(), Words.word(end.reason())));
        facts.add(new Fact("Report", report.id(), ""));
        return facts;
    }

    List<Fact> times() {
        ShiftTimes times = report.times();
        String notBack = report.returning() ? "still returning" : NONE;
        List<Fact> facts = new ArrayList<>();
        boolean onlyNodes = report.failedNodes().size() == report.targets().size();
        if (!onlyNodes) {
            facts.add(new Fact(
                    "Time to detect",
                    time(times.detectMillis(), NONE),
                    report.depth() == DrillPlan.Depth.STATE ? "marked down, not probed" : "by health checks"));
        }
        report.failedNodes()
                .forEach(node ->
                        facts.add(new Fact("Node " + node.name() + " unready", time(node.unreadyMillis(), NONE), "")));
        if (report.requests().baselineShare() > 0 || report.dns().isEmpty()) {
            facts.add(new Fact("Time to move 50 %", time(times.move50Millis(), NONE), ""));
            facts.add(new Fact("Time to move 90 %", time(times.move90Millis(), NONE), ""));
            if (!onlyNodes) {
                facts.add(new Fact("Time to return", time(times.returnMillis(), notBack), "from the rollback"));
            }
        }
        report.failedNodes()
                .forEach(node -> facts.add(new Fact(
                        "Node " + node.name() + " ready again", time(node.readyMillis(), NONE), "from the rollback")));
        report.dns().stream().mapToInt(DnsChange::ttlSeconds).max().ifPresent(ttl -> {
            String remark = "plus a TTL of " + ttl + " s";
            facts.add(new Fact("DNS changed", time(times.dnsChangeMillis(), NONE), remark));
            facts.add(new Fact("DNS returned", time(times.dnsReturnMillis(), notBack), remark));
        });
        return facts;
    }

    List<Fact> counts() {
        RequestCounts counts = report.requests();
        List<Fact> facts = new ArrayList<>();
        facts.add(new Fact(
                "Requests",
                Units.number((double) counts.total()),
                counts.baselineShare() > 0 ? Units.number((double) counts.toFailedTargets()) + " to the targets" : ""));
        facts.add(new Fact("Failed requests", Units.number((double) counts.failed()), share(counts.failed())));
        facts.add(new Fact("Retried requests", Units.number((double) counts.retried()), share(counts.retried())));
        DrillReport.CacheUse cache = counts.cache();
        if (cache != null) {
            facts.add(new Fact("Served from the cache", count(cache.served()), share(cache.served())));
            facts.add(new Fact("Stale in place of an error", count(cache.staleOnError()), share(cache.staleOnError())));
        }
        if (counts.dnsQueries() > 0 || !report.dns().isEmpty()) {
            facts.add(new Fact("DNS queries", Units.number((double) counts.dnsQueries()), ""));
        }
        return facts;
    }

    private String share(long count) {
        long total = report.requests().total();
        return count == 0 || total == 0 ? "" : Percent.fine((double) count / (double) total);
    }

    Table expectations() {
        return new Table(
                "Expectations",
                List.of("Expectation", "Expected", "Measured", "Verdict"),
                report.expectations().stream()
                        .map(each -> List.of(each.name(), each.expected(), each.measured(), Words.word(each.verdict())))
                        .toList(),
                0,
                0);
    }

    List<Table> details() {
        return List.of(load(), addressPools(), links(), dns(), nodes());
    }

    private Table load() {
        return new Table(
                "Peak load against the prediction",
                List.of("Pool", "Zone", "Before", "Peak", "Predicted", "Capacity", "Share", "Predicted share"),
                report.zones().stream().flatMap(ReportSections::loadRows).toList(),
                2,
                8);
    }

    private static Stream<List<String>> loadRows(ZoneLoad zone) {
        return measures(zone.capacity()).map(measure -> {
            boolean first = measure == Measure.REQUESTS;
            return List.of(
                    first ? zone.pool() : "",
                    first ? zone.zone() + (zone.failed() ? " (failed)" : "") : "",
                    first ? measure.format(zone.ratePerSecondBefore()) : "",
                    amount(zone.peak(), measure),
                    amount(zone.predicted(), measure),
                    amount(zone.capacity(), measure) + (zone.capacityLearned() != null ? " (learned)" : ""),
                    first ? Percent.fine(zone.share()) : "",
                    first ? percent(zone.predictedShare()) : "");
        });
    }

    private Table addressPools() {
        return new Table(
                "Peak load of address pools against the prediction",
                List.of("Address pool", "Reported peak", "Predicted", "Capacity", "Answers", "Predicted answers"),
                report.addressPools().stream()
                        .flatMap(ReportSections::addressPoolRows)
                        .toList(),
                1,
                6);
    }

    private static Stream<List<String>> addressPoolRows(AddressPoolLoad pool) {
        return measures(pool.capacity()).map(measure -> {
            boolean first = measure == Measure.REQUESTS;
            return List.of(
                    first ? pool.name() + (pool.failed() ? " (failed)" : "") : "",
                    amount(pool.peak(), measure),
                    amount(pool.predicted(), measure),
                    amount(pool.capacity(), measure),
                    first ? percent(pool.share()) : "",
                    first ? percent(pool.predictedShare()) : "");
        });
    }

    private Table links() {
        return new Table(
                "Peak load of the remaining links against the prediction",
                List.of("Links", "Node", "Peak", "Predicted", "Bandwidth"),
                report.links().stream()
                        .map(load -> List.of(
                                String.join(" + ", load.links()),
                                load.node(),
                                Measure.BANDWIDTH.format((double) load.peak()),
                                Measure.BANDWIDTH.format((double) load.predicted()),
                                load.bandwidth() == 0 ? NONE : Measure.BANDWIDTH.format((double) load.bandwidth())))
                        .toList(),
                2,
                5);
    }

    /** Requests, and each other measure in which there is a capacity. */
    private static Stream<Measure> measures(@Nullable Workload capacity) {
        return Stream.of(Measure.values())
                .filter(measure ->
                        measure == Measure.REQUESTS || (capacity != null && capacity.amount(measure) != null));
    }

    private static String percent(@Nullable Double share) {
        return share == null ? NONE : Percent.fine(share);
    }

    private static String amount(@Nullable Workload load, Measure measure) {
        return load == null || load.amount(measure) == null ? NONE : measure.format(load.amountOrZero(measure));
    }

    private Table dns() {
        return new Table(
                "DNS answers",
                List.of("Service", "Policy", "Before", "During", "Changed after", "TTL", "Returned after"),
                report.dns().stream()
                        .map(change -> List.of(
                                change.service(),
                                change.policy(),
                                String.join(" ", change.before()),
                                String.join(" ", change.during()),
                                time(change.changeMillis(), "unchanged"),
                                change.ttlSeconds() + " s",
                                time(change.returnMillis(), NONE)))
                        .toList(),
                4,
                7);
    }

    private Table nodes() {
        return new Table(
                "Nodes",
                List.of("Node", "Requests", "Failed", "Measurements"),
                report.nodes().stream()
                        .map(node -> List.of(
                                node.name(),
                                count(node.requests()),
                                count(node.failed()),
                                Words.word(node.state()) + (node.detail().isEmpty() ? "" : ": " + node.detail())))
                        .toList(),
                1,
                3);
    }

    private static String count(@Nullable Long count) {
        return count == null ? "unknown" : Units.number(count.doubleValue());
    }

    private static String time(@Nullable Long millis, String otherwise) {
        return millis == null ? otherwise : Units.time(millis);
    }
}
