package io.millrace.bench.compare.events;

import io.millrace.bench.compare.Picture;
import io.millrace.bench.compare.Table;
import io.millrace.bench.load.Timeline;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** The results as Markdown tables, and as a chart of latency over time with a panel for each event. */
@NullMarked
final class EventsReport {
    private static final int COLUMNS = 3;
    private static final int PANEL_WIDTH = 320;
    private static final int PLOT_WIDTH = 250;
    private static final int DECADE = 30;
    private static final int LINE = 15;
    private static final List<String> LEVELS = List.of("1 ms", "10 ms", "100 ms", "1 s", "10 s");
    private static final List<String> COLOURS = List.of(Picture.OURS, "#c2571a", "#5b8c3a", "#8456a8", Picture.FAINT);

    private final Map<String, Map<Event, List<Result>>> workloads = new LinkedHashMap<>();
    private final List<String> proxies;
    private final List<String> machines;

    EventsReport(List<Result> results) {
        proxies = results.stream()
                .map(result -> result.setting().proxy())
                .distinct()
                .toList();
        machines = results.stream()
                .map(result -> result.setting().machine())
                .distinct()
                .toList();
        results.forEach(result -> workloads
                .computeIfAbsent(result.setting().workload(), workload -> new EnumMap<>(Event.class))
                .computeIfAbsent(result.event(), event -> new ArrayList<>())
                .add(result));
    }

    String text() {
        StringBuilder text = new StringBuilder(String.join("\n", machines)).append('\n');
        workloads.forEach((workload, events) -> {
            Table table = new Table(List.of(
                    "event", "proxy", "late", "lost", "longest wait ms", "pause ms", "MiB", "generator ms", "detail"));
            events.values().stream()
                    .flatMap(List::stream)
                    .forEach(result -> table.row(List.of(
                            result.event().toString(),
                            result.setting().proxy(),
                            number(result.late()),
                            number(result.lost()),
                            number(result.longestMillis()),
                            result.pauseMillis() == 0 ? "-" : number(result.pauseMillis()),
                            number((double) result.residentMebibytes()),
                            number(result.stallMillis()),
                            result.detail())));
            text.append('\n').append(workload).append(":\n\n").append(table);
        });
        return text.toString();
    }

    String svg() {
        List<String> parts = new ArrayList<>();
        int bottom = 0;
        for (Map.Entry<String, Map<Event, List<Result>>> workload : workloads.entrySet()) {
            bottom += 2 * LINE;
            String caption =
                    workload.getKey() + ". The longest wait of the requests due in each 100 ms: lower is better.";
            parts.add(Picture.text(LINE, bottom, caption, Picture.FAINT, "normal"));
            int top = bottom;
            int column = 0;
            for (List<Result> results : workload.getValue().values()) {
                top = column == 0 ? bottom + 2 * LINE : top;
                bottom = Math.max(bottom, panel(parts, results, LINE + column * PANEL_WIDTH, top));
                column = (column + 1) % COLUMNS;
            }
        }
        return Picture.document(COLUMNS * PANEL_WIDTH + LINE, bottom + LINE, parts);
    }

    /** Returns the last baseline. */
    private int panel(List<String> parts, List<Result> results, int x, int top) {
        int left = x + 45;
        int zero = top + LINE + DECADE * (LEVELS.size() - 1);
        double seconds = results.stream().mapToDouble(Result::seconds).max().orElseThrow();
        parts.add(Picture.text(x, top, results.get(0).event().title(), Picture.INK, "bold"));
        for (int level = 0; level < LEVELS.size(); level++) {
            boolean late = LEVELS.get(level).equals(Timeline.LATE_MILLIS + " ms");
            parts.add(Picture.rect(left, zero - level * DECADE, PLOT_WIDTH, 1, late ? "#999999" : "#e3e6e8"));
            parts.add(Picture.text(x, zero - level * DECADE + 4, LEVELS.get(level), Picture.FAINT, "normal"));
        }
        for (int second = 0; second <= seconds; second += (int) (seconds / 5) + 1) {
            parts.add(Picture.text(
                    left - 4 + (int) (PLOT_WIDTH * second / seconds),
                    zero + LINE,
                    second + " s",
                    Picture.FAINT,
                    "normal"));
        }
        int y = zero + LINE + 4;
        for (Result result : results) {
            String proxy = result.setting().proxy();
            String colour = COLOURS.get(proxies.indexOf(proxy) % COLOURS.size());
            List<String> points = new ArrayList<>();
            for (Timeline.Slot slot : result.slots()) {
                double decades = Math.min(LEVELS.size() - 1, Math.log10(Math.max(1, slot.longestMillis())));
                double offset = PLOT_WIDTH * points.size() / (seconds * Timeline.SLOTS_PER_SECOND);
                points.add(String.format(Locale.ROOT, "%.1f,%.0f", left + offset, zero - DECADE * decades));
            }
            parts.add("<polyline points=\"%s\" fill=\"none\" stroke=\"%s\" stroke-width=\"1.3\"/>"
                    .formatted(String.join(" ", points), colour));
            y += LINE;
            parts.add(Picture.text(
                    left,
                    y,
                    proxy + ": " + number(result.late()) + " late, " + number(result.lost()) + " lost",
                    colour,
                    "normal"));
        }
        return y;
    }

    private static String number(double value) {
        return String.format(Locale.ROOT, "%,.0f", value);
    }
}
