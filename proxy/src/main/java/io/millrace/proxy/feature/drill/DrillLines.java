package io.millrace.proxy.feature.drill;

import io.millrace.proxy.control.client.DeliveryLines;
import io.millrace.proxy.control.client.Line;
import io.millrace.proxy.control.client.TextTable;
import io.millrace.proxy.control.client.Tone;
import io.millrace.proxy.control.report.DeliveryReport;
import io.millrace.proxy.control.report.Words;
import io.millrace.proxy.feature.drill.DrillReportRoutes.ReportEntry;
import io.millrace.proxy.feature.drill.DrillReportRoutes.ReportList;
import io.millrace.proxy.feature.drill.DrillRoutes.CurrentDrill;
import io.millrace.proxy.feature.drill.DrillRoutes.DrillChange;
import io.millrace.proxy.feature.drill.DrillRoutes.DrillPreview;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/** The admin API's drills and previews as lines for an operator. */
@NullMarked
final class DrillLines {

    private DrillLines() {}

    static List<Line> preview(DrillPreview preview) {
        List<Line> lines = new ArrayList<>();
        lines.add(Line.plain("drill " + preview.name() + " would fail "
                + Words.list(preview.targets()) + " for " + time(preview.durationSeconds()) + ", depth "
                + Words.word(preview.depth())));
        lines.add(Line.plain(""));
        preview.text().forEach(line -> lines.add(Line.plain(line)));
        lines.addAll(DeliveryLines.warnings(preview.warnings()));
        if (!preview.refusals().isEmpty()) {
            // Releases that cannot fail a node send neither member.
            String force =
                    preview.forceable() || preview.nodes().isEmpty() ? " without --force." : ", also with --force.";
            lines.add(new Line(Tone.BAD, "`millrace drill run` would refuse this plan" + force));
        }
        return lines;
    }

    /** The response to a start. */
    static List<Line> started(DrillChange response) {
        DrillStatus drill = response.drill();
        List<Line> lines = new ArrayList<>(List.of(new Line(Tone.HAND, drill.describe())));
        lines.addAll(delivery(response));
        DeliveryReport delivery = response.delivery();
        if (drill.hold()) {
            if (!delivery.stored() && delivery.storeProblem() == null) {
                lines.add(new Line(Tone.WARN, "not stored: without node.state-dir this node forgets it at a restart"));
            }
            lines.add(Line.plain("The traffic stays away until `millrace drill stop`."));
        }
        return lines;
    }

    static List<Line> delivery(DrillChange response) {
        return DeliveryLines.of(response.delivery());
    }

    static Line progress(DrillStatus drill) {
        String left = drill.remainingSeconds() != null ? ", " + time(drill.remainingSeconds()) + " left" : "";
        String summary = drill.progress() == null ? "" : drill.progress().summary();
        return Line.plain(time(drill.elapsedSeconds()) + left + (summary.isEmpty() ? "" : "  " + summary));
    }

    static Line ended(DrillStatus drill) {
        DrillEnd end = Objects.requireNonNull(drill.end());
        String reason = Words.word(end.reason());
        String text = "drill " + drill.name()
                + switch (reason) {
                    case "expired" -> " ended after " + time(drill.elapsedSeconds()) + ": ";
                    case "stopped" -> " was stopped after " + time(drill.elapsedSeconds()) + " ";
                    default ->
                        " was aborted after " + time(drill.elapsedSeconds()) + " by node " + end.node() + " (" + reason
                                + "): ";
                }
                + end.detail();
        return new Line(reason.equals("expired") || reason.equals("stopped") ? Tone.PLAIN : Tone.BAD, text);
    }

    /** The response of {@code GET /drills}. */
    static List<Line> status(CurrentDrill drills) {
        List<Line> lines = new ArrayList<>();
        if (drills.running() != null) {
            DrillStatus.listProblems(drills.running())
                    .forEach(problem ->
                            lines.add(new Line(Tone.of(problem.relations().impact()), problem.text())));
            lines.add(progress(drills.running()));
        } else {
            lines.add(Line.plain("no drill is running"));
        }
        if (drills.last() != null) {
            lines.add(ended(drills.last()));
        }
        return lines;
    }

    /** The response of {@code GET /drills/reports}. */
    static List<Line> reports(ReportList list) {
        TextTable table = new TextTable("ID", "NAME", "LASTED", "END", "VERDICT");
        for (ReportEntry report : list.reports()) {
            table.add(
                    Tone.PLAIN,
                    report.id(),
                    report.name(),
                    time(Math.round(report.durationMillis() / 1000.0)),
                    report.endReason() == null ? "" : Words.word(report.endReason()),
                    Words.word(report.verdict()));
        }
        List<Line> lines = new ArrayList<>(table.lines());
        list.problems().forEach(problem -> lines.add(new Line(Tone.WARN, problem)));
        return lines;
    }

    private static String time(long seconds) {
        String hours = seconds < 3600 ? "" : seconds / 3600 + "h";
        String minutes = seconds / 60 % 60 == 0 ? "" : seconds / 60 % 60 + "m";
        return hours + minutes + (seconds > 0 && seconds % 60 == 0 ? "" : seconds % 60 + "s");
    }
}
