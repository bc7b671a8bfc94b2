package io.millrace.proxy.feature.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.spec.PoolSpec;
import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.node.UpgradedNode;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.WireResponse;
import io.millrace.sessionsync.shared.SharedRecord;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A node that follows a file. */
@ExtendWith(CleanState.class)
@ExpectedLog({
    "discovery of pool web",
    "cannot use the endpoints",
    "DISCOVERY_STALE",
    "POOL_EMPTY",
    "ENDPOINT_",
    "PANIC",
    "FAILOVER",
    "drill test"
})
@Tag("lab")
class DiscoveryIT {
    private static final String FILE = """
node: { workers: 1, state-dir: state }
admin: { bind: 127.0.0.1:0 }
listeners: [ { name: web, bind: 127.0.0.1:0, protocol: %s, pool: web } ]
pools: [ { name: web, discovery: { file: %s, stale-after: 3s }, %s } ]
""";
    private static final String CHECKED = "health-check: { type: tcp, interval: 100ms, timeout: 10s, fall: 1 }";

    @AutoClose
    private final RecordingBackend a = RecordingBackend.start(BackendScript.ok("a"));

    @AutoClose
    private final RecordingBackend b = RecordingBackend.start(BackendScript.ok("b"));

    @TempDir
    private Path directory;

    @AutoClose
    private AdminNode node;

    DiscoveryIT() throws IOException {}

    private void start(String protocol, String keys) throws Exception {
        node = AdminNode.start(directory, FILE.formatted(protocol, "web.yaml", keys));
    }

    private void write(String text) throws IOException {
        Files.move(
                Files.writeString(directory.resolve("new"), text + "\n"),
                directory.resolve("web.yaml"),
                StandardCopyOption.ATOMIC_MOVE);
    }

    private void list(RecordingBackend... backends) throws IOException {
        write("endpoints: " + Stream.of(backends).map(RecordingBackend::address).toList());
    }

    private String admin(String path) {
        try {
            return node.get(path).text();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void await(String path, String part) {
        Await.until(
                Duration.ofSeconds(60),
                () -> part + " in " + admin(path),
                () -> admin(path).contains(part));
    }

    private void awaitEndpoints(RecordingBackend... backends) {
        List<String> wanted = Stream.of(backends).map(RecordingBackend::address).toList();
        Await.until(
                "the endpoints " + wanted,
                () -> node.node().inForce().pools().get(0).endpoints().stream()
                        .map(each -> each.identity().hostAndPort())
                        .toList()
                        .equals(wanted));
    }

    private void awaitWaitingClients(int count) {
        Await.until(
                count + " waiting clients",
                () -> node.node()
                                .inForce()
                                .pools()
                                .get(0)
                                .counters()
                                .connectsWaiting()
                                .get()
                        == count);
    }

    private WireResponse get() throws IOException {
        return get("");
    }

    private WireResponse get(String headers) throws IOException {
        try (RawClient client = RawClient.connect(node.node().addresses("web").get(0))) {
            return client.exchange("GET / HTTP/1.1\r\nHost: a\r\n" + headers + "\r\n");
        }
    }

    @Test
    void anEndpointThatStaysKeepsItsConnectionSessionAndOverrideAndOneThatLeavesItsMetricsGo() throws Exception {
        list(a);
        start("http", "affinity: { table: { on: source } }");
        assertThat(get().text()).isEqualTo("a");
        node.change("/pools/web/endpoints/" + a.address(), "{\"state\": \"draining\"}");
        list(b, a);
        awaitEndpoints(b, a);
        node.change("/reload", "{}");
        assertThat(get().text()).isEqualTo("a");
        assertThat(a.connections()).hasSize(1);
        assertThat(node.json("/pools/web/endpoints/" + a.address()).get("state").asString())
                .isEqualTo("draining");
        list(b);
        awaitEndpoints(b);
        assertThat(get().text()).isEqualTo("b");
        assertThat(admin("/metrics")).contains(b.address()).doesNotContain(a.address());
    }

    @Test
    void anEndpointThatFailsWhileTheSourceIsEmptyIsNotKeptWithThoseThatWork() throws Exception {
        list(a, b);
        start("http", "balance: round-robin");
        list();
        await("/status", "reports no ready endpoint");

        a.refuse();
        assertThat(List.of(get().text(), get().text())).containsOnly("b");

        awaitEndpoints(b);
    }

    @Test
    void anEmptySetWaitsForTheChecksAndThePoolRecovers() throws Exception {
        list(a);
        start("http", CHECKED + ", affinity: { table: { on: source } }");
        list();
        await("/events", "DISCOVERY_STALE");
        assertThat(admin("/status")).contains("reports no ready endpoint");
        assertThat(admin("/metrics")).contains("millrace_discovery_stale{pool=\"web\"} 1");
        assertThat(get().text()).isEqualTo("a");
        a.refuse();
        awaitEndpoints();
        await("/events", "DISCOVERY_BACK");
        assertThat(get().status()).isEqualTo(503);
        list(b);
        awaitEndpoints(b);
        assertThat(get().text()).isEqualTo("b");
    }

    @Test
    void aNodeStartsFromItsStoredSetOnlyForTheSameSource() throws Exception {
        write("endpoints: [ 'localhost:" + a.port() + "' ]");
        start("http", "");
        node.close();
        write("endpoints: [ 10.0");
        start("http", "");
        assertThat(get().text()).isEqualTo("a");
        assertThat(admin("/status")).contains("web.yaml:", "it keeps 1 endpoints");
        node.close();
        node = AdminNode.start(directory, FILE.formatted("http", "other.yaml", ""));
        assertThat(get().status()).isEqualTo(503);
    }

    @Test
    @ExpectedLog("^state file ")
    void formatVersion1IsReadAndADamagedFileIsIgnored() throws Exception {
        Path stored =
                Files.createDirectories(directory.resolve("state/discovery")).resolve("web.json");
        String text = """
{"version":1,"pool":"web","source":"file %s","endpoints":[{"address":"%s","hostName":null,"weight":1,"zone":"z","tier":0,"state":"READY"}]}""".formatted(directory.resolve("web.yaml"), a.address());
        for (String damaged :
                List.of(text.substring(20), text.replace(":1,\"pool", ":2,\"pool"), text.replace("\"z\"", "null"))) {
            Files.writeString(stored, damaged);
            start("http", "");
            assertThat(get().status()).isEqualTo(503);
            node.close();
        }
        Files.writeString(stored, text);
        start("http", "");
        assertThat(get().text()).isEqualTo("a");
    }

    @Test
    void aReloadToABrokenSourceKeepsTheEndpointsAndOneWithoutDiscoveryEndsIt() throws Exception {
        list(a);
        start("http", "");
        node.edit(FILE.formatted("http", "typo.yaml", ""));
        node.change("/reload", "{}");
        await("/events", "DISCOVERY_STALE");
        assertThat(get().text()).isEqualTo("a");
        node.edit(FILE.formatted("http", "", "endpoints: " + b.address()).replaceFirst("discovery: .*?},", ""));
        node.change("/reload", "{}");
        await("/events", "DISCOVERY_BACK");
        assertThat(get().text()).isEqualTo("b");
        assertThat(admin("/metrics")).doesNotContain("millrace_discovery");
    }

    @ParameterizedTest
    @ValueSource(strings = {"http", "tcp"})
    void aClientThatWaitsForADeadEndpointGetsItsReplacement(String protocol) throws Exception {
        list(a);
        start(protocol, "connect-retry: { window: 60s }");
        a.refuse();
        try (Background background = new Background()) {
            Future<WireResponse> waiting = background.start(this::get);
            awaitWaitingClients(1);
            list(b);
            assertThat(waiting.get(30, TimeUnit.SECONDS).text()).isEqualTo("b");
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {"http | cookie: LB", "http | table: { on: { header: X-Id } }", "tcp | table: { on: source }"})
    void aClientThatWaitsWhileThePoolChangesKeepsItsSession(String protocol, String affinity) throws Exception {
        list(b);
        start(
                protocol.equals("tcp") ? protocol : "http, request-headers: { remove: [ X-Id ] }",
                "balance: first-available, connect-retry: { window: 60s }, affinity: { " + affinity + " }");
        String cookies = String.join("; ", get("X-Id: 7\r\n").fields().all("set-cookie"));
        try (Background background = new Background();
                RecordingBackend dead = RecordingBackend.start(BackendScript.silent())) {
            dead.refuse();
            list(dead);
            awaitEndpoints(dead);
            Future<WireResponse> waiting = background.start(() -> get("X-Id: 7\r\nCookie: " + cookies + "\r\n"));
            awaitWaitingClients(1);

            list(a, b);

            assertThat(Background.result(waiting).text()).isEqualTo("b");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"http", "tcp"})
    void aNewClientThatWaitsWhileThePoolChangesIsNotBoundToADeadEndpoint(String protocol) throws Exception {
        list(a);
        start(protocol, "connect-retry: { window: 60s }, affinity: { table: { on: source }, on-down: fail }");
        a.refuse();
        try (Background background = new Background()) {
            Future<WireResponse> waiting = background.start(this::get);
            awaitWaitingClients(1);

            list(a, b);

            assertThat(Background.result(waiting).text()).isEqualTo("b");
        }
    }

    @Test
    void aClientThatWaitsWhileThePoolChangesKeepsItsHashKey() throws Exception {
        try (Background background = new Background();
                RecordingBackend dead = RecordingBackend.start(BackendScript.silent())) {
            dead.refuse();
            list(dead);
            start(
                    "http, request-headers: { remove: [ X-Id ] }",
                    "balance: maglev, hash: { on: { header: X-Id }, bounded-load: off }, connect-retry: { window: 60s }");
            List<Future<WireResponse>> waiting = IntStream.range(0, 12)
                    .mapToObj(id -> background.start(() -> get("X-Id: " + id + "\r\n")))
                    .toList();
            awaitWaitingClients(waiting.size());

            list(a, b);

            for (int id = 0; id < waiting.size(); id++) {
                assertThat(Background.result(waiting.get(id)).text())
                        .isEqualTo(get("X-Id: " + id + "\r\n").text());
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "HTTP/1.1 503 Stopping\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"})
    void aRetryLeavesAnEndpointThatHasBeenReplaced(String response) throws Exception {
        CountDownLatch replaced = new CountDownLatch(1);
        a.script(connection -> {
            connection.requestOrNull();
            Await.passed(replaced);
            connection.send(response);
        });
        list(a);
        start("http, retries: { count: 1, statuses: [ 503 ] }", "");
        try (Background background = new Background()) {
            Future<WireResponse> waiting = background.start(this::get);
            Await.until("the request at the endpoint", () -> a.receivedBytes() > 0);
            list(b);
            awaitEndpoints(b);

            replaced.countDown();

            assertThat(Background.result(waiting).text()).isEqualTo("b");
        }
    }

    @Test
    void aRetryFollowsASessionThatHasMovedMeanwhile() throws Exception {
        a.script(BackendScript.silent());
        list(a);
        start("http", "balance: first-available, affinity: { table: { on: source } }");
        try (Background background = new Background();
                RecordingBackend first = RecordingBackend.start(BackendScript.ok("first"))) {
            Future<WireResponse> waiting = background.start(this::get);
            Await.until("the request at the endpoint", () -> a.receivedBytes() > 0);
            list(b);
            awaitEndpoints(b);
            assertThat(get().text()).isEqualTo("b");
            list(first, b);
            awaitEndpoints(first, b);

            a.connection(0).reset();

            assertThat(Background.result(waiting).text()).isEqualTo("b");
            assertThat(get().text()).isEqualTo("b");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"rebind", "fail"})
    void aRetryGoesToTheClientsOwnEndpointIfThatHasJoined(String onDown) throws Exception {
        a.script(BackendScript.silent());
        list(b);
        start("http", "balance: first-available, affinity: { cookie: LB, on-down: " + onDown + " }");
        String cookie = get().fields().one("set-cookie").split(";", 2)[0];
        list(a);
        awaitEndpoints(a);
        try (Background background = new Background();
                RecordingBackend first = RecordingBackend.start(BackendScript.ok("first"))) {
            Future<WireResponse> waiting = background.start(() -> get("Cookie: " + cookie + "\r\n"));
            Await.until("the request at the endpoint", () -> a.receivedBytes() > 0);
            list(first, a, b);
            awaitEndpoints(first, a, b);
            a.script(BackendScript.ok("a"));

            a.connection(0).reset();

            assertThat(Background.result(waiting).text()).isEqualTo("b");
        }
    }

    @Test
    void aRetryReturnsToAnEndpointThatIsStillTheOnlyOneThatWorks() throws Exception {
        a.script(BackendScript.silent());
        b.refuse();
        list(a);
        start("http", "connect-retry: off");
        try (Background background = new Background()) {
            Future<WireResponse> waiting = background.start(this::get);
            Await.until("the request at the endpoint", () -> a.receivedBytes() > 0);
            list(a, b);
            awaitEndpoints(a, b);
            a.script(BackendScript.ok("a"));

            a.connection(0).reset();

            assertThat(Background.result(waiting).text()).isEqualTo("a");
        }
    }

    @Test
    void drillsAndTheCapacityCheckKnowDiscoveredZones() throws Exception {
        write("zones: [ { name: one, endpoints: %s }, { name: two, endpoints: %s } ]"
                .formatted(a.address(), b.address()));
        start("http", CHECKED + ", endpoint-capacity: 1234/s, zones: [ { name: two, role: backup } ]");
        assertThat(get().text()).isEqualTo("a");
        assertThat(admin("/capacity")).contains("1234", "one", "two");
        node.change("/drills/start", "{\"plan\": \"{ name: test, fail: [ { zone: one } ], duration: 1m }\"}");
        await("/events", "FAILOVER");
        assertThat(get().text()).isEqualTo("b");
    }

    @Test
    void aSuccessorGetsTheEndpointsWhileTheSourceIsDown() throws Exception {
        list(a);
        String withoutState = FILE.formatted("http", "web.yaml", CHECKED).replace(", state-dir: state", "");
        try (UpgradedNode upgraded = new UpgradedNode(directory, withoutState.replaceFirst("admin: .*", ""))) {
            Files.delete(directory.resolve("web.yaml"));

            upgraded.upgrade();
            upgraded.upgrade();
            assertThat(upgraded.get()).isEqualTo("a");

            list(b);
            Await.until("the new endpoint", () -> upgraded.get().equals("b"));
        }
    }

    @Test
    void aNodeWithoutAnyEndpointIsReadyOnlyWhenItsSourceHasResponded() throws Exception {
        start("http", "");
        assertThat(node.get("/ready").status()).isEqualTo(503);
        assertThat(admin("/ready")).contains("no pool has endpoints yet");

        list();
        await("/ready", "true");
    }

    @Test
    void aBrokenSourceLeavesANodeWithOtherEndpointsReady() throws Exception {
        start("http", "}, { name: fixed, endpoints: " + a.address());

        assertThat(node.get("/ready").status()).isEqualTo(200);
    }

    @Test
    void anOverrideEndsWhenAWorkingSourceHasLackedItsEndpointForTheGracePeriod() throws Exception {
        list(a, b);
        start("http", "");
        node.change("/pools/web/endpoints/" + a.address(), "{\"state\": \"draining\", \"weight\": 2}");
        node.change("/pools/web/endpoints/" + b.address(), "{\"weight\": 3}");
        list(b);
        awaitEndpoints(b);
        DepartedOverrides departed = new DepartedOverrides(node.node().context());
        long grace = DepartedOverrides.GRACE_NANOS;

        assertThat(sweep(departed, "ok", 0)).hasSize(3);
        assertThat(sweep(departed, "failing", grace)).hasSize(3);
        assertThat(sweep(departed, "ok", 2 * grace - 1)).hasSize(3);
        assertThat(sweep(departed, "ok", 2 * grace)).containsExactly("3");
    }

    @Test
    void theOverrideOfAPeerEndsOnlyIfThisNodeHasHadTheEndpoint() throws Exception {
        list(a, b);
        node = AdminNode.start(
                directory,
                FILE.formatted("http", "web.yaml", "") + "cluster: { bind: 127.0.0.1:" + ReservedPort.next() + " }");
        SharedRecord.Author peer = new SharedRecord.Author("peer", "admin", "10.0.0.1", "", 1);
        String zone = "web/" + PoolSpec.DEFAULT_ZONE + "/";
        node.node()
                .decisions()
                .store()
                .refreshAfter(() -> node.node()
                        .decisions()
                        .store()
                        .shared()
                        .write(List.of(
                                new SharedRecord(
                                        new SharedRecord.RecordKey("weight", zone + a.address()),
                                        1,
                                        "2",
                                        peer,
                                        SharedRecord.FOREVER),
                                new SharedRecord(
                                        new SharedRecord.RecordKey("weight", zone + "10.0.0.9:80"),
                                        2,
                                        "3",
                                        peer,
                                        SharedRecord.FOREVER))));
        DepartedOverrides departed = new DepartedOverrides(node.node().context());
        assertThat(sweep(departed, "ok", 0)).hasSize(2);

        list(b);
        awaitEndpoints(b);

        assertThat(sweep(departed, "ok", DepartedOverrides.GRACE_NANOS)).containsExactly("3");
    }

    /** Returns the values of the overrides that remain. */
    private List<String> sweep(DepartedOverrides departed, String state, long nowNanos) {
        departed.sweep(List.of(new DiscoveryStatus("web", "file", state, false, 1, 0, null)), nowNanos);
        return node.node().decisions().overrides().active().stream()
                .map(each -> each.decision().value())
                .toList();
    }
}
