package io.millrace.proxy.feature.discovery;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.StatusMember;
import io.millrace.proxy.control.client.Line;
import io.millrace.proxy.control.client.TextTable;
import io.millrace.proxy.control.client.Tone;
import io.millrace.proxy.control.report.ProblemReport;
import io.millrace.proxy.control.report.Topic;
import io.millrace.proxy.control.report.Words;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Discovery in {@code /status}, in the list of problems and in {@code ctl status}. */
@NullMarked
final class DiscoveryStatusMember extends StatusMember<DiscoveryStatusMember.DiscoveryReport> {

    /** The pools with discovery. */
    record DiscoveryReport(
            List<DiscoveryStatus> pools,

            @JsonPropertyDescription("Why the stored endpoints are out of date; may be missing") @Nullable
            String storeProblem) {}

    DiscoveryStatusMember() {
        super("discovery", "Missing unless a pool has discovery");
    }

    @Override
    public @Nullable DiscoveryReport read(NodeContext node) {
        DiscoveryRuntime runtime = node.part(NodeDiscovery.class).runtime();
        return runtime == null ? null : new DiscoveryReport(runtime.statuses(), runtime.storeProblem());
    }

    @Override
    public List<ProblemReport> problems(DiscoveryReport report) {
        List<ProblemReport> problems = new ArrayList<>();
        for (DiscoveryStatus each : report.pools()) {
            if (each.troubled()) {
                String text = "pool %s: discovery %s: %s; it keeps %d endpoints"
                        .formatted(
                                each.pool(),
                                each.stale() ? "is stale for " + Words.lasting(each.ageMillis()) : "is not current",
                                each.cause(),
                                each.endpoints());
                problems.add(new ProblemReport(
                                "discovery " + each.pool(),
                                each.endpoints() == 0
                                        ? ProblemReport.Severity.CRITICAL
                                        : ProblemReport.Severity.WARNING,
                                text,
                                each.pool(),
                                null)
                        .survivable()
                        .following(List.of())
                        .explaining(
                                each.endpoints() == 0 ? List.of(Topic.Kind.POOL_WEAKENED.of(each.pool())) : List.of()));
            }
        }
        if (report.storeProblem() != null) {
            problems.add(ProblemReport.of(
                    "discovery store",
                    ProblemReport.Severity.WARNING,
                    "discovery: " + report.storeProblem() + "; a start would need the sources"));
        }
        return problems;
    }

    @Override
    public List<Line> table(DiscoveryReport report) {
        TextTable table = new TextTable("POOL", "DISCOVERY", "STATE", "ENDPOINTS", "AGE");
        for (DiscoveryStatus each : report.pools()) {
            table.add(
                    each.troubled() ? Tone.WARN : Tone.PLAIN,
                    each.pool(),
                    each.source(),
                    each.stale() ? "stale" : each.state(),
                    each.endpoints(),
                    Words.lasting(each.ageMillis()));
        }
        return table.lines();
    }
}
