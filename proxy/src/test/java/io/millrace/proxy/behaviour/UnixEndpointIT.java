package io.millrace.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.verdict.ProbeResult;
import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.control.client.AdminClient;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.LoopTurns;
import io.millrace.proxy.testing.NotOn;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.UnixPeer;
import io.millrace.proxy.testing.tls.Certificates;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Random;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
@ExtendWith(CleanState.class)
@NotOn(
        value = {Transport.NIO, Transport.IO_URING},
        because = "Unix sockets need epoll")
class UnixEndpointIT {

    private static final String GET = "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n";

    @TempDir
    Path directory;

    private Path socket() {
        return directory.resolve("app.sock");
    }

    private String front(String protocol, String poolKeys) {
        return """
                listeners: [ { name: web, bind: '127.0.0.1:0', protocol: %s, pool: app } ]
                pools: [ { name: app, endpoints: [ 'unix:%s' ], %s } ]
                """.formatted(protocol, socket(), poolKeys);
    }

    private String back(String keys) {
        return "listeners: [ { name: app, bind: 'unix:%s', respond: { body: hello }, %s } ]\n"
                .formatted(socket(), keys);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            'protocol: http'                                         | 'health-check: { type: http }'
            'protocol: http, http2: { enabled: true }'               | 'upstream-protocol: h2, health-check: { type: http }'
            'protocol: https, CERTIFICATE'                           | 'TRUST, health-check: { type: https }'
            'protocol: https, CERTIFICATE'                           | 'TRUST, upstream-protocol: h1, health-check: { type: tls }'
            'protocol: http, proxy-protocol: { from: [ 127.0.0.1 ] }' | 'proxy-protocol: v1, health-check: { type: http }'
            """)
    void servesAndPassesItsCheck(String listenerKeys, String poolKeys) throws Exception {
        Certificates.PemFiles pem = Certificates.write(directory, "app", Certificates.ecdsa("localhost"));
        String certificate =
                "tls: { certificates: [ { certificate: %s, key: %s } ] }".formatted(pem.chain(), pem.key());
        String trust =
                "tls: { ca: %s }".formatted(Certificates.writeAuthority(directory, "ca", Certificates.authority()));
        try (TestNode backend = TestNode.start(1, back(listenerKeys.replace("CERTIFICATE", certificate)));
                TestNode node = TestNode.start(1, front("http", poolKeys.replace("TRUST", trust)))) {
            assertThat(node.exchange(GET).text()).isEqualTo("hello");
            awaitCheck(node, "PASS");
            node.stop(Duration.ZERO);
            backend.stop(Duration.ZERO);
        }
    }

    private static void awaitCheck(TestNode node, String text) {
        Await.until(
                Duration.ofSeconds(10),
                () -> text + " in " + standing(node),
                () -> standing(node).contains(text));
    }

    private static String standing(TestNode node) {
        var pools = node.node().health().pools();
        ProbeResult last =
                pools.isEmpty() ? null : pools.get(0).members().get(0).check().lastResult();
        return last == null ? "" : last.outcome() + " " + last;
    }

    @Test
    @ExpectedLog({"app"})
    void goesDownWithoutItsFileAndReturnsWithIt() throws Exception {
        String check = "health-check: { type: tcp, interval: 50ms, longest-interval: 50ms, rise: 1, fall: 1 }";
        try (TestNode node = TestNode.start(1, front("http", check + ", failover: { hold-down: 0s }"))) {
            awaitCheck(node, "no socket file");
            assertThat(node.exchange(GET).status()).isEqualTo(503);
            try (TestNode backend = TestNode.start(1, back("protocol: http"))) {
                awaitCheck(node, "PASS");
                assertThat(node.exchange(GET).text()).isEqualTo("hello");
                assertThat(node.meter("millrace.endpoint.connects", "endpoint", "unix:" + socket()))
                        .as(node::meters)
                        .isPositive();
                node.stop(Duration.ZERO);
                backend.stop(Duration.ZERO);
            }
        }
    }

    @Test
    void waitsForRoomInAFullBacklog() throws Exception {
        try (ServerSocketChannel backend = UnixPeer.listen(socket(), 1);
                TestNode node = TestNode.start(1, front("tcp", "timeouts: { connect: 1m }"))) {
            // A backlog of 1 holds two connections.
            UnixPeer.connect(socket()).close();
            UnixPeer.connect(socket()).close();
            try (RawClient client = node.connect().sendSeen("ping")) {
                Await.until("a connect", () -> node.meter("millrace.endpoint.connects") == 1);
                LoopTurns.await();
                backend.accept().close();
                backend.accept().close();
                try (UnixPeer served = UnixPeer.accept(backend)) {
                    assertThat(served.read(4)).isEqualTo("ping");
                    served.send("pong");
                    assertThat(client.readExactly(4)).asString().isEqualTo("pong");
                }
            }
        }
    }

    @Test
    void relaysBulkDataAndHalfCloses() throws Exception {
        Path web = directory.resolve("web.sock");
        byte[] data = new byte[4 << 20];
        new Random(36).nextBytes(data);
        String config = front("tcp", "proxy-protocol: v1").replace("127.0.0.1:0", "unix:" + web);
        try (ServerSocketChannel backend = UnixPeer.listen(socket(), 1);
                TestNode node = TestNode.start(config);
                Background background = new Background();
                UnixPeer client = UnixPeer.connect(web)) {
            Future<?> echo = background.start(() -> {
                try (UnixPeer served = UnixPeer.accept(backend)) {
                    assertThat(served.read(15)).isEqualTo("PROXY UNKNOWN\r\n");
                    return served.send(served.input().readAllBytes());
                }
            });
            client.send(data).halfClose();
            assertThat(Arrays.mismatch(client.input().readAllBytes(), data)).isEqualTo(-1);
            Background.result(echo);
            node.stop(Duration.ZERO);
        }
    }

    @Test
    @Tag("lab")
    void theAdminApiTakesItsName() throws Exception {
        String name = "unix:" + socket();
        String path = AdminClient.path("pools", "app", "endpoints", name);
        try (AdminNode node = AdminNode.start(directory, front("tcp", "") + "admin: { bind: 127.0.0.1:0 }\n")) {
            node.change(path, "{\"weight\": 7}");
            assertThat(node.json(path).get("name").asString()).isEqualTo(name);
            assertThat(node.json(path).get("weight").asInt()).isEqualTo(7);
        }
    }
}
