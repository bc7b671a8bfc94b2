package io.millrace.proxy.feature.drill;

import io.millrace.proxy.control.Feature;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.StatusMember;
import io.millrace.proxy.control.admin.Route;
import io.millrace.proxy.control.report.ProblemReport;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Disaster-recovery drills: planned failures that end by themselves, with a report. */
@NullMarked
public final class DrillFeature implements Feature {

    @Override
    public FeaturePart start(NodeContext node) {
        return new NodeDrillReports(node);
    }

    @Override
    public List<Route> routes(NodeContext node) {
        return Stream.concat(new DrillRoutes(node).routes().stream(), new DrillReportRoutes(node).routes().stream())
                .toList();
    }

    @Override
    public StatusMember<DrillStatus> statusMember() {
        return new StatusMember<DrillStatus>("drill", "Missing unless a drill runs") {
            @Override
            public @Nullable DrillStatus read(NodeContext node) {
                return DrillStatus.running(node);
            }

            @Override
            public List<ProblemReport> problems(DrillStatus report) {
                return DrillStatus.listProblems(report);
            }
        };
    }

    @Override
    public List<Object> commands() {
        return List.of(new DrillCommand());
    }
}
