package io.millrace.proxy.control.admin;

import static io.millrace.proxy.control.admin.TwoZones.awaitValue;
import static io.millrace.proxy.control.admin.TwoZones.read;
import static io.millrace.proxy.control.admin.TwoZones.whoServes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.node.NodeStartException;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/** Overrides and failback holds survive the restart of a node without a cluster. */
@ExtendWith(CleanState.class)
@ExpectedLog("^(FAILOVER|ENDPOINT_DOWN) ")
@Tag("lab")
class StateDirectoryIT {

    private static final String DRAIN = "{\"state\": \"draining\", \"reason\": \"new disk\"}";

    @TempDir
    private Path directory;

    @AutoClose
    private TwoZones zones;

    @BeforeEach
    void startBackends() throws Exception {
        zones = new TwoZones(directory);
    }

    private AdminNode start() throws Exception {
        return zones.start("n0", zones.text("n0", ""));
    }

    private AdminNode restart(AdminNode node) throws Exception {
        zones.stop(node);
        return start();
    }

    @Test
    void overridesSurviveARestartAndClearedOnesStayCleared() throws Exception {
        AdminNode node = start();
        assertThat(node.change("/zones/b", DRAIN).at("/delivery/stored").asBoolean())
                .isTrue();
        node.change(zones.backupPath(), "{\"weight\": 7, \"expires\": \"1h\"}");
        JsonNode before = read(node, "/overrides", "/overrides");

        node = restart(node);
        assertThat(read(node, "/overrides", "/overrides")).hasSize(2).isEqualTo(before);
        assertThat(read(node, zones.backupPath(), "/state").asString()).isEqualTo("draining");
        assertThat(read(node, zones.backupPath(), "/weight").asInt()).isEqualTo(7);

        node.change("/zones/b", "{\"state\": \"ready\"}");
        node.change(zones.backupPath() + "/restore", "{}");
        assertThat(read(restart(node), "/overrides", "/overrides")).isEmpty();
    }

    @Test
    void aManualFailbackIsStillAwaitedAfterARestart() throws Exception {
        AdminNode first = start();
        zones.failOverAndRecover(first);

        AdminNode second = restart(first);
        assertThat(whoServes(second)).isEqualTo("backup");
        awaitValue(second, "/pools/app", "/mayFailBack", "true");
        assertThat(whoServes(second)).isEqualTo("backup");

        second.change("/pools/app/failback", "{}");
        assertThat(whoServes(second)).isEqualTo("primary");
        assertThat(whoServes(restart(second))).isEqualTo("primary");
    }

    @Test
    @ExpectedLog("^(FAILOVER|ENDPOINT_DOWN|PANIC_ENTERED) ")
    void onlyTheOperatorEndsAHoldOnceTheStandbyHasServed() throws Exception {
        AdminNode node = start();
        zones.failOverAndRecover(node);
        assertThat(whoServes(node)).isEqualTo("backup");

        zones.backupCheck.passes(false);
        awaitValue(node, "/pools/app", "/mode", "panic");
        assertThat(whoServes(node)).as("the pool fails open").isEqualTo("backup");
        Await.until(
                "the status names the command",
                () -> read(node, "/status", "/problems")
                        .toString()
                        .contains("give up its writes with millrace ctl failback app"));

        zones.primaryCheck.passes(false);
        awaitValue(node, "/pools/app", "/mayFailBack", "false");
        assertThat(node.post("/pools/app/failback", "{}").text()).contains("the held tier has no healthy endpoint");
        zones.primaryCheck.passes(true);
        awaitValue(node, "/pools/app", "/mayFailBack", "true");

        assertThat(node.change("/pools/app/failback", "{}").at("/tiers/0/share").asDouble())
                .isEqualTo(100);
        assertThat(whoServes(node)).isEqualTo("primary");
    }

    @Test
    void aHoldThatNoClientHasUsedEndsWhenThePrimaryServesForTheBackup() throws Exception {
        AdminNode node = start();
        zones.failOverAndRecover(node);

        zones.backupCheck.passes(false);
        awaitValue(node, zones.backupPath(), "/health", "down");
        // The shares follow a moment later, and a request before that would use the hold.
        Await.until(
                "the primary has the traffic",
                () -> read(node, "/pools/app", "/tiers/0/share").asDouble() == 100);
        assertThat(whoServes(node)).isEqualTo("primary");
        awaitValue(node, "/overrides", "/holds/0/pool", "");
        zones.backupCheck.passes(true);
        awaitValue(node, zones.backupPath(), "/health", "up");

        assertThat(whoServes(node)).isEqualTo("primary");
    }

    @Test
    void aHoldDoesNotPassToTheNewPrimaryWhenTheRolesAreSwapped() throws Exception {
        AdminNode node = start();
        zones.failOverAndRecover(node);
        zones.stop(node);

        String swapped = zones.text("n0", "")
                .replace("a, role: primary", "a, role: backup")
                .replace("b, role: backup", "b, role: primary");

        assertThat(whoServes(zones.start("n0", swapped))).isEqualTo("backup");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "new disk | old disk | damaged: wrong checksum",
                "\"state\" : { | [ | damaged: not valid JSON",
                "\"version\" : 1, | \"version\" : 2, | of format version 2 (expected: 1)"
            })
    @ExpectedLog("^state file ")
    void aFileThatCannotBeUsedIsSetAsideAndReported(String part, String replacement, String problem) throws Exception {
        AdminNode node = start();
        node.change("/zones/b", DRAIN);
        zones.stop(node);
        Path file = zones.stateDirectory("n0").resolve("state.json");
        String changed = Files.readString(file).replace(part, replacement);
        Files.writeString(file, changed);

        node = start();

        assertThat(read(node, "/overrides", "/overrides")).isEmpty();
        assertThat(read(node, "/status", "/state/problems/0").asString()).contains(problem);
        assertThat(node.get("/metrics").text()).contains("millrace_state_problems 1\n");
        try (Stream<Path> files = Files.list(file.getParent())) {
            assertThat(files.filter(each -> each.getFileName().toString().startsWith("state.json")))
                    .singleElement()
                    .satisfies(aside -> assertThat(aside).hasContent(changed).isNotEqualTo(file));
        }
    }

    @Test
    @ExpectedLog("^cannot write to state directory ")
    void anUnusableDirectoryIsReportedAndOverridesStillApply() throws Exception {
        Path state = zones.stateDirectory("n0");
        Files.createDirectories(state.getParent());
        Files.writeString(state, "a file");
        AdminNode node = start();
        assertThat(read(node, "/status", "/state/problems/0").asString()).endsWith(state + ": not a directory");

        JsonNode drained = node.change(zones.backupPath(), DRAIN);
        assertThat(drained.at("/state").asString()).isEqualTo("draining");
        assertThat(drained.at("/delivery/stored").asBoolean()).isFalse();
        assertThat(drained.at("/delivery/storeProblem").asString()).startsWith("cannot write to state directory");

        Files.delete(state);
        node.change(zones.backupPath(), "{\"weight\": 2}");
        Await.until(
                "it is stored", () -> read(node, "/status", "/state/problems").isEmpty());
        assertThat(read(restart(node), "/overrides", "/overrides")).hasSize(2);
    }

    @Test
    void aSecondNodeOnTheSameDirectoryDoesNotStart() throws Exception {
        start();
        String text = zones.text("n1", "").replace("state-dir: state", "state-dir: ../n0/state");

        assertThatThrownBy(() -> zones.start("n1", text.replace("admin: { bind: 127.0.0.1:0 }", "")))
                .isInstanceOf(NodeStartException.class)
                .hasMessageContaining("in use by another node");
    }

    @Test
    void aNodeWithoutAClusterRefusesTheScopeCluster() throws Exception {
        AdminNode node = start();

        assertThat(node.post("/zones/b", "{\"state\": \"draining\", \"scope\": \"cluster\"}")
                        .text())
                .contains("this node has no cluster");
        assertThat(node.post("/zones/b", "{\"state\": \"draining\", \"scope\": \"world\"}")
                        .status())
                .isEqualTo(400);
    }
}
