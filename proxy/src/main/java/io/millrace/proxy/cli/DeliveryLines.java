package io.millrace.proxy.cli;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** What {@code ctl} prints about the nodes that a change has reached, and about a failure to store it. */
@NullMarked
final class DeliveryLines {

    private DeliveryLines() {}

    /** The lines for a response; none if it has no {@code delivery}, or if the change was for one node and went well. */
    static List<Line> of(JsonNode response) {
        return of(response, "it runs an older version; repeat the command there");
    }

    /** The same, with what an older version means for this change. */
    static List<Line> of(JsonNode response, String olderVersion) {
        JsonNode delivery = response.path("delivery");
        List<Line> lines = new ArrayList<>();
        if (delivery.path("scope").asText().equals("cluster")) {
            List<String> confirmed = new ArrayList<>();
            delivery.path("confirmed").forEach(node -> confirmed.add(node.asText()));
            lines.add(Line.plain("confirmed by " + String.join(", ", confirmed)));
        }
        for (JsonNode node : delivery.path("unconfirmed")) {
            String why = switch (node.path("reason").asText()) {
                case "unreachable" -> "unreachable; it gets the change when it returns";
                case "older-version" -> olderVersion;
                default -> "no reply in time; it gets the change when it catches up";
            };
            lines.add(
                    new Line(Tone.WARN, "not confirmed by " + node.path("node").asText() + ": " + why));
        }
        if (delivery.has("storeProblem")) {
            lines.add(new Line(
                    Tone.BAD, "not stored: " + delivery.path("storeProblem").asText()));
        }
        return lines;
    }
}
