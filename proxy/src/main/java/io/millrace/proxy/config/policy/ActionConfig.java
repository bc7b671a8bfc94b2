package io.millrace.proxy.config.policy;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The settings of a route's action. */
@NullMarked
public interface ActionConfig extends PolicyConfig {

    /** The names of the pools that it sends requests to; empty if it responds locally. */
    default List<String> pools() {
        return List.of();
    }

    /** Where its responses come from, such as pools or directories. Two routes that share one serve the same. */
    default List<?> sources() {
        return pools();
    }
}
