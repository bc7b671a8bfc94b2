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

    /** The shares of the outcomes that clients or the cache suffer from, such as "40 % abandoned, 2 % shed". */
    String shares() {
        long total = served + failed + abandoned + covered + shed + refused;
        return Stream.of(
                        Map.entry("failed", failed),
                        Map.entry("abandoned", abandoned),
                        Map.entry("shed", shed),
                        Map.entry("covered", covered))
                .filter(each -> each.getValue() > 0)
                .map(each -> Percent.coarse(100.0 * each.getValue() / total) + " " + each.getKey())
                .collect(Collectors.joining(", "));
    }
}
