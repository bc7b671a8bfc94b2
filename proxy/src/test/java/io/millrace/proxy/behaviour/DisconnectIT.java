package io.millrace.proxy.behaviour;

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
import io.millrace.proxy.testing.tunnel.TunnelBackend;
import io.millrace.proxy.testing.tunnel.TunnelClient;
import io.millrace.proxy.testing.tunnel.TunnelWay;
import io.millrace.proxy.testing.udp.UdpBackend;
import io.millrace.proxy.testing.udp.UdpClient;
import io.millrace.proxy.traffic.client.ConnectionFilter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A {@link ConnectionFilter} ends what it selects in every protocol, and nothing else. */
@ExtendWith(CleanState.class)
class DisconnectIT {
    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";
    private static final String PARTIAL = "HTTP/1.1 200 OK\r\nContent-Length: 1000000\r\n\r\npart";

    @TempDir
    private Path directory;

    @AutoClose
    private final RecordingBackend backend = RecordingBackend.start(BackendScript.silent());

    @AutoClose
    private TestNode node;

    DisconnectIT() throws IOException {}

    private List<String> logged(String line) {
        return List.of("access-log: { to: '" + directory.resolve("log") + "', format: '%{ended} %{failure}' }", line);
    }

    private void awaitLog(String... lines) {
        Await.until(Duration.ofSeconds(10), () -> "other lines than " + log(), () -> log().equals(List.of(lines)));
    }

    private List<String> log() {
        try {
            return Files.readAllLines(directory.resolve("log"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private int disconnect(ConnectionFilter filter) {
        return filter.disconnect(node.node().context().workers()).join();
    }

    private int disconnect(String client) {
        return disconnect(new ConnectionFilter(0, null, IpLiteral.parseOrNull(client)::equals, null));
    }

    private void awaitRequests(int count) {
        Await.until(
                count + " requests",
                () -> backend.connections().stream()
                                .filter(each -> each.receivedBytes() > 0)
                                .count()
                        == count);
    }

    @Test
    void aRelayOfARemovedListenerEndsAndAnotherClientsStays() throws Exception {
        backend.script(BackendScript.echo());
        String text = Setup.tcp(logged(""), List.of(), backend.address());
        node = TestNode.start(text);
        var db = node.address("db");
        try (RawClient ended = RawClient.connect(db).send("a");
                RawClient other = RawClient.over(
                        new Socket(db.getAddress(), db.getPort(), IpLiteral.parseOrNull("127.0.0.2"), 0))) {
            assertThat(ended.readExactly(1)).containsExactly('a');
            assertThat(other.send("b").readExactly(1)).containsExactly('b');
            node.reload(text.replace("name: db", "name: next").replace("127.0.0.1:0", "127.0.0.3:0"));

            assertThat(disconnect("127.0.0.1")).isEqualTo(1);

            assertThat(ended.ending()).isEqualTo(Ending.RESET);
            assertThat(other.send("c").readExactly(1)).containsExactly('c');
            awaitLog("KD disconnected");
        }
    }

    @Test
    void aCacheFetchLeavesItsEndpoint() throws Exception {
        backend.script(BackendScript.onceAndHold(PARTIAL.replace("OK\r\n", "OK\r\nCache-Control: max-age=60\r\n")));
        node = TestNode.start("""
                listeners: [ { name: web, bind: 127.0.0.1:0, protocol: http, routes: [ { pool: p, cache: on } ] } ]
                pools: [ { name: p, endpoints: [ %s ] } ]
                """.formatted(backend.address()));
        try (RawClient client = node.connect().send(GET)) {
            client.readExactly(12);

            assertThat(disconnect(ConnectionFilter.at(_ -> false))).isZero();
            assertThat(disconnect(ConnectionFilter.at(_ -> true))).isEqualTo(1);

            assertThat(client.ending()).isEqualTo(Ending.FIN);
        }
    }

    @Test
    void aConnectionThatHasNotBegunItsProtocolEnds() throws Exception {
        node = TestNode.start(Setup.http(logged("proxy-protocol: { from: 127.0.0.1 }"), List.of(), backend.address()));
        try (RawClient client = node.connect()) {
            Await.until("the connection is ended", () -> disconnect("127.0.0.1") == 1);

            assertThat(client.ending()).isNotNull();
            awaitLog("KR disconnected");
        }
    }

    @Test
    void http1AndHttp2ConnectionsEndWithTheirRequests() throws Exception {
        node = TestNode.start(Setup.http(logged("http2: { enabled: on }"), List.of(), backend.address()));
        try (RawClient one = node.connect().send(GET);
                Http2Client two = Http2Client.connect(node.web()).get(1, "/").get(3, "/")) {
            awaitRequests(3);

            assertThat(disconnect("127.0.0.1")).isEqualTo(2);

            assertThat(one.ending()).isEqualTo(Ending.RESET);
            assertThat(two.ends()).isTrue();
            awaitLog("KH disconnected", "KH disconnected", "KH disconnected");
        }
    }

    @Test
    void anHttp3ConnectionEndsWithItsRequest() throws Exception {
        node = TestNode.start(Setup.http(logged(""), List.of(), backend.address()));
        node.serveHttp3(true);
        try (Http3Client client = Http3Client.connect(node.web())) {
            client.start("GET", "/").end();
            awaitRequests(1);

            assertThat(disconnect("127.0.0.1")).isEqualTo(1);

            Await.until("the connection is closed", client::closed);
            awaitLog("KH disconnected");
        }
    }

    @Test
    void aClientBehindATrustedProxyLosesOnlyItsOwnDownload() throws Exception {
        backend.script(BackendScript.onceAndHold(PARTIAL));
        node = TestNode.start(Setup.http(
                List.of("http2: { enabled: on }", "forwarded: { trusted-proxies: [ 127.0.0.1 ] }"),
                List.of(),
                backend.address()));
        try (Http2Client proxy = Http2Client.connect(node.web())) {
            proxy.headers(1, true, Http2Client.request("GET", "/", "x-forwarded-for", "203.0.113.7"))
                    .next(Http2Client.DATA);
            proxy.headers(3, true, Http2Client.request("GET", "/", "x-forwarded-for", "203.0.113.8"))
                    .next(Http2Client.DATA);

            assertThat(disconnect("203.0.113.7")).isEqualTo(1);
            assertThat(proxy.next(Http2Client.RST_STREAM).stream()).isEqualTo(1);
            assertThat(disconnect("203.0.113.7")).isZero();
            assertThat(disconnect("203.0.113.8")).isEqualTo(1);
            assertThat(proxy.next(Http2Client.RST_STREAM).stream()).isEqualTo(3);
        }
    }

    @Test
    void aRequestThatCannotLeaveItsEndpointGets503() throws Exception {
        node = TestNode.start(Setup.http(logged(""), List.of(), backend.address()));
        try (RawClient client = node.connect().send("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\n\r\n")) {
            awaitRequests(1);

            assertThat(disconnect(new ConnectionFilter(0, null, null, _ -> false)))
                    .isZero();
            assertThat(disconnect(new ConnectionFilter(0, null, null, _ -> true)))
                    .isEqualTo(1);

            assertThat(client.response().status()).isEqualTo(503);
            awaitLog("KH disconnected");
        }
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.MATCH_ALL, names = "FROM_HTTP._TO_HTTP1")
    void aTunnelEndsOnBothSides(TunnelWay way) throws Exception {
        try (TunnelBackend tunnels = way.newBackend()) {
            node = TestNode.start(way.setup(TunnelWay.Trust.in(directory), logged(""), List.of(), tunnels.address()));
            try (TunnelClient client = way.open(node.web())) {
                assertThat(client.agreed()).isTrue();

                assertThat(disconnect("127.0.0.1")).isEqualTo(1);

                Await.until("the backend's side ended", () -> tunnels.endingOrNull(0) != null);
                awaitLog("KD disconnected");
            }
        }
    }

    @Test
    void aUdpFlowEnds() throws Exception {
        try (UdpBackend udp = UdpBackend.start("a")) {
            node = TestNode.start(Setup.listener("dns", "udp", logged(""))
                    + Setup.pool(List.of(), Setup.zone("a", "primary", udp.endpoint())));
            try (UdpClient client = UdpClient.of(node.address("dns"))) {
                assertThat(client.ask("hi")).isEqualTo("a:hi");

                assertThat(disconnect("127.0.0.2")).isZero();
                assertThat(disconnect("127.0.0.1")).isEqualTo(1);

                awaitLog("KD disconnected");
            }
        }
    }
}
