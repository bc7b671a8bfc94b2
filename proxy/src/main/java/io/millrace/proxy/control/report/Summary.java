package io.millrace.proxy.control.report;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.proxy.control.report.ProblemReport.Severity;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What clients get and why, as the console, {@code ctl status} and {@code top} show it. */
@NullMarked
public record Summary(
        ClientEffect clients,
        @JsonPropertyDescription("Worst first; at most 100") List<CauseRow> causes,

        @JsonPropertyDescription("The number of further causes")
        int omitted,

        @JsonPropertyDescription("The pools whose clients go unserved")
        List<String> unservedPools) {

    private static final int MAX_CAUSES = 100;

    /** A cause with its consequences. */
    public record CauseRow(
            @JsonPropertyDescription("In the summary, a problem is critical only if clients go unserved")
            ProblemReport cause,

            @JsonPropertyDescription("What it means for clients; may be missing") @Nullable
            String effect,

            @JsonPropertyDescription("Worst first; at most 20")
            List<ProblemReport> consequences,

            @JsonPropertyDescription("The number of further consequences")
            int omitted) {}

    /** A pure function. */
    static Summary of(StatusReport status, List<ProblemReport> problems) {
        CauseRows causes = new CauseRows(status.pools(), problems);
        List<CauseRow> rows = causes.rows();
        ClientEffect clients = ClientEffect.of(
                status, rows.stream().anyMatch(row -> row.cause().severity() == Severity.CRITICAL), causes::threatens);
        List<String> unserved = status.pools().stream()
                .filter(pool -> clients.severity() == Severity.CRITICAL && causes.losesClients(pool))
                .map(PoolReport::name)
                .toList();
        return new Summary(
                clients, rows.stream().limit(MAX_CAUSES).toList(), Math.max(0, rows.size() - MAX_CAUSES), unserved);
    }
}
