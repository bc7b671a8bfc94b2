package io.millrace.proxy.feature.drill.report;

import io.millrace.proxy.config.value.Workload;
import io.millrace.proxy.feature.capacity.Prediction;
import io.millrace.proxy.feature.capacity.Prediction.Destination;
import io.millrace.proxy.feature.drill.report.DrillReport.ZoneLoad;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The measured load of each zone during a drill, beside the predicted load. Pure. */
@NullMarked
final class ZoneLoads {
    private static final long PEAK_WINDOW_MILLIS = 1_000;

    private final Totals totals;
    private final long settledMillis;
    private final long endMillis;
    private final @Nullable Prediction prediction;
    private final List<Series> zones;
    private final long[] windowStarts;

    /** Shares are measured from {@code settledMillis}, when traffic had moved. */
    ZoneLoads(Totals totals, long settledMillis, long endMillis, @Nullable Prediction prediction) {
        this.totals = totals;
        this.settledMillis = settledMillis;
        this.endMillis = endMillis;
        this.prediction = prediction;
        this.zones = totals.series(Series.Kind.POOL_ZONE);
        long[] times = totals.times()
                .filter(millis -> millis > 0 && millis + PEAK_WINDOW_MILLIS <= endMillis)
                .toArray();
        int stride = totals.parts().size();
        this.windowStarts = LongStream.concat(
                        LongStream.of(0),
                        IntStream.range(0, times.length / stride).mapToLong(i -> times[i * stride]))
                .toArray();
    }

    List<ZoneLoad> all() {
        return zones.stream().map(this::load).toList();
    }

    private ZoneLoad load(Series zone) {
        double ofPool = zones.stream()
                .filter(other -> other.pool().equals(zone.pool()))
                .mapToDouble(other -> totals.between(other, settledMillis, endMillis))
                .sum();
        Destination predicted = predicted(zone);
        return new ZoneLoad(
                zone.pool(),
                zone.name(),
                zone.target(),
                totals.duringFault(zone),
                Units.rounded(totals.rate(zone, totals.firstMillis(), 0), 1),
                ofPool > 0 ? Units.rounded(totals.between(zone, settledMillis, endMillis) / ofPool, 4) : 0,
                predicted == null ? null : (Double) predicted.shareAfter(),
                peak(zone),
                predicted == null ? null : predicted.loadAfter(),
                predicted == null ? null : predicted.capacity(),
                predicted == null ? null : predicted.capacityLearned());
    }

    /** Connections and bandwidth are the sums of each node's peak. */
    private Workload peak(Series zone) {
        double rate = LongStream.of(windowStarts)
                .mapToDouble(from -> totals.rate(zone, from, Math.min(endMillis, from + PEAK_WINDOW_MILLIS)))
                .max()
                .orElse(0);
        return totals.recordings()
                .flatMap(recording -> recording.peaks().stream())
                .filter(peak -> peak.pool().equals(zone.pool()) && peak.zone().equals(zone.name()))
                .map(peak -> new Workload(null, peak.connections(), Math.rint(peak.bandwidth())))
                .reduce(new Workload(Units.rounded(rate, 1), null, null), Workload::plus);
    }

    private @Nullable Destination predicted(Series zone) {
        return prediction == null
                ? null
                : prediction.pools().stream()
                        .filter(pool -> pool.name().equals(zone.pool()))
                        .flatMap(pool -> pool.zones().stream())
                        .filter(destination -> destination.name().equals(zone.name()))
                        .findFirst()
                        .orElse(null);
    }
}
