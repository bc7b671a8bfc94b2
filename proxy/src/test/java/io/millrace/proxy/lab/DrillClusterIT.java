package io.millrace.proxy.lab;

import static io.millrace.proxy.testing.udp.GtmSetup.EAST;
import static io.millrace.proxy.testing.udp.GtmSetup.WEST;
import static io.millrace.proxy.testing.udp.GtmSetup.WWW;
import static java.net.InetAddress.getLoopbackAddress;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.cli.demo.FreePorts;
import io.millrace.proxy.lab.LoggingClient.Entry;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.WireResponse;
import io.millrace.proxy.testing.udp.DnsClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** Holds the report of a drill on three Millrace processes to the logs of clients that know nothing of it. */
@Tag("drills")
class DrillClusterIT {

    private static final int NODES = 3;

    /** How far the report may differ from the logs if no client saw a stall. */
    private static final long TOLERANCE_MILLIS = 250;

    /** A node also reports late if only its sampling thread stalls, which no client sees. */
    private static final long LATE_MILLIS = 3_000;

    private static final Duration PATIENCE = Duration.ofSeconds(90);
    private static final Duration REQUEST_INTERVAL = Duration.ofMillis(10);
    private static final Duration QUERY_INTERVAL = Duration.ofMillis(20);

    /** About five seconds of load, the time from which the report takes its baseline. */
    private static final int BASELINE_REQUESTS = 1_500;

    /* Depth probe: the switch takes longer than the tolerance, so a report of zeros cannot pass. */
    private static final String PLAN = """
            name: lose-a-and-east
            fail: [ { zone: a }, { address-pool: east } ]
            depth: probe
            duration: 8s
            abort: { error-rate: 2%, window: 5s }
            expect: { traffic-moved-within: 18s, failed-requests: 0 }
            """;

    private static final String NODE = """
            node: { name: n%d, workers: 1, state-dir: n%1$d-state }
            admin: { bind: "127.0.0.1:%d" }
            listeners: [ { name: web, bind: "127.0.0.1:%d", protocol: http, pool: shop } ]
            cluster: { bind: "127.0.0.1:%d", peers: [ "127.0.0.1:%d" ], detection: wide }
            pools:
              - name: shop
                health-check: { type: http, interval: 500ms, fast-interval: 500ms, timeout: 20s, rise: 1, fall: 3 }
                failover: { hold-down: 1s, ramp-step: 100%%, slow-start: 0s }
                zones:
                  - { name: a, capacity: 5000/s, endpoints: [ "%s" ] }
                  - { name: b, role: backup, capacity: 5000/s, endpoints: [ "%s" ] }
            gtm:
              bind: "127.0.0.2:%3$d"
              domains: [ { name: gtm.example, name-servers: [ ns1.example.com ] } ]
              address-pools:
                - name: east
                  addresses: [ 192.0.2.1 ]
                  health-check: { type: http, address: 127.0.0.1, port: %8$d, interval: 1s, timeout: 20s, rise: 1, fall: 2 }
                - { name: west, addresses: [ 198.51.100.1 ] }
              services:
                - { name: www.gtm.example, ttl: 10s, policies: [ { default: east, backup: west, hold-down: 1s } ] }
            """;

    @TempDir
    private Path directory;

    private final Deque<AutoCloseable> resources = new ArrayDeque<>();
    private int firstPort;
    private long toleranceMillis;

    @AfterEach
    void closeAll() throws Exception {
        for (AutoCloseable resource : resources) {
            resource.close();
        }
    }

    @Test
    void theReportAgreesWithTheClientsLogs() throws Exception {
        startCluster();
        LoggingClient http = new LoggingClient();
        LoggingClient dns = new LoggingClient();
        startLoad(http, dns);
        Poll.until(() -> "a baseline", () -> http.count() > BASELINE_REQUESTS);

        Path plan = Files.writeString(directory.resolve("plan.yaml"), PLAN);
        ChildProcess run = millrace("drill", "run", plan.toString(), "--address", "http://127.0.0.1:" + admin(0));
        assertThat(run.awaitExit(PATIENCE.toSeconds())).as("%s", run.lines()).isZero();
        Poll.until(
                () -> "the return in " + report(),
                () -> !report().path("returning").asBoolean());
        JsonNode report = report();
        List<Entry> requests = http.entries();
        List<Entry> queries = dns.entries();

        assertThat(requests).extracting(Entry::servedBy).containsOnly("a", "b");
        assertThat(queries).extracting(Entry::servedBy).containsOnly(EAST, WEST);
        assertThat(report.at("/nodes").findValuesAsString("state")).containsExactly("complete", "complete", "complete");
        long started = Instant.parse(report.get("startedAt").asString()).toEpochMilli();
        long ended = Instant.parse(report.get("endedAt").asString()).toEpochMilli();
        toleranceMillis = TOLERANCE_MILLIS + 2 * Math.max(longestGap(requests, started), longestGap(queries, started));
        assertCounts(report, requests, queries, started, ended);
        // A request that is sent just before the end may be routed after it.
        long surelyBefore = ended - toleranceMillis;
        assertSwitch(
                report, between(requests, started, surelyBefore), between(queries, started, surelyBefore), started);
        assertReturn(report, requests, queries, ended);
    }

    /** The longest time that a client sent nothing, which shows a stall of its node or of this JVM. */
    private static long longestGap(List<Entry> log, long started) {
        long longest = 0;
        for (int node = 0; node < NODES; node++) {
            List<Entry> own = through(log, node);
            for (int i = 1; i < own.size(); i++) {
                if (own.get(i).sentMillis() >= started) {
                    longest = Math.max(
                            longest, own.get(i).sentMillis() - own.get(i - 1).sentMillis());
                }
            }
        }
        return longest;
    }

    private void assertCounts(JsonNode report, List<Entry> requests, List<Entry> queries, long started, long ended) {
        assertThat(report.at("/requests/failed").asLong(-1)).isZero();
        assertThat(report.at("/requests/retried").asLong(-1)).isZero();
        assertCount(report, "/requests/total", requests, started, ended);
        assertCount(report, "/requests/dnsQueries", queries, started, ended);
        assertThat(report.at("/zones").findValuesAsString("zone")).containsExactly("a", "b");
        assertCount(report, "/zones/0/requests", servedBy(requests, "a"), started, ended);
        assertCount(report, "/zones/1/requests", servedBy(requests, "b"), started, ended);
    }

    /** The nodes switch one by one, each with a third of the traffic: 50 % has moved with the second, 90 % with the third. */
    private void assertSwitch(JsonNode report, List<Entry> requests, List<Entry> queries, long started) {
        List<Long> switches = IntStream.range(0, NODES)
                .mapToObj(node -> last(servedBy(through(requests, node), "a")) - started)
                .sorted()
                .toList();
        assertTime(report, "/times/move50Millis", switches.get(1));
        assertTime(report, "/times/move90Millis", switches.get(2));
        long dnsSwitch = last(servedBy(queries, EAST)) - started;
        assertTime(report, "/dns/0/changeMillis", dnsSwitch);
        assertTime(report, "/times/detectMillis", Math.max(switches.get(2), dnsSwitch));
        assertThat(report.at("/dns/0/ttlSeconds").asInt()).isEqualTo(10);
    }

    /** Traffic may return so fast that the backup serves nothing after the end. */
    private void assertReturn(JsonNode report, List<Entry> requests, List<Entry> queries, long ended) {
        assertTime(report, "/times/returnMillis", loggedReturnMillis(requests, "b", ended));
        assertTime(report, "/dns/0/returnMillis", loggedReturnMillis(queries, WEST, ended));
    }

    /** The time from the end to the backup's last response. The backup must have served until about the end. */
    private long loggedReturnMillis(List<Entry> log, String backup, long ended) {
        return Math.max(0, last(servedBy(between(log, ended - toleranceMillis, Long.MAX_VALUE), backup)) - ended);
    }

    /** Requests within the tolerance of the start or the end may count or not. */
    private void assertCount(JsonNode report, String pointer, List<Entry> log, long started, long ended) {
        System.out.println(pointer + ": report " + report.at(pointer) + ", client "
                + between(log, started, ended).size());
        assertThat(report.at(pointer).asInt())
                .as(pointer)
                .isPositive()
                .isBetween(
                        between(log, started + toleranceMillis, ended - toleranceMillis)
                                .size(),
                        between(log, started - toleranceMillis, ended + toleranceMillis)
                                .size());
    }

    private void assertTime(JsonNode report, String pointer, long loggedMillis) {
        System.out.println(pointer + ": report " + report.at(pointer) + ", client " + loggedMillis);
        assertThat(report.at(pointer).isNumber()).as(pointer).isTrue();
        assertThat(report.at(pointer).asLong())
                .as(pointer)
                .isBetween(loggedMillis - toleranceMillis, loggedMillis + toleranceMillis + LATE_MILLIS);
    }

    private static List<Entry> between(List<Entry> log, long fromMillis, long toMillis) {
        return log.stream()
                .filter(entry -> entry.sentMillis() >= fromMillis && entry.sentMillis() < toMillis)
                .toList();
    }

    private static List<Entry> servedBy(List<Entry> log, String server) {
        return log.stream().filter(entry -> entry.servedBy().equals(server)).toList();
    }

    private static List<Entry> through(List<Entry> log, int node) {
        return log.stream().filter(entry -> entry.node() == node).toList();
    }

    private static long last(List<Entry> log) {
        assertThat(log).isNotEmpty();
        return log.get(log.size() - 1).sentMillis();
    }

    private void startCluster() throws IOException {
        RecordingBackend a = keep(RecordingBackend.start(BackendScript.ok("a")));
        RecordingBackend b = keep(RecordingBackend.start(BackendScript.ok("b")));
        RecordingBackend east = keep(RecordingBackend.start(BackendScript.ok("east")));
        firstPort = FreePorts.forDemo().firstServer();
        List<ChildProcess> nodes = new ArrayList<>();
        for (int node = 0; node < NODES; node++) {
            String text = NODE.formatted(
                    node, admin(node), web(node), gossip(node), gossip(0), a.address(), b.address(), east.port());
            nodes.add(millrace(
                    "run",
                    Files.writeString(directory.resolve("n" + node + ".yaml"), text)
                            .toString()));
        }
        for (int node = 0; node < NODES; node++) {
            ChildProcess process = nodes.get(node);
            int index = node;
            Poll.until(() -> "a start: " + process.lines(), () -> process.count("listener web") > 0);
            Poll.until(() -> "a whole cluster: " + process.lines(), () -> isReady(get(index, "/status")));
        }
    }

    private static boolean isReady(JsonNode status) {
        return status.at("/cluster/peers").size() == NODES - 1
                && status.at("/pools/0/zones/0/endpoints/0/share").asInt() == 100
                && status.at("/pools/0/zones/1/endpoints/0/health").asString().equals("up");
    }

    private void startLoad(LoggingClient http, LoggingClient dns) throws IOException {
        for (int node = 0; node < NODES; node++) {
            RawClient connection = keep(RawClient.connect(new InetSocketAddress(getLoopbackAddress(), web(node))));
            DnsClient resolver = new DnsClient(new InetSocketAddress("127.0.0.2", web(node)));
            Poll.until(() -> "a first DNS answer", () -> !resolver.resolve(WWW).isEmpty());
            http.repeat(node, REQUEST_INTERVAL, () -> {
                WireResponse response = connection.exchange("GET / HTTP/1.1\r\nHost: shop\r\n\r\n");
                return response.status() == 200 ? response.text() : "status " + response.status();
            });
            dns.repeat(node, QUERY_INTERVAL, () -> String.join(" ", resolver.resolve(WWW)));
        }
        keep(http);
        keep(dns);
    }

    private JsonNode report() {
        return get(0, "/drills/reports/latest");
    }

    private JsonNode get(int node, String path) {
        try (RawClient client = RawClient.connect(new InetSocketAddress(getLoopbackAddress(), admin(node)))) {
            WireResponse response = client.exchange("GET " + path + " HTTP/1.1\r\nHost: localhost\r\n\r\n");
            return new ObjectMapper().readTree(response.body());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private ChildProcess millrace(String... arguments) throws IOException {
        return keep(CommandProcess.start(arguments));
    }

    private <T extends AutoCloseable> T keep(T resource) {
        resources.push(resource);
        return resource;
    }

    private int admin(int node) {
        return firstPort + node;
    }

    /** HTTP; DNS has the same number on another address. */
    private int web(int node) {
        return firstPort + NODES + node;
    }

    private int gossip(int node) {
        return firstPort + 2 * NODES + node;
    }
}
