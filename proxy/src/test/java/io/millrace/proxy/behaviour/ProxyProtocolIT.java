package io.millrace.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.net.proxyprotocol.ProxyHeaderWriter;
import io.millrace.proxy.net.proxyprotocol.ProxyTlvs;
import io.millrace.proxy.net.proxyprotocol.SslTlv;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendConnection;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.CapturedLog;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Ending;
import io.millrace.proxy.testing.LoopTurns;
import io.millrace.proxy.testing.Memory;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Listeners behind a proxy that tells in the PROXY protocol whose connections it carries. */
@ExtendWith(CleanState.class)
class ProxyProtocolIT {
    private static final InetSocketAddress CLIENT = new InetSocketAddress("203.0.113.7", 4711);
    private static final InetSocketAddress SERVICE = new InetSocketAddress("198.51.100.1", 443);
    private static final String V1 = latin1(ProxyHeaderWriter.v1(CLIENT, SERVICE));
    private static final String V2 = latin1(ProxyHeaderWriter.v2(CLIENT, SERVICE, ProxyTlvs.NONE));
    private static final String SIGNATURE = V2.substring(0, 12);
    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";
    private static final String FROM_HERE = "proxy-protocol: { from: [ 127.0.0.0/8 ] }";
    private static final String IN_A_HURRY = "proxy-protocol: { from: [ 127.0.0.1 ], timeout: 300ms }";

    private static final int FLOOD = 200;
    private static final long HEAP_NOISE = 4 << 20;

    @AutoClose
    private RecordingBackend backend;

    @AutoClose
    private final Background background = new Background();

    @BeforeEach
    void start() throws IOException {
        backend = RecordingBackend.start(BackendScript.http(
                request -> Answers.ok(String.join(",", request.fields().all("x-forwarded-for")))));
    }

    @Test
    void theAddressThatTheHeaderTellsIsTheOneThatBackendsAreTold() throws Exception {
        try (TestNode node = TestNode.start(http(FROM_HERE))) {
            assertThat(node.exchange(V1 + GET).text()).isEqualTo("203.0.113.7");
            assertThat(node.exchange(V2 + GET).text()).isEqualTo("203.0.113.7");
            assertThat(node.exchange("PROXY TCP6 2001:db8::7 2001:db8::1 1 2\r\n" + GET)
                            .text())
                    .isEqualTo("2001:db8::7");
        }
    }

    @Test
    void aHeaderThatTellsOfNobodyLeavesTheAddressOfTheConnection() throws Exception {
        try (TestNode node = TestNode.start(http(FROM_HERE))) {
            assertThat(node.exchange("PROXY UNKNOWN\r\n" + GET).text()).isEqualTo("127.0.0.1");
            assertThat(node.exchange(SIGNATURE + "\u0020\0\0\0" + GET).text()).isEqualTo("127.0.0.1");
            assertThat(node.exchange(SIGNATURE + "\u0021\0\0\0" + GET).text()).isEqualTo("127.0.0.1");
        }
    }

    @Test
    void theHeaderMayComeByteByByte() throws Exception {
        try (TestNode node = TestNode.start(http(FROM_HERE))) {
            for (String header : List.of(V1, V2)) {
                try (RawClient client = node.connect()) {
                    client.sendBytewise(header);
                    assertThat(client.exchange(GET).text()).isEqualTo("203.0.113.7");
                    assertThat(client.exchange(GET).text()).isEqualTo("203.0.113.7");
                }
            }
        }
    }

    @Test
    void theForwardedFieldsOfTheToldClientAreBelievedOrNotByItsAddress() throws Exception {
        String text = Setup.http(
                List.of(FROM_HERE, "forwarded: { trusted-proxies: [ 203.0.113.0/24 ] }"), List.of(), backend.address());
        String request = "GET / HTTP/1.1\r\nHost: a\r\nX-Forwarded-For: 192.0.2.1\r\n\r\n";
        try (TestNode node = TestNode.start(text)) {
            assertThat(node.exchange(V2 + request).text()).isEqualTo("192.0.2.1, 203.0.113.7");
            assertThat(node.exchange("PROXY UNKNOWN\r\n" + request).text()).isEqualTo("127.0.0.1");
        }
    }

    /** Backends that are told http answer with links and redirects to it, and clients go round in circles. */
    @Test
    void backendsAreToldOfTlsThatEndedAtTheProxyInFront() throws Exception {
        byte[] overTls = SslTlv.of("TLSv1.3", "TLS_AES_128_GCM_SHA256", false, false, null);
        String header = latin1(ProxyHeaderWriter.v2(CLIENT, SERVICE, new ProxyTlvs(null, null, null, overTls)));
        backend.script(BackendScript.http(
                request -> Answers.ok(String.join(",", request.fields().all("x-forwarded-proto")))));
        try (TestNode node = TestNode.start(http(FROM_HERE))) {
            assertThat(node.exchange(header + GET).text()).isEqualTo("https");
            assertThat(node.exchange(V2 + GET).text()).isEqualTo("http");
        }
    }

    /** By the address of the connection all would go to the same backend. */
    @Test
    void clientsAreSpreadAndKeptByTheAddressThatTheHeaderTells() throws Exception {
        try (RecordingBackend other = RecordingBackend.start(BackendScript.ok("other"));
                TestNode node = TestNode.start(Setup.http(
                        List.of(FROM_HERE),
                        List.of("balance: maglev", "hash: { on: source }"),
                        backend.address(),
                        other.address()))) {
            Set<Boolean> served = new HashSet<>();
            for (int client = 0; client < 16; client++) {
                String request = "PROXY TCP4 203.0.113." + client + " 10.0.0.1 1 80\r\n" + GET;
                boolean byOther = node.exchange(request).text().equals("other");
                assertThat(node.exchange(request).text().equals("other")).isEqualTo(byOther);
                served.add(byOther);
            }
            assertThat(served).hasSize(2);
        }
    }

    @Test
    void theLogNamesTheToldClient() throws Exception {
        try (TestNode node = TestNode.start(http(FROM_HERE))) {
            assertThat(node.exchange(V2 + "GET /\u0001 HTTP/1.1\r\nHost: a\r\n\r\n")
                            .status())
                    .isEqualTo(400);
            awaitLogged("request of 203.0.113.7:4711 refused");
        }
    }

    @Test
    void aRelayedConnectionCarriesWhatComesBehindTheHeaderAndNothingOfIt() throws Exception {
        backend.script(BackendScript.echo());
        try (TestNode node = TestNode.start(tcp(FROM_HERE))) {
            for (String header : List.of(V1, V2)) {
                try (RawClient client = RawClient.connect(node.address("db"))) {
                    client.send(header + "with it");
                    assertThat(latin1(client.readExactly(7))).isEqualTo("with it");
                    client.send("after it").halfClose();
                    assertThat(latin1(client.readExactly(8))).isEqualTo("after it");
                    assertThat(client.ending()).isEqualTo(Ending.FIN);
                }
            }
            assertThat(backend.connections())
                    .extracting(BackendConnection::received)
                    .containsOnly("with itafter it");
        }
    }

    /** The end of the client's bytes may be in the same read as its header. */
    @Test
    void aClientMaySendAllItHasAndItsEndAtOnce() throws Exception {
        String much = "0123456789abcdef".repeat(20_000);
        try (TestNode http = TestNode.start(http(FROM_HERE));
                RawClient client = http.connect()) {
            client.send(V2 + GET).halfClose();
            assertThat(client.response().text()).isEqualTo("203.0.113.7");
            assertThat(client.ending()).isEqualTo(Ending.FIN);
        }
        backend.script(BackendScript.echo());
        try (TestNode tcp = TestNode.start(tcp(FROM_HERE))) {
            for (String text : List.of("", "x", much)) {
                try (RawClient client = RawClient.connect(tcp.address("db"))) {
                    Future<RawClient> sent =
                            background.start(() -> client.send(V2 + text).halfClose());
                    assertThat(latin1(client.readExactly(text.length()))).isEqualTo(text);
                    assertThat(client.ending()).isEqualTo(Ending.FIN);
                    Background.result(sent);
                }
            }
        }
    }

    @Test
    void aServerThatSpeaksFirstIsHeardBehindAHeaderAlone() throws Exception {
        backend.script(connection -> connection.send("220 ready"));
        try (TestNode node = TestNode.start(tcp(FROM_HERE));
                RawClient client = RawClient.connect(node.address("db"))) {
            client.send(V2);
            assertThat(latin1(client.readExactly(9))).isEqualTo("220 ready");
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                GET,
                "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n",
                "PROXY TCP4 10.0.0.1 10.0.0.2 1 2\n",
                "PROXY TCP4 ::1 ::1 1 2\r\n",
                "PROXY UNIX /a /b 1 2\r\n",
                "\u0016\u0003\u0001\u0002\0",
                "\r\n\r\n\0\r\nQUIT\n\u00ff\u0011\0\f",
                "\r\n\r\n\0\r\nQUIT\n\u0021\u0011\u00ff\u00ff",
                "\r\n\r\n\0\r\nQUIT\n\u0021\u0011\0\4\n\0\0\1",
                "\r\n\r\n\0\r\nQUIT\n\u0021\u0031\0\0",
                "\r\n\r\n\0\r\nQUIT\n\u0021\u0012\0\f\n\0\0\1\n\0\0\2\0\1\0\2",
                "\r\n\r\n\0\r\nQUIT\n\u0021\u0011\0\u0016\n\0\0\1\n\0\0\2\0\1\0\2\u0020\0\7\1\0\0\0\0\u0020\0",
            })
    void whatIsNoHeaderEndsTheConnectionAndTheNextOneIsServed(String said) throws Exception {
        try (TestNode node = TestNode.start(http(FROM_HERE))) {
            try (RawClient client = node.connect()) {
                client.send(said + (said.length() < 30 ? "x".repeat(30) : ""));
                assertThat(client.ending()).isIn(Ending.FIN, Ending.RESET);
            }
            assertThat(failures(node, "bad_proxy_header")).isEqualTo(1);
            awaitLogged("listener web: connection of 127.0.0.1:");
            assertThat(backend.receivedBytes()).isZero();
            assertThat(node.exchange(V2 + GET).status()).isEqualTo(200);
        }
    }

    @Test
    void aLineOf108BytesEndsTheConnectionBeforeItsEnd() throws Exception {
        try (TestNode node = TestNode.start(http(FROM_HERE));
                RawClient client = node.connect()) {
            client.send("PROXY UNKNOWN " + "x".repeat(93));
            assertThat(client.ending()).isIn(Ending.FIN, Ending.RESET);
            awaitLogged("line above 107 bytes");
        }
    }

    @Test
    void aHeaderThatDoesNotComeInTimeEndsTheConnection() throws Exception {
        try (TestNode node = TestNode.start(http(IN_A_HURRY))) {
            try (RawClient silent = node.connect();
                    RawClient slow = node.connect();
                    RawClient partial = node.connect()) {
                slow.send(V1.substring(0, 20));
                partial.send(SIGNATURE + "\u0021\u0011\u003f\u0000" + "x".repeat(1000));
                assertThat(silent.ending()).isEqualTo(Ending.FIN);
                assertThat(slow.ending()).isEqualTo(Ending.FIN);
                assertThat(partial.ending()).isEqualTo(Ending.FIN);
            }
            assertThat(failures(node, "timeout")).isEqualTo(3);
            assertThat(backend.connections()).isEmpty();
        }
    }

    /** Each announces 16 KiB and stops a byte short of them, so that as much is held as can be. */
    @Test
    void aFloodOfHeadersThatNeverEndHoldsWhatItSentAndIsOverInTime() throws Exception {
        String almost = SIGNATURE + "\u0021\u0011\u003f\u00f0" + "x".repeat(16_384 - 17);
        List<RawClient> flood = new ArrayList<>();
        try (TestNode node = TestNode.start(http("proxy-protocol: { from: [ 127.0.0.1 ], timeout: 1m }"))) {
            assertThat(node.exchange(V2 + GET).status()).isEqualTo(200);
            long pooledBefore = Memory.heldBytes();
            long heapBefore = Memory.liveHeapBytes();

            for (int i = 0; i < FLOOD; i++) {
                flood.add(node.connect().sendSeen(almost));
            }
            assertThat(Memory.heldBytes() - pooledBefore).isLessThan(FLOOD * 1024L);
            assertThat(Memory.liveHeapBytes() - heapBefore).isLessThan(FLOOD * (16 + 8) * 1024L + HEAP_NOISE);
            assertThat(node.exchange(V2 + GET).status()).isEqualTo(200);
            node.reload(http(IN_A_HURRY));
            for (int i = 0; i < FLOOD; i++) {
                flood.add(node.connect().send(almost));
            }
            Await.until("the later ones are cut off", () -> failures(node, "timeout") == FLOOD);

            node.requireIdle();
        } finally {
            for (RawClient client : flood) {
                client.close();
            }
        }
    }

    /** Whoever has told who it is has the time of its protocol. */
    @Test
    void theTimeOfTheHeaderEndsWithTheHeader() throws Exception {
        try (TestNode node = TestNode.start(http(IN_A_HURRY));
                RawClient client = LoopTurns.whilePaused(() -> node.connect().send(V2))) {
            LoopTurns.awaitRunning(Duration.ofMillis(300));

            assertThat(client.exchange(GET).text()).isEqualTo("203.0.113.7");
        }
    }

    @Test
    void aSenderThatIsNotTrustedIsNotHeard() throws Exception {
        for (String protocol : List.of("http", "tcp")) {
            String listener = "proxy-protocol: { from: [ 10.0.0.0/8, \"2001:db8::/32\" ] }";
            try (TestNode node = TestNode.start(protocol.equals("http") ? http(listener) : tcp(listener))) {
                InetSocketAddress address = node.address(protocol.equals("http") ? "web" : "db");
                assertThat(RawClient.endingOf(address)).isIn(Ending.FIN, Ending.RESET);
                Await.until("the failure counted", () -> failures(node, "untrusted_proxy") == 1);
                assertThat(backend.connections()).isEmpty();
            }
        }
        awaitLogged("not among those whose PROXY header is believed");
    }

    @Test
    void aClientThatLeavesWithinItsHeaderLeavesNothingBehind() throws Exception {
        try (TestNode node = TestNode.start(http(FROM_HERE))) {
            for (int length = 0; length < V2.length(); length++) {
                try (RawClient client = node.connect()) {
                    client.send(V2.substring(0, length));
                    if (length % 2 == 0) {
                        client.reset();
                    }
                }
            }
            Await.until("all failures counted", () -> failures(node, "client_gone") == V2.length());
            Await.until("no connection open", () -> node.meter("millrace.listener.connections.open") == 0);
            node.requireIdle();
        }
    }

    @Test
    void aReloadDecidesForNewAndOpenConnections() throws Exception {
        try (TestNode node = TestNode.start(http(FROM_HERE));
                RawClient before = node.connect()) {
            assertThat(before.exchange(V2 + GET).text()).isEqualTo("203.0.113.7");
            node.reload(Setup.http(backend.address()));
            assertThat(node.exchange(GET).text()).isEqualTo("127.0.0.1");
            assertThat(before.ending()).isEqualTo(Ending.FIN);
            node.reload(http(FROM_HERE));
            assertThat(node.exchange(V2 + GET).text()).isEqualTo("203.0.113.7");
        }
    }

    private String http(String listenerLine) {
        return Setup.http(List.of(listenerLine), List.of(), backend.address());
    }

    private String tcp(String listenerLine) {
        return Setup.tcp(List.of(listenerLine), List.of(), backend.address());
    }

    private static double failures(TestNode node, String reason) {
        return node.meter("millrace.listener.entrance.failures", "reason", reason);
    }

    private static void awaitLogged(String part) {
        Await.until(
                "a line with: " + part,
                () -> CapturedLog.attached().lines().stream()
                        .anyMatch(line -> line.message().contains(part)));
    }

    private static String latin1(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }
}
