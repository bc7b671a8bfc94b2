package io.millrace.proxy.config.schema;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.nodes.Node;

/** A section, or a list of at most {@code max} of them. Unlike in a {@link ListType}, the single form is the usual one. */
@NullMarked
public record SectionOrList(Section section, int max) implements ValueType<List<Located<Values>>> {

    @Override
    public @Nullable List<Located<Values>> read(Node node, String path, Reading reading) {
        if (NodeKind.sequence(node)) {
            return ListType.of("mappings", section, 0, max).read(node, path, reading);
        }
        Values single = section.read(node, path, reading);
        return single == null ? null : List.of(new Located<>(single, Spot.of(node, path)));
    }

    @Override
    public String expected() {
        return "these keys, or a list of up to " + max + " mappings of them";
    }

    @Override
    public Map<String, Object> schema() {
        Map<String, Object> item = section.schema();
        return ConfigSchema.anyOf(item, Map.of("type", "array", "items", item, "maxItems", max));
    }
}
