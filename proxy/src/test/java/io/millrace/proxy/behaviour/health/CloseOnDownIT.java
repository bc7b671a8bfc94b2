package io.millrace.proxy.behaviour.health;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.Availability;
import io.millrace.healthcheck.Health;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Ending;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.FullBacklog;
import io.millrace.proxy.testing.Http2Backend;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.SwitchableCheck;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.tunnel.TunnelBackend;
import io.millrace.proxy.testing.tunnel.TunnelClient;
import io.millrace.proxy.testing.tunnel.TunnelWay;
import io.millrace.proxy.testing.udp.UdpBackend;
import io.millrace.proxy.testing.udp.UdpClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code close-on-down} ends all traffic to an endpoint that fails its check but is still running. */
@ExtendWith(CleanState.class)
@ExpectedLog("^[A-Z_]+ seq=")
class CloseOnDownIT {
    private static final String ON = "close-on-down: true";
    private static final String POST = "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\n\r\n";

    @AutoClose
    private SwitchableCheck check;

    @AutoClose
    private RecordingBackend backend;

    @AutoClose
    private Watched watched;

    @BeforeEach
    void startServers() throws IOException {
        check = new SwitchableCheck();
        backend = RecordingBackend.start(BackendScript.echo());
    }

    private List<String> pool(String... lines) {
        List<String> all = new ArrayList<>(List.of(lines));
        all.add("health-check: { type: http, port: " + check.port() + ", " + Watched.AT_ONCE + " }");
        return all;
    }

    private TestNode start(String text) throws Exception {
        watched = Watched.start(text);
        watched.awaitHealth(Health.UP);
        return watched.node();
    }

    private static void requireEcho(RawClient client) throws IOException {
        assertThat(client.send("hi").readExactly(2)).asString(US_ASCII).isEqualTo("hi");
    }

    @Test
    void aTcpConnectionIsResetEvenIfItIsOlderThanTheSetting() throws Exception {
        TestNode node = start(Setup.tcp(List.of(), pool(), backend.address()));
        try (RawClient client = RawClient.connect(node.address("db"))) {
            requireEcho(client);
            node.reload(Setup.tcp(List.of(), pool(ON), backend.address()));
            requireEcho(client);
            check.passes(false);
            assertThat(client.ending()).isEqualTo(Ending.RESET);
            Await.until(
                    "the backend's side closed",
                    () -> backend.connection(0).socket().isClosed());
        }
    }

    @Test
    void byDefaultConnectionsStay() throws Exception {
        TestNode node = start(Setup.tcp(List.of(), pool(), backend.address()));
        try (RawClient client = RawClient.connect(node.address("db"))) {
            requireEcho(client);
            check.passes(false);
            watched.awaitHealth(Health.DOWN);
            requireEcho(client);
            requireEcho(client);
        }
    }

    @Test
    void drainingClosesNothing() throws Exception {
        String text = Setup.tcp(List.of(), pool(ON), backend.address());
        TestNode node = start(text);
        try (RawClient client = RawClient.connect(node.address("db"))) {
            requireEcho(client);
            node.reload(text + "        state: draining\n");
            watched.awaitAvailability(0, Availability.CLOSED);
            requireEcho(client);
            requireEcho(client);
        }
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.MATCH_ALL, names = "FROM_HTTP._TO_HTTP.")
    void aTunnelIsReset(TunnelWay way, @TempDir Path directory) throws Exception {
        try (TunnelBackend tunnels = way.newBackend()) {
            TestNode node = start(way.setup(TunnelWay.Trust.in(directory), List.of(), pool(ON), tunnels.address()));
            try (TunnelClient client = way.open(node.web())) {
                assertThat(client.agreed()).isTrue();
                check.passes(false);
                assertThat(client.ending()).isEqualTo(Ending.RESET);
                Await.until("the backend's side ended", () -> tunnels.endingOrNull(0) != null);
            }
        }
    }

    @Test
    void aStreamingResponseIsCutAndAPooledConnectionClosed() throws Exception {
        backend.script(BackendScript.onceAndHold("HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\npart"));
        TestNode node = start(Setup.http(List.of(), pool(ON), backend.address()));
        try (RawClient streaming = node.connect().send(Watched.GET)) {
            assertThat(streaming.readExactly(12)).asString(US_ASCII).isEqualTo("HTTP/1.1 200");
            backend.script(BackendScript.ok("pooled"));
            assertThat(node.exchange(Watched.GET).text()).isEqualTo("pooled");
            check.passes(false);
            assertThat(streaming.ending()).isNotNull();
            Await.until(
                    "both closed",
                    () -> backend.connections().stream()
                            .allMatch(each -> each.socket().isClosed()));
        }
    }

    @Test
    void anHttp2StreamIsResetAndItsBackendConnectionClosed() throws Exception {
        try (Http2Backend streams = Http2Backend.start(call -> call.head(false, ":status", "200"))) {
            TestNode node = start(Setup.http(
                    List.of("http2: { enabled: on }"), pool(ON, "upstream-protocol: h2"), streams.address()));
            try (Http2Client client = Http2Client.connect(node.web()).get(1, "/")) {
                client.next(Http2Client.HEADERS);
                check.passes(false);
                assertThat(client.next(Http2Client.RST_STREAM).stream()).isEqualTo(1);
                Await.until("no backend connection", () -> streams.openConnections() == 0);
            }
        }
    }

    /** The first endpoint has the switchable check; the second one passes its own. */
    private TestNode startWithSecond(String protocol, String first, RecordingBackend second) throws Exception {
        String endpoints = "    endpoints: [ " + first + ", { address: " + second.address() + ", check-port: "
                + second.port() + " } ]\n";
        String text = Setup.listener("web", protocol, List.of())
                + Setup.pool(pool(ON, "balance: first-available", "timeouts: { connect: 1m, connect-budget: 2m }"));
        TestNode node = start(text.replace("    zones:\n", endpoints));
        watched.awaitHealth(Health.UP, Health.UP);
        return node;
    }

    @Test
    void anUnansweredGetMovesAndAPostFails() throws Exception {
        backend.script(BackendScript.silent());
        try (RecordingBackend second = RecordingBackend.start(BackendScript.ok("second"))) {
            TestNode node = startWithSecond("http", backend.address(), second);
            try (RawClient get = node.connect().send(Watched.GET);
                    RawClient post = node.connect().send(POST)) {
                Await.until(
                        "both sent",
                        () -> backend.connections().stream()
                                        .filter(each -> each.receivedBytes() > 0)
                                        .count()
                                == 2);
                check.passes(false);
                assertThat(get.response().text()).isEqualTo("second");
                assertThat(post.response().status()).isEqualTo(502);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"http", "tcp"})
    void aConnectInFlightMovesToAnotherEndpoint(String protocol) throws Exception {
        try (FullBacklog hanging = new FullBacklog();
                RecordingBackend second = RecordingBackend.start(BackendScript.ok("second"))) {
            TestNode node = startWithSecond(protocol, hanging.address(), second);
            try (RawClient client = node.connect().send(POST)) {
                Await.until("a connect", () -> node.meter("millrace.endpoint.connects") == 1);
                check.passes(false);
                assertThat(client.response().text()).isEqualTo("second");
            }
        }
    }

    @Test
    void aUdpFlowEndsWithoutAnotherDatagram() throws Exception {
        try (UdpBackend udp = UdpBackend.start("a")) {
            TestNode node = start(Setup.listener("dns", "udp", List.of())
                    + Setup.pool(pool(ON), Setup.zone("a", "primary", udp.endpoint())));
            try (UdpClient client = UdpClient.of(node.address("dns"))) {
                assertThat(client.ask("hi")).isEqualTo("a:hi");
                assertThat(node.meter("millrace.udp.flows.open")).isEqualTo(1);
                check.passes(false);
                Await.until("no flow", () -> node.meter("millrace.udp.flows.open") == 0);
            }
        }
    }
}
