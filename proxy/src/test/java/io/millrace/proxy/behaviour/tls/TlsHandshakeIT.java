package io.millrace.proxy.behaviour.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.net.proxyprotocol.ProxyHeaderWriter;
import io.millrace.proxy.net.proxyprotocol.ProxyTlvs;
import io.millrace.proxy.net.tls.hello.ClientHelloReader;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CapturedLog;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Ending;
import io.millrace.proxy.testing.Memory;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.Hellos;
import io.millrace.proxy.testing.tls.TlsClients;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** TLS that ends at a listener: from the first byte of a client to the protocol inside, and all ways in which that fails. */
@ExtendWith(CleanState.class)
class TlsHandshakeIT {

    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";

    @TempDir
    private static Path folder;

    private static Certificates.PemFiles first;
    private static Certificates.PemFiles second;

    @AutoClose
    private RecordingBackend backend;

    @AutoClose
    private RecordingBackend other;

    @BeforeAll
    static void certificates() {
        first = Certificates.write(folder, "first", Certificates.ecdsa("a.example.com"));
        second = Certificates.write(folder, "second", Certificates.rsa("*.example.org"));
    }

    @BeforeEach
    void start() throws IOException {
        backend = RecordingBackend.start(BackendScript.http(
                request -> Answers.ok(String.join(",", request.fields().all("x-forwarded-proto")))));
        other = RecordingBackend.start(BackendScript.echo());
    }

    @Test
    void httpInsideGoesToBackendsWhoAreToldOfTls() throws Exception {
        try (TestNode node = TestNode.start(https(""));
                SSLSocket socket = TlsClients.connect(node.web(), "a.example.com", "http/1.1")) {
            RawClient client = RawClient.over(socket);
            for (int i = 0; i < 3; i++) {
                assertThat(client.exchange(GET).text()).isEqualTo("https");
            }
            assertThat(client.exchange("GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n")
                            .text())
                    .isEqualTo("https");
            assertThat(client.ending()).isEqualTo(Ending.FIN);
            assertThat(node.meter("millrace.tls.handshakes")).isEqualTo(1);
            assertThat(node.meter("millrace.tls.handshakes.open")).isZero();
        }
    }

    /** A first message may take 32 KiB, and connections are many and live long. */
    @Test
    void aConnectionKeepsNothingOfItsFirstMessage() throws Exception {
        List<SSLSocket> open = new ArrayList<>();
        try (TestNode node = TestNode.start(https(""))) {
            long before = Memory.liveInstances(ClientHelloReader.class);
            for (int i = 0; i < 10; i++) {
                open.add(TlsClients.connect(node.web(), "a.example.com", "http/1.1"));
                assertThat(RawClient.over(open.get(i)).exchange(GET).text()).isEqualTo("https");
            }
            Await.until("forgotten", () -> Memory.liveInstances(ClientHelloReader.class) == before);
            assertThat(node.meter("millrace.listener.connections.open")).isEqualTo(10);
        } finally {
            for (SSLSocket socket : open) {
                socket.close();
            }
        }
    }

    @Test
    void theHeaderOfAProxyInFrontComesBeforeTheHandshake() throws Exception {
        backend.script(BackendScript.http(
                request -> Answers.ok(String.join(",", request.fields().all("x-forwarded-for")))));
        InetSocketAddress told = new InetSocketAddress("203.0.113.7", 4711);
        byte[] header = ProxyHeaderWriter.v2(told, new InetSocketAddress("198.51.100.1", 443), ProxyTlvs.NONE);
        String target = "    pool: app\n    proxy-protocol: { from: [ 127.0.0.1 ] }\n";
        try (TestNode node = TestNode.start(config("https", target, ""));
                Socket plain = new Socket(node.web().getAddress(), node.web().getPort())) {
            plain.getOutputStream().write(header);
            try (SSLSocket socket = TlsClients.secure(plain, "a.example.com")) {
                assertThat(RawClient.over(socket).exchange(GET).text()).isEqualTo("203.0.113.7");
            }
            try (RawClient client = node.connect()) {
                client.send(Hellos.hello().record());
                client.ending();
            }
            assertThat(failures(node, "bad_proxy_header")).isEqualTo(1);
        }
    }

    @Test
    void theNameDecidesWhichCertificateIsShown() throws Exception {
        try (TestNode node = TestNode.start(https(""))) {
            assertThat(shownTo(node, "b.example.org")).isEqualTo("CN=*.example.org");
            assertThat(shownTo(node, "a.example.com")).isEqualTo("CN=a.example.com");
            assertThat(shownTo(node, "elsewhere.example.net")).isEqualTo("CN=a.example.com");
            assertThat(shownTo(node, null)).isEqualTo("CN=a.example.com");
        }
    }

    @Test
    void aNameThatNoCertificateIsForCanBeRefused() throws Exception {
        try (TestNode node = TestNode.start(https("unknown-names: refuse"))) {
            assertThat(shownTo(node, null)).isEqualTo("CN=a.example.com");
            assertThatThrownBy(() -> TlsClients.connect(node.web(), "elsewhere.example.net"))
                    .isInstanceOf(SSLException.class)
                    .hasMessageContaining("unrecognized_name");
            assertThat(failures(node, "unknown_name")).isEqualTo(1);
        }
    }

    @Test
    void aClientWithoutSniCanBeRefused() throws Exception {
        try (TestNode node = TestNode.start(https("unknown-names: strict"))) {
            assertThat(shownTo(node, "a.example.com")).isEqualTo("CN=a.example.com");
            assertThatThrownBy(() -> shownTo(node, null)).hasMessageContaining("unrecognized_name");
            assertThatThrownBy(() -> shownTo(node, "b.example.net")).hasMessageContaining("unrecognized_name");
        }
    }

    @Test
    void aClientThatSpeaksNothingOfWhatIsSpokenHereIsToldSo() throws Exception {
        try (TestNode node = TestNode.start(https(""))) {
            assertThatThrownBy(() -> TlsClients.connect(node.web(), "a.example.com", "spdy/1"))
                    .isInstanceOf(SSLException.class)
                    .hasMessageContaining("no_application_protocol");
            assertThat(failures(node, "handshake_failed")).isEqualTo(1);
            try (SSLSocket socket = TlsClients.connect(node.web(), "a.example.com", "spdy/1", "http/1.1")) {
                assertThat(socket.getApplicationProtocol()).isEqualTo("http/1.1");
            }
        }
    }

    @Test
    void bytesInsideAreRelayedToThePoolOfTheName() throws Exception {
        String routes = "    routes: [ { match: { host: a.example.com }, pool: bytes } ]\n";
        try (TestNode node = TestNode.start(config("tls", routes, ""))) {
            try (SSLSocket socket = TlsClients.connect(node.web(), "a.example.com")) {
                RawClient client = RawClient.over(socket);
                client.send("x".repeat(300_000)).halfClose();
                assertThat(client.readExactly(300_000)).containsOnly('x');
                assertThat(client.ending()).isEqualTo(Ending.FIN);
            }
            assertThatThrownBy(() -> TlsClients.connect(node.web(), "b.example.org"))
                    .hasMessageContaining("unrecognized_name");
        }
    }

    @Test
    void aHelloInRecordsOfAnySizeIsAnswered() throws Exception {
        byte[] record = helloOfTheJdk();
        byte[] message = Arrays.copyOfRange(record, 5, record.length);
        try (TestNode node = TestNode.start(https(""))) {
            for (int recordBytes : new int[] {1, 2, 100, message.length}) {
                try (RawClient client = RawClient.connect(node.web())) {
                    client.send(Hellos.records(message, recordBytes));
                    assertThat(client.readExactly(6))
                            .as("records of %d", recordBytes)
                            .startsWith(22, 3, 3)
                            .endsWith(2);
                }
            }
            try (RawClient client = RawClient.connect(node.web())) {
                client.sendBytewise(new String(record, StandardCharsets.ISO_8859_1));
                assertThat(client.readExactly(6)).startsWith(22, 3, 3).endsWith(2);
            }
        }
    }

    @Test
    void plainHttpGetsAnAnswerThatAPersonCanRead() throws Exception {
        try (TestNode node = TestNode.start(https(""));
                RawClient client = node.connect()) {
            client.sendBytewise("GET ").send("/ HTTP/1.1\r\nHost: a\r\n\r\n" + "x".repeat(100_000));
            assertThat(client.response().text()).contains("https://");
            assertThat(client.ending()).isEqualTo(Ending.FIN);
            assertThat(failures(node, "plain_http")).isEqualTo(1);
        }
    }

    @Test
    void whatIsNoHelloGetsAnAlertAndTheNextClientIsServed() throws Exception {
        List<byte[]> bad = new ArrayList<>();
        bad.add(Hellos.bytes(0x80, 0x2e, 1, 0, 2));
        bad.add(Hellos.bytes(0, 1, 2, 3));
        bad.add(Hellos.bytes(22, 3, 1, 0, 0));
        bad.add(Hellos.bytes(22, 3, 1, 0, 4, 1, 255, 255, 255));
        bad.add(Hellos.hello().name("a\0.example.com").record());
        bad.add(Hellos.hello().name("127.1").record());
        bad.add(Hellos.hello().name("a".repeat(300)).record());
        bad.add(Hellos.hello().name("a", "b").record());
        try (TestNode node = TestNode.start(https(""))) {
            for (byte[] bytes : bad) {
                try (RawClient client = node.connect()) {
                    client.send(bytes);
                    assertThat(client.readExactly(7)).startsWith(21, 3);
                    assertThat(client.ending()).isEqualTo(Ending.FIN);
                }
            }
            assertThat(failures(node, "bad_hello")).isEqualTo(bad.size());
            assertThat(shownTo(node, null)).isEqualTo("CN=a.example.com");
            node.requireIdle();
        }
    }

    @Test
    void aHandshakeThatCannotSucceedEndsWithAnAlertAndItsReasonInTheLog() throws Exception {
        byte[] onlyOldCiphers = Hellos.bare()
                .ciphers(0, 5)
                .extension(13, Hellos.block16(Hellos.bytes(4, 1)))
                .record();
        try (TestNode node = TestNode.start(https(""));
                RawClient client = node.connect()) {
            client.send(onlyOldCiphers);
            assertThat(client.readExactly(7)).startsWith(21, 3);
            assertThat(client.ending()).isEqualTo(Ending.FIN);
            assertThat(failures(node, "handshake_failed")).isEqualTo(1);
            assertThat(node.meter("millrace.tls.handshakes")).isZero();
            assertThat(CapturedLog.attached().lines())
                    .anyMatch(
                            line -> line.message().matches("listener web: connection of .* refused: " + reasonForm()));
        }
    }

    @Test
    void aHandshakeHasItsTimeWhereverTheClientStops() throws Exception {
        byte[] hello = helloOfTheJdk();
        try (TestNode node = TestNode.start(https("handshake-timeout: 300ms"))) {
            List<RawClient> clients = new ArrayList<>();
            for (int sent : new int[] {0, 1, 5, hello.length / 2, hello.length}) {
                clients.add(node.connect().send(Arrays.copyOf(hello, sent)));
            }
            for (RawClient client : clients) {
                client.ending();
                client.close();
            }
            Await.until("counted", () -> failures(node, "timeout") == 5);
            assertThat(node.meter("millrace.tls.handshakes.open")).isZero();
        }
    }

    @Test
    void oneWhoDripsHasNoMoreTimeThanOneWhoIsSilent() throws Exception {
        byte[] hello = helloOfTheJdk();
        try (TestNode node = TestNode.start(https("handshake-timeout: 300ms"));
                RawClient client = node.connect()) {
            int sent = 0;
            while (sent < hello.length - 1 && failures(node, "timeout") == 0) {
                try {
                    client.sendSeen(String.valueOf((char) (hello[sent] & 0xff)));
                } catch (IOException closed) {
                    break;
                }
                sent = Math.min(sent + 1, hello.length - 2);
                if (client.silentFor(20)) {
                    continue;
                }
                break;
            }
            Await.until("ended", () -> failures(node, "timeout") == 1);
        }
    }

    @Test
    void halfOpenHandshakesAreBoundedAndLeaveNothingWhenTheyEnd() throws Exception {
        try (TestNode node = TestNode.start(https("max-handshakes: 8"))) {
            byte[] hello = helloOfTheJdk();
            List<RawClient> silent = new ArrayList<>();
            silent.add(node.connect().sendSeen("\u0016"));
            for (int i = 0; i < 8; i++) {
                silent.add(0, node.connect());
                silent.get(0).send(hello);
            }
            Await.until("all begun", () -> node.meter("millrace.tls.handshakes.open") == 8);
            for (int i = 0; i < 100; i++) {
                silent.add(node.connect());
                silent.get(silent.size() - 1).send(hello);
            }
            Await.until("counted", () -> failures(node, "too_many_handshakes") == 100);
            assertThat(node.meter("millrace.tls.handshakes.open")).isEqualTo(8);
            for (RawClient client : silent) {
                client.close();
            }
            Await.until("all gone", () -> node.meter("millrace.listener.connections.open") == 0);
            assertThat(node.meter("millrace.tls.handshakes.open")).isZero();
        }
    }

    /** All places are taken by clients that would keep them for minutes. */
    @Test
    void whoSaysHelloAndFallsSilentShutsNobodyOut() throws Exception {
        String keys = "max-handshakes: 8\n      handshake-timeout: 10m";
        List<RawClient> silent = new ArrayList<>();
        try (TestNode node = TestNode.start(1, https(keys))) {
            for (int round = 1; round <= 2; round++) {
                while (node.meter("millrace.tls.handshakes.open") < 8) {
                    RawClient client = node.connect();
                    silent.add(client);
                    client.send(helloOfTheJdk());
                    assertThat(client.readExactly(1)).containsExactly(22);
                }
                Await.until("served", () -> isServed(node));
                Await.until("one gave way", () -> node.meter("millrace.tls.handshakes.open") == 7);
            }
        } finally {
            for (RawClient client : silent) {
                client.close();
            }
        }
    }

    private boolean isServed(TestNode node) {
        try {
            return shownTo(node, null).equals("CN=a.example.com");
        } catch (IOException refused) {
            return false;
        }
    }

    @Test
    void clientsThatLeaveInTheMiddleLeaveNothing() throws Exception {
        byte[] hello = helloOfTheJdk();
        try (TestNode node = TestNode.start(https(""))) {
            int left = 0;
            for (int sent = 0; sent <= hello.length; sent += Math.min(29, Math.max(1, hello.length - sent))) {
                for (boolean reset : new boolean[] {false, true}) {
                    try (RawClient client = node.connect()) {
                        client.sendSeen(new String(hello, 0, sent, StandardCharsets.ISO_8859_1));
                        if (reset) {
                            client.reset();
                        }
                    }
                    left++;
                }
            }
            int all = left;
            Await.until("all gone", () -> failures(node, "client_gone") == all);
            assertThat(node.meter("millrace.tls.handshakes.open")).isZero();
            assertThat(shownTo(node, null)).isEqualTo("CN=a.example.com");
            node.requireIdle();
        }
    }

    @Test
    void aNodeThatStopsDoesNotWaitForHandshakes() throws Exception {
        byte[] hello = helloOfTheJdk();
        TestNode node = TestNode.start(https(""));
        try (RawClient silent = node.connect();
                RawClient half = node.connect();
                RawClient helloed = node.connect();
                SSLSocket done = TlsClients.connect(node.web(), null)) {
            silent.sendSeen("");
            half.sendSeen(new String(hello, 0, 50, StandardCharsets.ISO_8859_1));
            helloed.send(hello);
            assertThat(helloed.readExactly(1)).containsExactly(22);
            Await.until("all accepted", () -> node.meter("millrace.listener.connections.open") == 4);
            assertThat(node.meter("millrace.tls.handshakes.open")).isEqualTo(1);
            node.stop(Duration.ofSeconds(30));
            assertThat(failures(node, "stopped")).isEqualTo(3);
            assertThat(done.getInputStream().read()).isEqualTo(-1);
        } finally {
            node.close();
        }
    }

    @Test
    void aRefusedClientThatStaysHoldsUpNobody() throws Exception {
        TestNode node = TestNode.start(https(""));
        try (RawClient stays = node.connect()) {
            stays.send(Hellos.bytes(22, 3, 1, 0, 0));
            assertThat(stays.readExactly(7)).startsWith(21, 3);
            node.stop(Duration.ZERO);
            assertThat(node.meter("millrace.listener.connections.open")).isZero();
            assertThat(failures(node, "bad_hello")).isEqualTo(1);
        } finally {
            node.close();
        }
    }

    /** How a reason looks for which the engine has no words of ours. */
    String reasonForm() {
        return "[A-Z_]+";
    }

    private String shownTo(TestNode node, String name) throws IOException {
        try (SSLSocket socket = TlsClients.connect(node.web(), name)) {
            X509Certificate shown = (X509Certificate) socket.getSession().getPeerCertificates()[0];
            return shown.getSubjectX500Principal().getName();
        }
    }

    private static byte[] helloOfTheJdk() throws SSLException {
        SSLEngine engine = TlsClients.context().createSSLEngine();
        engine.setUseClientMode(true);
        ByteBuffer out = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
        engine.wrap(ByteBuffer.allocate(0), out);
        return Arrays.copyOf(out.array(), out.position());
    }

    private static double failures(TestNode node, String reason) {
        return node.meter("millrace.listener.entrance.failures", "reason", reason);
    }

    private String https(String tlsKeys) {
        return config("https", "    pool: app\n", tlsKeys);
    }

    private String config(String protocol, String target, String tlsKeys) {
        return "listeners:\n  - name: web\n    bind: 127.0.0.1:0\n    protocol: " + protocol + "\n" + target
                + "    tls:\n      certificates:\n" + certificate(first) + certificate(second)
                + (tlsKeys.isEmpty() ? "" : "      " + tlsKeys + "\n")
                + "pools:\n" + pool("app", backend) + pool("bytes", other);
    }

    private static String certificate(Certificates.PemFiles files) {
        return "        - { certificate: \"" + files.chain() + "\", key: \"" + files.key() + "\" }\n";
    }

    private static String pool(String name, RecordingBackend of) {
        return "  - { name: " + name + ", zones: [ { name: a, endpoints: [ \"" + of.address() + "\" ] } ] }\n";
    }
}
