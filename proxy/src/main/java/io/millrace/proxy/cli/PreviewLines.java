package io.millrace.proxy.cli;

import io.millrace.proxy.control.client.Line;
import io.millrace.proxy.control.client.Tone;
import io.millrace.proxy.control.report.Percent;
import io.millrace.proxy.control.report.PreviewReport;
import io.millrace.proxy.control.report.PreviewReport.RouteShift;
import io.millrace.proxy.control.report.PreviewReport.TrialResult;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/** What {@code ctl reload --preview} prints. */
@NullMarked
final class PreviewLines {
    private final List<Line> lines = new ArrayList<>();

    private PreviewLines() {}

    static List<Line> of(PreviewReport preview) {
        PreviewLines text = new PreviewLines();
        if (preview.problems().isEmpty()) {
            text.describe(preview);
        } else {
            text.section(
                    "the configuration cannot be used", "", preview.problems(), problem -> new Line(Tone.BAD, problem));
        }
        return text.lines;
    }

    private void describe(PreviewReport preview) {
        section("differences", "none", preview.differences(), Line::plain);
        if (preview.sampled() == 0) {
            lines.add(Line.plain("traffic: no recent HTTP requests to judge by"));
        } else {
            String title = "traffic, by a sample of " + preview.sampled() + " recent requests";
            section(title, "none would go elsewhere", preview.traffic(), PreviewLines::shift);
        }
        long failing =
                preview.endpoints().stream().filter(trial -> !trial.passed()).count();
        if (!preview.endpoints().isEmpty()) {
            section(
                    "new or changed endpoints, " + failing + " of "
                            + preview.endpoints().size() + " fail their check",
                    "",
                    preview.endpoints(),
                    PreviewLines::trial);
        }
        section(
                "sessions that would move",
                "none",
                preview.sessions(),
                pool -> new Line(Tone.WARN, "pool " + pool.pool() + ": " + pool.sessions()));
        if (!preview.needsUpgrade().isEmpty()) {
            String keys = String.join(", ", preview.needsUpgrade());
            lines.add(new Line(Tone.WARN, "needs millrace upgrade, because a reload cannot change it: " + keys));
        }
        preview.notes().forEach(note -> lines.add(new Line(Tone.WARN, "note: " + note)));
    }

    private <T> void section(String title, String empty, List<T> items, Function<T, Line> describe) {
        lines.add(Line.plain(title + ":" + (items.isEmpty() ? " " + empty : "")));
        items.stream().map(describe).forEach(line -> lines.add(new Line(line.tone(), "  " + line.text())));
    }

    private static Line shift(RouteShift shift) {
        String text = "%s, listener %s: %s -> %s"
                .formatted(Percent.coarse(shift.percent()), shift.listener(), shift.from(), shift.to());
        return switch (shift.kind()) {
            case MOVED -> Line.plain(text);
            case LOST -> new Line(Tone.BAD, text);
            case UNKNOWN ->
                new Line(Tone.WARN, text + " (cannot be judged: the sample has no headers, queries or long paths)");
        };
    }

    private static Line trial(TrialResult trial) {
        String text = trial.pool() + "/" + trial.endpoint() + ": " + trial.result();
        return new Line(trial.passed() ? Tone.PLAIN : Tone.BAD, text);
    }
}
