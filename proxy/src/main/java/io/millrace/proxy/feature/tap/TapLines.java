package io.millrace.proxy.feature.tap;

import io.millrace.proxy.control.client.Line;
import io.millrace.proxy.control.client.Tone;
import io.millrace.proxy.traffic.tap.Timeline;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A tapped request as {@code ctl tap} prints it. */
@NullMarked
final class TapLines {

    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("HH:mm:ss.SSSX", Locale.ROOT).withZone(ZoneOffset.UTC);

    private TapLines() {}

    static List<Line> of(TappedRequest request) {
        List<Line> lines = new ArrayList<>();
        Tone tone = switch (request.outcome()) {
            case "served" -> Tone.PLAIN;
            case "failed", "shed", "abandoned" -> Tone.BAD;
            default -> Tone.WARN;
        };
        lines.add(new Line(
                tone,
                join(
                        " ",
                        TIME.format(request.time()),
                        request.method(),
                        request.target() == null ? null : request.host() + request.target(),
                        request.protocol(),
                        "->",
                        request.status(),
                        request.outcome(),
                        request.phase() == null ? "in" : "for",
                        millis(request.totalMs()))));
        add(
                lines,
                "from",
                join(
                        ", ",
                        request.client(),
                        named("user", request.user()),
                        named("listener", request.listener()),
                        named("route", request.route()),
                        named("id", request.requestId())));
        if (request.partial()) {
            add(
                    lines,
                    "earlier",
                    join(
                            ", ",
                            "steps not recorded",
                            named("pool", request.pool()),
                            named("endpoint", request.endpoint())));
        }
        if (request.droppedHeaders() != null) {
            add(lines, "dropped", String.join(", ", request.droppedHeaders()));
        }
        request.policies()
                .forEach(each -> add(lines, "policy", join(": ", each.policy() + " " + each.outcome(), each.reason())));
        request.steps().forEach(step -> add(lines, step.endpoint() == null ? "wait" : "attempt", step(step)));
        add(lines, "omitted", request.omittedSteps() == 0 ? "" : request.omittedSteps() + " steps before the last");
        add(lines, "phase", join("", request.phase()));
        add(lines, "why", join(": ", request.failure(), request.reason(), request.message()));
        request.requestHeaders().forEach(header -> lines.add(Line.plain("  > " + header)));
        request.responseHeaders().forEach(header -> lines.add(Line.plain("  < " + header)));
        return lines;
    }

    private static String step(Timeline.StepReport step) {
        return join(
                " ",
                "+" + millis(step.startMs()),
                step.endpoint() == null ? step.pool() + " " + step.kind() : step.pool() + "/" + step.endpoint(),
                named("for", step.by()),
                step.trial() == null ? null : "as a trial",
                "->",
                step.status(),
                step.grpcStatus() == null ? null : "grpc-status=" + step.grpcStatus(),
                step.failure(),
                step.status() != null || step.failure() != null ? null : step.finished() ? "done" : "unfinished",
                "after",
                millis(step.durationMs()),
                step.connectMs() == null ? null : "(connect " + millis(step.connectMs()) + ")");
    }

    private static void add(List<Line> lines, String label, String text) {
        if (!text.isEmpty()) {
            lines.add(Line.plain("  %-8s %s".formatted(label, text)));
        }
    }

    private static @Nullable String named(String name, @Nullable String value) {
        return value == null ? null : name + " " + value;
    }

    private static String join(String separator, @Nullable Object... parts) {
        return Arrays.stream(parts)
                .filter(Objects::nonNull)
                .map(String::valueOf)
                .collect(Collectors.joining(separator));
    }

    private static String millis(double millis) {
        return String.format(Locale.ROOT, "%.1f ms", millis);
    }
}
