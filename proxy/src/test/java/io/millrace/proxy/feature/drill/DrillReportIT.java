package io.millrace.proxy.feature.drill;

import static io.millrace.proxy.control.admin.TwoZones.awaitValue;
import static io.millrace.proxy.control.admin.TwoZones.read;
import static io.millrace.proxy.control.admin.TwoZones.whoServes;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.control.admin.Console;
import io.millrace.proxy.control.admin.TwoZones;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.WireResponse;
import io.millrace.proxy.testing.udp.GtmSetup;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** The reports of drills on real nodes, against what the test's own requests saw. */
@Tag("drills")
class DrillReportIT {
    private static final String LATEST = "/drills/reports/latest";
    private static final String STOPPED = "Stopped early, after [0-9.]+ m?s\\. ";
    private static final String LOSE_A = "{ name: lose-a, fail: [ { zone: a } ], expect: { failed-requests: 0 } }";

    @TempDir
    private Path directory;

    @AutoClose
    private TwoZones zones;

    @BeforeEach
    void startBackends() throws IOException {
        zones = new TwoZones(directory);
    }

    private String text(String name, String sections) {
        return zones.text(name, sections).replace("slow-start: 0s", "slow-start: 0s, ramp-step: 100%");
    }

    private AdminNode start(String name, String text) throws Exception {
        AdminNode node = zones.start(name, text);
        awaitValue(node, "/pools/app", "/zones/0/endpoints/0/health", "up");
        awaitValue(node, "/pools/app", "/zones/1/endpoints/0/health", "up");
        TwoZones.awaitRoutingToPrimary(node.node());
        return node;
    }

    private static void run(AdminNode node, String plan) throws IOException {
        node.change("/drills/start", "{\"plan\": \"" + plan + "\"}");
    }

    private static void send(AdminNode node, int requests, String expectedZone) {
        for (int i = 0; i < requests; i++) {
            assertThat(whoServes(node)).isEqualTo(expectedZone);
        }
    }

    private static JsonNode awaitVerdict(AdminNode node) throws IOException {
        awaitValue(node, "/drills/reports", "/reports/0/endReason", "stopped");
        awaitValue(node, LATEST, "/complete", "true");
        return node.json(LATEST);
    }

    @Test
    void aReportCountsWhatTheClientSentAndSurvivesARestart() throws Exception {
        String text = text("n0", GtmSetup.twoRegions().replace("[ 198.51.100.1 ]", "[ 198.51.100.1 ], capacity: 900"));
        AdminNode node = start("n0", text);
        assertThat(node.get(LATEST).status()).isEqualTo(404);
        node.change("/gtm/pools/west/demand", "{\"requests\": 70}");
        Await.until(
                "the demand is known",
                () -> read(node, "/capacity", "/addressPools/0/loadNow/requests")
                                .asInt()
                        == 70);
        run(node, LOSE_A.replace("{ zone: a }", "{ zone: a }, { address-pool: east }"));
        send(node, 40, "backup");
        assertThat(GtmSetup.client(node.node()).resolve(GtmSetup.WWW)).containsExactly(GtmSetup.WEST);
        awaitValue(node, "/status", "/drill/progress/requests", "40");
        node.change("/drills/stop", "{}");

        JsonNode report = awaitVerdict(node);
        assertThat(report.at("/summary").asString()).matches(STOPPED + "Every expectation held\\.");
        assertThat(report.at("/requests"))
                .hasToString("{\"total\":40,\"failed\":0,\"retried\":0,\"toFailedTargets\":0,\"baselineShare\":1.0,"
                        + "\"failedDuringReturn\":0,\"dnsQueries\":1}");
        assertThat(report.at("/verdict").asString()).isEqualTo("stopped");
        assertThat(report.at("/passed").asBoolean()).isTrue();
        assertThat(report.at("/times/move90Millis").asLong(-1)).isZero();
        assertThat(report.at("/dns/0/during/0").asString()).isEqualTo(GtmSetup.WEST);
        assertThat(report.at("/addressPools").findValuesAsString("name")).containsExactly("east", "west");
        assertThat(report.at("/addressPools/1/peak/requests").asInt()).isEqualTo(70);
        assertThat(report.at("/addressPools/1/predicted/requests").asInt()).isEqualTo(70);
        assertThat(report.at("/addressPools/1/capacity/requests").asInt()).isEqualTo(900);

        Await.until("traffic has returned", () -> {
            whoServes(node);
            return !read(node, LATEST, "/returning").asBoolean();
        });
        JsonNode finished = node.json(LATEST);
        assertThat(finished.at("/times").propertyNames()).contains("returnMillis", "dnsReturnMillis");
        assertThat(node.exchange("GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n")
                        .text())
                .contains("millrace_drill_verdicts_total{verdict=\"stopped\"} 1", "millrace_drill_last_passed 1");
        assertThePageIsAllowed(node);

        zones.stop(node);
        assertThat(zones.start("n0", text).json(LATEST)).isEqualTo(finished);
    }

    private static void assertThePageIsAllowed(AdminNode node) throws Exception {
        WireResponse page = node.exchange("GET " + LATEST + "?format=html HTTP/1.1\r\nHost: localhost\r\n\r\n");
        String html = page.text();
        String style = html.substring(html.indexOf("<style>") + "<style>".length(), html.indexOf("</style>"));
        byte[] hash = MessageDigest.getInstance("SHA-256").digest(style.getBytes(StandardCharsets.UTF_8));
        assertThat(Console.POLICY).contains("'sha256-" + Base64.getEncoder().encodeToString(hash) + "'");
        assertThat(html).contains("Traffic by zone", "DNS answers by address pool", "TTL");
    }

    @Test
    void serverErrorsOfTheSurvivorAbortTheDrill() throws Exception {
        String error = "HTTP/1.1 500 Oops\r\nContent-Length: 4\r\n\r\noops";
        try (RecordingBackend broken = RecordingBackend.start(BackendScript.http(request -> error))) {
            String backup = zones.backupPath().substring(zones.backupPath().lastIndexOf('/') + 1);
            AdminNode node = start(
                    "n0",
                    text("n0", "").replace("\"" + backup + "\"", "\"" + broken.address() + "\"")
                            + "    ejection: off\n");
            run(node, "{ fail: [ { zone: a } ], abort: { error-rate: 10%, window: 1m } }");
            send(node, 3, "oops");
            awaitValue(node, "/drills/reports", "/reports/0/verdict", "failed");
            assertThat(node.json(LATEST).at("/summary").asString())
                    .isEqualTo("The drill was aborted: error rate 100 % (3 of 3 requests within 60 s) passed the limit"
                            + " of 10 %.");
        }
    }

    @Test
    void clientsThatGiveUpOnTheSurvivorAbortTheDrill() throws Exception {
        try (RecordingBackend hung = RecordingBackend.start(BackendScript.silent())) {
            String backup = zones.backupPath().substring(zones.backupPath().lastIndexOf('/') + 1);
            AdminNode node = start("n0", text("n0", "").replace("\"" + backup + "\"", "\"" + hung.address() + "\""));
            send(node, 50, "primary");
            run(node, "{ fail: [ { zone: a } ], abort: { error-rate: 10%, window: 1m } }");
            for (int i = 0; i < 3; i++) {
                try (RawClient client =
                        RawClient.connect(node.node().addresses("web").get(0))) {
                    assertThat(client.send("GET / HTTP/1.1\r\nHost: a\r\n\r\n").silentFor(1_000))
                            .isTrue();
                }
            }
            awaitValue(node, "/drills/reports", "/reports/0/verdict", "failed");
            assertThat(node.json(LATEST).at("/summary").asString()).contains("aborted", "3 of 3 requests");
            assertThat(node.json(LATEST).at("/requests/failed").asInt()).isEqualTo(3);
        }
    }

    @Test
    void aLinkDrillIsTimedByTheRequestsOnEachLink() throws Exception {
        String links =
                "links: [ { name: one, source: 127.0.1.1 }, { name: vpn, source: 127.0.3.1, bandwidth: 1Gbit } ]";
        AdminNode node = start("n0", text("n0", links) + "    via: { primary: one, backup: vpn }\n");
        run(node, "{ fail: [ { link: one } ], expect: { detected-within: 1m, traffic-moved-within: 1m } }");
        awaitValue(node, "/drills/reports", "/reports/0/verdict", "running");
        Await.until("traffic has moved", () -> {
            send(node, 20, "primary");
            return read(node, "/status", "/drill/progress/move90Millis").isNumber()
                    && read(node, LATEST, "/links/0/peak").asLong() > 0;
        });
        node.change("/drills/stop", "{}");

        JsonNode report = awaitVerdict(node);
        assertThat(report.at("/summary").asString()).matches(STOPPED + "Every expectation held\\.");
        assertThat(report.at("/chart/links").findValuesAsString("name")).containsExactly("one", "vpn");
        assertThat(report.at("/links/0/links")).hasToString("[\"vpn\"]");
        assertThat(report.at("/links/0/bandwidth").asLong()).isEqualTo(1_000_000_000);
    }

    @Test
    void aDrillOfAnUnusedLinkSaysSo() throws Exception {
        AdminNode node = start("n0", text("n0", "links: [ { name: spare, source: 127.0.1.1 } ]"));
        run(node, "{ fail: [ { link: spare } ] }");
        node.change("/drills/stop", "{}");
        assertThat(awaitVerdict(node).at("/summary").asString())
                .matches(STOPPED + "Too little traffic to judge: no pool uses the targets\\.");
    }

    @Test
    void everyNodeAddsUpTheClusterAndNamesANodeThatLeft() throws Exception {
        List<String> peers = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            peers.add("127.0.0.1:" + ReservedPort.next());
        }
        List<String> texts = IntStream.range(0, 3)
                .mapToObj(i -> text("n" + i, "cluster: { bind: %s, peers: %s }".formatted(peers.get(i), peers)))
                .toList();
        AdminNode n0 = start("n0", texts.get(0));
        AdminNode n1 = start("n1", texts.get(1));
        AdminNode n2 = start("n2", texts.get(2));
        run(n0, LOSE_A);
        awaitValue(n0, "/status", "/drill/progress/nodes", "3");
        send(n0, 10, "backup");
        send(n1, 20, "backup");
        send(n2, 30, "backup");
        awaitValue(n0, "/status", "/drill/progress/requests", "60");
        awaitValue(n1, "/status", "/drill/progress/requests", "60");
        zones.stop(n2);
        n1.change("/drills/stop", "{}");

        for (AdminNode node : List.of(n0, n1)) {
            JsonNode report = awaitVerdict(node);
            assertThat(report.at("/requests/total").asInt()).isEqualTo(60);
            assertThat(report.at("/passed").asBoolean()).isFalse();
            assertThat(report.at("/summary").asString()).endsWith("Measurements are missing from n2.");
            assertThat(report.at("/nodes/2/detail").asString()).startsWith("it was last heard");
        }
        AdminNode restarted = zones.start("n2", texts.get(2));
        // It may hear of the stop before it gets the report of its peers.
        awaitValue(restarted, LATEST, "/end/reason", "stopped");
        awaitValue(restarted, LATEST, "/requests/total", "60");
    }
}
