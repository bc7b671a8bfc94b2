package io.millrace.proxy.behaviour.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.net.proxyprotocol.ProxyHeaderWriter;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CapturedLog;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Ending;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.Hellos;
import io.millrace.proxy.testing.tls.TlsClients;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** TLS that goes on to backends as it came, by the name of the server that the client asks for. */
@ExtendWith(CleanState.class)
class PassthroughIT {

    private static final byte[] UNRECOGNIZED_NAME = {21, 3, 1, 0, 2, 2, 112};
    private static final String BY_NAME = "    routes:\n"
            + "      - { match: { host: a.example.com }, pool: one }\n"
            + "      - { match: { host: \"*.example.com\" }, pool: two }\n";

    @AutoClose
    private RecordingBackend one;

    @AutoClose
    private RecordingBackend two;

    @BeforeEach
    void start() throws IOException {
        one = RecordingBackend.start(BackendScript.echo());
        two = RecordingBackend.start(BackendScript.echo());
    }

    @Test
    void theNameDecidesWhichBackendSeesTheBytesAsTheyCame() throws Exception {
        try (TestNode node = TestNode.start(config(BY_NAME))) {
            requireEcho(node, Hellos.hello().name("A.example.com").record());
            requireEcho(node, Hellos.hello().name("b.example.com").record());
            assertThat(one.connections()).hasSize(1);
            assertThat(two.connections()).hasSize(1);
        }
    }

    @Test
    void aHelloMayComeInManyRecordsAndManySegments() throws Exception {
        byte[] message = Hellos.hello().name("a.example.com").postQuantumKey().message();
        try (TestNode node = TestNode.start(config(BY_NAME))) {
            requireEcho(node, Hellos.records(message, 1));
            requireEcho(node, Hellos.records(message, 700));
            byte[] record = Hellos.records(message, Hellos.RECORD);
            try (RawClient client = RawClient.connect(node.address("front"))) {
                for (int at = 0; at < record.length; at += 300) {
                    client.sendSeen(latin1(record).substring(at, Math.min(record.length, at + 300)));
                }
                assertThat(client.readExactly(record.length)).isEqualTo(record);
            }
            assertThat(one.connections()).hasSize(3);
        }
    }

    @Test
    void aHelloMayBeLargerThanOneRecordHolds() throws Exception {
        Hellos hello = Hellos.hello().name("a.example.com").postQuantumKey().extension(0x4a4a, new byte[20_000]);
        byte[] message = hello.message();
        assertThat(message).hasSizeGreaterThan(Hellos.RECORD);
        try (TestNode node = TestNode.start(config(BY_NAME))) {
            requireEcho(node, Hellos.records(message, Hellos.RECORD));
            requireEcho(node, Hellos.records(message, 1_000));
            assertThat(one.connections()).hasSize(2);
        }
    }

    @Test
    void aHelloInOneByteRecordsMayComeByteByByte() throws Exception {
        byte[] records = Hellos.records(Hellos.hello().name("a.example.com").message(), 1);
        try (TestNode node = TestNode.start(config(BY_NAME));
                RawClient client = RawClient.connect(node.address("front"))) {
            client.sendBytewise(latin1(records));
            assertThat(client.readExactly(records.length)).isEqualTo(records);
        }
    }

    @Test
    void whatComesBehindTheHelloFollowsItAndSoDoTheEndsOfBothSides() throws Exception {
        byte[] all =
                Hellos.join(Hellos.records(Hellos.hello().name("a.example.com").message(), 60), new byte[100_000]);
        try (TestNode node = TestNode.start(config(BY_NAME))) {
            requireEcho(node, all);
            assertThat(one.connections().get(0).received()).hasSize(all.length);
        }
    }

    @Test
    void aClientThatAsksForNothingHereIsToldSo() throws Exception {
        try (TestNode node = TestNode.start(config(BY_NAME))) {
            requireAlert(node, Hellos.hello().name("example.org").record(), UNRECOGNIZED_NAME);
            requireAlert(node, Hellos.hello().record(), UNRECOGNIZED_NAME);
            requireAlert(node, Hellos.hello().name("a.example.com..").record(), new byte[] {21, 3, 1, 0, 2, 2, 47});
            Await.until("counted", () -> failures(node, "unknown_name") == 2 && failures(node, "bad_hello") == 1);
            assertThat(CapturedLog.attached().lines())
                    .anyMatch(line -> line.message().contains("refused: no route for the name example.org"));
            assertThat(one.connections()).isEmpty();
        }
    }

    @Test
    void aPoolForTheRestTakesEveryNameAndNone() throws Exception {
        try (TestNode node = TestNode.start(config("    pool: two\n"))) {
            requireEcho(node, Hellos.hello().name("example.org").record());
            requireEcho(node, Hellos.hello().record());
            assertThat(two.connections()).hasSize(2);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"GET / HTTP/1.1\r\nHost: a\r\n\r\n", "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"})
    void plainHttpGetsAnAnswerThatAPersonCanRead(String request) throws Exception {
        try (TestNode node = TestNode.start(config(BY_NAME));
                RawClient client = RawClient.connect(node.address("front"))) {
            assertThat(client.exchange(request).status()).isEqualTo(400);
            assertThat(client.ending()).isEqualTo(Ending.FIN);
            assertThat(failures(node, "plain_http")).isEqualTo(1);
        }
    }

    @Test
    void clientsThatLeaveInTheMiddleLeaveNothing() throws Exception {
        byte[] hello = Hellos.hello().name("a.example.com").record();
        try (TestNode node = TestNode.start(config(BY_NAME))) {
            int left = 0;
            for (int sent = 0; sent < hello.length; sent += 13) {
                for (boolean reset : new boolean[] {false, true}) {
                    try (RawClient client = RawClient.connect(node.address("front"))) {
                        client.sendSeen(latin1(hello).substring(0, sent));
                        if (reset) {
                            client.reset();
                        }
                    }
                    left++;
                }
            }
            int all = left;
            Await.until("all gone", () -> failures(node, "client_gone") == all);
            Await.until("none open", () -> node.meter("millrace.listener.connections.open") == 0);
            requireEcho(node, hello);
            node.requireIdle();
        }
    }

    @Test
    void theHeaderOfAProxyInFrontComesBeforeTheHelloAndGoesToTheBackendBeforeIt() throws Exception {
        InetSocketAddress client = new InetSocketAddress("203.0.113.7", 4711);
        InetSocketAddress service = new InetSocketAddress("198.51.100.1", 443);
        byte[] header = ProxyHeaderWriter.v1(client, service);
        byte[] hello = Hellos.hello().name("a.example.com").record();
        String accepted = BY_NAME + "    proxy-protocol: { from: [ 127.0.0.1 ] }\n";
        try (TestNode node = TestNode.start(config(accepted, "proxy-protocol: v1, "));
                RawClient raw = RawClient.connect(node.address("front"))) {
            byte[] both = Hellos.join(header, hello);
            raw.send(both);
            assertThat(raw.readExactly(both.length)).isEqualTo(both);
        }
    }

    @Test
    void tlsIsSpokenBetweenTheClientAndTheBackend() throws Exception {
        var keys = Certificates.ecdsa("a.example.com").toKeyManagerFactory().getKeyManagers();
        try (RecordingBackend secure = RecordingBackend.startTls(TlsClients.context(keys), BackendScript.ok("within"));
                TestNode node = TestNode.start(text("    pool: one\n", "", secure, two))) {
            try (SSLSocket socket = TlsClients.connect(node.address("front"), "a.example.com")) {
                RawClient client = RawClient.over(socket);
                assertThat(client.exchange("GET / HTTP/1.1\r\nHost: a\r\n\r\n").text())
                        .isEqualTo("within");
            }
        }
        try (TestNode node = TestNode.start(config(BY_NAME))) {
            assertThatThrownBy(() -> TlsClients.connect(node.address("front"), "example.org"))
                    .isInstanceOf(SSLException.class)
                    .hasMessageContaining("unrecognized_name");
        }
    }

    private void requireEcho(TestNode node, byte[] bytes) throws Exception {
        try (RawClient client = RawClient.connect(node.address("front"))) {
            client.send(bytes).halfClose();
            assertThat(client.readExactly(bytes.length)).isEqualTo(bytes);
            assertThat(client.ending()).isEqualTo(Ending.FIN);
        }
    }

    private static void requireAlert(TestNode node, byte[] hello, byte[] alert) throws Exception {
        try (RawClient client = RawClient.connect(node.address("front"))) {
            client.send(hello);
            assertThat(client.readExactly(alert.length)).isEqualTo(alert);
            assertThat(client.ending()).isEqualTo(Ending.FIN);
        }
    }

    private static double failures(TestNode node, String reason) {
        return node.meter("millrace.listener.entrance.failures", "reason", reason);
    }

    private String config(String listenerLines) {
        return config(listenerLines, "");
    }

    private String config(String listenerLines, String poolKeys) {
        return text(listenerLines, poolKeys, one, two);
    }

    private static String text(String listenerLines, String poolKeys, RecordingBackend first, RecordingBackend second) {
        return "listeners:\n  - name: front\n    bind: 127.0.0.1:0\n    protocol: tls-passthrough\n" + listenerLines
                + "pools:\n" + pool("one", poolKeys, first) + pool("two", poolKeys, second);
    }

    private static String pool(String name, String keys, RecordingBackend backend) {
        return "  - { name: " + name + ", " + keys + "zones: [ { name: a, endpoints: [ \"" + backend.address()
                + "\" ] } ] }\n";
    }

    private static String latin1(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }
}
