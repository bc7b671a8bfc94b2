package io.millrace.proxy.lab.state;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.control.RollbackPart;
import io.millrace.proxy.net.transfer.UpgradePart;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** New state cannot stay out of {@code STATE.md} and {@link StateMatrixIT}. */
class StateCoverageTest {
    /** For each class that carries state through an upgrade or a rollback, a probe of that state. */
    private static final Map<String, String> PROBE_OF_PART = Map.ofEntries(
            Map.entry("Admin", "admin-socket"),
            Map.entry("Bans", "ban"),
            Map.entry("ClusterUpgrade", "session"),
            Map.entry("ConnectionTransfer", "relay"),
            Map.entry("DecisionUpgrade", "override"),
            Map.entry("Disconnects", "relay"),
            Map.entry("DrillUpgrade", "drill"),
            Map.entry("FenceUpgrade", "relay"),
            Map.entry("ForwardingPart", "flow"),
            Map.entry("HealthUpgrade", "health"),
            Map.entry("JwtPart", "jwt"),
            Map.entry("ListenerUpgrade", "socket"),
            Map.entry("NodeCache", "cache"),
            Map.entry("NodeCapacity", "peak"),
            Map.entry("NodeDiscovery", "consul"),
            Map.entry("NodeDrillReports", "report"),
            Map.entry("NodeGtm", "dns-address"),
            Map.entry("NodeKubernetes", "ingress"),
            Map.entry("NodeLinks", "link"),
            Map.entry("OtlpPart", "metric"),
            Map.entry("OverloadPart", "learned-limit"),
            Map.entry("RateLimits", "rate"),
            Map.entry("SecretsUpgrade", "ticket"),
            Map.entry("SessionUpgrade", "session"));

    @Test
    void everyRowHasAProbeAndCellsThatTheMatrixUnderstands() throws IOException {
        List<StateRow> rows = StateRow.read();
        List<String> probed = Probe.all().stream().map(probe -> probe.row).toList();

        assertThat(probed)
                .allSatisfy(start -> assertThat(rows)
                        .filteredOn(row -> row.name().startsWith(start))
                        .hasSize(1));
        assertThat(rows).allSatisfy(row -> {
            assertThat(probed).anyMatch(row.name()::startsWith);
            List.of(row.reload(), row.rollback(), row.upgrade(), row.restart()).forEach(StateRow::fateOf);
        });
    }

    @Test
    void everyUpgradePartAndRollbackPartHasAProbe() throws Exception {
        Path root = Path.of("target", "classes");
        List<String> parts = new ArrayList<>();
        try (Stream<Path> files = Files.find(
                root, Integer.MAX_VALUE, (file, attributes) -> file.toString().endsWith(".class"))) {
            for (Path file : files.toList()) {
                // Loading every class would take seconds.
                String content = Files.readString(file, ISO_8859_1);
                if (content.contains("/UpgradePart") || content.contains("/RollbackPart")) {
                    String name = root.relativize(file)
                            .toString()
                            .replace(".class", "")
                            .replace('/', '.');
                    Class<?> type = Class.forName(name, false, getClass().getClassLoader());
                    if (!Collections.disjoint(
                            List.of(type.getInterfaces()), List.of(UpgradePart.class, RollbackPart.class))) {
                        parts.add(name.substring(name.lastIndexOf('.') + 1));
                    }
                }
            }
        }

        assertThat(parts).containsExactlyInAnyOrderElementsOf(PROBE_OF_PART.keySet());
        assertThat(Probe.all()).map(probe -> probe.name).containsAll(PROBE_OF_PART.values());
    }
}
