package io.millrace.proxy.feature.capacity;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.backend.overload.LearnedLimit;
import io.millrace.proxy.backend.overload.LimitState;
import io.millrace.proxy.backend.overload.Permit;
import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.node.Node;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.udp.GtmSetup;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.AbstractMap;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** The capacity check of running nodes, through the admin API. */
@ExtendWith(CleanState.class)
@ExpectedLog({"POOL_EMPTY", "FAILOVER", "CAPACITY_SHORT"})
@Tag("lab")
class CapacityIT {
    private static final String ADMIN = "admin: { bind: 127.0.0.1:0 }\n";
    private static final String REGIONS = GtmSetup.twoRegions()
            .replace("default: [ west ]", "default: [ west ], backup: [ east ]")
            .replace("[ 192.0.2.1 ]", "[ 192.0.2.1 ], capacity: 1000")
            .replace("[ 198.51.100.1 ]", "[ 198.51.100.1 ], capacity: 500, demand: 100");

    @TempDir
    private Path directory;

    private AdminNode start(String name, String text) throws Exception {
        return AdminNode.start(Files.createDirectories(directory.resolve(name)), text);
    }

    /** Zone b is too small for any traffic. */
    private static String balancer(RecordingBackend backend) {
        return ADMIN + """
                listeners: [ { name: web, bind: 127.0.0.1:0, protocol: http, pool: web } ]
                pools:
                  - name: web
                    zones:
                      - { name: a, capacity: 1M, endpoints: [ "%s" ] }
                      - { name: b, role: backup, endpoints: [ { address: 127.0.0.1:9, capacity: 1/h } ] }
                """.formatted(backend.address());
    }

    private static void send(AdminNode node) {
        try (RawClient client = RawClient.connect(node.node().addresses("web").get(0))) {
            for (int i = 0; i < 20; i++) {
                assertThat(client.exchange("GET / HTTP/1.1\r\nHost: a\r\n\r\n").status())
                        .isEqualTo(200);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void await(AdminNode node, String path, Predicate<JsonNode> condition) {
        Await.until(
                Duration.ofSeconds(60),
                () -> path + " to change: " + read(node, path),
                () -> condition.test(read(node, path)));
    }

    /** A load sample is replaced after a second, so the traffic must last until {@code observer} has shown one. */
    private static void awaitUnderLoad(AdminNode busy, AdminNode observer, String pointer) {
        await(observer, "/capacity", check -> {
            send(busy);
            return check.at(pointer).asDouble() > 0;
        });
    }

    private static JsonNode read(AdminNode node, String path) {
        try {
            return node.json(path);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    @Tag("overload")
    void aClusterAddsUpWhatItsNodesHaveLearned() throws Exception {
        int[] ports = {ReservedPort.next(), ReservedPort.next()};
        String text = """
                node: { name: n%d, workers: 1 }
                admin: { bind: 127.0.0.1:0 }
                cluster: { bind: 127.0.0.1:%d, peers: [ 127.0.0.1:%d ], ready-within: 1s }
                listeners: [ { name: web, bind: 127.0.0.1:0, protocol: http, pool: web } ]
                pools: [ { name: web, overload: on, endpoints: [ 127.0.0.1:9 ] } ]
                """;
        try (AdminNode one = start("n0", text.formatted(0, ports[0], ports[1]));
                AdminNode two = start("n1", text.formatted(1, ports[1], ports[0]))) {
            await(one, "/capacity", check -> {
                saturate(one.node(), 40);
                saturate(two.node(), 10);
                return check.at("/pools/0/zones/0/capacity/requests").asDouble() == 50;
            });
            await(one, "/status", status -> status.has("capacity"));
        }
    }

    /** Tells the limit of four seconds, up to now, in which its endpoint was full. */
    static void saturate(Node node, int perSecond) {
        LearnedLimit limit =
                node.context().active().pools().get(0).endpoints().get(0).learnedLimit();
        long stepNanos = 1_000_000_000L / perSecond;
        long nowNanos = NanoClock.now() - 4L * perSecond * stepNanos;
        limit.restore(new LimitState(true, 1, stepNanos, 0), nowNanos);
        ArrayDeque<Map.Entry<Permit, Long>> queue = new ArrayDeque<>();
        for (int i = 0; i < 4 * perSecond; i++) {
            while (limit.hasRoom(1, false, 0, nowNanos)) {
                queue.add(new AbstractMap.SimpleEntry<>(limit.issue(1, nowNanos), nowNanos));
            }
            nowNanos += stepNanos;
            Map.Entry<Permit, Long> oldest = queue.remove();
            limit.onResponse(oldest.getKey(), 1, nowNanos - oldest.getValue(), true, nowNanos);
        }
    }

    @Test
    void takingAnAddressPoolOutWarnsOfTheOverload() throws Exception {
        try (AdminNode node = start("dns", ADMIN + REGIONS.replace("capacity: 1000", "capacity: 1000, demand: 600"))) {
            assertThat(node.json("/status").at("/capacity/findings").toString())
                    .contains("without address pool east, address pool west would be overloaded: 700 requests/s");
            assertThat(node.get("/metrics").text())
                    .contains(
                            "millrace_capacity_carried{loss=\"address pool east\"} 0",
                            "millrace_capacity_carried{loss=\"address pool west\"} 1");

            assertThat(node.change("/gtm/pools/east", "{\"state\": \"offline\"}")
                            .at("/warnings/0")
                            .asString())
                    .contains("address pool west would be overloaded: 700 requests/s against a capacity of 500");
            assertThat(node.change("/gtm/pools/east", "{\"state\": \"auto\"}").has("warnings"))
                    .isFalse();
        }
    }

    @Test
    void refusesBadDemandReports() throws Exception {
        try (AdminNode node = start("dns", ADMIN + REGIONS)) {
            assertThat(node.post("/gtm/pools/north/demand", "{\"requests\": 1}").status())
                    .isEqualTo(404);
            for (String body : new String[] {
                "{}", "null", "{\"requests\": -1}", "{\"requests\": 1e999}", "{\"requests\": 1, \"balancer\": \"\"}"
            }) {
                assertThat(node.post("/gtm/pools/east/demand", body).status())
                        .as(body)
                        .isEqualTo(400);
            }
        }
    }

    @Test
    void trafficRaisesTheAlarmAndItsPeakOutlivesAReloadAndARestart() throws Exception {
        try (RecordingBackend backend = RecordingBackend.start(BackendScript.ok("hello"))) {
            String text = "node: { name: test, workers: 1, state-dir: state }\n" + balancer(backend);
            try (AdminNode node = start("lb", text)) {
                assertThat(node.json("/capacity").path("carried").asString()).isEqualTo("unknown");
                send(node);
                await(node, "/events", events -> events.toString().contains("CAPACITY_SHORT"));
                assertThat(node.change("/zones/a", "{\"state\": \"draining\"}")
                                .at("/warnings/0")
                                .asString())
                        .contains("zone b of pool web would be overloaded");
                node.change("/zones/a", "{\"state\": \"ready\"}");

                node.edit(text.replace("1/h", "1M"));
                node.change("/reload", "{}");
                await(node, "/events", events -> events.toString().contains("CAPACITY_RESTORED"));
                assertThat(node.json("/capacity").path("carried").asString()).isEqualTo("yes");
            }
            try (AdminNode node = start("lb", text)) {
                assertThat(node.json("/capacity").path("carried").asString()).isEqualTo("no");
                assertThat(node.change("/capacity/reset", "{}").path("carried").asString())
                        .isEqualTo("unknown");
            }
        }
    }

    @Test
    void demandReachesTheClusterAndATrafficManagerOutsideIt() throws Exception {
        int[] ports = {ReservedPort.next(), ReservedPort.next()};
        String cluster =
                "node: { name: n%d, workers: 1 }\ncluster: { bind: 127.0.0.1:%d, peers: [ 127.0.0.1:%d ], ready-within: 1s }\n";
        // The load is not paced, so each region must be able to carry any rate that the test reaches.
        String regions = REGIONS.replaceAll("capacity: \\d+", "capacity: 1M");
        try (RecordingBackend backend = RecordingBackend.start(BackendScript.ok("hello"));
                AdminNode dns = start("dns", ADMIN + regions);
                AdminNode idle = start("n0", cluster.formatted(0, ports[0], ports[1]) + balancer(backend));
                AdminNode busy = start(
                        "n1",
                        cluster.formatted(1, ports[1], ports[0]) + balancer(backend)
                                + "demand-report: { address-pool: east, to: 'http://127.0.0.1:"
                                + dns.admin().address().getPort() + "' }")) {
            assertThat(dns.json("/capacity").path("carried").asString()).isEqualTo("unknown");
            awaitUnderLoad(busy, idle, "/pools/0/demand/requests");
            awaitUnderLoad(busy, dns, "/addressPools/1/loadNow/requests");
            assertThat(dns.json("/capacity").path("carried").asString()).isEqualTo("yes");
        }
    }
}
