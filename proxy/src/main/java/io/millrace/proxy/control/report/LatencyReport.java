package io.millrace.proxy.control.report;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.proxy.stats.metrics.Figures;
import java.util.concurrent.TimeUnit;

/** How long answers of the last minute took to begin. */
public record LatencyReport(
        @JsonPropertyDescription("Median latency") double p50Millis,

        @JsonPropertyDescription("99th percentile latency") double p99Millis) {

    private static final double MILLI = TimeUnit.MILLISECONDS.toNanos(1);

    /** Null where there were no answers. */
    public static LatencyReport ofOrNull(Figures figures) {
        Figures.Latencies answer = figures.answer();
        return answer.p99Nanos() == 0 ? null : new LatencyReport(answer.p50Nanos() / MILLI, answer.p99Nanos() / MILLI);
    }
}
