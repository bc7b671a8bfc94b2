package io.millrace.proxy.feature.cache;

import static io.millrace.proxy.control.admin.TwoZones.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.cli.Commands;
import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.lab.Browser;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.node.InProcessUpgrade;
import io.millrace.proxy.node.Node;
import io.millrace.proxy.node.UpgradedNode;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.TestTransport;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** The cache as an operator sees it: status, metrics, purges, drills, upgrades and the console. */
@Tag("lab")
class CacheOperationsIT {

    private final AtomicInteger responses = new AtomicInteger();
    private final List<AdminNode> nodes = new ArrayList<>();
    private final StringWriter output = new StringWriter();
    private volatile boolean failing;

    @TempDir
    private Path directory;

    @AutoClose
    private RecordingBackend backend;

    /** Each body is a new number. What is under /old/ has expired on arrival. */
    @BeforeEach
    void startBackend() throws IOException {
        backend = RecordingBackend.start(BackendScript.http(request -> failing
                ? "HTTP/1.1 503 Service Unavailable\r\nContent-Length: 0\r\n\r\n"
                : Answers.ok(
                        Integer.toString(responses.incrementAndGet()),
                        "Cache-Control: max-age=600\r\nAge: "
                                + (request.target().startsWith("/old/") ? 700 : 0) + "\r\n")));
    }

    @AfterEach
    void stopNodes() {
        nodes.forEach(AdminNode::close);
    }

    private String config(String name, String sections) {
        return """
                node: { name: %s, workers: 1, transport: %s, state-dir: state }
                %s
                listeners: [ { name: web, bind: "127.0.0.1:0", protocol: http, pool: app, cache: { stale-if-error: 1h }, access-log: off } ]
                pools: [ { name: app, zones: [ { name: a, endpoints: [ "%s" ] } ] } ]
                """.formatted(name, TestTransport.name(), sections, backend.address());
    }

    private AdminNode start(String name, String sections) throws Exception {
        String text = config(name, "admin: { bind: 127.0.0.1:0 }\n" + sections);
        AdminNode node = AdminNode.start(Files.createDirectories(directory.resolve(name)), text);
        nodes.add(node);
        return node;
    }

    private static String send(Node node, String method, String target) throws IOException {
        try (RawClient client = RawClient.connect(node.addresses("web").get(0))) {
            return client.exchange(method + " " + target + " HTTP/1.1\r\nHost: a\r\n\r\n")
                    .text();
        }
    }

    private static String get(Node node, String target) throws IOException {
        return send(node, "GET", target);
    }

    /** Fetches URLs that are not in the cache, and returns their bodies once they are. */
    private static List<String> store(Node node, String... targets) throws IOException {
        CacheStore store = node.context().part(NodeCache.class).store();
        List<String> bodies = new ArrayList<>();
        for (String target : targets) {
            bodies.add(get(node, target));
            Await.until(
                    target + " is stored",
                    () -> !store.variants("a" + target, 0).isEmpty());
        }
        return bodies;
    }

    private int ctl(AdminNode node, String words) {
        output.getBuffer().setLength(0);
        PrintWriter out = new PrintWriter(output, true);
        String line = "ctl " + words + " --address 127.0.0.1:"
                + node.admin().address().getPort();
        return Commands.execute(out, out, line.split(" "));
    }

    private static String metrics(AdminNode node) throws IOException {
        return node.exchange("GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n").text();
    }

    @Test
    void statusAndMetricsShowWhatTheCacheCarriesWhileARouteHasOne() throws Exception {
        AdminNode node = start("n0", "cache: { size: 4MiB }");
        store(node.node(), "/a", "/old/a");
        get(node.node(), "/a");
        assertThat(node.json("/status").at("/problems/items")).isEmpty();
        failing = true;
        assertThat(get(node.node(), "/old/a")).isEqualTo("2");

        assertThat(ctl(node, "status")).isZero();
        assertThat(output.toString())
                .contains("cache: 2 responses in ", " of 4.0 MiB; served 2 of 4 requests (50 %), 1 stale in place")
                .contains("pool app: the cache serves stale responses in place of errors");
        CacheStore store = node.node().context().part(NodeCache.class).store();
        assertThat(CacheReport.of(store, NanoClock.now() + TimeUnit.SECONDS.toNanos(11))
                        .failingPools())
                .isEmpty();
        assertThat(metrics(node))
                .contains("millrace_cache_requests_total{outcome=\"miss\"} 2", "millrace_cache_entries 2")
                .contains("millrace_cache_pool_served_total{pool=\"app\"} 2")
                .contains("millrace_cache_pool_stale_on_error_total{pool=\"app\"} 1");

        node.edit(config("n0", "admin: { bind: 127.0.0.1:0 }").replace("cache: { stale-if-error: 1h }", "cache: off"));
        node.change("/reload", "{}");
        assertThat(node.json("/status").has("cache")).isFalse();
        assertThat(metrics(node)).doesNotContain("millrace_cache_");
        assertThat(ctl(node, "purge /")).isZero();
        assertThat(output.toString()).contains("warning: no route of this node has a cache");
    }

    @Test
    void aPurgeRemovesItsPrefixAndABadOneNothing() throws Exception {
        AdminNode node = start("n0", "");
        store(node.node(), "/a/1", "/a/2", "/b");

        assertThat(ctl(node, "purge /a/*.css")).isEqualTo(2);
        assertThat(ctl(node, "purge / --scope cluster")).isEqualTo(1);
        for (String body : List.of("", "null", "{}", "{\"prefix\": \"ftp://a/\"}")) {
            assertThat(node.post("/cache/purge", body).status()).as(body).isEqualTo(400);
        }
        assertThat(ctl(node, "purge https://A/a/")).isZero();

        assertThat(output).hasToString("purged a/a/*: removed 2 responses on this node\n");
        assertThat(List.of(get(node.node(), "/a/1"), get(node.node(), "/b"))).containsExactly("4", "3");
    }

    @Test
    void aClusterPurgeReachesPeersAndIsNotRepeatedAfterARestart() throws Exception {
        List<String> peers = List.of("127.0.0.1:" + ReservedPort.next(), "127.0.0.1:" + ReservedPort.next());
        String cluster = "cluster: { bind: %s, peers: " + peers + ", overrides: shared, ready-within: 1s }";
        AdminNode n0 = start("n0", cluster.formatted(peers.get(0)));
        AdminNode n1 = start("n1", cluster.formatted(peers.get(1)));
        awaitValue(n0, "/cluster", "/peers/0/ready", "true");
        store(n0.node(), "/a");
        store(n1.node(), "/a", "/b");

        n0.change("/cache/purge", "{\"prefix\": \"/b\", \"scope\": \"node\"}");
        JsonNode purged = n0.change("/cache/purge", "{\"prefix\": \"/a\"}");

        assertThat(purged.at("/removed").asInt()).isOne();
        assertThat(purged.at("/delivery/confirmed")).hasToString("[\"n0\",\"n1\"]");
        assertThat(store(n1.node(), "/a", "/b")).containsExactly("4", "3");
        assertThat(n1.json("/overrides").at("/overrides")).isEmpty();

        nodes.remove(n0);
        n0.close();
        n0 = start("n0", cluster.formatted(peers.get(0)));
        store(n0.node(), "/a");
        n0.change("/cache/purge", "{\"prefix\": \"/b\"}");
        awaitValue(n1, "/status", "/cache/entries", "1");
        assertThat(List.of(get(n0.node(), "/a"), get(n1.node(), "/a"))).containsExactly("5", "4");
    }

    @Test
    void aPurgeThatStaysOnOneNodeOfAClusterByDefaultWarns() throws Exception {
        String peer = "127.0.0.1:" + ReservedPort.next();
        AdminNode node = start(
                "n0", "cluster: { bind: %s, peers: [ %s ], overrides: local, ready-within: 1s }".formatted(peer, peer));

        assertThat(node.change("/cache/purge", "{\"prefix\": \"/\"}")
                        .at("/warnings/0")
                        .asString())
                .contains("other nodes keep their responses", "--scope cluster");
        for (String scope : List.of("node", "cluster")) {
            JsonNode purged = node.change("/cache/purge", "{\"prefix\": \"/\", \"scope\": \"" + scope + "\"}");
            assertThat(purged.at("/warnings")).as(scope).isEmpty();
        }
    }

    @Test
    void entriesSurviveAnUpgradeUnlessTheyAreRemovedMeanwhile() throws Exception {
        try (UpgradedNode upgraded = new UpgradedNode(directory, config("n0", ""))) {
            Node old = upgraded.node();
            store(old, "/kept", "/posted", "/purged");
            try (InProcessUpgrade failed = upgraded.begin()) {
                failed.fail();
            }
            InProcessUpgrade upgrade = upgraded.begin();
            send(old, "POST", "/posted");
            upgraded.part(NodeCache.class)
                    .purge(UrlPrefix.parse("/purged"), old.decisions().store().automatic(""), null);
            upgraded.finish(upgrade);

            Node next = upgraded.node();
            assertThat(List.of(get(next, "/kept"), get(next, "/posted"), get(next, "/purged")))
                    .containsExactly("1", "5", "6");
        }
    }

    @Test
    void aDrillOfAWholePoolPassesIfTheCacheCarriesIt() throws Exception {
        AdminNode node = start("n0", "");
        store(node.node(), "/a", "/old/a");
        get(node.node(), "/a");
        String plan = "{ fail: [ { zone: a } ], expect: { failed-requests: 0, traffic-moved-within: 1m } }";
        node.change("/drills/start", "{\"plan\": \"" + plan + "\", \"force\": true}");
        for (int i = 0; i < 100; i++) {
            get(node.node(), i < 10 ? "/a" : "/old/a");
        }
        awaitValue(node, "/status", "/drill/progress/cache/served", "100");
        node.change("/drills/stop", "{}");
        awaitValue(node, "/drills/reports", "/reports/0/endReason", "stopped");
        awaitValue(node, "/drills/reports/latest", "/complete", "true");

        JsonNode report = node.json("/drills/reports/latest");
        assertThat(report.at("/requests/cache")).hasToString("{\"served\":100,\"staleOnError\":90}");
        assertThat(report.at("/summary").asString()).as(report.toString()).endsWith("Every expectation held.");
    }

    @Test
    void theConsoleShowsTheCacheCarryingAPool() throws Exception {
        AdminNode node = start("n0", "");
        store(node.node(), "/a", "/old/a");
        failing = true;
        try (Browser browser = Browser.start();
                Background traffic = new Background()) {
            var unused = traffic.start(() -> {
                while (!Thread.currentThread().isInterrupted()) {
                    get(node.node(), "/a");
                    get(node.node(), "/old/a");
                    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
                }
                return null;
            });
            browser.look(1440, 900, "light");
            browser.open("http://127.0.0.1:" + node.admin().address().getPort() + "/");
            browser.await(
                    "/100.% of \\d+ req.*\\d req.s for app.*2 stored/.test(document.getElementById('cache')?.textContent)");
            browser.await("document.getElementById('findings').textContent.includes('stale responses')");
            browser.photograph(Path.of("target", "console", "cache.png"));
        }
    }
}
