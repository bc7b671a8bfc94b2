package io.millrace.proxy.feature.otlp;

import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Portions;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.spec.AlarmSpec;
import io.millrace.proxy.config.value.Secret;
import io.millrace.proxy.config.value.SecretFileType;
import io.millrace.proxy.config.value.SecretHeaders;
import java.net.URI;
import java.time.Duration;
import java.util.List;

/** The keys of {@code metrics} and {@code tracing}. */
final class TelemetrySpec {

    private static final Key<SecretHeaders> HEADERS_FILE = Key.optional(
            "headers-file",
            new SecretFileType<>(SecretHeaders::ofFile),
            "none",
            "File with request headers, one Name: value on each line; overrides OTEL_EXPORTER_OTLP_HEADERS");
    private static final Key<URI> URL = Key.required(
            "url",
            new Secret<>(AlarmSpec.address("a collector")),
            "OTLP/HTTP URL of the collector, such as http://HOST:4318/v1/metrics");
    private static final Key<Duration> INTERVAL =
            Key.withDefault("interval", Scalars.duration("1s", "10m"), "15s", "Export interval");
    private static final Key<Values> METERS_TO = Key.optional(
            "otlp",
            new Section(List.of(URL, HEADERS_FILE, INTERVAL)),
            "none",
            "Export all metrics to an OpenTelemetry collector");

    private static final Key<Double> SAMPLE =
            Key.withDefault("sample", Portions.finePercent(), "1%", "Sampling rate for traces that start at this node");
    private static final Key<URI> SPANS_URL = Key.required(
            "url",
            new Secret<>(AlarmSpec.address("a collector")),
            "OTLP/HTTP URL of the collector, such as http://HOST:4318/v1/traces");
    private static final Key<Duration> SPANS_INTERVAL = Key.withDefault(
            "interval", Scalars.duration("100ms", "1m"), "2s", "Maximum time that a span waits for its batch");
    private static final Key<Values> SPANS_TO = Key.optional(
            "otlp",
            new Section(List.of(SPANS_URL, HEADERS_FILE, SPANS_INTERVAL)),
            "none",
            "Export sampled requests as spans to an OpenTelemetry collector");

    static final Key<Values> METRICS = Key.section(
            "metrics", new Section(List.of(METERS_TO)), "Metrics push, in addition to the admin API's /metrics");
    static final Key<Values> TRACING = Key.optional(
            "tracing",
            new Section(List.of(SAMPLE, SPANS_TO)),
            "none",
            "Distributed tracing (W3C traceparent), with requests as spans");

    private TelemetrySpec() {}

    private static SecretHeaders headers(Values otlp) {
        return otlp.says(HEADERS_FILE) ? otlp.of(HEADERS_FILE) : SecretHeaders.NONE;
    }

    /** Null where nobody is told. */
    static OtlpConfig metersOrNull(Values metrics) {
        Values to = metrics.of(METERS_TO);
        return to == null ? null : new OtlpConfig(to.of(URL), to.of(INTERVAL), headers(to));
    }

    /** Null where traces are none of this node's business. */
    static TracingConfig tracingOrNull(Values tracing) {
        if (tracing == null) {
            return null;
        }
        Values to = tracing.of(SPANS_TO);
        OtlpConfig spans = to == null ? null : new OtlpConfig(to.of(SPANS_URL), to.of(SPANS_INTERVAL), headers(to));
        return new TracingConfig(tracing.of(SAMPLE), spans);
    }
}
