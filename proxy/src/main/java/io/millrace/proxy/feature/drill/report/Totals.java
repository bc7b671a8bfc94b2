package io.millrace.proxy.feature.drill.report;

import java.util.List;
import java.util.function.Function;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The recordings of several nodes, added up on one time axis that begins with the drill. Immutable. */
@NullMarked
final class Totals {
    /** A lease reaches the nodes that are connected well within this time. */
    private static final long LATE_MILLIS = 2_000;

    /** A recording, and how long after the start of the drill it began. */
    record Part(Recording recording, long offsetMillis) {
        boolean late() {
            return recording.resumed() || offsetMillis > LATE_MILLIS;
        }
    }

    /** A node that has sent nothing for this long no longer holds back the live figures. */
    private static final long STALE_MILLIS = 7_000;

    private final List<Part> parts;

    Totals(List<Part> parts) {
        this.parts = List.copyOf(parts);
    }

    List<Part> parts() {
        return parts;
    }

    Stream<Recording> recordings() {
        return parts.stream().map(Part::recording);
    }

    double between(int counter, long fromMillis, long toMillis) {
        double sum = 0;
        for (Part part : parts) {
            sum += between(part, counter, fromMillis, toMillis);
        }
        return sum;
    }

    double between(Series series, long fromMillis, long toMillis) {
        double sum = 0;
        for (Part part : parts) {
            sum += between(part, part.recording().counter(series), fromMillis, toMillis);
        }
        return sum;
    }

    private static double between(Part part, int counter, long fromMillis, long toMillis) {
        return part.recording()
                .timeline()
                .between(counter, fromMillis - part.offsetMillis(), toMillis - part.offsetMillis());
    }

    /** The mean per second. */
    double rate(int counter, long fromMillis, long toMillis) {
        return 1_000 * between(counter, fromMillis, toMillis) / (double) Math.max(1, toMillis - fromMillis);
    }

    double rate(Series series, long fromMillis, long toMillis) {
        return 1_000 * between(series, fromMillis, toMillis) / (double) Math.max(1, toMillis - fromMillis);
    }

    /** When the last node saw an event; null unless all nodes that saw the start have seen it. */
    @Nullable
    Long latest(Function<Recording, @Nullable Long> event) {
        Long latest = null;
        for (Part part : witnesses()) {
            Long millis = event.apply(part.recording());
            if (millis == null) {
                return null;
            }
            latest = Math.max(millis + part.offsetMillis(), latest == null ? 0 : latest);
        }
        return latest;
    }

    /** The recordings that began with the drill. */
    List<Part> witnesses() {
        return parts.stream().filter(part -> !part.late()).toList();
    }

    /** When the first node began its rollback; null if none has. */
    @Nullable
    Long endMillis() {
        Long first = null;
        for (Part part : parts) {
            Long end = part.recording().endMillis();
            if (end != null && (first == null || end + part.offsetMillis() < first)) {
                first = end + part.offsetMillis();
            }
        }
        return first;
    }

    /** The same without the nodes that were lost before their rollback. */
    Totals rolledBack() {
        return new Totals(parts.stream()
                .filter(part -> part.recording().endMillis() != null)
                .toList());
    }

    /** The same with only these nodes. */
    Totals of(List<String> nodes) {
        return new Totals(parts.stream()
                .filter(part -> nodes.contains(part.recording().node()))
                .toList());
    }

    /** The requests that would have gone to the targets without the drill. */
    double expected(long fromMillis, long toMillis) {
        return between(Timeline.EXPECTED, fromMillis, toMillis) / Timeline.SCALE;
    }

    long duringFault(int counter) {
        return parts.stream().mapToLong(part -> duringFault(part, counter)).sum();
    }

    long duringFault(Series series) {
        return parts.stream()
                .mapToLong(part -> duringFault(part, part.recording().counter(series)))
                .sum();
    }

    /**
     * A node's count from the start to the rollback. Nodes learn of both a moment apart, so traffic is interpolated to
     * the instants that the report states. Failures are never estimated: they count while the node ran the drill.
     */
    long duringFault(Part part, int counter) {
        Recording recording = part.recording();
        Long rollback = recording.endMillis();
        long from = part.offsetMillis();
        long to = from + (rollback == null ? recording.timeline().lastMillis() : rollback);
        if (counter != Timeline.FAILED && counter != Timeline.RETRIED) {
            Long first = endMillis();
            from = part.late() ? from : 0;
            to = first != null && to - first <= LATE_MILLIS ? Math.min(to, first) : to;
        }
        return Math.max(0, Math.round(between(part, counter, from, to)));
    }

    /** The series of one kind that any node has. */
    List<Series> series(Series.Kind kind) {
        return recordings()
                .flatMap(each -> each.series().stream())
                .filter(series -> series.kind() == kind)
                .distinct()
                .limit(2L * kind.limit)
                .toList();
    }

    /** The instants at which any node has a sample, in order. */
    LongStream times() {
        return parts.stream()
                .flatMapToLong(part -> part.recording().timeline().samples().stream()
                        .mapToLong(sample -> sample.millis() + part.offsetMillis()))
                .sorted()
                .distinct();
    }

    /** The earliest instant from which every node that saw the start has samples; at most 0. */
    long firstMillis() {
        return Math.min(
                0,
                parts.stream()
                        .mapToLong(part ->
                                part.recording().timeline().samples().get(0).millis() + part.offsetMillis())
                        .filter(millis -> millis < 0)
                        .max()
                        .orElse(0));
    }

    long lastMillis() {
        return parts.stream().mapToLong(Totals::lastMillis).max().orElse(0);
    }

    /** The latest instant for which all nodes that still report have been heard. */
    long commonMillis() {
        long last = lastMillis();
        return parts.stream()
                .filter(part -> !part.recording().finished())
                .mapToLong(Totals::lastMillis)
                .filter(millis -> last - millis < STALE_MILLIS)
                .min()
                .orElse(last);
    }

    private static long lastMillis(Part part) {
        return part.recording().timeline().lastMillis() + part.offsetMillis();
    }
}
