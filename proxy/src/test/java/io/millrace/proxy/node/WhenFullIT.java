package io.millrace.proxy.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.Http3Client;
import io.millrace.proxy.testing.NotOn;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.UnixPeer;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.traffic.listener.Admission;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** {@code when-full: wait} over real sockets. */
@Timeout(60)
@ExtendWith(CleanState.class)
class WhenFullIT {

    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";
    private static final String REFUSED = "connection turned away";
    private static final String PROBLEM = "listener web: new clients wait at the connection limit";
    private static final String ONE = "max-connections: 1, when-full: wait";

    @RegisterExtension
    final UpgradedNodes nodes = new UpgradedNodes();

    private final List<RawClient> clients = new ArrayList<>();

    @AfterEach
    void closeClients() throws IOException {
        for (RawClient client : clients) {
            client.close();
        }
    }

    private static String listener(String name, int port, String keys) {
        return "  - { name: %s, bind: \"127.0.0.1:%d\", protocol: http, respond: { body: %s }, %s }\n"
                .formatted(name, port, name, keys);
    }

    private static String web(String keys) {
        return "listeners:\n" + listener("web", 0, keys);
    }

    private RawClient send(InetSocketAddress address) throws IOException {
        RawClient client = RawClient.connect(address);
        clients.add(client);
        return client.send(GET);
    }

    private RawClient served(InetSocketAddress address) throws IOException {
        RawClient client = send(address);
        assertThat(client.response().status()).isEqualTo(200);
        return client;
    }

    private RawClient waiting(TestNode node) throws IOException {
        RawClient client = send(node.web());
        Await.until("a paused listener", () -> meter(node, "paused") == 1);
        return client;
    }

    private static double meter(TestNode node, String name) {
        return node.meter("millrace.listener." + name, "listener", "web");
    }

    @Test
    void clientsAreServedInTheirOrderAsConnectionsEnd() throws Exception {
        try (TestNode node = TestNode.start(1, web(ONE))) {
            RawClient current = served(node.web());
            assertThat(meter(node, "paused")).isZero();
            List<RawClient> queue = List.of(waiting(node), waiting(node), waiting(node));
            assertThat(current.exchange(GET).status()).isEqualTo(200);
            assertThat(meter(node, "connections.accepted")).isEqualTo(1);
            assertThat(meter(node, "pauses")).isEqualTo(1);

            for (RawClient next : queue) {
                current.close();
                assertThat(next.response().status()).isEqualTo(200);
                assertThat(meter(node, "connections.open")).isEqualTo(1);
                current = next;
            }
            assertThat(meter(node, "paused")).isZero();
            assertThat(meter(node, "connections.refused")).isZero();
        }
    }

    /**
     * At the node's limit, a failed attempt can hide the listener's free slot for a moment. A raised limit that wakes
     * nobody stands in for that race, so the attempt here fails at a listener's limit, which takes the same path.
     */
    @Test
    void anHttp3ClientThatFindsNoSlotWakesTheWaitingTcpClients(@TempDir Path directory) throws Exception {
        Certificates.PemFiles pem = Certificates.write(directory, "a", Certificates.ecdsa("a.test"));
        String secure = """
                  - { name: secure, bind: "127.0.0.1:0", protocol: https, http3: on, respond: { status: 200 }, %s,
                      tls: { certificates: { certificate: "%s", key: "%s" } } }
                """.formatted(ONE, pem.chain(), pem.key());
        try (TestNode node = TestNode.start(1, web("when-full: wait") + secure);
                Background background = new Background()) {
            Future<String> second;
            try (Http3Client first = Http3Client.connect(node.address("secure"))) {
                assertThat(first.get("/").status()).isEqualTo("200");
                Admission admission = node.node().admission();
                admission.limit(1);
                RawClient held = waiting(node);
                admission.limit(10);
                assertThat(meter(node, "paused")).isEqualTo(1);

                second = background.start(() -> {
                    try (Http3Client client = Http3Client.connect(node.address("secure"))) {
                        return client.get("/").status();
                    }
                });

                assertThat(held.response().status()).isEqualTo(200);
                held.close();
            }
            assertThat(Background.result(second)).isEqualTo("200");
        }
    }

    @Test
    void theStatusShowsTheWaitWhileItLasts(@TempDir Path directory) throws Exception {
        try (AdminNode node = AdminNode.start(directory, "admin: { bind: 127.0.0.1:0 }\n" + web(ONE))) {
            InetSocketAddress address = node.node().addresses("web").get(0);
            RawClient first = served(address);
            RawClient next = send(address);
            Await.until(
                    "a paused listener",
                    node.node().inForce().listeners().get(0).listener()::paused);
            assertThat(node.json("/status").at("/listeners/0/paused").asBoolean())
                    .isTrue();
            assertThat(node.json("/status").toString()).contains(PROBLEM);

            first.close();
            assertThat(next.response().status()).isEqualTo(200);
            assertThat(node.json("/status").toString())
                    .contains("\"paused\":false")
                    .doesNotContain(PROBLEM);
        }
    }

    @Test
    @NotOn(
            value = {Transport.NIO, Transport.IO_URING},
            because = "Unix sockets need epoll")
    void clientsWaitAtAUnixSocketThatTheWorkersShare(@TempDir Path directory) throws Exception {
        Path path = directory.resolve("web.sock");
        try (TestNode node = TestNode.start(2, web(ONE).replace("127.0.0.1:0", "unix:" + path));
                Background background = new Background()) {
            List<Future<String>> replies = new ArrayList<>();
            try (UnixPeer first = UnixPeer.connect(path)) {
                assertThat(first.send(GET).response().status()).isEqualTo(200);
                for (int i = 0; i < 4; i++) {
                    replies.add(background.start(() -> UnixPeer.get(path)));
                }
                Await.until("both workers to pause", () -> meter(node, "pauses") == 2);
                assertThat(meter(node, "connections.accepted")).isEqualTo(1);
            }
            for (Future<String> reply : replies) {
                assertThat(reply.get()).isEqualTo("web");
            }
        }
    }

    @Test
    void aConnectionOfAnotherListenerFreesASlotOfTheNode() throws Exception {
        String text = "limits: { connections: 1 }\n" + web("when-full: wait") + listener("api", 0, "when-full: refuse");
        try (TestNode node = TestNode.start(2, text)) {
            RawClient other = served(node.address("api"));
            RawClient client = waiting(node);
            other.close();
            assertThat(client.response().text()).isEqualTo("web");
        }
    }

    @Test
    void aClientThatGivesUpLeavesItsTurnToTheNext() throws Exception {
        try (TestNode node = TestNode.start(1, web(ONE))) {
            RawClient first = served(node.web());
            waiting(node).reset();
            RawClient last = waiting(node);
            first.close();
            assertThat(last.response().status()).isEqualTo(200);
        }
    }

    @Test
    void manyClientsShareOneSlotAcrossWorkers() throws Exception {
        try (TestNode node = TestNode.start(3, web(ONE));
                Background background = new Background()) {
            RawClient first = served(node.web());
            AtomicInteger inside = new AtomicInteger();
            List<Future<?>> runs = new ArrayList<>();
            for (int i = 0; i < 8; i++) {
                runs.add(background.start(() -> {
                    for (int round = 0; round < 25; round++) {
                        try (RawClient client = node.connect()) {
                            assertThat(client.exchange(GET).status()).isEqualTo(200);
                            assertThat(inside.incrementAndGet()).isEqualTo(1);
                            assertThat(client.exchange(GET).status()).isEqualTo(200);
                            inside.decrementAndGet();
                        }
                    }
                    return null;
                }));
            }
            Await.until("a paused listener", () -> meter(node, "paused") == 1);
            first.close();
            for (Future<?> run : runs) {
                run.get();
            }
        }
    }

    @Test
    void aReloadThatRaisesTheLimitLetsClientsIn() throws Exception {
        try (TestNode node = TestNode.start(2, web(ONE))) {
            served(node.web());
            List<RawClient> queue = List.of(waiting(node), waiting(node));
            node.reload(web("max-connections: 3, when-full: wait"));
            for (RawClient client : queue) {
                assertThat(client.response().status()).isEqualTo(200);
            }
        }
    }

    @Test
    @ExpectedLog(REFUSED)
    void aReloadToRefuseEndsTheWait() throws Exception {
        try (TestNode node = TestNode.start(1, web(ONE))) {
            served(node.web());
            List<RawClient> queue = List.of(waiting(node), waiting(node));
            node.reload(web("max-connections: 1"));
            for (RawClient client : queue) {
                assertThat(client.response().status()).isEqualTo(503);
            }
        }
    }

    @Test
    void waitingClientsFollowTheirAddressToAnotherListener() throws Exception {
        int port = ReservedPort.next();
        try (TestNode node = TestNode.start(1, "listeners:\n" + listener("web", port, ONE))) {
            served(node.web());
            RawClient client = waiting(node);
            node.reload("listeners:\n" + listener("renamed", port, ONE));
            assertThat(client.response().text()).isEqualTo("renamed");
        }
    }

    @Test
    @ExpectedLog(REFUSED)
    void aStopRefusesTheClientThatWaits() throws Exception {
        try (TestNode node = TestNode.start(1, web(ONE))) {
            served(node.web());
            RawClient client = waiting(node);
            node.stop(Duration.ZERO);
            assertThat(client.response().status()).isEqualTo(503);
        }
    }

    @Test
    @NotOn(
            value = {Transport.NIO, Transport.IO_URING},
            because = "an upgrade needs epoll")
    void waitingClientsSurviveAFailedUpgradeAndASuccessfulOne() throws Exception {
        Config config = TestNode.config(1, web(ONE));
        Node old = nodes.start(config);
        InetSocketAddress address = old.addresses("web").get(0);
        RawClient first = served(address);
        RawClient held = send(address);
        RawClient inBacklog = send(address);
        Await.until("a paused listener", old.inForce().listeners().get(0).listener()::paused);

        InProcessUpgrade failing = nodes.begin(old, config);
        failing.pause();
        failing.fail();
        assertThat(old.admission().open()).isEqualTo(1);

        InProcessUpgrade upgrade = nodes.begin(old, config);
        upgrade.pause();
        upgrade.release();
        first.close();
        // Either may get the successor's slot first, and gives it up after its response.
        held.halfClose();
        inBacklog.halfClose();
        assertThat(held.response().status()).isEqualTo(200);
        assertThat(inBacklog.response().status()).isEqualTo(200);
    }
}
