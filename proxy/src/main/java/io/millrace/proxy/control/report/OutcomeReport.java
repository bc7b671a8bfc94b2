package io.millrace.proxy.control.report;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.proxy.control.report.ProblemReport.Severity;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What the clients of a listener, a pool or an endpoint got in the last 10 s. */
@NullMarked
public record OutcomeReport(
        long served,
        long failed,
        long abandoned,
        long covered,
        long shed,
        long refused,

        @JsonPropertyDescription("A few words on the listed problem of this pool or endpoint; missing without one")
        @Nullable
        String problem,

        @JsonPropertyDescription("The severity of that problem; missing without one") @Nullable
        Severity severity) {

    public static final OutcomeReport NONE = new OutcomeReport(0, 0, 0, 0, 0, 0, null, null);

    public static OutcomeReport orNone(@Nullable OutcomeReport report) {
        return report == null ? NONE : report;
    }

    public long total() {
        return served + covered + refused + unserved();
    }

    long unserved() {
        return failed + abandoned + shed;
    }

    public double unservedPercent() {
        return 100.0 * unserved() / Math.max(1, total());
    }

    /** A busy site always loses a few clients. */
    boolean manyUnserved() {
        return unservedPercent() >= 1;
    }

    OutcomeReport plus(OutcomeReport other) {
        return new OutcomeReport(
                served + other.served,
                failed + other.failed,
                abandoned + other.abandoned,
                covered + other.covered,
                shed + other.shed,
                refused + other.refused,
                null,
                null);
    }

    /** For example "480 served, 2 shed". */
    String counts() {
        return total() == 0
                ? "no request or connection ended"
                : Stream.of(
                                served + " served",
                                failed + " failed",
                                abandoned + " abandoned",
                                shed + " shed",
                                covered + " stale",
                                refused + " refused")
                        .filter(each -> !each.startsWith("0 "))
                        .collect(Collectors.joining(", "));
    }

    /** The shares of the outcomes that clients or the cache suffer from, such as "40 % abandoned, 2 % shed". */
    String shares() {
        return Stream.of(
                        Map.entry("failed", failed),
                        Map.entry("abandoned", abandoned),
                        Map.entry("shed", shed),
                        Map.entry("stale", covered))
                .filter(each -> each.getValue() > 0)
                .map(each -> Percent.coarse(100.0 * each.getValue() / total()) + " " + each.getKey())
                .collect(Collectors.joining(", "));
    }
}
