package io.millrace.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.net.proxyprotocol.ProxyHeader;
import io.millrace.proxy.net.proxyprotocol.ProxyHeaderWriter;
import io.millrace.proxy.net.proxyprotocol.ProxyTlvs;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Ending;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.ProxyHeaders;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.tls.Certificates;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Pools whose endpoints are told in the PROXY protocol who the client is. */
@ExtendWith(CleanState.class)
class ProxyProtocolUpstreamIT {
    private static final InetSocketAddress CLIENT = new InetSocketAddress("203.0.113.7", 4711);
    private static final InetSocketAddress SERVICE = new InetSocketAddress("198.51.100.1", 443);
    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";
    private static final String ACCEPTED = "proxy-protocol: { from: [ 127.0.0.1 ] }";

    @AutoClose
    private RecordingBackend backend;

    @BeforeEach
    void start() throws IOException {
        backend = RecordingBackend.startForTwin(ProxyHeaders.behind(BackendScript.ok("ok")));
    }

    @ParameterizedTest
    @ValueSource(strings = {"v1", "v2"})
    void eachRequestGoesOutBehindAHeaderOnAConnectionOfItsOwn(String version) throws Exception {
        try (TestNode node = TestNode.start(http(List.of(), "proxy-protocol: " + version));
                RawClient client = node.connect();
                RawClient other = node.connect()) {
            assertThat(client.exchange(GET).status()).isEqualTo(200);
            assertThat(client.exchange(GET).status()).isEqualTo(200);
            assertThat(other.exchange(GET).status()).isEqualTo(200);
            assertThat(backend.connections())
                    .extracting(connection -> ProxyHeaders.of(connection).source())
                    .containsExactly(client.localAddress(), client.localAddress(), other.localAddress());
            assertThat(backend.connections())
                    .extracting(connection -> ProxyHeaders.of(connection).destination())
                    .containsOnly(node.web());
            Await.until(
                    "none is kept",
                    () -> backend.connections().stream()
                            .allMatch(connection -> connection.seenEndingOrNull() == Ending.FIN));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"http", "tcp"})
    void theHeaderComesBeforeTls(String protocol, @TempDir Path folder) throws Exception {
        Path ca = Certificates.writeAuthority(folder, "ca", Certificates.authority());
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(Certificates.ecdsa("shop.test").toKeyManagerFactory().getKeyManagers(), null, null);
        backend.script(ProxyHeaders.beforeTls(tls, "from within"));
        String text = Setup.listener("web", protocol, List.of())
                + Setup.pool(
                        List.of("proxy-protocol: v2", "tls: { ca: " + ca + ", server-name: shop.test }"),
                        Setup.zone("a", "primary", backend.address()));
        try (TestNode node = TestNode.start(text);
                RawClient client = node.connect()) {
            assertThat(client.exchange(GET).text()).isEqualTo("from within");
            assertThat(ProxyHeaders.of(backend.connection(0)).source()).isEqualTo(client.localAddress());
        }
    }

    @Test
    void aBackendThatSpeaksFirstHasItsHeaderBeforeTheClientSaysAWord() throws Exception {
        backend.script(ProxyHeaders.behind(connection -> connection.send("220 ready")));
        try (TestNode node = TestNode.start(tcp(List.of(), "proxy-protocol: v1"));
                RawClient client = RawClient.connect(node.address("db"))) {
            assertThat(latin1(client.readExactly(9))).isEqualTo("220 ready");
            assertThat(ProxyHeaders.of(backend.connection(0)).source()).isEqualTo(client.localAddress());
        }
    }

    @Test
    void everyByteOfAClientFollowsTheHeader() throws Exception {
        backend.script(ProxyHeaders.behind(BackendScript.echo()));
        byte[] sent = new byte[1_000_000];
        try (TestNode node = TestNode.start(tcp(List.of(), "proxy-protocol: v2"));
                RawClient client = RawClient.connect(node.address("db"))) {
            client.send("first");
            assertThat(latin1(client.readExactly(5))).isEqualTo("first");
            Thread sender = new Thread(() -> sendAll(client, sent));
            sender.start();
            assertThat(client.readExactly(sent.length)).isEqualTo(sent);
            sender.join();
            client.halfClose();
            assertThat(client.ending()).isEqualTo(Ending.FIN);
        }
    }

    private static void sendAll(RawClient client, byte[] bytes) {
        try {
            client.send(bytes);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void whatAProxyInFrontToldIsPassedOnWithWhatItSaidOfTls() throws Exception {
        byte[] ssl = {1, 0, 0, 0, 1, 0x21, 0, 7, 'T', 'L', 'S', 'v', '1', '.', '3'};
        ProxyTlvs tlvs = new ProxyTlvs(bytes("h2"), bytes("shop.example"), bytes("conn-17"), ssl);
        backend.script(ProxyHeaders.behind(BackendScript.echo()));
        try (TestNode node = TestNode.start(tcp(List.of(ACCEPTED), "proxy-protocol: v2"));
                RawClient client = RawClient.connect(node.address("db"))) {
            client.send(ProxyHeaderWriter.v2(CLIENT, SERVICE, tlvs)).send("x");
            client.readExactly(1);
            ProxyHeader told = ProxyHeaders.of(backend.connection(0));
            assertThat(told.source()).isEqualTo(CLIENT);
            assertThat(told.destination()).isEqualTo(SERVICE);
            assertThat(told.tlvs()).usingRecursiveComparison().isEqualTo(tlvs);
        }
    }

    @Test
    void aClientOfNoNameIsTheProxyInFrontItself() throws Exception {
        try (TestNode node = TestNode.start(http(List.of(ACCEPTED), "proxy-protocol: v1"));
                RawClient client = node.connect()) {
            assertThat(client.exchange("PROXY UNKNOWN\r\n" + GET).status()).isEqualTo(200);
            assertThat(ProxyHeaders.of(backend.connection(0)).source()).isEqualTo(client.localAddress());
        }
    }

    @Test
    @ExpectedLog("ENDPOINT_EJECTED")
    void theEndpointThatIsTriedAfterAnotherGetsTheHeaderToo() throws Exception {
        try (RecordingBackend second = backend.twin("127.0.0.2", ProxyHeaders.behind(BackendScript.ok("second")))) {
            backend.refuse();
            String text = Setup.http(List.of(), List.of("proxy-protocol: v2"), backend.address(), second.address());
            try (TestNode node = TestNode.start(text)) {
                assertThat(node.exchange(GET).text()).isEqualTo("second");
                assertThat(node.exchange(GET).text()).isEqualTo("second");
            }
            assertThat(second.complaints()).isEmpty();
        }
    }

    @Test
    void aConnectionKeptFromBeforeIsNotUsedOnceAHeaderIsToBeSent() throws Exception {
        backend.script(BackendScript.ok("ok"));
        try (TestNode node = TestNode.start(http(List.of(), "proxy-protocol: off"))) {
            assertThat(node.exchange(GET).status()).isEqualTo(200);
            backend.script(ProxyHeaders.behind(BackendScript.ok("told")));
            node.reload(http(List.of(), "proxy-protocol: v2"));
            assertThat(node.exchange(GET).text()).isEqualTo("told");
        }
    }

    @Test
    void aHealthCheckOfThePoolTellsInTheSameVersionThatItSpeaksForItself() throws Exception {
        String check = "health-check: { type: http, path: /, interval: 50ms }";
        String text = Setup.http(List.of(), List.of("proxy-protocol: v2", check), backend.address());
        try (TestNode node = TestNode.start(text)) {
            Await.until("two probes passed", () -> backend.connections().size() > 1);
            assertThat(ProxyHeaders.of(backend.connection(0)).hasAddresses()).isFalse();
            assertThat(node.exchange(GET).status()).isEqualTo(200);
        }
        assertThat(backend.complaints()).isEmpty();
    }

    private String http(List<String> listenerLines, String poolLine) {
        return Setup.http(listenerLines, List.of(poolLine), backend.address());
    }

    private String tcp(List<String> listenerLines, String poolLine) {
        return Setup.tcp(listenerLines, List.of(poolLine), backend.address());
    }

    private static byte[] bytes(String latin1) {
        return latin1.getBytes(StandardCharsets.ISO_8859_1);
    }

    private static String latin1(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }
}
