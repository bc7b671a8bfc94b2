package io.millrace.proxy.cli;

import static io.millrace.proxy.cli.ReloadRig.ctl;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.control.decision.NodeCondition;
import io.millrace.proxy.control.decision.NodeDrains;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.TestTransport;
import io.millrace.proxy.traffic.client.ConnectionFilter;
import io.millrace.proxy.traffic.client.Disconnectable;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** {@code ctl drain node:NAME} on two nodes. The benchmarks' {@code VrrpDrainIT} adds Keepalived. */
@Tag("cluster")
class DrainNodeIT {

    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";

    /** Both nodes hold 127.0.0.1 while they are ready. */
    private static final String BGP = """
            ha: { addresses: [ 127.0.0.1 ], bgp: { local-as: 1, neighbors: [ { address: 192.0.2.1, as: 2 } ] } }
            """;

    @TempDir
    private Path directory;

    private final Map<Integer, AdminNode> nodes = new TreeMap<>();
    private List<String> peers;
    private RecordingBackend backend;

    @BeforeEach
    void startBackend() throws IOException {
        peers = List.of("127.0.0.1:" + ReservedPort.next(), "127.0.0.1:" + ReservedPort.next());
        backend = RecordingBackend.start(BackendScript.ok("ok"));
    }

    @AfterEach
    void stop() throws Exception {
        nodes.values().forEach(AdminNode::close);
        backend.close();
    }

    private void start(int number, String more) throws Exception {
        String text = """
                node: { name: lb-%d, workers: 1, transport: %s, state-dir: state, shutdown-grace: 1s }
                admin: { bind: 127.0.0.1:%d }
                cluster: { bind: %s, peers: %s, overrides: local, ready-within: 1s }
                listeners:
                  - { name: web, bind: 127.0.0.2:0, protocol: http, pool: app, access-log: off }
                  - { name: raw, bind: 0.0.0.0:0, protocol: tcp, pool: app, access-log: off }
                pools: [ { name: app, endpoints: [ "%s" ] } ]
                """.formatted(
                number, TestTransport.name(), ReservedPort.next(), peers.get(number - 1), peers, backend.address());
        nodes.put(number, AdminNode.start(Files.createDirectories(directory.resolve("lb" + number)), text + more));
    }

    private void startBoth(String more) throws Exception {
        start(1, more);
        start(2, more);
        Await.until(
                "the nodes see each other ready",
                () -> nodes.values().stream()
                        .allMatch(node -> node.node().decisions().peers().current().values().stream()
                                .anyMatch(peer -> peer.ready())));
    }

    private AdminNode lb(int number) {
        return nodes.get(number);
    }

    private JsonNode json(int number, String path) {
        try {
            return lb(number).json(path);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private boolean isReady(int number) {
        return json(number, "/status").at("/node/readiness/ready").asBoolean();
    }

    private RawClient relay(String host) throws IOException {
        int port = lb(1).node().addresses("raw").getFirst().getPort();
        RawClient client = RawClient.connect(new InetSocketAddress(host, port));
        assertThat(client.exchange(GET).text()).isEqualTo("ok");
        return client;
    }

    private boolean closesAfterARequest() throws IOException {
        try (RawClient client = RawClient.connect(lb(1).node().addresses("web").getFirst())) {
            return client.exchange(GET).closes();
        }
    }

    @Test
    void aDrainedNodeIsUnreadyAndKeepsServingUntilItIsRestored() throws Exception {
        startBoth("");
        assertThat(ctl(lb(2), 1, "drain node:lb-9")).contains("no such node (expected: lb-1, lb-2)");
        assertThat(ctl(lb(2), 2, "drain node:lb-1 --for soon")).contains("expires");
        assertThat(ctl(lb(2), 2, "drain node:lb-1 --scope node")).contains("scope");
        assertThat(json(2, "/overrides").path("nodes")).isEmpty();

        assertThat(ctl(lb(2), 0, "drain node:lb-1 --for 1h --reason kernel")).contains("drained", "lb-1, lb-2");
        assertThat(lb(1).get("/ready").status()).isEqualTo(503);
        assertThat(lb(1).get("/ready").text()).contains("drained: kernel");
        assertThat(lb(1).get("/metrics").text()).containsPattern("millrace_node_drained 1");
        assertThat(json(2, "/overrides").at("/nodes/0/name").asString()).isEqualTo("lb-1");
        assertThat(ctl(lb(2), 0, "status")).contains("node lb-1: drain", "kernel");
        assertThat(closesAfterARequest()).isTrue();
        assertThat(ctl(lb(1), 1, "drain node:lb-2")).contains("no peer is ready to take over from node lb-2");
        assertThat(isReady(2)).isTrue();

        ctl(lb(2), 0, "restore node:lb-1 --wait 30s");
        assertThat(isReady(1)).isTrue();
        assertThat(closesAfterARequest()).isFalse();

        ctl(lb(1), 0, "drain node:lb-1 --for 1s");
        Await.until("the drain expires", () -> isReady(1));
    }

    @Test
    void aPathInTheAddressIsNotTakenForAnOldRelease() throws Exception {
        start(1, "");
        StringWriter output = new StringWriter();
        PrintWriter writer = new PrintWriter(output, true);
        String address = "127.0.0.1:" + lb(1).admin().address().getPort() + "/status";
        assertThat(Commands.execute(writer, writer, "ctl", "drain", "node:lb-1", "--address", address))
                .isOne();
        assertThat(output.toString()).contains("--address has a wrong path");
    }

    @Test
    void aScriptDrainsOneNodeAfterTheOther() throws Exception {
        startBoth("");
        for (int number : List.of(1, 2, 1, 2, 1, 2)) {
            ctl(lb(1), 0, "drain node:lb-" + number + " --wait 30s");
            Await.until(
                    "the drain is reported",
                    () -> !lb(number).node().decisions().peers().own().ready());
            ctl(lb(1), 0, "restore node:lb-" + number + " --wait 30s");
            assertThat(lb(3 - number).node().decisions().peers().current().values())
                    .singleElement()
                    .matches(NodeCondition::ready);
        }
    }

    /** As behind a router or a cloud load balancer that follows {@code /ready} and keeps the destination address. */
    @Test
    void anAddressOnTheLoopbackInterfaceIsHeldOnlyByReadyNodes() throws Exception {
        startBoth("ha: { addresses: [ 127.0.0.1 ] }");
        ctl(lb(2), 0, "drain node:lb-1 --wait 10s");
        Await.until(
                "one holder",
                () -> json(2, "/status")
                        .at("/ha/addresses/0/holders")
                        .toString()
                        .equals("[\"lb-2\"]"));
    }

    @Test
    void aDrainSurvivesAReloadARestartAndAnUpgrade() throws Exception {
        startBoth("");
        ctl(lb(2), 0, "drain node:lb-1 --wait 30s");
        ctl(lb(1), 0, "reload");
        assertThat(isReady(1)).isFalse();
        lb(1).close();
        start(1, "");
        assertThat(lb(1).get("/ready").text()).contains("drained");
        lb(1).edit(Files.readString(directory.resolve("lb1/lb.yaml"))
                .replaceFirst("admin: .*", "admin: { bind: 127.0.0.1:0 }"));
        nodes.put(1, lb(1).upgrade());
        assertThat(lb(1).get("/ready").text()).contains("drained");
    }

    @Test
    void aNodeIsReadyDespiteItsDrainWhileNoOtherIs() throws Exception {
        startBoth("");
        ctl(lb(1), 0, "drain node:lb-1 --force");

        // As a second operator whose call passed its check at the same moment.
        Origin origin = new Origin("other", "here", "", Instant.now());
        new NodeDrains(lb(2).node().decisions().store())
                .drain("lb-2", false, origin, null)
                .join();
        Await.until(
                "both drains are suspended",
                () -> json(1, "/status").path("ha").has("suspended")
                        && json(2, "/status").path("ha").has("suspended"));
        assertThat(isReady(1) && isReady(2)).isTrue();
        ctl(lb(2), 0, "restore node:lb-2");
        Await.until("the drain resumes", () -> !isReady(1));

        nodes.remove(2).close();
        Await.until("the drained node serves", () -> isReady(1));
        assertThat(ctl(lb(1), 0, "status")).contains("serves despite its drain: no peer is ready");
        assertThat(ctl(lb(1), 1, "drain node:lb-2")).contains("node lb-2: it is unreachable");
        ctl(lb(1), 1, "drain node:lb-1");
        ctl(lb(1), 0, "drain node:lb-1 --force --wait 30s");
        assertThat(isReady(1)).isFalse();
    }

    @Test
    void aWaitEndsConnectionsToTheVirtualAddressAndAwaitsTheOthers() throws Exception {
        startBoth(BGP);
        try (RawClient toVirtual = relay("127.0.0.1");
                RawClient toOwn = relay("127.0.0.2")) {
            assertThat(ctl(lb(2), 1, "drain node:lb-1 --wait 1s")).contains("timed out", "the drain stays");
            toVirtual.ending();
            assertThat(toOwn.exchange(GET).text()).isEqualTo("ok");
            assertThat(ctl(lb(2), 1, "drain node:lb-1 --wait 1s")).contains("in flight: 1");
        }
        ctl(lb(2), 0, "drain node:lb-1 --wait 30s");
        assertThat(ctl(lb(2), 0, "cluster")).containsPattern("lb-1 +no +- ").containsPattern("lb-2 +yes +127.0.0.1 ");
        assertThat(json(1, "/events").toString()).contains("ADDRESS_LOST");
    }

    @Test
    void aConnectionThatWaitedInTheAcceptQueueWhenTheAddressMovedIsEndedToo() throws Exception {
        start(1, "ha: { addresses: [ 127.0.0.1/8 ], vrrp: { interface: elsewhere0, router-id: 7 } }");
        int port = lb(1).node().addresses("raw").getFirst().getPort();
        InetSocketAddress virtual = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
        LateClient late = new LateClient(virtual, new CompletableFuture<>());
        lb(1).node().context().workers().onEach(worker -> worker.shared(LateClient.class, _ -> late));

        ctl(lb(1), 0, "drain node:lb-1 --force");

        try (RawClient queued = late.connected().get(30, TimeUnit.SECONDS)) {
            queued.ending();
        }
        ctl(lb(1), 0, "drain node:lb-1 --force --wait 30s");
    }

    /** Connects while the worker ends its traffic for the first time, so the worker accepts it only afterwards. */
    private record LateClient(InetSocketAddress address, CompletableFuture<RawClient> connected)
            implements Disconnectable, AutoCloseable {

        @Override
        public int disconnect(ConnectionFilter filter) {
            try {
                if (!connected.isDone()) {
                    connected.complete(RawClient.connect(address));
                }
            } catch (IOException e) {
                connected.completeExceptionally(e);
            }
            return 0;
        }

        @Override
        public void close() {}
    }
}
