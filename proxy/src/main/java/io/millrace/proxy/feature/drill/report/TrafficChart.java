package io.millrace.proxy.feature.drill.report;

import io.millrace.proxy.feature.drill.DrillPlan;
import io.millrace.proxy.feature.drill.report.DrillReport.Chart;
import io.millrace.proxy.feature.drill.report.DrillReport.ChartLine;
import io.millrace.proxy.feature.drill.report.DrillReport.ShiftTimes;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A stacked chart of rates over time as inline SVG, with marks for the events of the drill. */
@NullMarked
final class TrafficChart {
    private static final double WIDTH = 960;
    private static final double LEFT = 56;
    private static final double RIGHT = WIDTH - 16;
    private static final double TOP = 52;
    private static final double LABEL_ROW = 15;
    private static final int LABEL_ROWS = 3;
    private static final double LABEL_CHAR_WIDTH = 6.6;
    private static final int TARGET_COLOURS = 3;
    private static final int SURVIVOR_COLOURS = 5;
    private static final long[] TICK_SECONDS = {1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 1_800, 3_600, 21_600, 86_400};

    private record Mark(String label, long millis) {}

    private final String title;
    private final String unit;
    private final DrillReport report;
    private final Chart chart;
    private final List<ChartLine> lines;
    private final List<Double> errors;
    private final double bottom;
    private final List<Mark> marks = new ArrayList<>();
    private final int steps;
    private final double gridStep;
    private final double ceiling;

    private TrafficChart(
            String title, String unit, DrillReport report, List<ChartLine> lines, List<Double> errors, double height) {
        this.title = title;
        this.unit = unit;
        this.report = report;
        this.chart = report.chart();
        this.lines = lines;
        this.errors = errors.stream().anyMatch(rate -> rate > 0) ? errors : List.of();
        this.bottom = TOP + height;
        this.steps = chart.failed().size();
        double highest = Math.max(
                DoubleStream.of(stacked(lines.size())).max().orElse(0),
                errors.stream().mapToDouble(rate -> rate).max().orElse(0));
        this.gridStep = roundStep(Math.max(1, highest) / 4);
        this.ceiling = Math.ceil(Math.max(1, highest) / gridStep) * gridStep;
    }

    static TrafficChart requests(DrillReport report) {
        Chart chart = report.chart();
        ShiftTimes times = report.times();
        return new TrafficChart("Traffic by zone", "requests per second", report, chart.zones(), chart.failed(), 220)
                .marked("90 % moved", times.move90Millis(), times.returnMillis());
    }

    static TrafficChart links(DrillReport report) {
        ShiftTimes times = report.times();
        return new TrafficChart(
                        "Traffic by link",
                        "requests per second",
                        report,
                        report.chart().links(),
                        List.of(),
                        160)
                .marked("90 % moved", times.move90Millis(), times.returnMillis());
    }

    static TrafficChart nodes(DrillReport report) {
        return new TrafficChart(
                        "Traffic by node",
                        "requests per second",
                        report,
                        report.chart().nodes(),
                        List.of(),
                        160)
                .marked("90 % moved", report.times().move90Millis(), null);
    }

    static TrafficChart dnsAnswers(DrillReport report) {
        List<ChartLine> pools = report.chart().addressPools();
        ShiftTimes times = report.times();
        return new TrafficChart("DNS answers by address pool", "answers per second", report, pools, List.of(), 120)
                .marked("answers changed", times.dnsChangeMillis(), times.dnsReturnMillis());
    }

    private TrafficChart marked(String moved, @Nullable Long movedMillis, @Nullable Long returnMillis) {
        marks.add(new Mark("start", 0));
        Long detected = report.times().detectMillis();
        if (detected != null && report.depth() == DrillPlan.Depth.PROBE) {
            marks.add(new Mark("detected", detected));
        }
        if (movedMillis != null) {
            marks.add(new Mark(moved, movedMillis));
        }
        if (report.end() != null) {
            marks.add(new Mark("rollback", report.durationMillis()));
        }
        if (returnMillis != null) {
            marks.add(new Mark("returned", report.durationMillis() + returnMillis));
        }
        marks.sort(Comparator.comparingLong(Mark::millis));
        return this;
    }

    void write(Markup page) {
        page.add("<section><h2>%s <small>%s</small></h2>", title, unit)
                .add("<svg class=\"chart\" viewBox=\"0 0 %s %s\" role=\"img\"", WIDTH, bottom + 26)
                .add(" aria-label=\"%s over time. The tables give the figures.\">", title)
                .add(
                        "<rect class=\"fault\" x=\"%s\" y=\"%s\" width=\"%s\" height=\"%s\"/>",
                        x(0), TOP, x(report.durationMillis()) - x(0), bottom - TOP);
        axes(page);
        for (int line = 0; line < lines.size() && steps > 0; line++) {
            page.add("<path class=\"%s\" d=\"M%s %s", colour(line), LEFT, bottom);
            outline(page, stacked(line + 1), true);
            outline(page, stacked(line), false);
            page.add("Z\"><title>%s</title></path>", lines.get(line).name());
        }
        if (!errors.isEmpty()) {
            page.add("<path class=\"errors\" d=\"M%s %s", LEFT, bottom);
            outline(page, errors.stream().mapToDouble(rate -> rate).toArray(), true);
            page.add("\"/>");
        }
        marks(page);
        page.add("</svg>");
        legend(page);
        page.add("</section>");
    }

    private void axes(Markup page) {
        for (int line = 0; line <= Math.round(ceiling / gridStep); line++) {
            double y = y(line * gridStep);
            page.add("<path class=\"grid\" d=\"M%s %sH%s\"/>", LEFT, y, RIGHT)
                    .add(
                            "<text x=\"%s\" y=\"%s\" text-anchor=\"end\">%s</text>",
                            LEFT - 8, y + 4, Units.number(line * gridStep));
        }
        long span = steps * chart.stepMillis();
        long tick = 1_000
                * LongStream.of(TICK_SECONDS)
                        .filter(seconds -> span / (1_000 * seconds) < 12)
                        .findFirst()
                        .orElse(86_400 * (span / (10 * 86_400_000L) + 1));
        for (long millis = chart.fromMillis() / tick * tick; millis <= chart.fromMillis() + span; millis += tick) {
            page.add(
                    "<text x=\"%s\" y=\"%s\" text-anchor=\"middle\">%s</text>",
                    x(millis), bottom + 18, millis == 0 ? "0" : (millis < 0 ? "-" : "") + Units.time(Math.abs(millis)));
        }
    }

    /** Draws steps, since each rate is the mean of its interval. */
    private void outline(Markup page, double[] rates, boolean forwards) {
        for (int i = 0; i < steps; i++) {
            int step = forwards ? i : steps - 1 - i;
            long edge = chart.fromMillis() + (forwards ? step + 1 : step) * chart.stepMillis();
            page.add("V%sH%s", y(rates[step]), x(edge));
        }
    }

    /** Each label takes the highest row in which it overlaps no other. */
    private void marks(Markup page) {
        double[] takenUpTo = new double[LABEL_ROWS];
        for (Mark mark : marks) {
            double x = x(mark.millis());
            double width = LABEL_CHAR_WIDTH * mark.label().length() + 8;
            double left = x + width > WIDTH ? x - width : x;
            int row = IntStream.range(0, LABEL_ROWS)
                    .filter(each -> takenUpTo[each] <= left)
                    .findFirst()
                    .orElse(LABEL_ROWS - 1);
            takenUpTo[row] = left + width;
            page.add("<path class=\"mark\" d=\"M%s %sV%s\"/>", x, LABEL_ROW * row + 3, bottom)
                    .add(
                            "<text class=\"event\" x=\"%s\" y=\"%s\">%s</text>",
                            left + 4, LABEL_ROW * row + 13, mark.label());
        }
    }

    private void legend(Markup page) {
        String entry = "<li><svg viewBox=\"0 0 12 12\" aria-hidden=\"true\"><path class=\"%s\" d=\"%s\"/></svg>%s</li>";
        page.add("<ul class=\"legend\">");
        for (int line = 0; line < lines.size(); line++) {
            ChartLine each = lines.get(line);
            page.add(entry, colour(line), "M0 0H12V12H0Z", each.name() + (each.failed() ? " (drill target)" : ""));
        }
        if (!errors.isEmpty()) {
            page.add(entry, "errors", "M0 6H12", "failed requests");
        }
        page.add("</ul>");
    }

    private String colour(int line) {
        boolean target = lines.get(line).failed();
        long earlier = lines.stream()
                .limit(line)
                .filter(other -> other.failed() == target)
                .count();
        return target ? "target" + earlier % TARGET_COLOURS : "survivor" + earlier % SURVIVOR_COLOURS;
    }

    /** The sum of the first {@code count} lines. */
    private double[] stacked(int count) {
        double[] sums = new double[steps];
        for (ChartLine line : lines.subList(0, count)) {
            Arrays.setAll(sums, step -> sums[step] + line.rates().get(step));
        }
        return sums;
    }

    private double x(long millis) {
        double part = (double) (millis - chart.fromMillis()) / (double) (Math.max(1, steps) * chart.stepMillis());
        return LEFT + Math.min(1, part) * (RIGHT - LEFT);
    }

    private double y(double rate) {
        return bottom - rate / ceiling * (bottom - TOP);
    }

    /** The smallest of 1, 2 and 5 times a power of ten that is at least {@code step}. */
    private static double roundStep(double step) {
        double power = Math.pow(10, Math.floor(Math.log10(step)));
        return DoubleStream.of(1, 2, 5)
                .map(factor -> factor * power)
                .filter(round -> round >= step)
                .findFirst()
                .orElse(10 * power);
    }
}
