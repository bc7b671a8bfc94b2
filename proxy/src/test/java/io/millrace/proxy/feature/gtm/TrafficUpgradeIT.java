package io.millrace.proxy.feature.gtm;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.gtm.manager.TrafficManager;
import io.millrace.gtm.model.OverrideTarget;
import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.proxy.node.InProcessUpgrade;
import io.millrace.proxy.node.UpgradedNode;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.SwitchableCheck;
import io.millrace.proxy.testing.udp.GtmSetup;
import java.nio.file.Path;
import java.time.Instant;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The answers of a traffic manager through upgrades. */
@Tag("lab")
final class TrafficUpgradeIT {

    @TempDir
    private Path directory;

    private static TrafficManager manager(UpgradedNode node) {
        return NodeGtm.active(node.node().context()).manager();
    }

    private static void awaitEast(UpgradedNode node, boolean available) {
        Await.until(
                "the check of east",
                () -> manager(node).status().table().pool("east").available() == available);
    }

    @Test
    void aHoldWithoutARecordLastsUntilAFailbackDuringTheNextUpgrade() throws Exception {
        try (SwitchableCheck east = new SwitchableCheck()) {
            String text = "node: { name: test, workers: 1 }\n" + GtmSetup.checkingEast(east.port(), "/");
            try (UpgradedNode node = new UpgradedNode(directory, text)) {
                east.passes(false);
                awaitEast(node, false);
                east.passes(true);
                awaitEast(node, true);
                node.upgrade();
                assertThat(GtmSetup.client(node.node()).resolve(GtmSetup.WWW)).containsExactly(GtmSetup.WEST);

                InProcessUpgrade upgrade = node.begin();
                manager(node)
                        .failBack(
                                new OverrideTarget.Policies(GtmSetup.WWW, null),
                                new Origin("ann", "", "", Instant.EPOCH));
                node.finish(upgrade);
                assertThat(GtmSetup.client(node.node()).resolve(GtmSetup.WWW)).containsExactly(GtmSetup.EAST);
            }
        }
    }
}
