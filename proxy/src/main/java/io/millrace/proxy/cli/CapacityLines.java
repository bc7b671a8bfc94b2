package io.millrace.proxy.cli;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.millrace.proxy.feature.capacity.CapacityCheck;
import io.millrace.proxy.feature.capacity.CapacityText;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** What {@code ctl} prints about capacity. */
@NullMarked
final class CapacityLines {
    private CapacityLines() {}

    /** The lines for the response of {@code /capacity}. */
    static List<Line> of(JsonNode response) throws CommandFailure {
        JsonMapper mapper = JsonMapper.builder()
                .enable(MapperFeature.ACCEPT_CASE_INSENSITIVE_ENUMS)
                .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                .build();
        try {
            return CapacityText.lines(mapper.treeToValue(response, CapacityCheck.class)).stream()
                    .map(Line::plain)
                    .toList();
        } catch (JsonProcessingException e) {
            throw CommandFailure.failed("the node's response is no capacity check: " + e.getOriginalMessage());
        }
    }

    /** The warnings in the response to an override or a preview. */
    static List<Line> warnings(JsonNode response) {
        List<Line> lines = new ArrayList<>();
        response.path("warnings").forEach(warning -> lines.add(new Line(Tone.WARN, "warning: " + warning.asText())));
        return lines;
    }
}
