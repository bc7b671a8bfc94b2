package io.millrace.proxy.feature.capacity;

import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.spec.ConfigSpec;
import io.millrace.proxy.config.spec.CrossChecks;
import io.millrace.proxy.control.Feature;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.StatusMember;
import io.millrace.proxy.control.admin.Route;
import io.millrace.proxy.control.report.ProblemReport;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Peak demand, and whether the rest would carry it after any one loss. */
@NullMarked
public final class CapacityFeature implements Feature {

    @Override
    public List<Key<?>> keys(Place place) {
        return switch (place) {
            case TOP_LEVEL -> List.of(DemandReportSpec.DEMAND_REPORT);
            case LISTENER, TLS -> List.of();
            case POOL -> List.of(CapacitySpec.OF_EACH_ENDPOINT);
            case ZONE -> List.of(CapacitySpec.OF_ZONE);
            case ENDPOINT -> List.of(CapacitySpec.OF_ENDPOINT);
        };
    }

    @Override
    public void check(Values root, Reading reading) {
        CrossChecks.present(root.items(ConfigSpec.POOLS)).forEach(pool -> CapacitySpec.check(pool.value(), reading));
        DemandReportSpec.check(root, reading);
    }

    @Override
    public CapacityConfig build(Values root, Reading reading) {
        return CapacitySpec.build(root);
    }

    @Override
    public FeaturePart start(NodeContext node) {
        return new NodeCapacity(node);
    }

    @Override
    public List<Route> routes(NodeContext node) {
        return new CapacityRoutes(node).routes();
    }

    @Override
    public StatusMember<CapacitySummary> statusMember() {
        return new StatusMember<CapacitySummary>("capacity", "Missing if no capacity is declared or learned") {
            @Override
            public @Nullable CapacitySummary read(NodeContext node) {
                return CapacitySummary.of(node.part(NodeCapacity.class).latest());
            }

            @Override
            public List<ProblemReport> problems(CapacitySummary report) {
                return CapacitySummary.listProblems(report);
            }
        };
    }

    @Override
    public List<Object> ctlCommands() {
        return List.of(new CapacityCommand());
    }
}
