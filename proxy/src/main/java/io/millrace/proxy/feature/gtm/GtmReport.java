package io.millrace.proxy.feature.gtm;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.proxy.control.report.ProblemReport;
import io.millrace.proxy.control.report.ProblemReport.Severity;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** A summary of the traffic manager, whose size does not grow with the number of services. */
@NullMarked
public record GtmReport(
        @JsonPropertyDescription("Where the DNS server listens, on UDP and TCP")
        List<String> addresses,

        int domains,
        int addressPools,
        int services,
        int policies,
        int policiesOnBackup,

        @JsonPropertyDescription("DNS messages received") long queries,

        @JsonPropertyDescription("Responses dropped or truncated by the rate limit")
        long rateLimited,

        @JsonPropertyDescription("Critical ones first; many of one kind are summed up in one entry")
        List<GtmProblem> problems,

        @JsonPropertyDescription("The 100 latest; /gtm/overrides lists all")
        List<GtmOverrideReport> overrides) {

    /** Something that needs an operator's attention. */
    public record GtmProblem(boolean critical, String summary, String detail) {}

    /** Problems and overrides, for the node's list. */
    public static List<ProblemReport> listProblems(GtmReport gtm) {
        List<ProblemReport> found = new ArrayList<>();
        for (GtmProblem problem : gtm.problems()) {
            Severity severity = problem.critical() ? Severity.CRITICAL : Severity.WARNING;
            found.add(ProblemReport.of(problem.summary(), severity, problem.summary() + ": " + problem.detail()));
        }
        for (GtmOverrideReport override : gtm.overrides()) {
            found.add(ProblemReport.of(Severity.MANUAL, override.target() + ": " + override.describe())
                    .offering("restore-gtm", null, null, override.target()));
        }
        return found;
    }
}
