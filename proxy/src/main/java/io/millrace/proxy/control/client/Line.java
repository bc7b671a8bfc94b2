package io.millrace.proxy.control.client;

import java.util.ArrayList;
import java.util.List;

/**
 * A line for an operator.
 *
 * @param text harmless, whatever it was made of
 */
public record Line(Tone tone, String text) {

    public Line {
        text = Harmless.line(text);
    }

    public static Line plain(String text) {
        return new Line(Tone.PLAIN, text);
    }

    /** The line as a screen of {@code width} columns shows it. */
    public String shown(int width, boolean coloured) {
        String cut = text.length() > width ? shortened(width) : text;
        return coloured ? tone.paint(cut) : cut;
    }

    /** Cuts between words, because a part of a number reads as another number. */
    private String shortened(int width) {
        int end = text.lastIndexOf(' ', width - "...".length());
        return end < width / 2 ? text.substring(0, width) : text.substring(0, end) + "...";
    }

    /** At most {@code most} of some lines; the last one says how many are missing. */
    public static List<Line> first(int most, List<Line> lines) {
        return first(most, lines, 0);
    }

    /** The same for lines of which some are {@code omitted} already. */
    public static List<Line> first(int most, List<Line> lines, int omitted) {
        if (lines.size() <= most && omitted == 0) {
            return lines;
        }
        List<Line> shown = new ArrayList<>(lines.subList(0, Math.min(lines.size(), Math.max(0, most - 1))));
        shown.add(plain("... and " + (lines.size() + omitted - shown.size()) + " more"));
        return shown;
    }
}
