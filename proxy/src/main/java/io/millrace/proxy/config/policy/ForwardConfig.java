package io.millrace.proxy.config.policy;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The action of a route with {@code pool}. */
@NullMarked
public record ForwardConfig(String pool) implements ActionConfig {

    @Override
    public List<String> pools() {
        return List.of(pool);
    }

    @Override
    public String describe() {
        return "pool: " + pool;
    }
}
