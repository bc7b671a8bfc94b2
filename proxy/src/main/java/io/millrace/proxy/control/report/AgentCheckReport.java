package io.millrace.proxy.control.report;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.pool.AgentReport;
import io.millrace.healthcheck.pool.AgentStatus;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What the agent of an endpoint has reported. */
@NullMarked
public record AgentCheckReport(
        @JsonPropertyDescription("Reported percentage of the endpoint's weight")
        int percent,

        @JsonPropertyDescription("Reported admin state") AdminState state,

        @JsonPropertyDescription("Whether it has reported down, fail or stopped")
        boolean down,

        @JsonPropertyDescription("Why polls get no valid reply; missing while they do") @Nullable
        String failure,

        @JsonPropertyDescription("All this in words, with the agent's description; missing if nothing is unusual")
        @Nullable
        String summary) {

    public static @Nullable AgentCheckReport of(@Nullable AgentStatus status) {
        if (status == null) {
            return null;
        }
        AgentReport report = status.report();
        String ignored = report.ignored().isEmpty() ? "" : " (ignored: " + report.ignored() + ")";
        String words = (report.equals(AgentReport.INITIAL) ? "" : "; agent reports " + report.asReply() + ignored)
                + (status.failure() == null ? "" : "; agent check fails: " + status.failure());
        String summary = words.isEmpty() ? null : words.substring(2);
        return new AgentCheckReport(report.percent(), report.state(), report.down(), status.failure(), summary);
    }
}
