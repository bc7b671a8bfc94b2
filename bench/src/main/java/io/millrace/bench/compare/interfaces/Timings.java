package io.millrace.bench.compare.interfaces;

import io.millrace.bench.compare.Table;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The table of the study: a row for each interface, and a column for each number of sites. */
@NullMarked
final class Timings {
    /** One call of an interface. It returns its figure, so that its preparation does not count. */
    interface Call {
        double run() throws IOException, InterruptedException;
    }

    /** No further call of a row begins after this time. */
    private static final long ROW_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final Pattern wanted;
    private final int calls;
    private final PrintWriter progress;
    private final List<Integer> columns = new ArrayList<>();
    private final Map<String, Map<Integer, Double>> rows = new LinkedHashMap<>();

    Timings(Pattern wanted, int calls, PrintWriter progress) {
        this.wanted = wanted;
        this.calls = calls;
        this.progress = progress;
    }

    void beginColumn(int sites) {
        columns.add(sites);
    }

    boolean wants(String row) {
        return wanted.matcher(row).find();
    }

    void time(String row, Call call) throws IOException, InterruptedException {
        time(row, calls, call);
    }

    void time(String row, int times, Call call) throws IOException, InterruptedException {
        if (wants(row)) {
            List<Double> figures = new ArrayList<>();
            long beganNanos = System.nanoTime();
            do {
                figures.add(call.run());
            } while (figures.size() < times && System.nanoTime() - beganNanos < ROW_NANOS);
            figures.sort(null);
            put(row, figures.get(figures.size() / 2));
        }
    }

    /** Of several figures for one cell, the largest stays. */
    void put(String row, double figure) {
        rows.computeIfAbsent(row, added -> new HashMap<>()).merge(columns.getLast(), figure, Math::max);
        progress.println(columns.getLast() + " sites, " + row + ": " + text(figure));
    }

    Table table() {
        Table table = new Table(Stream.concat(
                        Stream.of("Milliseconds"), columns.stream().map(sites -> text(sites) + " sites"))
                .toList());
        rows.forEach((row, cells) -> table.row(Stream.concat(
                        Stream.of(row),
                        columns.stream().map(sites -> cells.containsKey(sites) ? text(cells.get(sites)) : ""))
                .toList()));
        return table;
    }

    private static String text(double figure) {
        return String.format(Locale.ROOT, "%,.0f", figure);
    }
}
