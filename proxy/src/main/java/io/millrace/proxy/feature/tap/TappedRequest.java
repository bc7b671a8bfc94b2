package io.millrace.proxy.feature.tap;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.proxy.config.value.ClientAddress;
import io.millrace.proxy.net.loop.WallClock;
import io.millrace.proxy.stats.tally.Course;
import io.millrace.proxy.traffic.accesslog.Ending;
import io.millrace.proxy.traffic.tap.Capture;
import io.millrace.proxy.traffic.tap.Masking;
import io.millrace.proxy.traffic.tap.Timeline;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A request or connection that a tap has matched. Members mean the same as in the access log. */
@NullMarked
record TappedRequest(
        Instant time,
        String listener,
        String protocol,
        @JsonPropertyDescription("May be missing") @Nullable String client,
        @JsonPropertyDescription("May be missing") @Nullable String requestId,
        @JsonPropertyDescription("May be missing") @Nullable String route,
        @JsonPropertyDescription("May be missing") @Nullable String user,
        @JsonPropertyDescription("May be missing") @Nullable String method,
        @JsonPropertyDescription("May be missing") @Nullable String host,
        @JsonPropertyDescription("May be missing") @Nullable String target,
        @JsonPropertyDescription("May be missing") @Nullable Integer status,

        @JsonPropertyDescription("running, or what the client got")
        String outcome,

        @JsonPropertyDescription("request, queue, connect, response or data; missing unless it is running") @Nullable
        String phase,

        @JsonPropertyDescription("May be missing") @Nullable String failure,
        @JsonPropertyDescription("May be missing") @Nullable String reason,
        @JsonPropertyDescription("May be missing") @Nullable String message,
        @JsonPropertyDescription("May be missing") @Nullable String pool,
        @JsonPropertyDescription("May be missing") @Nullable String endpoint,
        double totalMs,
        long bytesIn,
        long bytesOut,

        @JsonPropertyDescription("Whether earlier policies and steps are unknown, as when it began before the tap")
        boolean partial,

        List<Capture.PolicyResult> policies,
        List<Timeline.StepReport> steps,
        int omittedSteps,
        List<String> requestHeaders,
        List<String> responseHeaders,

        @JsonPropertyDescription("Request headers that the listener dropped, as name:reason; missing if there are none")
        @Nullable
        List<String> droppedHeaders) {

    static TappedRequest of(Capture capture, Capture.State state, boolean headers, long nowNanos) {
        Capture.Arrival arrival = capture.arrival();
        Capture.RequestLine line = capture.line();
        Capture.Result result = state.result();
        Course course = state.course();
        long ageNanos = nowNanos - capture.startNanos();
        return new TappedRequest(
                WallClock.source().instant().minusNanos(ageNanos).truncatedTo(ChronoUnit.MILLIS),
                arrival.listener(),
                arrival.protocol().text(),
                arrival.client() == null ? null : ClientAddress.text(arrival.client()),
                arrival.requestId(),
                arrival.route(),
                state.user() == null ? null : Masking.message(utf8(state.user())),
                line == null ? null : line.method(),
                line == null ? null : line.host(),
                line == null ? null : line.target(),
                course.status() == 0 ? null : course.status(),
                result == null ? "running" : result.cause().outcome().word(),
                state.phase() == null ? null : phase(state.phase()),
                result == null ? null : result.failure(),
                result == null ? null : reason(result),
                result == null || result.message() == null ? null : Masking.message(result.message()),
                state.pool(),
                state.endpoint() == null ? null : Timeline.address(state.endpoint()),
                Timeline.millis(ageNanos),
                course.bytesIn(),
                course.bytesOut(),
                capture.partial(),
                List.copyOf(capture.policies()),
                capture.steps().stream().map(step -> step.report(nowNanos)).toList(),
                capture.omittedSteps(),
                headers ? capture.requestHeaders() : List.of(),
                headers ? capture.responseHeaders() : List.of(),
                capture.droppedHeaders().isEmpty() ? null : capture.droppedHeaders());
    }

    private static String utf8(String bytes) {
        return new String(bytes.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
    }

    private static String phase(Ending.Phase phase) {
        return phase == Ending.Phase.ANSWER_HEAD ? "response" : phase.name().toLowerCase(Locale.ROOT);
    }

    /** Without a reason in the log, the cause of the outcome may add something, such as {@code backend_5xx}. */
    private static @Nullable String reason(Capture.Result result) {
        String cause = result.cause().word();
        return result.reason() != null || cause.isEmpty() || cause.equals(result.failure()) ? result.reason() : cause;
    }
}
