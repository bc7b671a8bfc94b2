package io.millrace.proxy.behaviour.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.alarm.TestOutcome;
import io.millrace.proxy.node.Node;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** Alerts in Debian's Alertmanager, on loopback, under a path prefix and without clustering. */
@Tag("lab")
@ExtendWith(CleanState.class)
@ExpectedLog({"ENDPOINT_DOWN", "FAILOVER"})
class AlertmanagerIT {

    private static final Path PROGRAM = Path.of("/usr/bin/prometheus-alertmanager");
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final ObjectMapper MAPPER = new ObjectMapper();

    private Process alertmanager;
    private int port;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        assumeThat(PROGRAM).exists();
        try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            port = free.getLocalPort();
        }
        Path config = Files.writeString(
                directory.resolve("alertmanager.yml"), "route: { receiver: none }\nreceivers: [ { name: none } ]\n");
        alertmanager = new ProcessBuilder(
                        PROGRAM.toString(),
                        "--config.file=" + config,
                        "--storage.path=" + directory,
                        "--web.listen-address=127.0.0.1:" + port,
                        "--web.route-prefix=/am",
                        "--cluster.listen-address=")
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
        awaitFiring();
    }

    @AfterEach
    void stop() throws InterruptedException {
        if (alertmanager != null) {
            alertmanager.destroyForcibly().waitFor();
        }
    }

    private Set<String> firing() {
        try (RawClient client = RawClient.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port))) {
            Set<String> alerts = new TreeSet<>();
            String json = client.exchange("GET /am/api/v2/alerts HTTP/1.1\r\nHost: localhost\r\n\r\n")
                    .text();
            for (JsonNode alert : MAPPER.readTree(json)) {
                alerts.add((alert.at("/labels/alertname").asString() + " "
                                + alert.at("/labels/subject").asString())
                        .strip());
            }
            return Set.copyOf(alerts);
        } catch (IOException notYetListening) {
            return Set.of(notYetListening.toString());
        }
    }

    private void awaitFiring(String... alerts) {
        Await.until(PATIENCE, () -> List.of(alerts) + ", not " + firing(), () -> firing().equals(Set.of(alerts)));
    }

    private String config(String primary, String backup) {
        return Setup.listener("web", "http", List.of())
                + Setup.pool(
                        List.of(
                                "health-check: { type: tcp, " + Watched.AT_ONCE + " }",
                                "failover: { failback: manual }"),
                        Setup.zone("a", "primary", primary),
                        Setup.zone("b", "backup", backup))
                + "alarms: [ { name: am, on: [ endpoint-down, failover ], format: alertmanager, rate-limit: 600,"
                + " webhook: \"http://127.0.0.1:" + port + "/am\" } ]\n";
    }

    @Test
    void alertsFireWhileTheirProblemLasts() throws Exception {
        try (RecordingBackend primary = RecordingBackend.start(BackendScript.ok("primary"));
                RecordingBackend backup = RecordingBackend.start(BackendScript.ok("backup"));
                RecordingBackend spare = RecordingBackend.start(BackendScript.ok("spare"));
                Watched watched = Watched.start(config(primary.address(), backup.address()))) {
            watched.awaitHealth(Health.UP, Health.UP);
            backup.refuse();
            awaitFiring("MillraceEndpointDown b/" + backup.address());

            // Removing an endpoint produces no recovery event.
            watched.node().reload(config(primary.address(), spare.address()));
            awaitFiring();

            watched.awaitHealth(Health.UP, Health.UP);
            primary.refuse();
            awaitFiring("MillraceEndpointDown a/" + primary.address(), "MillraceFailover tier 0");
            primary.comeBack();
            awaitFiring("MillraceFailover tier 0");

            Node node = watched.node().node();
            assertThat(node.health()
                            .testAlarm(node.inForce().config().alarms().get(0))
                            .join())
                    .isEqualTo(new TestOutcome("am", true, ""));
            awaitFiring("MillraceFailover tier 0", "MillraceTest");
            assertThat(watched.node().meter("millrace.alarm.failed", "alarm", "am"))
                    .isZero();
        }
    }
}
