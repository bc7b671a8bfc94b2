package io.millrace.proxy.feature.drill.report;

import io.millrace.proxy.config.value.Workload;
import io.millrace.proxy.feature.capacity.Prediction;
import io.millrace.proxy.feature.capacity.Prediction.Destination;
import io.millrace.proxy.feature.drill.report.DrillReport.AddressPoolLoad;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The answers and the reported load of each address pool during a drill, beside the predicted load. Pure. */
@NullMarked
final class AddressPoolLoads {
    private final Totals totals;
    private final long changedMillis;
    private final long endMillis;
    private final List<Destination> predicted;
    private final List<Series> answered;

    /** Shares are measured from {@code changedMillis}, when the answers had changed. */
    AddressPoolLoads(Totals totals, long changedMillis, long endMillis, @Nullable Prediction prediction) {
        this.totals = totals;
        this.changedMillis = changedMillis;
        this.endMillis = endMillis;
        this.predicted = prediction == null ? List.of() : prediction.addressPools();
        this.answered = totals.series(Series.Kind.ADDRESS_POOL);
    }

    /** The failed pools first. Empty if the drill fails none. */
    List<AddressPoolLoad> all(List<String> failed) {
        if (failed.isEmpty()) {
            return List.of();
        }
        Stream<String> serving = predicted.stream()
                .filter(pool -> pool.shareAfter() > 0)
                .sorted(Comparator.comparingDouble(Destination::shareAfter).reversed())
                .map(Destination::name);
        return Stream.of(failed.stream(), answered.stream().map(Series::name), serving)
                .flatMap(names -> names)
                .distinct()
                .limit(2L * Series.Kind.ADDRESS_POOL.limit)
                .map(name -> load(name, failed.contains(name)))
                .toList();
    }

    private AddressPoolLoad load(String name, boolean failed) {
        double all = answers(answered.stream());
        double own = answers(answered.stream().filter(series -> series.name().equals(name)));
        Destination expected = predicted.stream()
                .filter(pool -> pool.name().equals(name))
                .findFirst()
                .orElse(null);
        return new AddressPoolLoad(
                name,
                failed,
                all > 0 ? (Double) Units.rounded(own / all, 4) : null,
                expected == null ? null : (Double) expected.shareAfter(),
                // Every node gets the reports of all balancers, so the peaks of the nodes do not add up.
                totals.recordings()
                        .map(recording -> recording.addressPoolPeaks().get(name))
                        .filter(Objects::nonNull)
                        .reduce(Workload::max)
                        .orElse(null),
                expected == null ? null : expected.loadAfter(),
                expected == null ? null : expected.capacity());
    }

    private double answers(Stream<Series> pools) {
        return pools.mapToDouble(pool -> totals.between(pool, changedMillis, endMillis))
                .sum();
    }
}
