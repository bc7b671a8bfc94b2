package io.millrace.proxy.behaviour.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.Health;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.udp.UdpBackend;
import io.millrace.proxy.testing.udp.UdpClient;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The endpoint {@code localhost} with a backend on 127.0.0.1, on ::1, or on each in turn. */
@ExtendWith(CleanState.class)
class LocalhostIT {
    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n";
    private static final List<String> CHECK = List.of("health-check: { type: http, interval: 100ms }");

    @ParameterizedTest
    @ValueSource(strings = {"http", "tcp"})
    void staysOneEndpointAndFollowsItsBackend(String protocol) throws Exception {
        try (RecordingBackend ipv4 = RecordingBackend.startForTwin(closing("ipv4"));
                RecordingBackend ipv6 = ipv4.twin("::1", closing("ipv6"))) {
            ipv4.refuse();
            try (TestNode node = TestNode.start(config(protocol, CHECK, "localhost:" + ipv6.port()))) {
                new Watched(node).awaitHealth(Health.UP);
                assertThat(get(node)).isEqualTo("ipv6");
                ipv4.comeBack();
                assertThat(get(node)).isEqualTo("ipv4");
                Endpoint endpoint = onlyEndpoint(node);
                assertThat(endpoint).hasToString("app/a/127.0.0.1:" + ipv4.port());
                assertThat(endpoint.connectFailures().sum()).isZero();
            }
        }
    }

    @Test
    @ExpectedLog({"ENDPOINT_DOWN", "POOL_EMPTY", "PANIC_"})
    void theLiteralAddressHasNoFallbackUntilAReloadNamesLocalhost() throws Exception {
        try (RecordingBackend ipv4 = RecordingBackend.startForTwin(closing("ipv4"));
                RecordingBackend ipv6 = ipv4.twin("::1", closing("ipv6"))) {
            ipv4.refuse();
            try (TestNode node = TestNode.start(config("tcp", CHECK, ipv4.address()))) {
                new Watched(node).awaitHealth(Health.DOWN);
                assertThat(ipv6.connections()).isEmpty();
                node.reload(config("tcp", CHECK, "localhost:" + ipv4.port()));
                new Watched(node).awaitHealth(Health.UP);
                assertThat(get(node)).isEqualTo("ipv6");
                ipv6.refuse();
                new Watched(node).awaitHealth(Health.DOWN);
            }
        }
    }

    @Test
    @ExpectedLog({"ENDPOINT_EJECTED", "POOL_EMPTY", "PANIC_"})
    void sendsTheFirstDatagramOfAFlowAgainAtTheOtherAddress() throws Exception {
        try (UdpBackend ipv6 = UdpBackend.start("ipv6", "::1", 0);
                TestNode node = TestNode.start(config("udp", List.of(), "localhost:" + ipv6.port()));
                UdpClient first = UdpClient.of(node.address("front"));
                UdpClient second = UdpClient.of(node.address("front"))) {
            assertThat(first.ask("a")).isEqualTo("ipv6:a");
            int port = ipv6.port();
            stop(ipv6);
            try (UdpBackend ipv4 = UdpBackend.start("ipv4", "127.0.0.1", port)) {
                assertThat(second.ask("b")).isEqualTo("ipv4:b");
                assertThat(ipv4.received()).isOne();
                assertThat(first.askAgainAndAgain("c")).isEqualTo("ipv4:c");
            }
            assertThat(onlyEndpoint(node).connectFailures().sum()).isZero();
        }
    }

    @Test
    void checksAUdpBackendOnIpv6() throws Exception {
        List<String> check = List.of("health-check: { type: udp, send: ping, interval: 100ms }");
        try (UdpBackend ipv6 = UdpBackend.start("ipv6", "::1", 0);
                TestNode node = TestNode.start(config("udp", check, "localhost:" + ipv6.port()))) {
            new Watched(node).awaitHealth(Health.UP);
            assertThat(ipv6.received()).isPositive();
        }
    }

    /** No connection is reused, so each request shows where a new one goes. */
    private static BackendScript closing(String body) {
        return BackendScript.once("HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 4\r\n\r\n" + body);
    }

    /** The kernel keeps the port until the backend's thread has left its receive. */
    private static void stop(UdpBackend backend) {
        InetSocketAddress address = new InetSocketAddress(InetAddress.ofLiteral("::1"), backend.port());
        backend.close();
        Await.until("the port is free", () -> {
            try (DatagramSocket socket = new DatagramSocket(address)) {
                return socket.isBound();
            } catch (SocketException inUse) {
                return false;
            }
        });
    }

    private static String config(String protocol, List<String> poolLines, String endpoint) {
        return Setup.listener("front", protocol, List.of())
                + Setup.pool(poolLines, Setup.zone("a", "primary", endpoint));
    }

    private static Endpoint onlyEndpoint(TestNode node) {
        List<Endpoint> endpoints = node.node().inForce().pools().get(0).endpoints();
        assertThat(endpoints).hasSize(1);
        return endpoints.get(0);
    }

    private static String get(TestNode node) throws IOException {
        try (RawClient client = RawClient.connect(node.address("front"))) {
            return client.exchange(GET).text();
        }
    }
}
