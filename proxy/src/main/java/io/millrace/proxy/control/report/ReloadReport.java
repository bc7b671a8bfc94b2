package io.millrace.proxy.control.report;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.proxy.config.schema.Refused;
import java.time.Instant;
import java.util.List;

/** What came of a reload. */
public record ReloadReport(
        Instant at,
        ReloadResult.Outcome outcome,

        @JsonPropertyDescription("Why the reload failed; empty if it succeeded")
        List<String> problems,

        @JsonPropertyDescription("The window that this call opened or found open; else missing")
        GuardReport guard,

        @JsonPropertyDescription("What this call started in the cluster; missing for scope node")
        RolloutReport cluster,

        @JsonPropertyDescription("Certificate files of this node that cannot be used; missing if there are none")
        List<String> warnings) {

    /** For those who may not read the configuration. */
    public ReloadReport masked() {
        return new ReloadReport(at, outcome, Refused.masked(problems), guard, cluster, warnings);
    }

    public static ReloadReport ofOrNull(ReloadResult resultOrNull) {
        return resultOrNull == null
                ? null
                : new ReloadReport(
                        resultOrNull.at(), resultOrNull.outcome(), resultOrNull.problems(), null, null, null);
    }
}
