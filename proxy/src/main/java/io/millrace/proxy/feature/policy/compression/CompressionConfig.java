package io.millrace.proxy.feature.policy.compression;

import io.millrace.proxy.config.PolicyConfig;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The {@code compression} policy.
 *
 * @param types media types in lower case, each with at most one {@code *}; empty if compression is off
 */
@NullMarked
record CompressionConfig(List<String> types, int minBytes, int level) implements PolicyConfig {

    static final CompressionConfig OFF = new CompressionConfig(List.of(), 0, 0);

    CompressionConfig {
        types = List.copyOf(types);
    }

    public boolean enabled() {
        return !types.isEmpty();
    }

    @Override
    public String describe() {
        return enabled()
                ? "compression: gzip level " + level + " from " + minBytes + " bytes for " + String.join(", ", types)
                : "compression: off";
    }
}
