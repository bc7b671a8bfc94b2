package io.millrace.bench.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Replaces the nodes of a cluster one by one, from a release to the current code and back. */
@Tag("upgrade")
@Timeout(600)
final class RollingUpgradeIT {

    private static final int CLIENTS = 40;
    private static final String BAN = "{\"address\": \"192.0.2.7\"}";

    @Test
    void noSessionOrSharedDecisionIsLost() throws Exception {
        assumeThat(Lan.obstacleOrNull()).as("why there is no lab network").isNull();
        EarlierRelease earlier = EarlierRelease.latest();
        String release = earlier.classPath();

        try (ProgramLab lab = new ProgramLab(3)) {
            SharedDecisions decisions = new SharedDecisions(lab);
            lab.editConfiguration(SharedDecisions::configure);
            for (int host = 1; host <= 3; host++) {
                lab.start(host, 1, release, "");
            }
            serveOnAllNodes(lab);
            decisions.makeOn(2);
            replace(lab, 1, 2, ProgramLab.CURRENT);
            ProgramLab.await(() -> lab.metric(1, "millrace_cluster_peers{link=\"direct\"}") == 2, lab::logs);
            assertThat(lab.admin(1, "/bans", "-H", "Content-Type: application/json", "-d", BAN))
                    .contains("{\"node\":\"n2\",\"reason\":\"too-old\"}");
            decisions.undoOn(1, 2);
            assertThat(lab.metric(2, "millrace_cluster_unread_messages_total")).isZero();
            upgradeInPlace(lab, 2, ProgramLab.HOME);
            ProgramLab.await(() -> lab.metric(2, "millrace_bans") == 1, lab::logs);
            replace(lab, 3, 2, ProgramLab.CURRENT);

            decisions.makeOn(3);
            replace(lab, 1, 3, release);
            decisions.undoOn(1, 3);
            decisions.makeOn(3);
            upgradeInPlace(lab, 2, earlier.home());
            upgradeInPlace(lab, 3, earlier.home());
            decisions.undoOn(3, 2);
        }
    }

    private static void upgradeInPlace(ProgramLab lab, int host, Path installation)
            throws IOException, InterruptedException {
        UpgradeResult upgrade = lab.upgrade(host, installation);
        assertThat(upgrade.exitCode()).as(upgrade.output()).isZero();
        lab.assertAllClientsKeepTheirBackends(host);
        serveOnAllNodes(lab);
    }

    private static void replace(ProgramLab lab, int host, int seed, String classPath) throws IOException {
        lab.stop(host);
        int[] others =
                IntStream.rangeClosed(1, 3).filter(other -> other != host).toArray();
        lab.addClients(CLIENTS, others);
        lab.start(host, seed, classPath, "");
        lab.assertAllClientsKeepTheirBackends(host);
        serveOnAllNodes(lab);
    }

    private static void serveOnAllNodes(ProgramLab lab) {
        ProgramLab.await(
                () -> IntStream.rangeClosed(1, 3)
                        .allMatch(host -> lab.metric(host, "millrace_cluster_peers_ready") == 2),
                lab::logs);
        lab.addClients(CLIENTS, 1, 2, 3);
        lab.awaitSessions(1, 2, 3);
        lab.assertAllClientsKeepTheirBackends(1, 2, 3);
    }
}
