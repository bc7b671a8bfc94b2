package io.millrace.proxy.feature.plugin;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.StatusMember;
import io.millrace.proxy.control.client.Line;
import io.millrace.proxy.control.report.ProblemReport;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Plug-ins in {@code /status}, in the list of problems and in {@code ctl status}. */
@NullMarked
final class PluginStatusMember extends StatusMember<PluginStatusMember.PluginsReport> {
    record PluginsReport(
            List<PluginReport> active,

            @JsonPropertyDescription("Jars that have changed on disk, and non-blocking filters that block")
            List<String> warnings) {}

    record PluginReport(
            @JsonPropertyDescription("filter or source") String kind,
            String name,

            @JsonPropertyDescription("The jar or program that it came from")
            String provider,

            int instances,
            long failures,

            @JsonPropertyDescription("Missing unless it has failed within the last minute") @Nullable
            String lastFailure) {}

    PluginStatusMember() {
        super("plugins", "Missing unless the configuration has plug-ins");
    }

    @Override
    public @Nullable PluginsReport read(NodeContext node) {
        return node.part(NodePlugins.class).report();
    }

    /** Discovery reports the failures of sources. */
    @Override
    public List<ProblemReport> problems(PluginsReport report) {
        return Stream.concat(
                        report.active().stream()
                                .filter(each -> each.kind().equals("filter") && each.lastFailure() != null)
                                .map(each -> ProblemReport.of(
                                        "filter " + each.name(),
                                        ProblemReport.Severity.WARNING,
                                        "filter " + each.name() + " failed for " + each.lastFailure())),
                        report.warnings().stream().map(text -> ProblemReport.of(ProblemReport.Severity.WARNING, text)))
                .toList();
    }

    @Override
    public List<Line> summary(PluginsReport report) {
        return report.active().stream()
                .map(each -> Line.plain(each.kind() + " " + each.name() + ": from " + each.provider() + ", instances "
                        + each.instances() + ", failures " + each.failures()))
                .toList();
    }
}
