package io.millrace.proxy.config.value;

import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.ValueType;
import java.util.Map;
import org.snakeyaml.engine.v2.nodes.Node;

/** A value that may be a secret, or hold one, so that nobody is shown it. */
public record Secret<T>(ValueType<T> type) implements ValueType<T> {

    @Override
    public T read(Node node, String path, Reading reading) {
        reading.hide(node);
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
