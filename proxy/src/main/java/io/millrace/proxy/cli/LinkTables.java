package io.millrace.proxy.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.proxy.config.BitRate;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/** What {@code ctl} prints about the links to backends. */
@NullMarked
final class LinkTables {

    private LinkTables() {}

    static List<Line> links(Iterable<JsonNode> links) {
        TextTable table =
                new TextTable("LINK", "STATE", "ZONES", "CONNECTIONS", "SENT/S", "RECEIVED/S", "BANDWIDTH", "IF LOST");
        for (JsonNode link : links) {
            int active = 0;
            for (JsonNode zone : link.path("zones")) {
                active += zone.path("active").asBoolean() ? 1 : 0;
            }
            table.add(
                    tone(link),
                    link.path("name").asText(),
                    link.path("state").asText() + (link.path("drained").asBoolean() ? ", drained" : ""),
                    active + " of " + link.path("zones").size(),
                    link.path("connections").asLong(),
                    rate(link.path("sent")),
                    rate(link.path("received")),
                    rate(link.path("bandwidth")),
                    link.has("loadIfLost")
                            ? Math.round(100 * link.path("loadIfLost").asDouble()) + " %"
                            : "");
        }
        return table.lines();
    }

    /** The response to a drain or its undo. */
    static List<Line> changed(JsonNode response) {
        return links(response.has("link") ? List.of(response.path("link")) : List.of());
    }

    static List<Line> findings(JsonNode links) {
        List<Line> lines = new ArrayList<>();
        Set<String> onBackup = new TreeSet<>();
        for (JsonNode link : links) {
            String name = link.path("name").asText();
            if (isFailed(link.path("state"))) {
                lines.add(new Line(tone(link), "link " + name + ": " + failure(link)));
            }
            if (link.has("warning")) {
                lines.add(new Line(Tone.WARN, link.path("warning").asText()));
            }
            if (link.has("override")) {
                lines.add(
                        new Line(Tone.HAND, "link " + name + ": draining" + Findings.whoAndWhy(link.path("override"))));
            }
            for (JsonNode zone : link.path("zones")) {
                if (zone.path("active").asBoolean()
                        && zone.path("role").asText().equals("backup")) {
                    onBackup.add(zoneName(zone));
                }
            }
        }
        onBackup.forEach(zone -> lines.add(new Line(Tone.WARN, "zone " + zone + " uses its backup links")));
        return lines;
    }

    private static String failure(JsonNode link) {
        List<String> zones = new ArrayList<>();
        for (JsonNode zone : link.path("zones")) {
            if (isFailed(zone.path("state"))) {
                zones.add(zoneName(zone));
            }
        }
        String state = switch (link.path("state").asText()) {
            case "partial" -> "failed towards " + String.join(", ", zones);
            case "hold-down" -> "recovered, in hold-down";
            default -> "DOWN";
        };
        return state + " (" + link.path("cause").asText() + ")";
    }

    private static boolean isFailed(JsonNode state) {
        return !state.asText().equals("up") && !state.asText().equals("unknown");
    }

    private static String zoneName(JsonNode zone) {
        return zone.path("pool").asText() + "/" + zone.path("zone").asText();
    }

    private static Tone tone(JsonNode link) {
        if (link.path("state").asText().equals("down")) {
            return Tone.BAD;
        }
        if (isFailed(link.path("state")) || link.has("warning")) {
            return Tone.WARN;
        }
        return link.path("drained").asBoolean() ? Tone.HAND : Tone.PLAIN;
    }

    private static String rate(JsonNode bitsPerSecond) {
        return bitsPerSecond.asLong() == 0 ? "" : BitRate.format(bitsPerSecond.asLong());
    }
}
