package io.millrace.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CapturedLog;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Ending;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.TlsClients;
import io.millrace.proxy.testing.udp.UdpBackend;
import io.millrace.proxy.testing.udp.UdpClient;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Listeners that let some clients in and others not, by their address. */
@ExtendWith(CleanState.class)
class AccessIT {

    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";
    private static final String NOT_THESE = "access: { deny: [ 127.0.0.0/8 ] }";
    private static final String BUT_THIS_ONE = "access: { deny: [ 127.0.0.0/8 ], allow: [ 127.0.0.1 ] }";

    @TempDir
    private Path folder;

    @AutoClose
    private RecordingBackend backend;

    @BeforeEach
    void start() throws IOException {
        backend = RecordingBackend.start(BackendScript.ok("served"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"http", "https", "tcp", "tls", "tls-passthrough"})
    void whoMayNotConnectIsClosedBeforeItHasSaidAnything(String protocol) throws Exception {
        try (TestNode node = TestNode.start(config(protocol, NOT_THESE))) {
            assertThat(RawClient.endingOf(node.web())).isIn(Ending.FIN, Ending.RESET);
            Await.until("the refusal counted", () -> denied(node) == 1);
            Await.until("no connection open", () -> node.meter("millrace.connections.open") == 0);
            awaitLogged("listener web: connection of 127.0.0.1:");
        }
        assertThat(backend.connections()).isEmpty();
    }

    @Test
    void aReloadDecidesForNewAndOpenConnections() throws Exception {
        try (TestNode node = TestNode.start(config("http", BUT_THIS_ONE));
                RawClient before = node.connect()) {
            assertThat(before.exchange(GET).text()).isEqualTo("served");
            node.reload(config("http", NOT_THESE));
            assertThat(RawClient.endingOf(node.web())).isIn(Ending.FIN, Ending.RESET);
            assertThat(before.ending()).isEqualTo(Ending.FIN);
            node.reload(config("http", BUT_THIS_ONE));
            assertThat(node.exchange(GET).text()).isEqualTo("served");
        }
    }

    /** Its bytes may be there before it is let in. */
    @ParameterizedTest
    @ValueSource(strings = {"http", "tcp"})
    void whoMayConnectIsServedAsIfThereWereNoRule(String protocol) throws Exception {
        try (TestNode node = TestNode.start(config(protocol, BUT_THIS_ONE))) {
            for (int i = 0; i < 50; i++) {
                try (RawClient client = node.connect()) {
                    client.send(GET).halfClose();
                    assertThat(client.response().text()).isEqualTo("served");
                    assertThat(client.ending()).isEqualTo(Ending.FIN);
                }
            }
            assertThat(denied(node)).isZero();
        }
    }

    @Test
    void whoMayConnectGoesOnToItsHandshake() throws Exception {
        try (TestNode node = TestNode.start(config("https", BUT_THIS_ONE));
                SSLSocket socket = TlsClients.connect(node.web(), "localhost", "http/1.1")) {
            assertThat(RawClient.over(socket).exchange(GET).text()).isEqualTo("served");
        }
    }

    @Test
    void theAddressThatAProxyInFrontTellsIsTheOneThatCounts() throws Exception {
        String behindProxy = "proxy-protocol: { from: [ 127.0.0.1 ] }\n    access: { allow: [ 203.0.113.0/24 ] }";
        try (TestNode node = TestNode.start(config("http", behindProxy))) {
            assertThat(node.exchange("PROXY TCP4 203.0.113.7 10.0.0.1 1 80\r\n" + GET)
                            .text())
                    .isEqualTo("served");
            for (String header : List.of(
                    "PROXY TCP4 203.0.114.7 10.0.0.1 1 80\r\n", "PROXY TCP6 ::1 ::1 1 80\r\n", "PROXY UNKNOWN\r\n")) {
                try (RawClient client = node.connect()) {
                    client.send(header + GET);
                    assertThat(client.ending()).isIn(Ending.FIN, Ending.RESET);
                }
            }
            assertThat(denied(node)).isEqualTo(3);
        }
    }

    /** On a socket of IPv6 an IPv4 client has an address of both kinds. */
    @Test
    void anIpv4ClientOfAnIpv6ListenerIsKnownByItsIpv4Address() throws Exception {
        String any = config("http", BUT_THIS_ONE).replace("127.0.0.1:0", "\"[::]:0\"");
        try (TestNode node = TestNode.start(any)) {
            int port = node.web().getPort();
            try (RawClient client = RawClient.connect(new InetSocketAddress("127.0.0.1", port))) {
                assertThat(client.exchange(GET).text()).isEqualTo("served");
            }
            node.reload(any.replace(BUT_THIS_ONE, NOT_THESE));
            assertThat(RawClient.endingOf(new InetSocketAddress("127.0.0.1", port)))
                    .isIn(Ending.FIN, Ending.RESET);
        }
    }

    @Test
    void datagramsOfWhoMayNotSendBeginNoFlow() throws Exception {
        try (UdpBackend echo = UdpBackend.start("one");
                TestNode node = TestNode.start(udp(NOT_THESE, echo));
                UdpClient client = UdpClient.of(node.web())) {
            client.send("lost");
            Await.until(
                    "the datagram dropped",
                    () -> node.meter("millrace.udp.datagrams.dropped", "reason", "denied") == 1);
            node.reload(udp(BUT_THIS_ONE, echo));
            assertThat(client.ask("hello")).isEqualTo("one:hello");
            node.reload(udp(NOT_THESE, echo));
            assertThat(client.ask("still there")).isEqualTo("one:still there");
        }
    }

    private static String udp(String access, UdpBackend echo) {
        return Setup.listener("web", "udp", List.of(access))
                + Setup.pool(List.of(), Setup.zone("a", "primary", echo.endpoint()));
    }

    private String config(String protocol, String access) {
        Certificates.PemFiles files = Certificates.write(folder, "a", Certificates.ecdsa("localhost"));
        String tls = "tls: { certificates: [ { certificate: " + files.chain() + ", key: " + files.key() + " } ] }";
        List<String> lines =
                protocol.equals("https") || protocol.equals("tls") ? List.of(access, tls) : List.of(access);
        return Setup.listener("web", protocol, lines)
                + Setup.pool(List.of(), Setup.zone("a", "primary", backend.address()));
    }

    private static double denied(TestNode node) {
        return node.meter("millrace.listener.entrance.failures", "reason", "denied");
    }

    private static void awaitLogged(String part) {
        Await.until(
                "a line with: " + part,
                () -> CapturedLog.attached().lines().stream()
                        .anyMatch(line -> line.message().contains(part)));
    }
}
