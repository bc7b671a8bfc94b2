package io.millrace.proxy.config.schema;

import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.snakeyaml.engine.v2.nodes.Node;

/** A value whose position is used after the reading, so its route or pool stays out of the {@link SectionCache}. */
@NullMarked
public record Uncached<T>(ScalarType<T> type) implements ValueType<T> {
    @Override
    public T read(Node node, String path, Reading reading) {
        reading.noteEffect();
        return type.read(node, path, reading);
    }

    @Override
    public String expected() {
        return type.expected();
    }

    @Override
    public Map<String, Object> schema() {
        return type.schema();
    }
}
