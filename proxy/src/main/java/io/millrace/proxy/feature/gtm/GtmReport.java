package io.millrace.proxy.feature.gtm;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.proxy.control.report.ProblemReport;
import io.millrace.proxy.control.report.ProblemReport.Severity;
import io.millrace.proxy.control.report.Topic;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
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
    public record GtmProblem(
            boolean critical,
            String summary,
            String detail,

            @JsonPropertyDescription("The unavailable address pools behind it, at most 100")
            List<String> addressPools) {

        private ProblemReport report() {
            ProblemReport report =
                    ProblemReport.of(summary, critical ? Severity.CRITICAL : Severity.WARNING, summary + ": " + detail);
            Stream<Topic> lost = addressPools.stream().map(Topic.Kind.ADDRESS_POOL_LOST::of);
            // Only the text tells the problem of an address pool from that of a policy.
            if (!summary.endsWith(" unavailable")) {
                return report.following(lost.toList());
            }
            return report.survivable()
                    .explaining(Stream.concat(lost, Stream.of(Topic.ANY_ADDRESS_POOL))
                            .toList())
                    .following(addressPools.stream()
                            .map(pool -> Topic.Kind.TARGET.of("address pool " + pool))
                            .toList());
        }
    }

    /** Problems and overrides, for the node's list. */
    public static List<ProblemReport> listProblems(GtmReport gtm) {
        List<ProblemReport> found = new ArrayList<>();
        gtm.problems().forEach(problem -> found.add(problem.report()));
        for (GtmOverrideReport override : gtm.overrides()) {
            found.add(ProblemReport.of(Severity.MANUAL, override.target() + ": " + override.describe())
                    .offering("restore-gtm", null, null, override.target())
                    .explaining(List.of(Topic.Kind.TARGET.of(override.target()))));
        }
        return found;
    }
}
