package io.millrace.proxy.feature.gtm;

import static io.millrace.proxy.control.admin.TwoZones.awaitValue;
import static io.millrace.proxy.control.admin.TwoZones.read;
import static io.millrace.proxy.testing.udp.GtmSetup.EAST;
import static io.millrace.proxy.testing.udp.GtmSetup.WEST;
import static io.millrace.proxy.testing.udp.GtmSetup.WWW;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.control.admin.TwoZones;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.SwitchableCheck;
import io.millrace.proxy.testing.udp.GtmSetup;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The traffic manager's votes, overrides and failback holds with real nodes. Each node has a check of its own. */
@Tag("lab")
class SharedTrafficIT {

    private static final String EXPLAIN = "/gtm/explain?name=" + WWW + "&from=192.0.2.99";
    private static final String FAILBACK = "/gtm/services/" + WWW + "/failback";

    @TempDir
    private Path directory;

    @AutoClose
    private TwoZones rig;

    private final List<SwitchableCheck> checks = new ArrayList<>();
    private final List<String> peers = new ArrayList<>();

    @BeforeEach
    void startChecks() throws Exception {
        rig = new TwoZones(directory);
        for (int i = 0; i < 3; i++) {
            checks.add(new SwitchableCheck());
            peers.add("127.0.0.1:" + ReservedPort.next());
        }
    }

    @AfterEach
    void stopChecks() throws IOException {
        for (SwitchableCheck check : checks) {
            check.close();
        }
    }

    private String alone(int node, String stateDir) {
        return "node: { name: n%d, workers: 1, state-dir: %s }\nadmin: { bind: 127.0.0.1:0 }\n"
                        .formatted(node, stateDir)
                + GtmSetup.checkingEast(checks.get(node).port(), "/");
    }

    private String inCluster(int node) {
        return alone(node, "off")
                + "cluster: { bind: %s, peers: %s, overrides: shared }\n".formatted(peers.get(node), peers);
    }

    private AdminNode join(int node) throws Exception {
        return rig.start("n" + node, inCluster(node));
    }

    private static String answer(AdminNode node) {
        return String.join(",", GtmSetup.client(node.node()).resolve(WWW));
    }

    private static String firstAnswer(AdminNode node) {
        Await.until("the first checks have a verdict", () -> !answer(node).isEmpty());
        return answer(node);
    }

    private static void awaitAnswer(String address, AdminNode... nodes) {
        for (AdminNode node : nodes) {
            Await.until("the answer is " + address, () -> answer(node).equals(address));
        }
    }

    private static void awaitVotes(String expected, AdminNode... nodes) {
        for (AdminNode node : nodes) {
            Await.until(
                    "the votes are " + expected,
                    () -> String.join(" ", read(node, EXPLAIN, "/votes").findValuesAsString("health"))
                            .equals(expected));
        }
    }

    @Test
    void theMajorityOfReportingNodesDecides() throws Exception {
        AdminNode n0 = join(0);
        AdminNode n1 = join(1);
        AdminNode n2 = join(2);
        awaitVotes("up up up", n0, n1, n2);

        checks.get(0).passes(false);
        awaitVotes("down up up", n0, n1, n2);
        assertThat(List.of(answer(n0), answer(n1), answer(n2))).containsOnly(EAST);
        assertThat(read(n1, EXPLAIN, "/votes/0/nodes/0/node").asString()).isEqualTo("n0");

        checks.get(1).passes(false);
        awaitAnswer(WEST, n0, n1, n2);

        rig.stop(n1);
        awaitVotes("down up", n0, n2);
        awaitValue(n0, EXPLAIN, "/votes/0/verdict", "up");

        n0.edit(inCluster(0).replace("failback: manual", "failback: manual\n  down-quorum: 50%"));
        n0.change("/reload", "{}");
        awaitValue(n0, EXPLAIN, "/votes/0/verdict", "down");

        rig.stop(n0);
        awaitVotes("up", n2);
        checks.get(2).passes(false);
        awaitValue(n2, EXPLAIN, "/votes/0/verdict", "down");
    }

    @Test
    void aJoiningNodeAnswersByTheVotesBeforeItsOwnCheckHasAVerdict() throws Exception {
        checks.get(0).passes(false);
        checks.get(1).passes(false);
        AdminNode n0 = join(0);
        awaitVotes("down down", n0, join(1));

        CountDownLatch responds = new CountDownLatch(1);
        checks.set(2, new SwitchableCheck(() -> {
                    Await.passed(responds);
                    return false;
                }))
                .close();
        try {
            assertThat(firstAnswer(join(2))).isEqualTo(WEST);
        } finally {
            responds.countDown();
        }
    }

    @Test
    void overridesAndHoldsReachAJoiningNodeBeforeItAnswers() throws Exception {
        AdminNode n0 = join(0);
        n0.change("/gtm/pools/east", "{\"state\": \"offline\", \"reason\": \"flood\"}");
        AdminNode n1 = join(1);
        assertThat(answer(n1)).isEqualTo(WEST);
        assertThat(read(n1, "/gtm/overrides", "/overrides")).isEqualTo(read(n0, "/gtm/overrides", "/overrides"));

        assertThat(n1.change("/gtm/pools/east", "{\"state\": \"auto\"}").at("/delivery/confirmed"))
                .hasSize(2);
        rig.stop(n1);
        n1 = join(1);
        assertThat(answer(n1)).isEqualTo(WEST);
        assertThat(read(n1, EXPLAIN, "/state").asString()).isEqualTo("held");

        n1.change(FAILBACK, "{}");
        awaitAnswer(EAST, n0, n1);
    }

    @Test
    void aPinAndAHoldSurviveTheRestartOfASingleNode() throws Exception {
        AdminNode node = rig.start("n0", alone(0, "state"));
        checks.get(0).passes(false);
        awaitAnswer(WEST, node);
        checks.get(0).passes(true);
        awaitValue(node, EXPLAIN, "/state", "held");
        rig.stop(node);

        node = rig.start("n0", alone(0, "state"));
        assertThat(answer(node)).isEqualTo(WEST);
        node.change(FAILBACK, "{}");
        rig.stop(node);

        node = rig.start("n0", alone(0, "state"));
        assertThat(firstAnswer(node)).isEqualTo(EAST);
        node.change("/gtm/services/" + WWW, "{\"state\": \"backup\"}");
        rig.stop(node);

        assertThat(answer(rig.start("n0", alone(0, "state")))).isEqualTo(WEST);
    }
}
