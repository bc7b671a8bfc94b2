package io.millrace.proxy.feature.links;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.LinkConfig;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.spec.ViaSpec;
import io.millrace.proxy.control.Feature;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.StatusMember;
import io.millrace.proxy.control.admin.Route;
import io.millrace.proxy.control.client.Drainable;
import io.millrace.proxy.control.client.Line;
import io.millrace.proxy.control.report.ProblemReport;
import io.millrace.proxy.net.tls.keys.Loading;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Redundant ways out of this machine, which zones select with {@code via}. */
@NullMarked
public final class LinksFeature implements Feature {

    /** The links of a file, in its order. */
    record Declared(List<LinkConfig> links) {}

    public static List<LinkConfig> linksOf(Config config) {
        return config.find(Declared.class).links();
    }

    @Override
    public List<Key<?>> keys(Place place) {
        return switch (place) {
            case TOP_LEVEL -> List.of(LinkSpec.LINKS);
            case POOL -> List.of(ViaSpec.OF_POOL);
            case ZONE -> List.of(ViaSpec.OF_ZONE);
            case LISTENER, TLS, ENDPOINT -> List.of();
        };
    }

    @Override
    public void check(Values root, Reading reading) {
        LinkRules.check(root, reading);
    }

    @Override
    public Record build(Values root, Reading reading) {
        return new Declared(LinkSpec.build(root, reading));
    }

    @Override
    public void checkFiles(Config config, Loading files) {
        PortBudget.warnings(config).forEach(files::warn);
    }

    @Override
    public FeaturePart start(NodeContext node) {
        return new NodeLinks(node);
    }

    @Override
    public List<Route> routes(NodeContext node) {
        return new LinkRoutes(node).routes();
    }

    @Override
    public StatusMember<List<LinkReport>> statusMember() {
        return new StatusMember<List<LinkReport>>("links", "Missing for a node without links") {
            @Override
            public @Nullable List<LinkReport> read(NodeContext node) {
                return LinkReport.ofOrNull(node);
            }

            @Override
            public List<ProblemReport> problems(List<LinkReport> report) {
                return LinkProblems.of(report);
            }

            @Override
            public List<Line> table(List<LinkReport> report) {
                return LinkTables.links(report);
            }
        };
    }

    @Override
    public List<Object> ctlCommands() {
        return List.of(new LinksCommand());
    }

    @Override
    public List<Drainable> drainables() {
        return List.of(new LinksCommand());
    }
}
