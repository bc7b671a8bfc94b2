package io.millrace.proxy.net.bandwidth;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.Ending;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.TlsClients;
import io.millrace.proxy.testing.udp.UdpBackend;
import io.millrace.proxy.testing.udp.UdpClient;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Throttled connections carry the right bytes. {@link BandwidthRateIT} measures the rate. */
class BandwidthGroupIT {
    private static final String JOINS = "bandwidth-group: public";
    private static final String THROTTLED = "millrace.bandwidth.throttled.connections";
    private static final String BODY =
            new Random(1).ints(60_000, 'a', 'z').mapToObj(Character::toString).collect(Collectors.joining());

    @TempDir
    private Path folder;

    private static String group(String rate) {
        return "bandwidth-groups: [ { name: public, rate: " + rate + " } ]\n";
    }

    @Test
    void aHalfCloseFollowsAllBytesInBothDirections() throws Exception {
        try (RecordingBackend backend = RecordingBackend.start(BackendScript.echo());
                TestNode node =
                        TestNode.start(group("4Mbit") + Setup.tcp(List.of(JOINS), List.of(), backend.address()));
                RawClient client = RawClient.connect(node.address("db"))) {
            ByteArrayOutputStream echoed = new ByteArrayOutputStream();
            assertThat(client.send(BODY).halfClose().drainTo(echoed)).isEqualTo(Ending.FIN);
            assertThat(echoed.toString(StandardCharsets.ISO_8859_1)).isEqualTo(BODY);
            assertThat(node.meter("millrace.bandwidth.bytes", "direction", "in"))
                    .isEqualTo(BODY.length());
            assertThat(node.meter("millrace.bandwidth.bytes", "direction", "out"))
                    .isEqualTo(BODY.length());
        }
    }

    @Test
    void responsesOverTlsArriveWhole() throws Exception {
        Certificates.PemFiles files = Certificates.write(folder, "a", Certificates.ecdsa("a.example"));
        String tls = "tls: { certificates: [ { certificate: " + files.chain() + ", key: " + files.key() + " } ] }";
        try (RecordingBackend backend = RecordingBackend.start(BackendScript.ok(BODY));
                TestNode node = TestNode.start(group("4Mbit")
                        + Setup.listener("web", "https", List.of(JOINS, tls))
                        + Setup.pool(List.of(), Setup.zone("a", "primary", backend.address())));
                RawClient http1 = RawClient.over(TlsClients.connect(node.web(), "a.example", "http/1.1"));
                Http2Client http2 = Http2Client.over(TlsClients.connect(node.web(), "a.example", "h2"))) {
            http1.send(
                    "GET / HTTP/1.1\r\nHost: a.example\r\n\r\nGET / HTTP/1.1\r\nHost: a.example\r\nConnection: close\r\n\r\n");
            assertThat(http2.get(1, "/").answer(1).body()).isEqualTo(BODY);
            assertThat(http1.response().text()).isEqualTo(BODY);
            assertThat(http1.response().text()).isEqualTo(BODY);
            assertThat(http1.ending()).isEqualTo(Ending.FIN);
        }
    }

    @Test
    void aTunnelStaysInItsGroup() throws Exception {
        String upgrade = "Connection: upgrade\r\nUpgrade: echo\r\n\r\n";
        try (RecordingBackend backend = RecordingBackend.start(connection -> {
                    connection.requestOrNull();
                    connection.send("HTTP/1.1 101 Switching Protocols\r\n" + upgrade);
                    BackendScript.echo().serve(connection);
                });
                TestNode node =
                        TestNode.start(group("4Mbit") + Setup.http(List.of(JOINS), List.of(), backend.address()));
                RawClient client = node.connect()) {
            assertThat(client.exchange("GET / HTTP/1.1\r\nHost: a\r\n" + upgrade)
                            .status())
                    .isEqualTo(101);
            assertThat(client.send(BODY).readExactly(BODY.length()))
                    .asString(StandardCharsets.ISO_8859_1)
                    .isEqualTo(BODY);
            assertThat(node.meter("millrace.bandwidth.bytes")).isGreaterThan(2.0 * BODY.length());
        }
    }

    /** At 8 kbit/s the response would take a minute. */
    @Test
    void aReloadReleasesAnOpenConnection() throws Exception {
        try (RecordingBackend backend = RecordingBackend.start(BackendScript.ok(BODY))) {
            String joined = Setup.http(List.of(JOINS), List.of(), backend.address());
            try (TestNode node = TestNode.start(group("8kbit") + joined);
                    RawClient client = node.connect()) {
                for (String next : List.of(group("1Gbit") + joined, Setup.http(backend.address()))) {
                    node.reload(group("8kbit") + joined);
                    client.send("GET / HTTP/1.1\r\nHost: a\r\n\r\n");
                    Await.until("a throttled response", () -> node.meter(THROTTLED, "direction", "out") == 1);
                    node.reload(next);
                    assertThat(client.response().text()).isEqualTo(BODY);
                }
            }
        }
    }

    @Test
    void aClientThatLeavesGivesUpItsPlace() throws Exception {
        try (RecordingBackend backend = RecordingBackend.start(BackendScript.ok(BODY));
                TestNode node =
                        TestNode.start(group("8kbit") + Setup.http(List.of(JOINS), List.of(), backend.address()));
                RawClient client = node.connect()) {
            client.send("GET / HTTP/1.1\r\nHost: a\r\n\r\n");
            Await.until("a throttled response", () -> node.meter(THROTTLED, "direction", "out") == 1);
            client.reset();
            Await.until("no connection", () -> node.meter("millrace.connections.open") == 0);
            assertThat(node.meter(THROTTLED)).isZero();
        }
    }

    @Test
    void datagramsAboveTheRateAreDroppedAndCounted() throws Exception {
        try (UdpBackend backend = UdpBackend.start("a");
                TestNode node = TestNode.start(group("8kbit")
                        + Setup.listener("dns", "udp", List.of(JOINS))
                        + Setup.pool(List.of(), Setup.zone("a", "primary", backend.endpoint())));
                UdpClient client = UdpClient.of(node.address("dns"))) {
            // Each uses the rate of 20 s. One passes on the spare rate, and one on the half that datagrams are sure of.
            for (int i = 0; i < 4; i++) {
                client.send(new byte[20_000]);
            }
            Await.until("two datagrams", () -> backend.received() == 2);
            Await.until("two drops", () -> node.meter("millrace.udp.datagrams.dropped", "reason", "bandwidth") == 2);
            assertThat(node.meter("millrace.bandwidth.dropped.datagrams", "direction", "in"))
                    .isEqualTo(2);
        }
    }
}
