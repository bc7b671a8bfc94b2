package io.millrace.proxy.cli;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The admin API's drills and previews as lines for an operator. */
@NullMarked
final class DrillLines {

    private DrillLines() {}

    static List<Line> preview(JsonNode preview) {
        List<Line> lines = new ArrayList<>();
        lines.add(Line.plain("drill " + preview.path("name").asText() + " would fail "
                + Words.list(preview.path("targets")) + " for " + time(preview.path("durationSeconds")) + ", depth "
                + preview.path("depth").asText()));
        lines.add(Line.plain(""));
        preview.path("text").forEach(line -> lines.add(Line.plain(line.asText())));
        lines.addAll(CapacityLines.warnings(preview));
        if (!preview.path("refusals").isEmpty()) {
            String force = preview.path("forceable").asBoolean(true) ? " without --force." : ", also with --force.";
            lines.add(new Line(Tone.BAD, "`millrace drill run` would refuse this plan" + force));
        }
        return lines;
    }

    /** The response to a start. */
    static List<Line> started(JsonNode response) {
        JsonNode drill = response.path("drill");
        List<Line> lines = new ArrayList<>(List.of(title(drill)));
        lines.addAll(delivery(response));
        JsonNode delivery = response.path("delivery");
        if (drill.path("hold").asBoolean()) {
            if (!delivery.path("stored").asBoolean() && !delivery.has("storeProblem")) {
                lines.add(new Line(Tone.WARN, "not stored: without node.state-dir this node forgets it at a restart"));
            }
            lines.add(Line.plain("The traffic stays away until `millrace drill stop`."));
        }
        return lines;
    }

    static List<Line> delivery(JsonNode response) {
        return DeliveryLines.of(response, "it runs an older version without drills, and keeps its traffic as it is");
    }

    /** What a drill fails, and who started it. */
    static Line title(JsonNode drill) {
        String reason = drill.path("reason").asText();
        return new Line(
                Tone.HAND,
                "drill " + drill.path("name").asText() + " (" + drill.path("id").asText() + ") fails "
                        + Words.list(drill.path("targets"))
                        + (drill.has("endsAt")
                                ? " until " + Words.instant(drill.path("endsAt"))
                                : " until it is stopped")
                        + ", depth " + drill.path("depth").asText()
                        + (drill.path("forced").asBoolean() ? ", forced by " : ", by ")
                        + drill.path("by").asText() + " on node "
                        + drill.path("node").asText()
                        + (reason.isEmpty() ? "" : ": " + reason));
    }

    static Line progress(JsonNode drill) {
        String left = drill.has("remainingSeconds") ? ", " + time(drill.path("remainingSeconds")) + " left" : "";
        String summary = drill.at("/progress/summary").asText();
        return Line.plain(time(drill.path("elapsedSeconds")) + left + (summary.isEmpty() ? "" : "  " + summary));
    }

    static Line ended(JsonNode drill) {
        JsonNode end = drill.path("end");
        String reason = end.path("reason").asText();
        String text = "drill " + drill.path("name").asText()
                + switch (reason) {
                    case "expired" -> " ended after " + time(drill.path("elapsedSeconds")) + ": ";
                    case "stopped" -> " was stopped after " + time(drill.path("elapsedSeconds")) + " ";
                    default ->
                        " was aborted after " + time(drill.path("elapsedSeconds")) + " by node "
                                + end.path("node").asText() + " (" + reason + "): ";
                }
                + end.path("detail").asText();
        return new Line(reason.equals("expired") || reason.equals("stopped") ? Tone.PLAIN : Tone.BAD, text);
    }

    /** The response of {@code GET /drills}. */
    static List<Line> status(JsonNode drills) {
        List<Line> lines = new ArrayList<>();
        if (drills.has("running")) {
            lines.addAll(findings(drills.path("running")));
            lines.add(progress(drills.path("running")));
        } else {
            lines.add(Line.plain("no drill is running"));
        }
        if (drills.has("last")) {
            lines.add(ended(drills.path("last")));
        }
        return lines;
    }

    /** What {@code ctl status} shows of a running drill; nothing for a missing node. */
    static List<Line> findings(JsonNode drill) {
        List<Line> lines = new ArrayList<>();
        if (drill.has("id")) {
            lines.add(title(drill));
        }
        if (drill.has("alarm")) {
            lines.add(new Line(
                    Tone.BAD,
                    "the hold continues, although " + drill.path("alarm").asText()));
        }
        return lines;
    }

    /** The response of {@code GET /drills/reports}. */
    static List<Line> reports(JsonNode list) {
        TextTable table = new TextTable("ID", "NAME", "LASTED", "END", "VERDICT");
        for (JsonNode report : list.path("reports")) {
            table.add(
                    Tone.PLAIN,
                    report.path("id").asText(),
                    report.path("name").asText(),
                    time(Math.round(report.path("durationMillis").asDouble() / 1000)),
                    report.path("endReason").asText("-"),
                    report.path("verdict").asText());
        }
        List<Line> lines = new ArrayList<>(table.lines());
        list.path("problems").forEach(problem -> lines.add(new Line(Tone.WARN, problem.asText())));
        return lines;
    }

    private static String time(JsonNode seconds) {
        return time(seconds.asLong());
    }

    private static String time(long seconds) {
        String hours = seconds < 3600 ? "" : seconds / 3600 + "h";
        String minutes = seconds / 60 % 60 == 0 ? "" : seconds / 60 % 60 + "m";
        return hours + minutes + (seconds > 0 && seconds % 60 == 0 ? "" : seconds % 60 + "s");
    }
}
