package io.millrace.proxy.control.admin;

import static io.millrace.proxy.control.admin.TwoZones.awaitValue;
import static io.millrace.proxy.control.admin.TwoZones.read;
import static io.millrace.proxy.control.admin.TwoZones.whoServes;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.ReservedPort;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Overrides and failback holds in a cluster of real nodes, none of which has a sticky pool. */
@Tag("lab")
class SharedOverridesIT {

    private static final String DRAIN = "{\"state\": \"draining\", \"reason\": \"new disk\"}";
    private static final String EXTRA_POOL = "  - { name: extra, endpoints: [ 127.0.0.1:9 ] }\n";

    @TempDir
    private Path directory;

    @AutoClose
    private TwoZones zones;

    private List<Integer> ports;
    private String overrides = "";

    @BeforeEach
    void startBackends() throws Exception {
        zones = new TwoZones(directory);
        ports = List.of(ReservedPort.next(), ReservedPort.next(), ReservedPort.next());
    }

    private String text(int node) {
        List<String> peers = ports.stream().map(port -> "127.0.0.1:" + port).toList();
        return zones.text(
                "n" + node, "cluster: { bind: %s, peers: %s%s }".formatted(peers.get(node), peers, overrides));
    }

    private AdminNode start(int node) throws Exception {
        return zones.start("n" + node, text(node));
    }

    private AdminNode startWithoutState(int node) throws Exception {
        return zones.start("n" + node, text(node).replace("state-dir: state", "state-dir: off"));
    }

    private static List<String> nodesWithCount(JsonNode response) {
        return response.at("/delivery/nodes")
                .valueStream()
                .filter(node -> node.hasNonNull("inFlight"))
                .map(node -> node.at("/node").asString())
                .toList();
    }

    private String backupState(AdminNode node) {
        return read(node, zones.backupPath(), "/state").asString();
    }

    @Test
    void overridesReachAllNodesWithTheirOriginAndExpireEverywhere() throws Exception {
        AdminNode n0 = zones.start("n0", text(0) + EXTRA_POOL);
        AdminNode n1 = start(1);
        n0.change(zones.backupPath(), "{\"state\": \"maintenance\", \"weight\": 9, \"reason\": \"new disk\"}");

        AdminNode n2 = startWithoutState(2);
        assertThat(backupState(n2)).as("before its first request").isEqualTo("maintenance");
        assertThat(read(n2, "/overrides", "/overrides")).hasSize(2).isEqualTo(read(n0, "/overrides", "/overrides"));
        assertThat(read(n2, "/overrides", "/overrides/0/node").asString()).isEqualTo("n0");
        assertThat(read(n2, "/overrides", "/overrides/0/reason").asString()).isEqualTo("new disk");

        JsonNode delivery = n1.change(zones.backupPath() + "/restore", "{}").at("/delivery");
        assertThat(delivery.at("/confirmed")).hasToString("[\"n0\",\"n1\",\"n2\"]");
        assertThat(delivery.at("/unconfirmed")).isEmpty();
        assertThat(List.of(backupState(n0), backupState(n2))).containsOnly("ready");

        assertThat(nodesWithCount(n0.change("/pools/extra/endpoints/127.0.0.1:9", DRAIN)))
                .containsExactly("n0");
        n1.edit(text(1) + EXTRA_POOL);
        n1.change("/reload", "{}");
        assertThat(read(n1, "/pools/extra/endpoints/127.0.0.1:9", "/state").asString())
                .isEqualTo("draining");

        n0.change("/zones/b", "{\"state\": \"draining\", \"expires\": \"4s\"}");
        zones.stop(n0);
        awaitValue(n1, zones.backupPath(), "/state", "ready");
        awaitValue(n2, zones.backupPath(), "/state", "ready");
        assertThat(read(n2, "/events", "/events").toString()).contains("the override has expired");
        assertThat(n1.change("/zones/b", DRAIN)
                        .at("/delivery/unconfirmed/0/node")
                        .asString())
                .isEqualTo("n0");
    }

    @Test
    @Tag("cluster")
    void nodesThatRenameAPoolOneAfterTheOtherShareItsOverrides() throws Exception {
        AdminNode n0 = start(0);
        AdminNode n1 = start(1);
        String renamed = zones.backupPath().replace("/app/", "/orders/");
        n0.change(zones.backupPath(), DRAIN);
        n0.edit(text(0).replace(": app", ": orders"));
        n0.change("/reload", "{}");
        assertThat(read(n0, renamed, "/state").asString()).isEqualTo("draining");

        assertThat(nodesWithCount(n0.change(renamed, "{\"weight\": 4}"))).containsExactly("n0", "n1");
        awaitValue(n1, zones.backupPath(), "/weight", "4");
        assertThat(nodesWithCount(n1.change(zones.backupPath() + "/restore", "{}")))
                .containsExactly("n0", "n1");
        awaitValue(n0, renamed, "/state", "ready");

        n1.edit(text(1).replace(": app", ": orders"));
        n1.change("/reload", "{}");
        assertThat(read(n1, "/overrides", "/overrides")).isEmpty();
    }

    @Test
    @Tag("cluster")
    void localOverridesStayOnTheirNodeUnlessACallSaysOtherwise() throws Exception {
        overrides = ", overrides: local";
        AdminNode n0 = start(0);
        AdminNode n1 = start(1);

        assertThat(n0.change(zones.backupPath(), "{\"weight\": 5}")
                        .at("/delivery/scope")
                        .asString())
                .isEqualTo("node");
        n0.change("/zones/b", "{\"state\": \"draining\", \"scope\": \"cluster\"}");
        assertThat(read(n1, "/overrides", "/overrides")).hasSize(1);
        assertThat(backupState(n1)).isEqualTo("draining");
        assertThat(n1.post("/zones/b", "{\"state\": \"ready\"}").text()).contains("applies to the whole cluster");

        n1.change(zones.backupPath(), "{\"state\": \"ready\"}");
        assertThat(List.of(backupState(n0), backupState(n1))).containsExactly("draining", "ready");
        n1.change(zones.backupPath() + "/restore", "{}");
        assertThat(backupState(n1)).isEqualTo("draining");
    }

    @Test
    @Tag("cluster")
    void nodesThatDecidedApartConvergeAndAClearedOverrideDoesNotReturn() throws Exception {
        AdminNode n0 = start(0);
        AdminNode n1 = start(1);
        n0.change("/zones/b", DRAIN);
        zones.stop(n0, n1);

        n1 = start(1);
        assertThat(backupState(n1)).as("after a restart of all nodes").isEqualTo("draining");
        n1.change(zones.backupPath(), "{\"weight\": 3}");
        zones.stop(n1);
        n0 = start(0);
        n0.change("/zones/b", "{\"state\": \"ready\"}");
        n1 = start(1);

        assertThat(backupState(n1)).isEqualTo("ready");
        awaitValue(n0, zones.backupPath(), "/weight", "3");
        assertThat(read(n0, "/overrides", "/overrides")).hasSize(1).isEqualTo(read(n1, "/overrides", "/overrides"));
    }

    @Test
    @Tag("cluster")
    void aRestartedNodeStaysOnTheBackupWithItsPeersUntilOneFailbackMovesAll() throws Exception {
        AdminNode n0 = startWithoutState(0);
        AdminNode n1 = startWithoutState(1);
        zones.failOverAndRecover(n0, n1);
        // A hold is shared only once a client has used the backup.
        assertThat(whoServes(n0)).isEqualTo("backup");
        awaitValue(n0, "/overrides", "/holds/0/scope", "cluster");
        zones.stop(n1);

        AdminNode restarted = startWithoutState(1);
        assertThat(whoServes(restarted)).isEqualTo("backup");
        awaitValue(restarted, "/pools/app", "/mayFailBack", "true");
        assertThat(whoServes(restarted)).isEqualTo("backup");
        assertThat(restarted
                        .post("/pools/app/failback", "{\"scope\": \"node\"}")
                        .status())
                .isEqualTo(409);

        restarted.change("/pools/app/failback", "{}");
        assertThat(whoServes(restarted)).isEqualTo("primary");
        Await.until("the peer fails back", () -> whoServes(n0).equals("primary"));
        assertThat(read(n0, "/overrides", "/holds")).isEmpty();

        n0.change("/zones/a", "{\"state\": \"draining\", \"scope\": \"node\"}");
        awaitValue(n0, "/overrides", "/holds/0/scope", "node");
        assertThat(whoServes(restarted)).isEqualTo("primary");
    }
}
