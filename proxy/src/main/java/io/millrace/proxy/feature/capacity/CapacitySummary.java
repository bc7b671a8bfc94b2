package io.millrace.proxy.feature.capacity;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.proxy.control.report.ProblemReport;
import io.millrace.proxy.control.report.ProblemReport.Severity;
import io.millrace.proxy.control.report.Topic;
import io.millrace.proxy.feature.capacity.Prediction.Carried;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The result of the latest capacity check. */
@NullMarked
public record CapacitySummary(
        @JsonPropertyDescription("Whether the rest would carry the peak demand after any one loss")
        Carried carried,

        @JsonPropertyDescription("Why not; at most 20 sentences")
        List<String> findings) {
    private static final int MAX_FINDINGS = 20;
    private static final Pattern NOTHING_LEFT =
            Pattern.compile("(?:pool (\\S+)|service \\S+) would be left with nothing");

    public static @Nullable CapacitySummary of(@Nullable CapacityCheck check) {
        return check == null
                ? null
                : new CapacitySummary(
                        check.carried(),
                        check.problems().stream().limit(MAX_FINDINGS).toList());
    }

    public static List<ProblemReport> listProblems(CapacitySummary capacity) {
        List<String> findings = capacity.findings();
        // The texts have loads in them, which change.
        return IntStream.range(0, findings.size())
                .mapToObj(i -> ProblemReport.of("capacity " + i, Severity.WARNING, findings.get(i))
                        .following(causes(findings.get(i))))
                .toList();
    }

    /** After one loss, the next would leave nothing. */
    private static List<Topic> causes(String finding) {
        Matcher last = NOTHING_LEFT.matcher(finding);
        if (!last.find()) {
            return List.of();
        }
        return List.of(last.group(1) == null ? Topic.ANY_ADDRESS_POOL : Topic.Kind.POOL_WEAKENED.of(last.group(1)));
    }
}
