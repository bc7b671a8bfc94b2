package io.millrace.proxy.feature.otlp;

import io.millrace.proxy.config.value.SecretHeaders;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The request headers for a collector. The first source that is set wins: {@code headers-file}, the environment
 * variable of the signal, {@code OTEL_EXPORTER_OTLP_HEADERS}.
 */
@NullMarked
final class ExportHeaders {

    private static final Logger LOG = LoggerFactory.getLogger(ExportHeaders.class);

    private ExportHeaders() {}

    /**
     * An invalid variable is logged and sends no headers: it may be meant for another program.
     *
     * @param signal {@code TRACES} or {@code METRICS}
     */
    static Map<String, String> of(OtlpConfig collector, String signal, Map<String, String> environment) {
        if (!collector.headers().byName().isEmpty()) {
            return collector.headers().byName();
        }
        for (String variable : List.of("OTEL_EXPORTER_OTLP_" + signal + "_HEADERS", "OTEL_EXPORTER_OTLP_HEADERS")) {
            String text = environment.getOrDefault(variable, "");
            if (!text.isBlank()) {
                return parse(variable, text);
            }
        }
        return Map.of();
    }

    private static Map<String, String> parse(String variable, String text) {
        try {
            return SecretHeaders.ofList(text).byName();
        } catch (IllegalArgumentException invalid) {
            LOG.warn("{} is ignored: {}", variable, invalid.getMessage());
            return Map.of();
        }
    }
}
