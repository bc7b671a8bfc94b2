package io.millrace.proxy.compat;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.backend.overload.LimitState;
import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.udp.DnsClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** Operates a {@link StatefulNode} through its admin API until it has every kind of data, and keeps its files. */
final class StoredDataRecorder {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final String HELD_SERVICE = "/gtm/explain?name=held.gtm.example&from=203.0.113.1";

    private static final String INSTANCES = """
            [ { "Service": { "Address": "192.0.2.51", "Port": 80, "Meta": { "zone": "north" }, "Weights": { "Passing": 5 } } },
              { "Service": { "Address": "2001:db8::52", "Port": 81 } },
              { "Service": { "Address": "192.0.2.53", "Port": 82 },
                "Checks": [ { "CheckID": "_service_maintenance:pay", "Status": "critical" } ] } ]
            """;

    private static final String JWKS = """
            { "keys": [ { "kty": "OKP", "crv": "Ed25519", "kid": "first", "x": "QnesGxTYPv6RPZzGG_K_SDT0XwK_8FxdLPq37N9KNZc" } ] }
            """;

    private final AdminNode node;

    private StoredDataRecorder(AdminNode node) {
        this.node = node;
    }

    /** Runs the node in {@code scratch}, and writes to {@code stored}, which must have a plan and no state yet. */
    static void record(Path scratch, Path stored) throws Exception {
        String plan = Files.readString(stored.resolve("plan.yaml"));
        JsonNode report;
        try (RecordingBackend east = RecordingBackend.start(BackendScript.ok("east"));
                RecordingBackend west = RecordingBackend.start(BackendScript.ok("west"));
                RecordingBackend services = RecordingBackend.start(BackendScript.http(
                        request -> Answers.ok(request.target().equals("/jwks") ? JWKS : INSTANCES)));
                AdminNode node = StatefulNode.start(scratch, east.address(), west.address(), services.address())) {
            StoredDataRecorder recorder = new StoredDataRecorder(node);
            recorder.changeDiscoveryAndReturn(Files.readString(scratch.resolve("lb.yaml")));
            recorder.reloadClusterAndRollBack();
            recorder.purge();
            recorder.reportDemand();
            report = recorder.runDrill(plan);
            recorder.holdPool();
            recorder.holdDnsPolicy();
            recorder.setOverrides();
            recorder.startHold();
            recorder.useRateLimits();
            recorder.setLearnedLimit();
            UpgradeMessages.record(node, stored.resolve("upgrade"));
            Files.writeString(stored.resolve("services.txt"), "http://" + services.address() + "\n");
        }
        Files.delete(scratch.resolve(StatefulNode.STATE).resolve("lock"));
        Baselines.copy(scratch.resolve(StatefulNode.STATE), stored.resolve(StatefulNode.STATE));
        Files.writeString(stored.resolve("report-response.json"), report + "\n");
    }

    /** Leaves a replaced set of endpoints for each tag. */
    private void changeDiscoveryAndReturn(String configuration) throws IOException {
        for (String tag : List.of("v1", "v2")) {
            Await.until(
                    "the endpoints are discovered",
                    () -> get("/pools/pay").toString().contains("192.0.2.51"));
            node.edit(configuration.replace("tag: v2", "tag: " + tag));
            post("/reload", Map.of());
        }
    }

    private void useRateLimits() throws IOException {
        try (RawClient client =
                RawClient.connect(node.node().addresses("limited").get(0))) {
            assertThat(client.exchange("GET / HTTP/1.1\r\nHost: shop.example\r\nX-Key: a\r\n\r\n")
                            .status())
                    .isEqualTo(200);
        }
    }

    /** The admin API cannot set one, and a real overload would give other values on each machine. */
    private void setLearnedLimit() {
        node.node().inForce().pools().stream()
                .filter(pool -> pool.name().equals("learned"))
                .forEach(pool -> pool.endpoints()
                        .get(0)
                        .learnedLimit()
                        .restore(new LimitState(true, 6, 100_000_000, 39.5), NanoClock.now()));
    }

    private void reloadClusterAndRollBack() throws IOException {
        post("/reload", Map.of("scope", "cluster"));
        await("/reload/status", "/cluster/state", "kept");
        post("/rollback", Map.of("scope", "cluster", "reason", "wrong file"));
        await("/reload/status", "/cluster/state", "undone");
    }

    private void purge() throws IOException {
        post("/cache/purge", Map.of("prefix", "https://shop.example/news/", "scope", "cluster"));
    }

    private void reportDemand() throws IOException {
        post("/gtm/pools/busy/demand", Map.of("requests", 1200, "connections", 340, "bandwidth", 56_000_000));
    }

    /** Runs the plan under traffic, and returns its report as the admin API serves it. */
    private JsonNode runDrill(String plan) throws IOException {
        // The report compares the drill with the seconds before it.
        long beganNanos = System.nanoTime();
        sendTrafficUntil(
                () -> System.nanoTime() - beganNanos > Duration.ofSeconds(4).toNanos());
        post("/drills/start", Map.of("plan", plan, "reason", "quarterly drill"));
        sendTrafficUntil(() -> !get("/drills/reports").path("reports").isEmpty());
        sendTrafficUntil(() -> {
            JsonNode report = get("/drills/reports/latest");
            return report.path("complete").asBoolean()
                    && !report.path("returning").asBoolean();
        });
        return get("/drills/reports/latest");
    }

    private void sendTrafficUntil(BooleanSupplier done) {
        InetSocketAddress web = socketAddress(get("/status").at("/listeners/0/addresses/0"));
        DnsClient dns = new DnsClient(socketAddress(get("/gtm").at("/addresses/0")));
        Await.until(PATIENCE, () -> "the drill makes progress", () -> {
            try (RawClient client = RawClient.connect(web)) {
                assertThat(client.exchange("GET / HTTP/1.1\r\nHost: shop.example\r\n\r\n")
                                .status())
                        .isEqualTo(200);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            assertThat(dns.resolve("drilled.gtm.example")).hasSize(1);
            return done.getAsBoolean();
        });
    }

    private static InetSocketAddress socketAddress(JsonNode hostAndPort) {
        String[] parts = hostAndPort.asString().split(":", 2);
        return new InetSocketAddress(parts[0], Integer.parseInt(parts[1]));
    }

    /** Fails over twice with a failback in between, which leaves a record of each. */
    private void holdPool() throws IOException {
        failPoolOver();
        post("/pools/held/failback", Map.of());
        await("/pools/held", "/zones/0/endpoints/0/share", "100.0");
        failPoolOver();
    }

    private void failPoolOver() throws IOException {
        post("/pools/held/zones/main", Map.of("state", "maintenance"));
        await("/overrides", "/holds/0/pool", "held");
        post("/pools/held/zones/main", Map.of("state", "ready"));
        await("/pools/held", "/mayFailBack", "true");
    }

    private void holdDnsPolicy() throws IOException {
        failDnsPolicyOver();
        post("/gtm/services/held.gtm.example/failback", Map.of());
        await(HELD_SERVICE, "/state", "normal");
        failDnsPolicyOver();
    }

    private void failDnsPolicyOver() throws IOException {
        post("/gtm/pools/main", Map.of("state", "offline"));
        await(HELD_SERVICE, "/state", "failover");
        post("/gtm/pools/main", Map.of("state", "auto"));
        await(HELD_SERVICE, "/state", "held");
    }

    private void setOverrides() throws IOException {
        post("/zones/c", Map.of("state", "maintenance", "reason", "power work"));
        post("/pools/app/zones/b", Map.of("state", "draining", "reason", "new kernel"));
        post("/pools/app/endpoints/192.0.2.6:80", Map.of("state", "ready", "reason", "done first"));
        post("/pools/app/endpoints/192.0.2.1:80", Map.of("state", "maintenance", "reason", "disk", "scope", "node"));
        post("/pools/app/endpoints/192.0.2.2:80", Map.of("weight", 7, "reason", "canary"));
        post("/pools/app/endpoints/192.0.2.3:80", Map.of("state", "draining"));
        post("/pools/app/endpoints/192.0.2.3:80/restore", Map.of());
        post("/pools/app/endpoints/192.0.2.4:80", Map.of("state", "draining", "expires", "1s"));
        await("/pools/app/endpoints/192.0.2.4:80", "/state", "ready");
        post("/links/line-3", Map.of("state", "draining", "reason", "new router"));
        post("/gtm/pools/pair/addresses/198.51.100.4", Map.of("state", "offline", "reason", "moved"));
        post("/gtm/addresses/198.51.100.5", Map.of("state", "online", "reason", "bad check", "scope", "node"));
        post("/gtm/pools/spare", Map.of("state", "online", "reason", "last resort"));
        post("/gtm/services/pinned.gtm.example", Map.of("state", "backup", "policy", "all", "reason", "migration"));
        post("/gtm/services/pair.gtm.example", Map.of("state", "default", "reason", "no backup"));
    }

    /** Unlike that of a timed drill, the lease of a hold does not expire. */
    private void startHold() throws IOException {
        String targets = StatefulNode.FLEET.stream()
                .map(endpoint -> "{ pool: batch, endpoint: '" + endpoint + "' }")
                .collect(Collectors.joining(", "));
        String plan = "{ name: evacuate, fail: [ " + targets + " ] }";
        post("/drills/start", Map.of("plan", plan, "hold", true, "force", true, "reason", "flood warning"));
        await("/drills/reports", "/reports/0/name", "evacuate");
    }

    private void post(String path, Map<String, Object> body) throws IOException {
        node.change(path, JSON.writeValueAsString(body));
    }

    private JsonNode get(String path) {
        try {
            return node.json(path);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void await(String path, String pointer, String value) {
        Await.until(
                PATIENCE,
                () -> pointer + " is " + value + " in " + get(path),
                () -> get(path).at(pointer).asString().equals(value));
    }
}
