package io.millrace.proxy.feature.policy.compression;

import io.millrace.proxy.config.policy.PolicyConfig;
import io.millrace.proxy.traffic.policy.ContentCoding;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * The {@code compression} policy.
 *
 * @param encodings in order of preference
 * @param types media types in lower case, each with at most one {@code *}; empty if compression is off
 */
@NullMarked
record CompressionConfig(List<ContentCoding> encodings, List<String> types, int minBytes, int level)
        implements PolicyConfig {

    static final CompressionConfig OFF = new CompressionConfig(List.of(), List.of(), 0, 0);

    CompressionConfig {
        encodings = List.copyOf(encodings);
        types = List.copyOf(types);
    }

    public boolean enabled() {
        return !types.isEmpty();
    }

    @Override
    public String sample() {
        return enabled()
                ? "compression: { encodings: "
                        + encodings.stream().map(ContentCoding::token).toList() + " }"
                : "";
    }

    @Override
    public String describe() {
        if (!enabled()) {
            return "compression: off";
        }
        String names = encodings.stream().map(ContentCoding::token).collect(Collectors.joining(", "));
        return "compression: " + names + " at level " + level + " from " + minBytes + " bytes for "
                + String.join(", ", types);
    }
}
