package io.millrace.proxy.feature.kubernetes;

import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.StatusMember;
import io.millrace.proxy.control.client.Line;
import io.millrace.proxy.control.client.Tone;
import io.millrace.proxy.control.report.ProblemReport;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The controller in {@code /status}, in the list of problems and in {@code ctl status}. A tenant's mistake is no problem of the node. */
@NullMarked
final class KubernetesStatusMember extends StatusMember<KubernetesReport> {

    private static final int SHOWN_WARNINGS = 10;

    KubernetesStatusMember() {
        super("kubernetes", "Missing without the section kubernetes");
    }

    @Override
    public @Nullable KubernetesReport read(NodeContext node) {
        return node.part(NodeKubernetes.class).report();
    }

    @Override
    public List<ProblemReport> problems(KubernetesReport report) {
        if (report.problem() != null) {
            return List.of(ProblemReport.of(
                    "kubernetes",
                    report.applied() ? ProblemReport.Severity.WARNING : ProblemReport.Severity.CRITICAL,
                    "kubernetes: " + report.problem()
                            + (report.applied() ? "; the last known routes stay active" : "")));
        }
        return report.statusProblem() == null
                ? List.of()
                : List.of(ProblemReport.of(
                        "kubernetes status", ProblemReport.Severity.WARNING, "kubernetes: " + report.statusProblem()));
    }

    @Override
    public List<Line> summary(KubernetesReport report) {
        return List.of(Line.plain("kubernetes: class " + report.className() + ", " + report.objects() + " objects"
                + (report.leader() ? ", holds the Lease" : "")));
    }

    @Override
    public List<Line> table(KubernetesReport report) {
        return Line.first(
                SHOWN_WARNINGS,
                report.warnings().stream()
                        .map(text -> new Line(Tone.WARN, text))
                        .toList());
    }
}
