package io.millrace.proxy.feature.capacity;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.value.Workload;
import io.millrace.proxy.node.InProcessUpgrade;
import io.millrace.proxy.node.Node;
import io.millrace.proxy.node.UpgradedNode;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.udp.GtmSetup;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The demand of a node through upgrades. */
@Tag("lab")
final class CapacityUpgradeIT {

    private static final String EAST = "east";
    private static final Workload LOAD = new Workload(70.0, null, null);

    @TempDir
    private Path directory;

    private UpgradedNode start(String nodeKeys) throws Exception {
        return new UpgradedNode(
                directory, "node: { name: test, workers: 1" + nodeKeys + " }\n" + GtmSetup.twoRegions());
    }

    private static void report(UpgradedNode node, String balancer) {
        node.part(NodeCapacity.class).reportDemand(EAST, balancer, LOAD, Duration.ofHours(1));
    }

    private static void awaitLoad(UpgradedNode node, Workload load) {
        Await.until(
                "a load of " + load,
                () -> load.equals(node.part(NodeCapacity.class).reportedLoads().get(EAST)));
    }

    @Test
    void aLearnedCapacityPassesToTheSuccessor() throws Exception {
        try (UpgradedNode node = new UpgradedNode(directory, """
                node: { name: test, workers: 1 }
                listeners: [ { name: web, bind: 127.0.0.1:0, protocol: http, pool: web } ]
                pools: [ { name: web, overload: on, endpoints: [ 127.0.0.1:9 ] } ]
                """)) {
            Await.until("a repeated check", () -> {
                CapacityIT.saturate(node.node(), 40);
                return node.part(NodeCapacity.class).latest() != null;
            });
            node.node()
                    .context()
                    .active()
                    .pools()
                    .get(0)
                    .endpoints()
                    .get(0)
                    .learnedLimit()
                    .forgetSaturation();
            node.upgrade();
            NodeCapacity capacity = node.part(NodeCapacity.class);
            assertThat(CapacityText.lines(capacity.check())).anyMatch(line -> line.contains("40 requests/s (learned)"));
            capacity.resetPeaks();
            assertThat(capacity.check().pools().get(0).zones().get(0).capacity())
                    .isNull();
        }
    }

    @Test
    void theReportsOfBalancersBeforeDuringAndAfterAnUpgradeAddUp() throws Exception {
        try (UpgradedNode node = start("")) {
            report(node, "one");
            awaitLoad(node, LOAD);
            InProcessUpgrade upgrade = node.begin();
            assertThat(upgrade.successor().context().part(NodeCapacity.class).reportedLoads())
                    .containsEntry(EAST, LOAD);
            report(node, "two");
            node.finish(upgrade);
            report(node, "three");

            awaitLoad(node, LOAD.times(3));
        }
    }

    @Test
    void onlyTheProcessThatServesWritesThePeaks() throws Exception {
        Path file = directory.resolve("state/demand.bin");
        try (UpgradedNode node = start(", state-dir: state")) {
            report(node, "one");
            awaitLoad(node, LOAD);
            Node old = node.node();
            node.upgrade();
            assertThat(file).exists();
            try (InProcessUpgrade failing = node.begin()) {
                Files.delete(file);
                failing.successor().context().part(NodeCapacity.class).resetPeaks();
                failing.fail();
            }
            old.context().part(NodeCapacity.class).resetPeaks();
            old.stop(Duration.ZERO);

            assertThat(file).doesNotExist();
        }
    }
}
