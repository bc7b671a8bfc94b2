package io.millrace.proxy.feature.drill.report;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.proxy.control.report.Percent;
import io.millrace.proxy.feature.drill.report.DrillReport.NodeResult;
import io.millrace.proxy.feature.drill.report.DrillReport.RequestCounts;
import io.millrace.proxy.feature.drill.report.DrillReport.ShiftTimes;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The figures of a running drill so far, over all nodes that can be reached. */
@NullMarked
public record DrillProgress(
        @JsonPropertyDescription("The figures as one line of text")
        String summary,

        long requests,
        long failed,
        long retried,

        @JsonPropertyDescription("Missing if the cache has served no request")
        DrillReport.@Nullable CacheUse cache,

        double ratePerSecond,

        @JsonPropertyDescription("How much of the targets' traffic goes elsewhere now, 0 to 1; missing without traffic")
        @Nullable
        Double movedShare,

        @Nullable Long detectMillis,
        @Nullable Long move50Millis,
        @Nullable Long move90Millis,
        @Nullable Long dnsChangeMillis,

        @JsonPropertyDescription("The number of nodes that are counted")
        int nodes,

        List<String> missingNodes) {

    private static final long RECENT_MILLIS = 1_000;

    static DrillProgress of(DrillReport report, Totals totals) {
        long to = totals.commonMillis();
        long from = Math.max(0, to - RECENT_MILLIS);
        double rate = totals.rate(Timeline.REQUESTS, from, to);
        double expected = totals.expected(from, to);
        Double moved = expected < 1
                ? null
                : (Double) Units.rounded(Math.max(0, 1 - totals.between(Timeline.AT_TARGETS, from, to) / expected), 2);
        List<String> missing = report.nodes().stream()
                .filter(node -> node.state() == NodeResult.Coverage.MISSING)
                .map(NodeResult::name)
                .toList();
        RequestCounts counts = report.requests();
        ShiftTimes times = report.times();
        List<String> parts = new ArrayList<>();
        parts.add(Units.number(rate) + " requests/s");
        if (moved != null) {
            parts.add(Percent.fine(moved) + " moved");
        }
        parts.add(counts.failed() + " failed");
        parts.add(counts.retried() + " retried");
        DrillReport.CacheUse cache = counts.cache();
        if (cache != null) {
            parts.add(cache.served() + " from the cache (" + cache.staleOnError() + " in place of an error)");
        }
        if (!report.dns().isEmpty()) {
            parts.add(times.dnsChangeMillis() == null ? "DNS answers unchanged" : "DNS answers changed");
        }
        if (!missing.isEmpty()) {
            parts.add("no figures from " + String.join(", ", missing));
        }
        return new DrillProgress(
                String.join(", ", parts),
                counts.total(),
                counts.failed(),
                counts.retried(),
                cache,
                Units.rounded(rate, 1),
                moved,
                times.detectMillis(),
                times.move50Millis(),
                times.move90Millis(),
                times.dnsChangeMillis(),
                (int) totals.recordings().map(Recording::node).distinct().count(),
                missing);
    }
}
