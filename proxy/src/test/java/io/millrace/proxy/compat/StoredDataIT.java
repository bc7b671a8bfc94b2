package io.millrace.proxy.compat;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.proxy.config.OverrideScope;
import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.control.decision.Edit;
import io.millrace.proxy.feature.drill.DrillPlan;
import io.millrace.proxy.feature.drill.DrillPlanReader;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.WireResponse;
import io.millrace.sessionsync.shared.SharedRecord.RecordKey;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** A node that starts on the state directory of a release applies and serves what {@link StoredDataRecorder} stored. */
@ParameterizedClass
@MethodSource("releases")
class StoredDataIT {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String STORED = "stored";

    /** Apart from the plan that the recorder runs, because a single node refuses to fail itself. */
    private static final String NODE_PLAN = "node-plan.yaml";

    @TempDir
    private static Path scratch;

    private static RecordingBackend backend;
    private static AdminNode node;
    private static Map<String, Double> storedPeaks;

    private final Path stored;

    StoredDataIT(Path stored) {
        this.stored = stored;
    }

    static List<Path> releases() throws IOException {
        return Baselines.ofEveryRelease(STORED);
    }

    @BeforeAll
    static void recordIfAsked() throws Exception {
        if (Baselines.RECORDING) {
            StoredDataRecorder.record(Files.createTempDirectory(scratch, "record"), Baselines.recorded(STORED));
        }
    }

    @BeforeParameterizedClassInvocation
    static void startOnACopy(Path stored) throws Exception {
        Path directory = Files.createTempDirectory(scratch, "node");
        Path state = directory.resolve(StatefulNode.STATE);
        Baselines.copy(stored.resolve(StatefulNode.STATE), state);
        storedPeaks = movePeaksToThisHour(state.resolve("demand.bin"));
        // It is no Consul agent, so discovery has only its file.
        backend = RecordingBackend.start(BackendScript.ok("page"));
        node = StatefulNode.start(directory, "192.0.2.41:80", "192.0.2.42:80", backend.address());
    }

    @AfterParameterizedClassInvocation
    static void stop() throws IOException {
        if (node != null) {
            node.close();
        }
        if (backend != null) {
            backend.close();
        }
    }

    /** Peaks expire after a day, so this replaces their hours. Returns the highest number of requests by key. */
    private static Map<String, Double> movePeaksToThisHour(Path file) throws IOException {
        ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file));
        assertThat(bytes.get()).as("format of %s", file).isOne();
        // The sequence number, an empty zone and the time of the last reset.
        bytes.position(bytes.position() + Long.BYTES + Short.BYTES + Long.BYTES);
        Map<String, Double> requests = new HashMap<>();
        while (bytes.get() != 0) {
            byte[] key = new byte[bytes.getShort()];
            boolean ofRequests = bytes.get(key).get() == 0;
            bytes.putInt((int) TimeUnit.MILLISECONDS.toHours(System.currentTimeMillis()));
            double amount = bytes.getDouble();
            if (ofRequests) {
                requests.merge(new String(key, StandardCharsets.UTF_8), amount, Math::max);
            }
        }
        Files.write(file, bytes.array());
        return requests;
    }

    @Test
    void theStateFileHasEveryKindOfRecord() throws IOException {
        List<JsonNode> records = storedRecords();
        assertThat(records)
                .filteredOn(record -> record.hasNonNull("value"))
                .extracting(record -> text(record, "kind"))
                .contains("state", "weight", "hold", "failback", "link-state", "drill")
                .contains("dns-address", "dns-policy", "dns-hold", "dns-failback");
        assertThat(records)
                .as("a cleared override, an expired one, and a lease in two parts")
                .anyMatch(record -> text(record, "subject").equals("app/a/192.0.2.3:80") && !record.hasNonNull("value"))
                .anyMatch(record -> text(record, "subject").equals("app/a/192.0.2.4:80") && record.has("until"))
                .anyMatch(record -> text(record, "subject").endsWith("/2/2"));
    }

    @Test
    void overridesOfPoolsApplyUnlessClearedOrExpired() throws IOException {
        JsonNode overrides = node.json("/overrides").path("overrides");
        assertThat(rows(overrides, "pool", "zone", "endpoint", "state", "weight", "scope", "reason"))
                .containsExactlyInAnyOrder(
                        "- c - maintenance - cluster power work",
                        "app b - draining - cluster new kernel",
                        "app b 192.0.2.6:80 ready - cluster done first",
                        "app a 192.0.2.1:80 maintenance - node disk",
                        "app a 192.0.2.2:80 - 7 cluster canary");
        assertThat(node.json("/pools/app").findValues("endpoints"))
                .flatMap(endpoints -> rows(endpoints, "name", "state", "weight"))
                .containsExactly(
                        "192.0.2.1:80 maintenance 1",
                        "192.0.2.2:80 ready 7",
                        "192.0.2.3:80 ready 1",
                        "192.0.2.4:80 ready 1",
                        "192.0.2.5:80 draining 1",
                        "192.0.2.6:80 ready 1",
                        "192.0.2.7:80 maintenance 1");
    }

    @Test
    void aLinkStaysDrainedByTheSameAuthor() throws IOException {
        JsonNode links = node.json("/links").path("links");
        assertThat(rows(links, "name", "drained")).containsExactly("line-1 false", "line-2 false", "line-3 true");
        JsonNode record = storedRecords().stream()
                .filter(each -> text(each, "kind").equals("link-state"))
                .findFirst()
                .orElseThrow();
        JsonNode drain = links.at("/2/override");
        assertThat(row(drain, "node", "from", "reason", "scope")).isEqualTo("n1 127.0.0.1 new router cluster");
        assertThat(text(drain, "by")).isEqualTo(text(record, "by"));
        assertThat(Instant.parse(text(drain, "at")).toEpochMilli())
                .isEqualTo(record.path("at").asLong());
    }

    @Test
    void aPoolStaysOnItsBackupZone() throws IOException {
        assertThat(rows(node.json("/overrides").path("holds"), "pool", "tier", "share", "scope"))
                .containsExactly("held 0 0.0 cluster");
        assertThat(node.json("/pools/held").findValues("endpoints"))
                .flatMap(endpoints -> rows(endpoints, "name", "state", "share"))
                .containsExactly("192.0.2.21:80 ready 0.0", "192.0.2.22:80 ready 100.0");
    }

    @Test
    void dnsOverridesAndHoldsDecideTheAnswers() throws IOException {
        JsonNode overrides = node.json("/gtm/overrides").path("overrides");
        assertThat(rows(overrides, "pool", "address", "service", "policy", "state", "scope", "reason"))
                .containsExactlyInAnyOrder(
                        "pair 198.51.100.4 - - offline cluster moved",
                        "- 198.51.100.5 - - online node bad check",
                        "spare - - - online cluster last resort",
                        "- - pinned.gtm.example all backup cluster migration",
                        "- - pair.gtm.example - default cluster no backup");
        assertThat(dnsAnswer("pair")).isEqualTo("pinned [\"198.51.100.5\"]");
        assertThat(dnsAnswer("pinned")).isEqualTo("pinned [\"198.51.100.2\"]");
        assertThat(dnsAnswer("held")).isEqualTo("held [\"198.51.100.2\"]");
        assertThat(dnsAnswer("drilled")).isEqualTo("normal [\"198.51.100.3\"]");
    }

    @Test
    void aDrillThatHoldsResumes() throws IOException {
        JsonNode running = node.json("/drills").path("running");
        assertThat(row(running, "name", "hold", "forced", "node", "reason"))
                .isEqualTo("evacuate true true n1 flood warning");
        assertThat(node.json("/pools/batch").findParents("drilled"))
                .filteredOn(endpoint -> endpoint.path("drilled").asBoolean())
                .extracting(endpoint -> text(endpoint, "name"))
                .containsExactlyElementsOf(StatefulNode.FLEET);
    }

    @Test
    void aReportIsServedAsTheReleaseServedIt() throws IOException {
        JsonNode released = JSON.readTree(stored.resolve("report-response.json").toFile());
        assertThat(row(released, "name", "verdict")).isEqualTo("lose-east passed");
        assertThat(node.json("/drills/reports").path("problems")).isEmpty();
        ReleasedJson.assertContains(node.json("/drills/reports/" + text(released, "id")), released, "report");
    }

    @Test
    void peaksCountAsDemand() throws IOException {
        JsonNode capacity = node.json("/capacity");
        JsonNode reported = named(capacity.path("addressPools"), "busy").path("loadNow");
        assertThat(Stream.of("requests", "connections", "bandwidth")
                        .map(measure -> reported.path(measure).asDouble()))
                .containsExactly(1200.0, 340.0, 56e6);
        assertThat(named(capacity.path("pools"), "shop").at("/demand/requests").asDouble())
                .isGreaterThan(1)
                .isCloseTo(storedPeaks.get("pool shop"), within(0.1));
    }

    @Test
    void aPoolStartsWithTheEndpointsThatWereLastDiscovered() throws IOException {
        assertThat(node.json("/pools/pay").path("zones"))
                .flatMap(zone -> rows(zone.path("endpoints"), "name", "weight", "state").stream()
                        .map(endpoint -> text(zone, "name") + " " + endpoint)
                        .toList())
                .containsExactlyInAnyOrderElementsOf(since030(
                        "north 192.0.2.51:80 5 ready",
                        "default [2001:db8:0:0:0:0:0:52]:81 1 ready",
                        "default 192.0.2.53:82 1 draining"));
    }

    @Test
    void aPurgeRemovesOnlyItsPrefix() throws IOException {
        try (RawClient client = RawClient.connect(node.node().addresses("www").get(0))) {
            List<String> paths = List.of("/news/today", "/about");
            assertThat(misses(client, paths)).isEqualTo(paths);
            replay("cache-purge", subject -> subject.replace("n1/", "n2/"));
            assertThat(misses(client, paths)).isEqualTo(since030("/news/today"));
        }
    }

    private static List<String> misses(RawClient client, List<String> paths) throws IOException {
        List<String> misses = new ArrayList<>();
        for (String path : paths) {
            WireResponse response = client.exchange("GET " + path + " HTTP/1.1\r\nHost: shop.example\r\n\r\n");
            if (!response.fields().all("Cache-Status").get(0).contains("; hit")) {
                misses.add(path);
            }
        }
        return misses;
    }

    @Test
    void aClusterReloadKeepsItsOutcome() throws IOException {
        replay("reload", UnaryOperator.identity());
        assertThat(node.json("/reload/status").findValues("cluster"))
                .map(reload -> row(reload, "state", "detail") + " " + rows(reload.path("nodes"), "name", "step"))
                .map(reload -> reload.replace("anybody", "anonymous"))
                .isEqualTo(since030("undone by anonymous from 127.0.0.1: wrong file [n1 undone]"));
    }

    /** Writes the stored values of one kind again, so that they apply although the stored records have expired. */
    private void replay(String kind, UnaryOperator<String> subject) throws IOException {
        Instant now = Instant.now();
        List<Edit> edits = storedRecords().stream()
                .filter(record -> text(record, "kind").equals(kind))
                .map(record -> Edit.set(
                        new RecordKey(kind, subject.apply(text(record, "subject"))),
                        text(record, "value"),
                        now.plus(Duration.ofHours(1))))
                .toList();
        node.node().decisions().store().write(OverrideScope.CLUSTER, new Origin("test", "n2", "", now), edits);
    }

    /** These values, or none for the release that had no discovery, cache, cluster reload or drill of a node. */
    private List<String> since030(String... values) {
        return stored.getParent().endsWith("086bcbee") ? List.of() : List.of(values);
    }

    @Test
    void thePlansOfTheLatestReleaseUseEveryKey() throws IOException {
        Path latest = Baselines.ofLatestRelease(STORED);
        String plan = Files.readString(latest.resolve("plan.yaml")) + Files.readString(latest.resolve(NODE_PLAN));
        assertThat(Files.readAllLines(latest.resolveSibling("drill-plan.txt")))
                .filteredOn(line -> line.startsWith("$."))
                .isNotEmpty()
                .allSatisfy(key ->
                        assertThat(plan).containsPattern("(?m)(^| )" + key.substring(key.lastIndexOf('.') + 1) + ":"));
    }

    @Test
    void thePlansMeanTheSame() throws Exception {
        String text = Files.readString(stored.resolve("plan.yaml"));
        JsonNode preview = node.change("/drills/preview", JSON.writeValueAsString(Map.of("plan", text)));
        assertThat(row(preview, "name", "depth", "durationSeconds")).isEqualTo("lose-east state 3");
        assertThat(preview.path("targets"))
                .extracting(JsonNode::asString)
                .containsExactly(
                        "zone east",
                        "zone old of pool batch",
                        "endpoint 192.0.2.32:80 of pool batch",
                        "address pool drilled",
                        "link line-1");

        // The admin API does not show the rest of a plan.
        DrillPlan plan = DrillPlanReader.read("plan.yaml", text, null);
        assertThat(plan.abort()).isEqualTo(new DrillPlan.Abort(0.025, Duration.ofSeconds(20)));
        assertThat(plan.expect())
                .isEqualTo(new DrillPlan.Expect(
                        Duration.ofSeconds(10), Duration.ofSeconds(15), Duration.ofMinutes(2), 25));

        for (String file : since030(NODE_PLAN)) {
            assertThat(DrillPlanReader.read(file, Files.readString(stored.resolve(file)), null)
                            .nodes())
                    .containsExactly("n1");
        }
    }

    private List<JsonNode> storedRecords() throws IOException {
        Path file = stored.resolve(StatefulNode.STATE).resolve("state.json");
        return JSON.readTree(file.toFile()).findParents("kind");
    }

    private static String dnsAnswer(String service) throws IOException {
        JsonNode explanation = node.json("/gtm/explain?name=" + service + ".gtm.example&from=203.0.113.1");
        return text(explanation, "state") + " " + explanation.path("answers");
    }

    private static JsonNode named(JsonNode array, String name) {
        return array.valueStream()
                .filter(element -> text(element, "name").equals(name))
                .findFirst()
                .orElseThrow(() -> new AssertionError("no " + name + " in " + array));
    }

    private static List<String> rows(JsonNode array, String... members) {
        return array.valueStream().map(element -> row(element, members)).toList();
    }

    private static String row(JsonNode object, String... members) {
        return Stream.of(members).map(member -> text(object, member)).collect(Collectors.joining(" "));
    }

    /** A dash for a missing member. */
    private static String text(JsonNode object, String member) {
        return object.path(member).asString("-");
    }
}
