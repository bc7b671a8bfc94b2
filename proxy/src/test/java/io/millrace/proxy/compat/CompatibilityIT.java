package io.millrace.proxy.compat;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.plugin.HttpFilter;
import io.millrace.proxy.Millrace;
import io.millrace.proxy.MillraceException;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.feature.forwarding.IdleForwardingMetrics;
import io.millrace.proxy.testing.EveryMeter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Everything that a release offered is still there. Additions pass; removals and changes fail. */
class CompatibilityIT {

    /** One file serves all releases, because it is rewritten only with additions. */
    @Test
    void keepsThePluginAndEmbeddingApis() throws IOException {
        Surface current = LibrarySurface.ofLibraryWith(HttpFilter.class);
        for (Class<?> type : List.of(Millrace.class, Millrace.Builder.class, MillraceException.class)) {
            LibrarySurface.describe(type, type.getName(), current);
        }
        Path pinned = Baselines.DIRECTORY.resolve("plugin-api.txt");
        assertThat(pinned).isNotEmptyFile();
        assertThat(current.breaksSince(Surface.parse(Files.readString(pinned)))).isEmpty();
        if (Baselines.RECORDING) {
            Files.writeString(pinned, current.text());
        }
    }

    @Test
    void keepsDrillPlanKeysAndValues() throws ReflectiveOperationException, IOException {
        assertCompatible("drill-plan.txt", ProgramSurface.drillPlan());
    }

    @Test
    void keepsConfigurationKeysAndValues() throws IOException {
        assertCompatible("configuration.txt", ProgramSurface.configuration());
    }

    @Test
    void keepsTheChartsValues() throws IOException {
        assertCompatible("chart-values.txt", ProgramSurface.chartValues());
    }

    @Test
    void keepsCommandsAndFlags() throws Exception {
        assertCompatible("command-line.txt", ProgramSurface.commandLine());
    }

    @Test
    void keepsAdminRoutesAndJsonMembers() throws IOException {
        assertCompatible("admin-api.txt", ProgramSurface.adminApi());
    }

    @Test
    void keepsTheMembersOfUpgradeMessages() throws Exception {
        assertCompatible("upgrade-messages.txt", UpgradeMessages.surface());
    }

    @Test
    void keepsMetricsAndLabels(@TempDir Path directory) throws Exception {
        try (EveryMeter node = EveryMeter.start(directory)) {
            IdleForwardingMetrics.addTo(node.node().node());
            assertCompatible(
                    "metrics.txt", ProgramSurface.metrics(node.node().node().meters()));
        }
    }

    static List<Path> releasedExamples() throws IOException {
        List<Path> examples = new ArrayList<>();
        for (Path directory : Baselines.ofEveryRelease("examples")) {
            try (Stream<Path> files = Files.list(directory)) {
                files.filter(Files::isRegularFile).sorted().forEach(examples::add);
            }
        }
        return examples;
    }

    @ParameterizedTest
    @MethodSource("releasedExamples")
    void loadsReleasedExample(Path example) {
        assertThat(ConfigReader.readFile(example)).isInstanceOf(ConfigReader.Valid.class);
    }

    private static void assertCompatible(String baseline, Surface current) throws IOException {
        if (Baselines.RECORDING) {
            Baselines.record(baseline, current.text());
        }
        String released = Files.readString(Baselines.ofLatestRelease(baseline));
        assertThat(released).isNotBlank();
        assertThat(current.breaksSince(Surface.parse(released)))
                .as("incompatible changes since the release")
                .isEmpty();
    }
}
