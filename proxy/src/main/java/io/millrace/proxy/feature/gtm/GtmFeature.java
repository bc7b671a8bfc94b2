package io.millrace.proxy.feature.gtm;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.spec.ConfigSpec;
import io.millrace.proxy.control.Feature;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.StatusMember;
import io.millrace.proxy.control.admin.Route;
import io.millrace.proxy.control.client.Line;
import io.millrace.proxy.control.report.ProblemReport;
import io.millrace.proxy.net.tls.keys.Loading;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The global traffic manager: DNS failover between regions. */
@NullMarked
public final class GtmFeature implements Feature {

    @Override
    public List<Key<?>> keys(Place place) {
        return place == Place.TOP_LEVEL ? List.of(GtmSpec.GTM) : List.of();
    }

    @Override
    public Key<?> standaloneKey() {
        return GtmSpec.GTM;
    }

    @Override
    public Key<?> largeKey() {
        return GtmSpec.GTM;
    }

    @Override
    public List<Located<InetSocketAddress>> binds(Values root) {
        GtmSpec.Parsed gtm = root.of(GtmSpec.GTM);
        return gtm == null ? List.of() : gtm.binds();
    }

    @Override
    public @Nullable GtmConfig build(Values root, Reading reading) {
        return root.says(GtmSpec.GTM) ? root.of(GtmSpec.GTM).build(ConfigSpec.names(root)) : null;
    }

    @Override
    public void checkFiles(Config config, Loading files) {
        GtmConfig gtm = GtmConfig.of(config);
        if (gtm != null) {
            GeoipCheck.check(gtm, files);
        }
    }

    @Override
    public List<String> summary(Config config) {
        GtmConfig gtm = GtmConfig.of(config);
        return gtm == null
                ? List.of()
                : List.of(
                        "DNS services " + gtm.traffic().services().size(),
                        "address pools " + gtm.traffic().pools().size());
    }

    @Override
    public FeaturePart start(NodeContext node) {
        return new NodeGtm(node);
    }

    @Override
    public List<Route> routes(NodeContext node) {
        return Stream.concat(new GtmRoutes(node).routes().stream(), new GtmOverrideRoutes(node).routes().stream())
                .toList();
    }

    @Override
    public StatusMember<GtmReport> statusMember() {
        return new StatusMember<GtmReport>("gtm", "Missing for a node without a traffic manager") {
            @Override
            public @Nullable GtmReport read(NodeContext node) {
                ActiveGtm gtm = NodeGtm.active(node);
                return gtm == null ? null : new GtmReporter(gtm).summary();
            }

            @Override
            public List<ProblemReport> problems(GtmReport report) {
                return GtmReport.listProblems(report);
            }

            @Override
            public List<Line> summary(GtmReport report) {
                return List.of(GtmTables.summary(report));
            }
        };
    }

    @Override
    public List<Object> ctlCommands() {
        return List.of(new GtmCommand(), new ExplainCommand());
    }
}
