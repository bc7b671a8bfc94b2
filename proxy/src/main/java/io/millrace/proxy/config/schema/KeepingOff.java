package io.millrace.proxy.config.schema;

import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.snakeyaml.engine.v2.nodes.Node;

/** An {@link OffOr} whose {@code off} is a value, for a policy: on a route, that differs from leaving the key out. */
@NullMarked
public record KeepingOff(OffOr type) implements ValueType<Optional<Values>> {

    @Override
    public Optional<Values> read(Node node, String path, Reading reading) {
        return Optional.ofNullable(type.read(node, path, reading));
    }

    @Override
    public String expected() {
        return "on, off, or these keys";
    }

    @Override
    public Map<String, Object> schema() {
        return type.schema();
    }

    @Override
    public Section section() {
        return type.section();
    }
}
