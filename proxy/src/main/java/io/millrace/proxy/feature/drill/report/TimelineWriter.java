package io.millrace.proxy.feature.drill.report;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Turns readings of a node's counters into a {@link Timeline} of limited size. Not thread-safe. */
@NullMarked
final class TimelineWriter {
    static final int MAX_SAMPLES = 800;
    private static final int THINNED_SAMPLES = 700;
    /** Samples this close to the start, the rollback or a turning point are never dropped. */
    private static final long KEPT_AROUND_MILLIS = 500;

    private final Map<Series, Integer> counters = new LinkedHashMap<>();
    private List<Timeline.Sample> samples = new ArrayList<>();
    private long[] counts = new long[Timeline.FIRST_SERIES];
    private double expected;

    /** Continues the timeline of a recording. Call it first. */
    void restore(Recording recording) {
        recording.series().forEach(series -> counters.put(series, Timeline.FIRST_SERIES + counters.size()));
        samples = new ArrayList<>(recording.timeline().samples());
        counts = Arrays.copyOf(samples.get(samples.size() - 1).counts(), Timeline.FIRST_SERIES + counters.size());
        expected = (double) counts[Timeline.EXPECTED] / Timeline.SCALE;
    }

    /** Adds what a pool did between two readings. Its targets had {@code share} of its requests before the drill. */
    void add(Counters.OfPool before, Counters.OfPool now, PoolTargets targets, double share) {
        long[] assigned = now.assignedSince(before);
        String pool = now.pool.name();
        long total = 0;
        for (int place = 0; place < assigned.length; place++) {
            if (assigned[place] == 0 && samples.size() > 1) {
                continue;
            }
            String zone = now.pool.endpoints().get(place).identity().zone();
            boolean target = targets.isTarget(place);
            total += assigned[place];
            add(new Series(Series.Kind.ZONE, "", zone, target), assigned[place]);
            add(new Series(Series.Kind.POOL_ZONE, pool, zone, !targets.survives(zone)), assigned[place]);
        }
        Map<Counters.Hop, Long> byLink = targets.failsLinks() ? now.byLinkSince(before) : Map.of();
        byLink.forEach(
                (hop, count) -> add(new Series(Series.Kind.LINK, "", hop.link(), targets.isTarget(hop.link())), count));
        counts[Timeline.AT_TARGETS] += targets.atTargets(assigned, byLink);
        DrillReport.CacheUse cache = now.cache.minus(before.cache);
        // A stale response in place of an error is traffic that has moved from the pool to the cache.
        expected += share * (double) (total + cache.staleOnError());
        counts[Timeline.EXPECTED] = Math.round(expected * Timeline.SCALE);
        counts[Timeline.REQUESTS] += total + cache.served() + now.unassigned - before.unassigned;
        counts[Timeline.FAILED] += now.failed - before.failed;
        counts[Timeline.RETRIED] += now.retried - before.retried;
    }

    void add(Series series, long count) {
        Integer counter = counters.get(series);
        if (counter == null) {
            long ofKind = counters.keySet().stream()
                    .filter(known -> known.kind() == series.kind())
                    .count();
            counter = counters.computeIfAbsent(
                    ofKind < series.kind().limit ? series : series.others(), added -> counts.length);
            counts = Arrays.copyOf(counts, Timeline.FIRST_SERIES + counters.size());
        }
        counts[counter] += count;
    }

    long count(int counter) {
        return counts[counter];
    }

    /** Records the counts so far. */
    void sample(long millis) {
        samples.add(new Timeline.Sample(millis, counts.clone()));
    }

    boolean full() {
        return samples.size() >= MAX_SAMPLES;
    }

    /** Makes room. {@code current} has the samples so far. */
    void thin(Recording current) {
        samples = new ArrayList<>(thinned(current).samples());
    }

    /** The timeline with fewer samples, but the full resolution around every instant that the report states. */
    static Timeline thinned(Recording recording) {
        Totals own = new Totals(List.of(new Totals.Part(recording, 0)));
        List<Long> marks = new ArrayList<>(TrafficShift.turningPoints(own, recording.endMillis()));
        Stream.of(0L, recording.detectedMillis(), recording.endMillis(), recording.restoredMillis(), own.lastMillis())
                .filter(Objects::nonNull)
                .forEach(marks::add);
        return recording
                .timeline()
                .thinned(
                        THINNED_SAMPLES,
                        millis -> marks.stream().anyMatch(mark -> Math.abs(mark - millis) <= KEPT_AROUND_MILLIS));
    }

    Timeline timeline() {
        return new Timeline(samples);
    }

    List<Series> series() {
        return List.copyOf(counters.keySet());
    }
}
