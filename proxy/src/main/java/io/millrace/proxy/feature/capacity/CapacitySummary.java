package io.millrace.proxy.feature.capacity;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.proxy.control.report.ProblemReport;
import io.millrace.proxy.control.report.ProblemReport.Severity;
import io.millrace.proxy.feature.capacity.Prediction.Carried;
import java.util.List;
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
                .mapToObj(i -> ProblemReport.of("capacity " + i, Severity.WARNING, findings.get(i)))
                .toList();
    }
}
