package io.millrace.bench.compare;

import static io.millrace.bench.compare.Picture.FAINT;
import static io.millrace.bench.compare.Picture.INK;
import static io.millrace.bench.compare.Picture.MARGIN;
import static io.millrace.bench.compare.Picture.rect;
import static io.millrace.bench.compare.Picture.text;

import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;

/**
 * Goodput against offered load as SVG elements. Each proxy has a panel of its own, because in one panel the lines at
 * 0 % and 100 % would hide each other.
 */
@NullMarked
final class GoodputChart {
    private static final int PANEL_HEIGHT = 250;
    private static final int PLOT_WIDTH = 230;
    private static final int PLOT_HEIGHT = 160;
    private static final String GRID = "#e3e6e8";
    private static final String DEFAULTS = "#c2571a";

    private final List<GoodputStudy> loads;
    private final Summary summary;
    private final List<String> parts;

    /** The elements are added to {@code parts}. */
    GoodputChart(List<Study> studies, Summary summary, List<String> parts) {
        this.loads = studies.stream().map(GoodputStudy.class::cast).toList();
        this.summary = summary;
        this.parts = parts;
    }

    /** Draws from the baseline {@code top} on, and returns the last baseline. */
    int draw(int top, UnaryOperator<String> label) {
        String caption = "Responses within 2 s, as a share of the backend's capacity: higher is better.";
        if (loads.stream().anyMatch(load -> !summary.missedRates(load.name()).isEmpty())) {
            caption += " NOT VALID: the machine was too busy to send all requests.";
        }
        parts.add(text(MARGIN, top, caption, FAINT, "normal"));
        List<String> all = summary.contenders();
        List<String> proxies = all.stream()
                .filter(name -> all.contains(name + GoodputStudy.TUNED))
                .toList();
        int bottom = top;
        for (int index = 0; index < proxies.size(); index++) {
            String proxy = proxies.get(index);
            int x = MARGIN + index % Picture.COLUMNS * Picture.PANEL_WIDTH;
            int y = top + index / Picture.COLUMNS * PANEL_HEIGHT;
            int left = x + 40;
            int zero = y + 54 + PLOT_HEIGHT;
            boolean ours = summary.firstRun(proxy).side() == Contender.Side.OURS;
            String colour = ours ? Picture.OURS : INK;
            parts.add(text(x, y + 28, label.apply(proxy), INK, "bold"));
            axes(left, zero);
            line(proxy + GoodputStudy.TUNED, left, zero, colour, "none");
            line(proxy, left, zero, DEFAULTS, "5 3");
            parts.add(text(x + 110, y + 28, "- - defaults", DEFAULTS, "normal"));
            parts.add(text(x + 180, y + 28, ours ? "— overload: on" : "— tuned", colour, "normal"));
            bottom = y + PANEL_HEIGHT;
        }
        return bottom;
    }

    private void axes(int left, int zero) {
        for (int percent = 0; percent <= 100; percent += 25) {
            int y = zero - PLOT_HEIGHT * percent / 100;
            parts.add(rect(left, y, PLOT_WIDTH, 1, GRID));
            parts.add(text(left - 40, y + 4, percent + " %", FAINT, "normal"));
        }
        for (String times : List.of("0.5", "1", "2", "5", "10")) {
            int x = left + offset(100 * Double.parseDouble(times));
            parts.add(rect(x, zero - PLOT_HEIGHT, 1, PLOT_HEIGHT, GRID));
            parts.add(text(x - 3 * times.length(), zero + 18, times, FAINT, "normal"));
        }
        parts.add(text(left + 30, zero + 36, "Offered load, times the capacity", FAINT, "normal"));
    }

    private void line(String contender, int left, int zero, String colour, String dashes) {
        List<String> points = new ArrayList<>();
        for (GoodputStudy load : loads) {
            double goodput = summary.median(load.name(), contender, Figure.GOODPUT);
            if (!Double.isNaN(goodput)) {
                int x = left + offset(load.percent());
                int y = zero - (int) Math.round(PLOT_HEIGHT * goodput / 100);
                points.add(x + "," + y);
                parts.add(rect(x - 2, y - 2, 5, 5, colour));
            }
        }
        parts.add("<polyline points=\"%s\" fill=\"none\" stroke=\"%s\" stroke-width=\"2\" stroke-dasharray=\"%s\"/>"
                .formatted(String.join(" ", points), colour, dashes));
    }

    /** The position of a load on a logarithmic axis from 50 % to 1,000 %. */
    private static int offset(double percent) {
        return (int) Math.round(PLOT_WIDTH * Math.log(percent / 50) / Math.log(1000.0 / 50));
    }
}
