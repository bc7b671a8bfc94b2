package io.millrace.proxy.config.value;

import io.millrace.proxy.config.schema.ConfigSchema;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.SectionOrList;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.ValueType;
import io.millrace.proxy.config.schema.Values;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.nodes.Node;

/** The value of {@code match.not}: a match or a list of them. The reference does not list their keys a second time. */
@NullMarked
public record ExclusionsType(Section match) implements ValueType<List<Located<Values>>> {
    private static final int MAX_MATCHES = 256;

    @Override
    public @Nullable List<Located<Values>> read(Node node, String path, Reading reading) {
        List<Located<Values>> matches = new SectionOrList(match, MAX_MATCHES).read(node, path, reading);
        if (matches != null && matches.isEmpty()) {
            reading.refuse(Spot.of(node, path), "empty list (expected: " + expected() + ")");
        }
        return matches;
    }

    @Override
    public String expected() {
        return "the keys of match except not, or a list of 1.." + MAX_MATCHES + " mappings of them";
    }

    @Override
    public Map<String, Object> schema() {
        Map<String, Object> item = match.schema();
        return ConfigSchema.anyOf(item, Map.of("type", "array", "items", item, "minItems", 1, "maxItems", MAX_MATCHES));
    }
}
