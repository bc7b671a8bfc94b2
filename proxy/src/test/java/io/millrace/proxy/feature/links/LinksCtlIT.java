package io.millrace.proxy.feature.links;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.cli.Commands;
import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.LossyPort;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Links in {@code ctl}, in the capacity check and in drills. The links are loopback source addresses. */
@Tag("lab")
class LinksCtlIT {

    private static final String SETUP = """
            node: { name: test, workers: 1, state-dir: state }
            admin: { bind: 127.0.0.1:0 }
            links:
              - { name: line-1, source: [ 127.0.0.2 ], bandwidth: 100kbit, hold-down: 0s%s }
              - { name: line-2, source: [ 127.0.0.3 ], bandwidth: 100kbit }
              - { name: vpn, source: [ 127.0.0.4 ] }
            listeners: [ { name: web, bind: 127.0.0.1:0, protocol: http, pool: erp } ]
            pools:
              - name: erp
                zones: [ { name: dc, via: { primary: [ line-1, line-2 ], backup: [ vpn ] }, endpoints: [ "%s" ] } ]
            """;

    @TempDir
    private Path directory;

    private RecordingBackend backend;
    private AdminNode node;

    @BeforeEach
    void startBackend() throws IOException {
        backend = RecordingBackend.start(BackendScript.ok("x".repeat(100_000)));
    }

    private void start(String keysOfLine1) throws Exception {
        node = AdminNode.start(directory, SETUP.formatted(keysOfLine1, backend.address()));
    }

    @AfterEach
    void stop() throws IOException {
        node.close();
        backend.close();
    }

    @Test
    void aDrainMovesToTheBackupAndSurvivesARestart() throws Exception {
        start("");
        assertThat(run(2, "ctl drain line-3")).contains("did you mean line-");
        assertThat(run(2, "ctl maintain line-1")).contains("is a link");
        assertThat(run(1, "ctl restore line-1")).contains("there is no override");
        assertThat(run(0, "ctl drain line-1 --reason splice")).containsPattern("line-1 .*drained +0 of 1");
        run(0, "ctl drain link:line-2");
        assertThat(run(0, "ctl drain vpn --for 1h")).containsOnlyOnce("warning: zone erp/dc has no other link");
        run(0, "ctl ready vpn");

        node.close();
        start("");
        assertThat(activeLinks()).containsOnly("vpn");
        assertThat(run(0, "ctl status"))
                .contains("zone erp/dc uses its backup links")
                .containsPattern("link line-1: draining, by .*: splice");
        run(0, "ctl restore line-1");
        assertThat(activeLinks()).containsOnly("line-1");
    }

    @Test
    void aZoneDrainWithAWarningShowsItsEndpointsAndNoLinks() throws Exception {
        start("");

        assertThat(run(0, "ctl drain dc"))
                .startsWith("POOL")
                .contains(backend.address(), "draining")
                .containsOnlyOnce("warning: pool erp would be left with nothing");
    }

    @Test
    void aLinkFollowsItsOwnCheck() throws Exception {
        try (RecordingBackend router = RecordingBackend.start(BackendScript.ok(""))) {
            start(", health-check: { type: tcp, address: 127.0.0.1, port: " + router.port()
                    + ", interval: 50ms, timeout: 10s }");
            router.refuse();
            Await.until("line-1 is down", () -> run(0, "ctl status").contains("link line-1: DOWN (check of 127.0.0.1"));
            assertThat(activeLinks()).containsOnly("line-2");
            router.comeBack();
            Await.until("line-1 is back", () -> activeLinks().contains("line-1"));
        }
    }

    @Test
    void aLossyLinkIsShownAndEndsADrillThatDependsOnIt() throws Exception {
        try (LossyPort router = new LossyPort(InetAddress.getLoopbackAddress(), 0)) {
            start(", health-check: { type: tcp, address: 127.0.0.1, port: " + router.port()
                    + ", interval: 50ms, timeout: 10s, max-loss: 3% }");
            node.change("/drills/start", "{\"plan\": \"" + plan().replace("line-1", "line-2") + "\"}");
            router.lossy(true);
            Await.until(
                    Duration.ofSeconds(30),
                    () -> "line-2 is back: " + json("/links"),
                    () -> activeLinks().equals(List.of("line-2")));
            Await.until("the reason", () -> run(0, "ctl events").contains("of pool erp is degraded"));

            assertThat(run(0, "ctl links")).containsPattern("line-1 +degraded +0 of 1 +[1-9][0-9]* % +[0-9.]+ ms");
            assertThat(run(0, "ctl status")).containsPattern("link line-1: degraded .* were lost, and max-loss is 3%");
            assertThat(json("/links").at("/links/0/loss").asDouble()).isBetween(0.04, 1.0);
            Await.until("the metric", () -> metrics().contains("millrace_link_degraded{link=\"line-1\"} 1"));
            assertThat(metrics()).containsPattern("millrace_link_loss_ratio\\{link=\"line-1\"} 0\\.[0-9]*[1-9]");
            assertThat(run(0, "ctl drain line-2")).doesNotContain("warning");
            assertThat(activeLinks()).containsOnly("vpn");
            Files.writeString(directory.resolve("vpn.yaml"), plan().replace("line-1", "vpn"));
            assertThat(run(1, "drill run " + directory.resolve("vpn.yaml")))
                    .contains("without vpn, zone erp/dc has only degraded links", "the drill is refused");
            assertThat(run(0, "ctl drain vpn")).contains("warning: without vpn, zone erp/dc has only degraded links");
            assertThat(activeLinks()).containsOnly("line-1");
        }
    }

    @Test
    void httpChecksMeasureALinkByTheirConnects() throws Exception {
        String setup = SETUP.formatted("", backend.address());
        node = AdminNode.start(directory, setup + "    health-check: { type: http, interval: 100ms }\n");
        Await.until("a delay", () -> json("/links").at("/links/2/delayMillis").asDouble(0) > 0);
        assertThat(run(0, "ctl links")).containsPattern("vpn +up +0 of 1 +0 % +[0-9.]+ ms");
    }

    private String metrics() {
        try {
            return node.get("/metrics").text();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void aDrillTakesALinkOutAndReturnsIt() throws Exception {
        start("");
        node.change("/drills/start", "{\"plan\": \"" + plan() + "\"}");
        assertThat(activeLinks()).containsOnly("line-2");
        node.change("/drills/stop", "{}");
        assertThat(activeLinks()).containsOnly("line-1", "line-2");
    }

    @Test
    void aDrillIsAbortedWhenTheOtherLineReallyFails() throws Exception {
        try (RecordingBackend router = RecordingBackend.start(BackendScript.ok(""))) {
            start(", health-check: { type: tcp, address: 127.0.0.1, port: " + router.port()
                    + ", interval: 50ms, timeout: 10s }");
            node.change("/drills/start", "{\"plan\": \"" + plan().replace("line-1", "line-2") + "\"}");
            assertThat(activeLinks()).containsOnly("line-1");
            router.refuse();
            Await.until("line-2 is back", () -> activeLinks().equals(List.of("line-2")));
            Await.until("the reason", () -> run(0, "ctl events").contains("has really failed"));
        }
    }

    @Test
    void tooMuchLoadForOneLineWarnsAndRefusesADrill() throws Exception {
        start("");
        String address = node.json("/status").at("/listeners/0/addresses/0").asString();
        int port = Integer.parseInt(address.substring(address.lastIndexOf(':') + 1));
        Await.until("the alarm", () -> {
            fetch(port);
            return run(0, "ctl events").contains("link line-1");
        });
        assertThat(run(0, "ctl status")).containsPattern("if link line-1 fails, line-2 would carry .* received");
        assertThat(node.json("/capacity").toString()).contains("link line-2 would be overloaded");
        Path plan = Files.writeString(directory.resolve("plan.yaml"), plan());
        assertThat(run(1, "drill run " + plan)).contains("link line-2 would be overloaded");
        assertThat(run(0, "ctl drain line-1")).contains("warning: without line-1, line-2 would carry");

        // Traffic on the backup shows that the links have been measured since the drain.
        run(0, "ctl drain line-2");
        Await.until("traffic on the backup", () -> {
            fetch(port);
            return json("/links").at("/links/2/received").asLong() > 0;
        });
        assertThat(json("/events").findParents("subject"))
                .filteredOn(event -> event.path("subject").asString().equals("link line-1"))
                .extracting(event -> event.path("after").asString())
                .contains("not redundant")
                .doesNotContain("redundant");
    }

    private static void fetch(int port) {
        try (RawClient client = RawClient.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port))) {
            client.exchange("GET / HTTP/1.1\r\nHost: a\r\n\r\n");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private JsonNode json(String path) {
        try {
            return node.json(path);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String plan() {
        return "{ name: cut, fail: [ { link: line-1 } ], duration: 1m }";
    }

    private List<String> activeLinks() {
        List<String> active = new ArrayList<>();
        for (JsonNode link : json("/links").path("links")) {
            if (link.at("/zones/0/active").asBoolean()) {
                active.add(link.path("name").asString());
            }
        }
        return active;
    }

    private String run(int exitCode, String arguments) {
        StringWriter output = new StringWriter();
        PrintWriter writer = new PrintWriter(output, true);
        String line =
                arguments + " --address 127.0.0.1:" + node.admin().address().getPort();
        assertThat(Commands.execute(writer, writer, line.split(" ", -1)))
                .as("%s", output)
                .isEqualTo(exitCode);
        return output.toString();
    }
}
