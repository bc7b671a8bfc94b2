package io.millrace.proxy.behaviour;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Ending;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.Http3Client;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tunnel.TunnelBackend;
import io.millrace.proxy.testing.tunnel.TunnelClient;
import io.millrace.proxy.testing.tunnel.TunnelWay;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What a reload that changes who may connect does to the connections that are open. */
@ExtendWith(CleanState.class)
class OpenConnectionAccessIT {
    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";
    private static final String DENY = "access: { deny: 127.0.0.1 }";
    private static final String PROXY_HEADER = "PROXY TCP4 203.0.113.7 192.0.2.1 4711 80\r\n";
    private static final String BEHIND_PROXY = "proxy-protocol: { from: 127.0.0.1 }";

    @TempDir
    private Path directory;

    @AutoClose
    private final RecordingBackend backend = RecordingBackend.start(BackendScript.ok("ok"));

    @AutoClose
    private TestNode node;

    OpenConnectionAccessIT() throws IOException {}

    private String http(String... lines) {
        return Setup.http(List.of(lines), List.of(), backend.address());
    }

    private RawClient connectFrom(String address) throws IOException {
        return RawClient.over(
                new Socket(node.web().getAddress(), node.web().getPort(), IpLiteral.parseOrNull(address), 0));
    }

    private static void assertServedAndKept(RawClient client) throws IOException {
        WireResponse response = client.exchange(GET);
        assertThat(response.status()).isEqualTo(200);
        assertThat(response.closes()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                DENY,
                "access: { allow: 127.0.0.2 }",
                "access: { deny: guests }",
                "proxy-protocol: { from: 127.0.0.2 }"
            })
    void onlyTheConnectionThatIsNoLongerAdmittedCloses(String rule) throws Exception {
        String limit = "connection-limit: { max: 9 }";
        node = TestNode.start("networks: { guests: 192.0.2.0/24 }\n" + http(limit, "access: { deny: guests }"));
        try (RawClient denied = node.connect();
                RawClient other = connectFrom("127.0.0.2")) {
            assertServedAndKept(denied);
            assertServedAndKept(other);

            node.reload("networks: { guests: 127.0.0.1 }\n" + http(limit, rule));

            // It sends nothing: io_uring closes a moment later, and the kernel resets a socket with unread bytes.
            assertThat(denied.ending()).isEqualTo(Ending.FIN);
            assertServedAndKept(other);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"", "proxy-protocol: { from: 127.0.0.2 }", BEHIND_PROXY + "\n    access: { deny: 203.0.113.7 }"})
    void aConnectionWithAProxyHeaderNeedsItsSenderAndItsClientAdmitted(String rules) throws Exception {
        node = TestNode.start(http(BEHIND_PROXY));
        try (RawClient client = node.connect()) {
            assertServedAndKept(client.send(PROXY_HEADER));
            node.reload(http(BEHIND_PROXY, DENY));
            assertServedAndKept(client);

            node.reload(http(rules));

            assertThat(client.ending()).isEqualTo(Ending.FIN);
        }
    }

    @Test
    void aRequestInProgressFinishesAndAPipelinedOneIsNotServed() throws Exception {
        CountDownLatch reloaded = new CountDownLatch(1);
        backend.script(connection -> {
            connection.requestOrNull();
            connection.send("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\no");
            Await.passed(reloaded);
            connection.send("k");
            BackendScript.ok("next").serve(connection);
        });
        node = TestNode.start(http());
        try (RawClient client = node.connect()) {
            client.send(GET + GET).reader().responseHead();

            node.reload(http(DENY));
            reloaded.countDown();

            assertThat(client.readExactly(2)).asString(US_ASCII).isEqualTo("ok");
            assertThat(client.ending()).isEqualTo(Ending.FIN);
        }
    }

    @Test
    void anHttp2ClientGetsGoAwayAndItsNextStreamIsRefused() throws Exception {
        String http2 = "http2: { enabled: on }";
        node = TestNode.start(http(http2));
        try (Http2Client client = Http2Client.connect(node.web())) {
            assertThat(client.get(1, "/").answer(1).status()).isEqualTo("200");
            client.headers(3, false, Http2Client.request("POST", "/", "content-length", "1"));
            Await.until("the upload has begun", () -> node.meter("millrace.http.exchanges.active") == 1);

            node.reload(http(http2, DENY));

            client.next(Http2Client.GOAWAY);
            assertThat(client.get(5, "/").data(3, true, "x").answer(3).status()).isEqualTo("200");
            assertThat(client.ends()).isTrue();
            assertThat(node.meter("millrace.http.exchanges")).isEqualTo(2);
        }
    }

    @Test
    void anHttp3ClientGetsGoAway() throws Exception {
        Certificates.PemFiles files = Certificates.write(directory, "a", Certificates.ecdsa("a.test"));
        String tls = "tls: { certificates: { certificate: %s, key: %s } }".formatted(files.chain(), files.key());
        String text = http("http3: on", tls, "access: { deny: 192.0.2.1 }").replace(": http\n", ": https\n");
        node = TestNode.start(text);
        try (Http3Client client = Http3Client.connect(node.web())) {
            node.reload(text.replace("192.0.2.1", "192.0.2.2"));
            assertThat(client.get("/").status()).isEqualTo("200");
            assertThat(client.goAways).isEmpty();

            node.reload(text.replace("192.0.2.1", "127.0.0.1"));

            Await.until("GOAWAY", () -> !client.goAways.isEmpty());
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"FROM_HTTP1_TO_HTTP1", "FROM_HTTP2_TO_HTTP1_OVER_TLS"})
    void aWebSocketEndsAfterTunnelDrain(TunnelWay way) throws Exception {
        TunnelWay.Trust trust = TunnelWay.Trust.in(directory);
        try (TunnelBackend echo = way.newBackend()) {
            List<String> lines = List.of("timeouts: { tunnel-drain: 0s }", "access: { deny: 192.0.2.1 }");
            String text = way.setup(trust, lines, List.of(), echo.address());
            node = TestNode.start(text);
            try (TunnelClient client = way.open(node.web())) {
                assertThat(client.agreed()).isTrue();
                client.exactly(TunnelBackend.HELLO.length());
                node.reload(text.replace("192.0.2.1", "192.0.2.2"));
                assertThat(client.echo(new byte[] {1})).containsExactly(1);

                node.reload(text.replace("192.0.2.1", "127.0.0.1"));

                assertThat(client.ending()).isNotNull();
            }
        }
    }

    @Test
    void relayedTcpStays() throws Exception {
        node = TestNode.start(http().replace(": http\n", ": tcp\n"));
        try (RawClient client = node.connect()) {
            assertServedAndKept(client);

            node.reload(http(DENY).replace(": http\n", ": tcp\n"));

            assertServedAndKept(client);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"http", "tcp"})
    void aConnectionThatHasNotSentItsProxyHeaderYetMeetsTheNewList(String protocol) throws Exception {
        String text = http(BEHIND_PROXY, "access: { deny: 203.0.113.8 }").replace(": http\n", ": " + protocol + "\n");
        node = TestNode.start(text);
        try (RawClient client = node.connect()) {
            Await.until("it is accepted", () -> node.meter("millrace.connections.open") == 1);

            node.reload(text.replace("113.8", "113.7"));

            assertThat(client.send(PROXY_HEADER + GET).ending()).isNotNull();
        }
        assertThat(node.meter("millrace.listener.entrance.failures", "reason", "denied"))
                .isOne();
        assertThat(backend.connections()).isEmpty();
    }

    @Test
    void aClientThatWaitsForASlotMeetsTheNewList() throws Exception {
        String one = "max-connections: 1\n    when-full: wait";
        node = TestNode.start(http(one));
        try (RawClient first = connectFrom("127.0.0.2")) {
            assertServedAndKept(first);
            try (RawClient waiting = node.connect().send(GET)) {
                Await.until(
                        "it waits",
                        () -> node.node()
                                .inForce()
                                .listeners()
                                .get(0)
                                .listener()
                                .paused());

                node.reload(http(one, DENY));
                first.halfClose();

                assertThat(waiting.ending()).isNotNull();
            }
        }
        assertThat(node.meter("millrace.http.exchanges")).isOne();
    }
}
