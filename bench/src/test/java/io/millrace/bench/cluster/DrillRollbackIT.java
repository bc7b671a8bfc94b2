package io.millrace.bench.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Drills on real processes in network namespaces end although the command dies, or a node is cut off or restarts.
 *
 * <p>The order keeps short drills away from a partition that is still healing: they could end before they arrive.
 */
@Tag("drills")
@Timeout(600)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class DrillRollbackIT {

    private static final String ZONES = """
            failover: { failback: manual, overprovisioning: off, slow-start: 0s }
                zones: [ { name: a, endpoints: [ 127.0.0.1:1 ] }, { name: b, role: backup, endpoints: [ 127.0.0.1:2 ] } ]""";

    private static ProgramLab lab;

    @BeforeAll
    @Timeout(600)
    static void start() throws IOException {
        assumeThat(Lan.obstacleOrNull()).as("why there is no lab network").isNull();
        lab = new ProgramLab(2);
        lab.editConfiguration(text -> text.replaceFirst("zones: .*", ZONES)
                .replaceFirst("name: (n.), workers: 1", "$0, state-dir: $1-state"));
        lab.start(1, 1, ProgramLab.CURRENT, "");
        lab.start(2, 1, ProgramLab.CURRENT, "");
    }

    @AfterAll
    static void stop() {
        if (lab != null) {
            lab.close();
        }
    }

    @BeforeEach
    void awaitTheCluster() {
        lab.lan().mend();
        awaitText(1, "/cluster", "\"direct\"");
        awaitText(2, "/cluster", "\"direct\"");
    }

    private static String plan(String name, String duration) {
        return "{ name: %s, fail: [ { zone: a } ], duration: %s }".formatted(name, duration);
    }

    private static String post(int host, String path, String json) {
        return lab.admin(host, path, "-H", "Content-Type: application/json", "-d", json);
    }

    private static void startDrill(int host, String name, String duration) {
        assertThat(post(host, "/drills/start", "{\"plan\": \"" + plan(name, duration) + "\"}"))
                .contains("\"delivery\"");
    }

    private static void awaitText(int host, String path, String text) {
        ProgramLab.await(() -> lab.admin(host, path).contains(text), lab::logs);
    }

    private static void awaitLog(int host, String event, String drill) {
        ProgramLab.await(
                () -> lab.log(host).lines().anyMatch(line -> line.contains(event) && line.contains("drill:" + drill)),
                lab::logs);
    }

    private static void assertPrimaryServes(int host, boolean serves) {
        assertThat(lab.admin(host, "/pools/shop/endpoints/127.0.0.1:1"))
                .contains(serves ? "\"share\":100.0" : "\"share\":0.0");
    }

    private static void awaitRollback(int host, String drill, String reason) {
        awaitLog(host, "DRILL_ENDED", drill);
        awaitText(host, "/drills", "\"reason\":\"" + reason + "\"");
        assertPrimaryServes(host, true);
    }

    @Test
    @Order(1)
    void endsAlthoughTheCommandIsKilledAndANodeIsCutOff(@TempDir Path directory) throws Exception {
        Path plan = Files.writeString(directory.resolve("plan.yaml"), plan("killed", "4s"));
        List<String> command = new ArrayList<>(lab.lan().on(1));
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(List.of("-XX:TieredStopAtLevel=1", "-cp", ProgramLab.CURRENT, "io.millrace.proxy.cli.Main"));
        command.addAll(List.of("drill", "run", plan.toString(), "--address", "127.0.0.1:9901"));
        Process run = new ProcessBuilder(command).start();
        try {
            awaitLog(2, "DRILL_STARTED", "killed");
        } finally {
            run.destroyForcibly().waitFor();
        }
        lab.lan().part(2);

        awaitRollback(1, "killed", "expired");
        awaitRollback(2, "killed", "expired");
    }

    @Test
    @Order(2)
    void aNodeThatMissedTheStopDoesNotBringTheDrillBackOrEndTheNextOne() {
        startDrill(1, "stale", "1h");
        awaitLog(2, "DRILL_STARTED", "stale");
        lab.lan().part(2);
        assertThat(post(1, "/drills/stop", "{}")).contains("\"unconfirmed\":[{\"node\":\"n2\"");
        assertPrimaryServes(1, true);
        assertPrimaryServes(2, false);
        startDrill(1, "next", "1h");

        lab.lan().mend();

        awaitLog(2, "DRILL_STARTED", "next");
        assertThat(post(2, "/drills/stop", "{}")).contains("\"name\":\"next\"");
        awaitRollback(1, "next", "stopped");
        awaitRollback(2, "next", "stopped");
    }

    @Test
    @Order(3)
    void aNodeThatIsKilledAndRestartedEndsTheDrillWithoutTheNodeThatStartedIt() throws IOException {
        startDrill(1, "restart", "8s");
        awaitLog(2, "DRILL_STARTED", "restart");
        lab.kill(2);

        lab.start(2, 1, ProgramLab.CURRENT, "");
        lab.lan().part(2);

        // On a slow machine the drill may be over before the node is back.
        ProgramLab.await(() -> !lab.admin(2, "/drills").contains("\"running\""), lab::logs);
        awaitText(2, "/pools/shop/endpoints/127.0.0.1:1", "\"share\":100.0");
        awaitRollback(1, "restart", "expired");
    }
}
