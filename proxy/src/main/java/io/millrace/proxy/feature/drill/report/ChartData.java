package io.millrace.proxy.feature.drill.report;

import io.millrace.proxy.feature.drill.report.DrillReport.Chart;
import io.millrace.proxy.feature.drill.report.DrillReport.ChartLine;
import java.util.Comparator;
import java.util.List;
import java.util.function.LongToDoubleFunction;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Resamples the recordings into the evenly spaced rates of a report's chart. Pure. */
@NullMarked
final class ChartData {
    private static final int MAX_STEPS = 300;
    private static final int MAX_NODES = 24;
    private static final long MIN_STEP_MILLIS = 250;
    /** With thin traffic, steps are longer so that each has about this many requests. */
    private static final double REQUESTS_PER_STEP = 10;

    private static final long MAX_THIN_STEP_MILLIS = 1_000;

    private final Totals totals;
    private final long stepMillis;
    private final long firstStep;
    private final long endStep;

    private ChartData(Totals totals, long lastMillis) {
        this.totals = totals;
        long span = lastMillis - totals.firstMillis();
        double rate = totals.rate(Timeline.REQUESTS, totals.firstMillis(), lastMillis);
        long forTraffic = (long) Math.min(MAX_THIN_STEP_MILLIS, 1_000 * REQUESTS_PER_STEP / Math.max(1, rate));
        long wanted = Math.max(forTraffic, span / MAX_STEPS);
        stepMillis = (wanted / MIN_STEP_MILLIS + (wanted == MAX_THIN_STEP_MILLIS ? 0 : 1)) * MIN_STEP_MILLIS;
        firstStep = totals.firstMillis() / stepMillis;
        endStep = lastMillis / stepMillis;
    }

    /** The start of the drill falls between two steps, so that the switch shows as an edge. */
    static Chart of(Totals totals, List<String> failedNodes, long lastMillis) {
        ChartData data = new ChartData(totals, lastMillis);
        return new Chart(
                data.firstStep * data.stepMillis,
                data.stepMillis,
                data.lines(Series.Kind.ZONE),
                data.lines(Series.Kind.LINK),
                data.lines(Series.Kind.ADDRESS_POOL),
                failedNodes.isEmpty() ? List.of() : data.nodes(failedNodes),
                data.rates(from -> totals.rate(Timeline.FAILED, from, from + data.stepMillis)));
    }

    private List<ChartLine> lines(Series.Kind kind) {
        return totals.series(kind).stream()
                .sorted(Comparator.comparing((Series series) -> !series.target())
                        .thenComparing(Series::name))
                .map(series -> new ChartLine(
                        series.name(), series.target(), rates(from -> totals.rate(series, from, from + stepMillis))))
                .toList();
    }

    private List<ChartLine> nodes(List<String> failed) {
        return Stream.concat(
                        failed.stream(),
                        totals.recordings().map(Recording::node).sorted())
                .distinct()
                .limit(MAX_NODES)
                .map(node -> {
                    Totals own = totals.of(List.of(node));
                    return new ChartLine(
                            node,
                            failed.contains(node),
                            rates(from -> own.rate(Timeline.REQUESTS, from, from + stepMillis)));
                })
                .toList();
    }

    private List<Double> rates(LongToDoubleFunction rateFrom) {
        return LongStream.range(firstStep, endStep)
                .mapToObj(step -> Units.rounded(Math.max(0, rateFrom.applyAsDouble(step * stepMillis)), 2))
                .toList();
    }
}
