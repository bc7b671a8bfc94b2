package io.millrace.proxy.lab.discovery;

import io.millrace.proxy.lab.JsonApi;
import io.millrace.proxy.lab.MillraceProgram;
import io.millrace.proxy.lab.Poll;
import io.millrace.proxy.testing.TestTransport;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import tools.jackson.databind.JsonNode;

/** A Millrace process whose pool {@code shop} discovers its endpoints, and what its admin API reports of them. */
final class DiscoveringNode implements AutoCloseable {
    private static final String CONFIG = """
            node: { workers: 1, transport: %s, state-dir: state, shutdown-grace: 0s }
            admin: { bind: "127.0.0.1:%d" }
            dns: { servers: [ "127.0.0.1:53" ], search: [] }
            listeners: [ { name: web, bind: "127.0.0.1:0", protocol: http, pool: shop } ]
            pools:
              - name: shop
                discovery: { %s, stale-after: 3s }
                health-check: { type: http, path: /health, interval: 200ms, timeout: 30s }
                failover: { hold-down: 1s, ramp-step: 50%%, ramp-interval: 100ms, slow-start: 500ms }
                %s
            """;

    private final MillraceProgram program;
    private final JsonApi admin;

    /** @param poolKeys one further line of the pool */
    DiscoveringNode(Path directory, int adminPort, String source, String poolKeys) throws IOException {
        program = new MillraceProgram(
                Files.createDirectories(directory).resolve("millrace.yaml"),
                CONFIG.formatted(TestTransport.name(), adminPort, source, poolKeys));
        admin = new JsonApi("http://127.0.0.1:" + adminPort, null);
        admin.awaitOk("/ready", program.process());
    }

    InetSocketAddress web() {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), program.port());
    }

    /** The endpoints of the pool, by address. */
    Map<String, JsonNode> endpoints() {
        Map<String, JsonNode> all = new TreeMap<>();
        for (JsonNode zone : admin.get("/pools/shop").get("zones")) {
            zone.get("endpoints").forEach(each -> all.put(each.get("name").asString(), each));
        }
        return all;
    }

    void awaitEndpoints(String what, Predicate<Map<String, JsonNode>> fit) {
        Poll.until(() -> what + " in " + endpoints() + log(), () -> fit.test(endpoints()));
    }

    /** Waits until the first tier, or else the second one, gets all new requests. */
    void awaitTier(int tier) {
        Poll.until(
                () -> "all traffic on tier " + tier + " of " + admin.get("/pools/shop") + log(),
                () -> admin.get("/pools/shop")
                        .get("tiers")
                        .valueStream()
                        .anyMatch(each -> each.get("tier").asInt() == tier
                                && each.get("share").asInt() == 100));
    }

    /** Waits until the status, the problems, the metric and the last event of discovery all report this. */
    void awaitStale(boolean stale) {
        Poll.until(() -> "stale: " + stale + " in " + admin.get("/status") + log(), () -> {
            JsonNode status = admin.get("/status");
            JsonNode pool = status.at("/discovery/pools/0");
            String events = admin.get("/events").toString();
            return pool.get("stale").asBoolean() == stale
                    && pool.get("state").asString().equals(stale ? "failing" : "ok")
                    && status.get("problems").toString().contains("discovery") == stale
                    && events.contains("DISCOVERY_STALE")
                    && (events.lastIndexOf("DISCOVERY_STALE") > events.lastIndexOf("DISCOVERY_BACK")) == stale
                    && admin.call("GET", "/metrics", "")
                            .contains("millrace_discovery_stale{pool=\"shop\"} " + (stale ? 1 : 0));
        });
    }

    private String log() {
        return "\n" + String.join("\n", program.process().lines());
    }

    @Override
    public void close() {
        program.close();
    }
}
