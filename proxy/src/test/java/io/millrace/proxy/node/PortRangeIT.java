package io.millrace.proxy.node;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.socket.Descriptors;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.NotOn;
import io.millrace.proxy.testing.OwnNetwork;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.udp.UdpBackend;
import io.millrace.proxy.testing.udp.UdpClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Port ranges, and endpoints without a port. The listener is on 127.0.0.9, and the servers are on .1 and .2. */
@Tag("traffic")
@Timeout(60)
@ExtendWith(OwnNetwork.class)
class PortRangeIT {

    private static final String TABLE = "affinity: { table: { on: source } }";
    private static final String CHECK = "health-check: { type: tcp, port: 2021, interval: 1h }";
    private static final String SERVERS = "endpoints: [ 127.0.0.1, 127.0.0.2 ]";
    private static final String CLOSED = "";

    private final UpgradedNodes nodes = new UpgradedNodes();

    private final Map<String, AutoCloseable> open = new HashMap<>();

    /** No callback of JUnit runs in the namespace. */
    private void close() throws Exception {
        nodes.afterEach(null);
        for (AutoCloseable each : open.values()) {
            each.close();
        }
    }

    private static String text(String protocol, String range, String pool) {
        return """
                links: [ { name: line, source: [ 127.0.0.3 ] } ]
                listeners: [ { name: in, bind: [ 127.0.0.9:2021, 127.0.0.9:%s ], protocol: %s, pool: app } ]
                pools: [ { name: app, %s } ]
                """.formatted(range, protocol, pool);
    }

    /** A server that sends its host and hangs up, as a short download does. */
    private void serve(String host, int port) throws IOException {
        ServerSocket server = new ServerSocket(port, 50, InetAddress.ofLiteral(host));
        Thread thread = Thread.ofPlatform().start(() -> {
            while (!server.isClosed()) {
                try (Socket client = server.accept()) {
                    client.getOutputStream().write(host.getBytes(US_ASCII));
                } catch (IOException _) {
                    // A health check has left, or the server is closed.
                }
            }
        });
        open.put(host + ":" + port, () -> {
            server.close();
            thread.join();
        });
    }

    private void serveBoth(int port) throws IOException {
        serve("127.0.0.1", port);
        serve("127.0.0.2", port);
    }

    private static String fetch(int port) throws IOException {
        try (Socket socket = new Socket(InetAddress.ofLiteral("127.0.0.9"), port)) {
            return new String(socket.getInputStream().readAllBytes(), US_ASCII);
        } catch (SocketException reset) {
            return CLOSED;
        }
    }

    private static String other(String host) {
        return host.equals("127.0.0.1") ? "127.0.0.2" : "127.0.0.1";
    }

    private UdpClient udp(int port) throws IOException {
        UdpClient client = UdpClient.of(new InetSocketAddress("127.0.0.9", port));
        open.put("client " + open.size(), client);
        return client;
    }

    @ParameterizedTest
    @ValueSource(strings = {TABLE, TABLE + ", " + CHECK, "hash: { on: source }", TABLE + ", via: line"})
    void aClosedDataPortLeavesTheClientWithItsServer(String keys) throws Exception {
        serveBoth(2021);
        serveBoth(3000);
        try (AutoCloseable _ = this::close;
                TestNode _ = TestNode.start(text("tcp", "3000-3099", keys + ", " + SERVERS))) {
            String own = fetch(2021);
            serve(other(own), 3001);

            for (int round = 0; round < 30; round++) {
                assertThat(fetch(3001)).isEqualTo(CLOSED);
                assertThat(fetch(3000)).isEqualTo(own);
            }
            assertThat(fetch(2021)).isEqualTo(own).isNotEqualTo(CLOSED);

            open.remove(own + ":2021").close();
            assertThat(fetch(2021)).as("the main port stands for the server").isEqualTo(other(own));
            assertThat(fetch(3001)).isEqualTo(other(own));
        }
    }

    @Test
    void withoutAffinityAClientGetsAServerThatHasThePortAndTheOtherStaysInUse() throws Exception {
        serveBoth(2021);
        serve("127.0.0.2", 3000);
        try (AutoCloseable _ = this::close;
                TestNode _ = TestNode.start(text("tcp", "3000-3001", "balance: round-robin, " + SERVERS))) {
            List<String> main = new ArrayList<>();
            for (int round = 0; round < 20; round++) {
                assertThat(fetch(3000)).isEqualTo("127.0.0.2");
            }
            for (int round = 0; round < 8; round++) {
                main.add(fetch(2021));
            }
            assertThat(main).contains("127.0.0.1", "127.0.0.2");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {TABLE, "balance: round-robin"})
    void aPortScanIsNoFailureButAStoppedServiceIs(String keys) throws Exception {
        serveBoth(2021);
        String text = text("tcp", "3000-3099, 127.0.0.9:2587", keys + ", " + CHECK + ", " + SERVERS);
        try (AutoCloseable _ = this::close;
                TestNode node = TestNode.start(text)) {
            for (int port : List.of(3000, 3001, 3002, 2587)) {
                assertThat(fetch(port)).isEqualTo(CLOSED);
            }

            Await.until("four outcomes", () -> node.meter("millrace.pool.outcomes") == 4);
            assertThat(node.meter("millrace.pool.outcomes", "outcome", "refused"))
                    .isEqualTo(3);
            assertThat(node.meter("millrace.pool.outcomes", "outcome", "failed"))
                    .isEqualTo(1);
        }
    }

    @Test
    void eachPortKeepsAFileDescriptorForItsWaitingClient() throws Exception {
        String text = text("tcp", "3000-3999", SERVERS);
        try (TestNode node = TestNode.start(text)) {
            int connections = node.node().admission().limit();

            node.reload(text.replace("protocol: tcp", "protocol: tcp, when-full: wait"));

            assertThat(node.node().admission().limit()).isLessThan(connections - 300);
        }
    }

    @Test
    void localhostWithoutAPortFallsBackToIpv6() throws Exception {
        serve("::1", 3000);
        open.put("udp", UdpBackend.start("six", "::1", 3001));
        try (AutoCloseable _ = this::close;
                TestNode node = TestNode.start(text("tcp", "3000-3001", "endpoints: [ localhost ]"))) {
            assertThat(fetch(3000)).isEqualTo("::1");
            node.reload(text("udp", "3000-3001", "endpoints: [ localhost ]"));
            assertThat(udp(3001).ask("a")).isEqualTo("six:a");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {TABLE, TABLE + ", via: line"})
    void datagramsOfOneClientReachOneServerEvenAfterAClosedPort(String keys) throws Exception {
        for (String host : List.of("127.0.0.1", "127.0.0.2")) {
            for (int port : List.of(2021, 3000, 3063)) {
                open.put(host + ":" + port, UdpBackend.start(host + "/" + port, host, port));
            }
        }
        try (AutoCloseable _ = this::close;
                TestNode node = TestNode.start(text("udp", "3000-3063", keys + ", " + SERVERS))) {
            String own = udp(2021).ask("a").replace("/2021:a", "");
            for (int port = 3001; port <= 3020; port++) {
                udp(port).send("a");
            }
            Await.until(
                    "20 refusals",
                    () -> node.node().admission().open() == 1 && node.meter("millrace.endpoint.connects.failed") == 20);
            assertThat(node.meter("millrace.pool.outcomes", "outcome", "failed"))
                    .isZero();

            assertThat(udp(3000).ask("b")).isEqualTo(own + "/3000:b");
            assertThat(udp(3063).ask("c")).isEqualTo(own + "/3063:c");
        }
    }

    @Test
    void aTakenPortFailsTheReloadAndLeavesNoSocket() throws Exception {
        serveBoth(3000);
        serve("127.0.0.9", 3150);
        try (AutoCloseable _ = this::close;
                TestNode node = TestNode.start(text("tcp", "3000-3001", SERVERS))) {
            assertThatThrownBy(() -> node.reload(text("tcp", "3000-3199", SERVERS)))
                    .hasMessageContaining("127.0.0.9 port 3150: the port is in use");
            assertThatThrownBy(() -> node.reload(text("tcp", "32768-60500", SERVERS)))
                    .hasMessageMatching(".*(need 27733 file descriptors|leave 499 ports).*");

            serve("127.0.0.9", 3149);
            assertThat(fetch(3000)).isNotEqualTo(CLOSED);
        }
    }

    @Test
    @NotOn(
            value = {Transport.NIO, Transport.IO_URING},
            because = "an upgrade needs epoll")
    void aLongRangeHasOneSocketForEachPortAndKeepsItsFlowsInAnUpgrade() throws Exception {
        try (AutoCloseable _ = this::close) {
            Node old = nodes.start(TestNode.config(4, text("udp", "3000-3001", "endpoints: [ 127.0.0.1 ]")));
            int free = Descriptors.free(Descriptors.limit());
            int connections = old.admission().limit();
            old.reload(TestNode.config(4, text("udp", "3000-3999", "endpoints: [ 127.0.0.1 ]")));
            assertThat(free - Descriptors.free(Descriptors.limit())).isBetween(950, 1050);
            assertThat(old.admission().limit()).isLessThan(connections - 300);
            Map<UdpClient, String> responses = new HashMap<>();
            for (int port = 3100; port < 3110; port++) {
                open.put("server " + port, UdpBackend.start("at" + port, "127.0.0.1", port));
                UdpClient client = udp(port);
                responses.put(client, client.ask("a"));
            }

            Config next = TestNode.config(3, text("udp", "3105-4199", "endpoints: [ 127.0.0.1 ]"));
            Node successor = nodes.upgrade(old, next);

            Await.until(
                    "the flows of the remaining ports",
                    () -> successor.admission().open() == 5);
            for (var each : responses.entrySet()) {
                if (each.getValue().compareTo("at3105") > 0) {
                    assertThat(each.getKey().ask("a")).isEqualTo(each.getValue());
                }
            }
            assertThat(successor.admission().open()).isEqualTo(5);
        }
    }
}
