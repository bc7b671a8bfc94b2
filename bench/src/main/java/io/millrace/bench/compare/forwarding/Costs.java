package io.millrace.bench.compare.forwarding;

import io.millrace.bench.compare.PairedRatio;
import io.millrace.bench.compare.Table;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/** The CPU time of each route in each round of one workload. Routes are compared only within a round. */
@NullMarked
final class Costs {
    /** The times of the balancer's processes and of the kernel's workers are parts of the total. */
    record Sample(long requests, long totalNanos, long processNanos, long workerNanos) {
        long withoutProcessesNanos() {
            return totalNanos - processNanos;
        }

        Sample plus(Sample other) {
            return new Sample(
                    requests + other.requests,
                    totalNanos + other.totalNanos,
                    processNanos + other.processNanos,
                    workerNanos + other.workerNanos);
        }
    }

    private final Map<Route, Map<Integer, Sample>> samples = new EnumMap<>(Route.class);

    void add(Route route, int round, Sample sample) {
        samples.computeIfAbsent(route, unused -> new LinkedHashMap<>()).merge(round, sample, Sample::plus);
    }

    Table table() {
        Route peer = samples.keySet().stream()
                .filter(Route::isPeer)
                .min(Comparator.comparingDouble(
                        route -> PairedRatio.of(added(route)).median()))
                .orElse(null);
        Table table = new Table(List.of(
                "",
                "total",
                "added (95 %)",
                "in processes",
                "in kernel workers",
                "ratio to " + (peer == null ? "a peer" : peer) + " (95 %)",
                "range of rounds",
                "kernel only"));
        for (Route route : samples.keySet()) {
            double[] ratios = peer == null || route == Route.BASELINE ? new double[0] : ratios(added(route), peer);
            table.row(List.of(
                    route.toString(),
                    median(micros(route, Sample::totalNanos)),
                    route == Route.BASELINE ? "" : PairedRatio.of(added(route)).text(),
                    median(micros(route, Sample::processNanos)),
                    median(micros(route, Sample::workerNanos)),
                    ratios.length == 0 ? "" : PairedRatio.of(ratios).text(),
                    ratios.length == 0 ? "" : median(ratios[0]) + " to " + median(ratios[ratios.length - 1]),
                    peer != null && route.copiesFlows()
                            ? median(ratios(added(route, Sample::withoutProcessesNanos), peer))
                            : ""));
        }
        return table;
    }

    /** Sorted. Noise can make an added cost negative, which must rank as the best ratio and not as the worst. */
    private double[] ratios(double[] own, Route peer) {
        double[] theirs = added(peer);
        return IntStream.range(0, own.length)
                .mapToDouble(i -> theirs[i] / Math.max(0, own[i]))
                .sorted()
                .toArray();
    }

    private double[] added(Route route) {
        return added(route, Sample::totalNanos);
    }

    private double[] added(Route route, ToDoubleFunction<Sample> nanos) {
        double[] own = micros(route, nanos);
        double[] baseline = micros(Route.BASELINE, Sample::totalNanos);
        return IntStream.range(0, own.length)
                .mapToDouble(i -> own[i] - baseline[i])
                .toArray();
    }

    private double[] micros(Route route, ToDoubleFunction<Sample> nanos) {
        return samples.getOrDefault(route, Map.of()).values().stream()
                .mapToDouble(sample -> nanos.applyAsDouble(sample) / 1e3 / (double) sample.requests())
                .toArray();
    }

    private static String median(double... values) {
        return String.format(Locale.ROOT, "%.2f", PairedRatio.of(values).median());
    }
}
