package io.millrace.bench.compare;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The first figure of every study as SVG: a panel for each study, with a labelled bar for each contender and Millrace's
 * ratio to the best peer.
 *
 * <p>Why: written by hand, as a charting library wants fonts and a windowing system's classes for a few rectangles.
 */
public final class Picture {
    static final int COLUMNS = 3;
    static final int MARGIN = 16;
    static final int PANEL_WIDTH = 300;
    private static final int WIDTH = COLUMNS * PANEL_WIDTH + MARGIN;
    private static final int LABEL_WIDTH = 92;
    private static final int LONGEST_BAR = 132;
    private static final int BAR_HEIGHT = 12;
    private static final int LINE = 16;

    public static final String INK = "#222222";
    public static final String FAINT = "#666666";
    public static final String OURS = "#0b6e99";
    private static final String BEST_PEER = "#6b757d";
    private static final String OTHER_PEER = "#c3c9ce";

    /** The program, and the first two numbers of its version. */
    private static final Pattern RELEASE = Pattern.compile("([A-Za-z]+)\\D*(\\d+\\.\\d+)");

    private final List<Study> studies;
    private final Summary summary;
    private final List<String> parts = new ArrayList<>();

    /** Bars are left out for studies that no peer took part in, since there is nothing to compare with. */
    Picture(List<Study> studies, Summary summary) {
        this.summary = summary;
        this.studies = studies.stream()
                .filter(study -> Double.isFinite(summary.bestPeer(study.name(), figure(study)))
                        || (study instanceof GoodputStudy && summary.has(study.name())))
                .toList();
    }

    /** The whole document. */
    String svg() {
        parts.clear();
        int y = LINE / 2;
        for (List<Study> section : sections()) {
            Figure figure = figure(section.get(0));
            y += LINE;
            if (figure == Figure.GOODPUT) {
                y = new GoodputChart(section, summary, parts).draw(y, this::label) + LINE;
                continue;
            }
            String unit = figure == Figure.PER_CPU_SECOND ? "Requests per CPU second of the proxy" : figure.title();
            parts.add(text(
                    MARGIN,
                    y,
                    unit + (figure.moreIsBetter() ? ": longer" : ": shorter")
                            + " is better. Each panel has its own scale.",
                    FAINT,
                    "normal"));
            for (int first = 0; first < section.size(); first += COLUMNS) {
                y = row(section.subList(first, Math.min(section.size(), first + COLUMNS)), y + 2 * LINE);
            }
            y += LINE;
        }
        return document(WIDTH, y, parts);
    }

    public static String document(int width, int height, List<String> parts) {
        return String.format(
                Locale.ROOT,
                "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 %1$d %2$d\" width=\"%1$d\" height=\"%2$d\""
                        + " font-family=\"Helvetica, Arial, sans-serif\" font-size=\"12\">%n%3$s%n%4$s%n</svg>%n",
                width,
                height,
                rect(0, 0, width, height, "#ffffff"),
                String.join("\n", parts));
    }

    /** The studies, grouped by their figure. */
    private Collection<List<Study>> sections() {
        return studies.stream()
                .collect(Collectors.groupingBy(Picture::figure, LinkedHashMap::new, Collectors.toList()))
                .values();
    }

    /** Draws panels side by side and returns the last baseline of the tallest. */
    private int row(List<Study> row, int top) {
        int bottom = top;
        for (int column = 0; column < row.size(); column++) {
            bottom = Math.max(bottom, panel(row.get(column), MARGIN + column * PANEL_WIDTH, top));
        }
        return bottom;
    }

    private int panel(Study study, int x, int top) {
        Figure figure = figure(study);
        Map<String, Double> medians = new LinkedHashMap<>();
        summary.contenders().forEach(each -> medians.put(each, summary.median(study.name(), each, figure)));
        medians.values().removeIf(median -> median.isNaN());
        double most = medians.values().stream().max(Double::compare).orElseThrow();
        List<String> ours = summary.contenders(Contender.Side.OURS);
        Comparator<String> byMedian = Comparator.comparing(medians::get);
        List<String> order = medians.keySet().stream()
                .sorted(Comparator.comparing((String each) -> !ours.contains(each))
                        .thenComparing(figure.moreIsBetter() ? byMedian.reversed() : byMedian))
                .toList();

        parts.add(text(x, top, study.title(), INK, "bold"));
        int y = top;
        double ratio = ours.isEmpty()
                ? Double.NaN
                : summary.ratio(study.name(), ours.get(0), figure).median();
        if (Double.isFinite(ratio)) {
            y += LINE;
            parts.add(text(x, y, String.format(Locale.ROOT, "%.2f times the best peer", ratio), OURS, "normal"));
        }
        y += LINE / 4;
        for (String contender : order) {
            y += LINE;
            double median = medians.get(contender);
            int length = Math.max(1, (int) Math.round(LONGEST_BAR * median / most));
            String colour = ours.contains(contender)
                    ? OURS
                    : median == summary.bestPeer(study.name(), figure) ? BEST_PEER : OTHER_PEER;
            parts.add(text(x, y, label(contender), INK, "normal"));
            parts.add(rect(x + LABEL_WIDTH, y - BAR_HEIGHT + 2, length, BAR_HEIGHT, colour));
            parts.add(text(x + LABEL_WIDTH + length + 5, y, figure.text(median), INK, "normal"));
        }
        return y;
    }

    private static Figure figure(Study study) {
        return study.figures().get(0);
    }

    /** A peer's release, such as "HAProxy 3.0", unless another contender has the same; otherwise its name. */
    private String label(String contender) {
        String release = release(contender);
        long same = summary.contenders().stream()
                .filter(each -> !each.endsWith(GoodputStudy.TUNED))
                .map(this::release)
                .filter(release::equals)
                .count();
        return contender.equals("millrace") ? "Millrace" : same == 1 ? release : contender;
    }

    private String release(String contender) {
        Run run = summary.firstRun(contender);
        Matcher release = RELEASE.matcher(run.version());
        return run.side() == Contender.Side.PEER && release.find()
                ? release.group(1) + " " + release.group(2)
                : contender;
    }

    public static String rect(int x, int y, int width, int height, String fill) {
        return String.format(
                Locale.ROOT,
                "<rect x=\"%d\" y=\"%d\" width=\"%d\" height=\"%d\" fill=\"%s\"/>",
                x,
                y,
                width,
                height,
                fill);
    }

    public static String text(int x, int y, String text, String fill, String weight) {
        return String.format(
                Locale.ROOT,
                "<text x=\"%d\" y=\"%d\" fill=\"%s\" font-weight=\"%s\">%s</text>",
                x,
                y,
                fill,
                weight,
                text.replace("&", "&amp;").replace("<", "&lt;"));
    }
}
