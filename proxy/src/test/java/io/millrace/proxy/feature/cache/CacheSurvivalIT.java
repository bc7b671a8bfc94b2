package io.millrace.proxy.feature.cache;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.node.Node;
import io.millrace.proxy.node.NodeStartException;
import io.millrace.proxy.node.UpgradedNode;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.TestTransport;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The cache carries an outage across a restart and a rollback. */
class CacheSurvivalIT {

    private static final String CACHED = "cache: on";
    private static final String EDITED = "cache: on, request-headers: { set: { X-New: a } }";
    private static final List<String> PAGES = List.of("/a", "/b", "/c", "/d");

    private final List<AdminNode> nodes = new ArrayList<>();
    private volatile boolean failing;

    @TempDir
    private Path directory;

    @AutoClose
    private RecordingBackend backend;

    @BeforeEach
    void startBackend() throws IOException {
        backend = RecordingBackend.start(BackendScript.http(request -> failing && PAGES.contains(request.target())
                ? "HTTP/1.1 503 Service Unavailable\r\nContent-Length: 0\r\n\r\n"
                : Answers.ok(request.target(), "Cache-Control: public, max-age=600\r\nLocation: /c\r\n")));
    }

    @AfterEach
    void stopNodes() {
        nodes.forEach(AdminNode::close);
    }

    private String config(String name, String keys, String sections) {
        return """
        node: { name: %s, workers: 1, transport: %s, state-dir: state }
        admin: { bind: 127.0.0.1:0 }
        listeners: [ { name: web, bind: "127.0.0.1:0", protocol: http, access-log: off, routes: [ { pool: app, %s } ] } ]
        pools: [ { name: app, endpoints: [ "%s" ] } ]
        %s
        """.formatted(name, TestTransport.name(), keys, backend.address(), sections);
    }

    private AdminNode start(String name, String keys, String sections) throws Exception {
        AdminNode node =
                AdminNode.start(Files.createDirectories(directory.resolve(name)), config(name, keys, sections));
        nodes.add(node);
        return node;
    }

    private AdminNode start(String keys) throws Exception {
        return start("n0", keys, "");
    }

    private void stop(AdminNode node) {
        nodes.remove(node);
        node.close();
    }

    private Path file() {
        return directory.resolve("n0/state").resolve(StoredCache.NAME);
    }

    private static String send(Node node, String line) throws IOException {
        try (RawClient client = RawClient.connect(node.addresses("web").get(0))) {
            return client.exchange(line + " HTTP/1.1\r\nHost: a\r\n\r\n").text();
        }
    }

    private static List<String> served(Node node) throws IOException {
        List<String> served = new ArrayList<>();
        for (String page : PAGES) {
            if (send(node, "GET " + page).equals(page)) {
                served.add(page);
            }
        }
        return served;
    }

    private static long entries(Node node) {
        return node.context().part(NodeCache.class).store().counters.entries.sum();
    }

    private void fillAndFail(Node node) throws IOException {
        assertThat(served(node)).isEqualTo(PAGES);
        CacheStore store = node.context().part(NodeCache.class).store();
        Await.until(
                "all are stored",
                () -> PAGES.stream()
                        .noneMatch(page -> store.variants("a" + page, 0).isEmpty()));
        failing = true;
    }

    private AdminNode inOutage() throws Exception {
        AdminNode node = start(CACHED);
        fillAndFail(node.node());
        return node;
    }

    private static void purge(AdminNode node, String prefix) throws IOException {
        node.change("/cache/purge", "{\"prefix\": \"" + prefix + "\"}");
    }

    @Test
    void theFileOutlastsAFailedStartButNotASuccessfulOne() throws Exception {
        AdminNode first = inOutage();
        first.node().stop(Duration.ZERO);
        assertThat(first.post("/cache/purge", "{\"prefix\": \"/\"}").status()).isEqualTo(409);
        assertThat(Files.getPosixFilePermissions(file())).isEqualTo(PosixFilePermissions.fromString("rw-------"));
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            String wrong = config("n0", EDITED, "").replace(":0\"", ":" + taken.getLocalPort() + "\"");
            assertThatThrownBy(() -> new UpgradedNode(directory.resolve("n0"), wrong))
                    .isInstanceOf(NodeStartException.class);
        }

        AdminNode node = start(CACHED);

        assertThat(served(node.node())).isEqualTo(PAGES);
        assertThat(file()).as("what a crash would leave").doesNotExist();
    }

    @ParameterizedTest
    @ValueSource(strings = {EDITED, "cache: on, auth: { forward: { pool: app, path: /auth } }", "cache: off"})
    void aChangedRouteStartsEmpty(String keys) throws Exception {
        stop(inOutage());

        assertThat(served(start(keys).node())).isEmpty();
        assertThat(file()).doesNotExist();
    }

    @Test
    @ExpectedLog("cache.bin is damaged")
    void aDamagedFileIsReportedAndNoPartOfItIsUsed() throws Exception {
        stop(inOutage());
        byte[] bytes = Files.readAllBytes(file());
        Files.write(file(), Arrays.copyOf(bytes, bytes.length - 1));

        AdminNode node = start(CACHED);

        assertThat(node.json("/status").at("/problems").toString()).contains("cache.bin is damaged");
        assertThat(served(node.node())).isEmpty();
    }

    @Tag("lab")
    @Test
    void purgesOfAPeerDuringTheStopApply() throws Exception {
        List<String> peers = List.of("127.0.0.1:" + ReservedPort.next(), "127.0.0.1:" + ReservedPort.next());
        List<String> clusters = peers.stream()
                .map(own ->
                        "cluster: { bind: %s, peers: %s, overrides: shared, ready-within: 1s }".formatted(own, peers))
                .toList();
        AdminNode node = start("n0", CACHED, clusters.get(0));
        AdminNode peer = start("n1", CACHED, clusters.get(1));
        purge(node, "/");
        fillAndFail(node.node());

        stop(node);
        purge(peer, "/a");
        node = start("n0", CACHED, clusters.get(0));
        awaitServed(node, "/b", "/c", "/d");

        stop(node);
        purge(peer, "/b");
        stop(peer);
        node = start("n0", CACHED, clusters.get(0));
        awaitServed(node, "/b", "/c", "/d");
        peer = start("n1", CACHED, clusters.get(1));
        awaitServed(node, "/c", "/d");

        stop(node);
        for (int i = 0; i <= Purges.SLOTS; i++) {
            purge(peer, "/other");
        }
        awaitServed(start("n0", CACHED, clusters.get(0)));
    }

    private static void awaitServed(AdminNode node, String... pages) throws IOException {
        Await.until("the purges apply", () -> entries(node.node()) <= pages.length);
        assertThat(served(node.node())).containsExactly(pages);
    }

    @ParameterizedTest
    @ValueSource(strings = {EDITED, "cache: off", "cache: on, rewrite: { host: b }"})
    void aRollbackRestoresWhatHasNotBeenRemovedMeanwhile(String keys) throws Exception {
        AdminNode node = inOutage();
        assertThat(node.change("/reload/preview", "{}").toString()).doesNotContain("would lose");
        node.edit(config("n0", keys, ""));
        assertThat(node.change("/reload/preview", "{}").toString())
                .contains("listener web, route *: the cache would lose 4 responses");
        node.change("/reload", "{}");
        assertThat(served(node.node())).isEmpty();
        purge(node, "/b");
        send(node.node(), "POST /succeeds");
        send(node.node(), "POST /d");

        node.change("/rollback", "{}");

        assertThat(served(node.node())).containsExactly("/a", "/d");
    }

    @Test
    void theNextChangeFreesWhatNoRollbackCanRestore() throws Exception {
        AdminNode node = inOutage();
        for (String keys : List.of(EDITED, "cache: off")) {
            assertThat(entries(node.node())).isEqualTo(PAGES.size());
            node.edit(config("n0", keys, ""));
            node.change("/reload", "{}");
        }

        assertThat(entries(node.node())).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {EDITED, "cache: off"})
    @Tag("lab")
    void aRollbackRestoresWhatAnEditForAnUpgradeDropped(String keys) throws Exception {
        try (UpgradedNode upgraded = new UpgradedNode(directory.resolve("n0"), config("n0", CACHED, ""))) {
            Config cached = upgraded.node().inForce().config();
            fillAndFail(upgraded.node());
            upgraded.edit(config("n0", keys, ""));
            upgraded.upgrade();
            assertThat(served(upgraded.node())).isEmpty();
            send(upgraded.node(), "POST /succeeds");
            upgraded.node().reload(cached);

            assertThat(served(upgraded.node())).containsExactly("/a", "/b", "/d");
        }
    }

    @Test
    @Tag("lab")
    void anUpgradeCarriesWhatARollbackNeedsAndWritesNoFile() throws Exception {
        try (UpgradedNode upgraded = new UpgradedNode(directory.resolve("n0"), config("n0", CACHED, ""))) {
            Node first = upgraded.node();
            Config cached = first.inForce().config();
            fillAndFail(first);
            upgraded.upgrade();
            first.stop(Duration.ZERO);
            assertThat(file()).doesNotExist();

            upgraded.part(NodeCache.class).checkpoint();
            upgraded.edit(config("n0", "cache: off", ""));
            upgraded.node()
                    .reload(((ConfigReader.Valid) ConfigReader.readFile(directory.resolve("n0/lb.yaml"))).config());
            upgraded.upgrade();
            send(upgraded.node(), "POST /succeeds");
            upgraded.node().reload(cached);

            assertThat(served(upgraded.node())).containsExactly("/a", "/b", "/d");
        }
    }
}
