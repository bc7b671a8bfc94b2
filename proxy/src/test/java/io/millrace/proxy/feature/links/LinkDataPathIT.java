package io.millrace.proxy.feature.links;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.healthcheck.event.Transition;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.net.egress.Link;
import io.millrace.proxy.net.egress.LinkUse;
import io.millrace.proxy.node.NodeReloadException;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.Ending;
import io.millrace.proxy.testing.Http2Backend;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireRequest;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.TlsClients;
import io.millrace.proxy.testing.udp.UdpClient;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Links are loopback source addresses here, and the backends respond with the address that they see. */
class LinkDataPathIT {
    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";
    private static final String ONE = "127.0.1.1";
    private static final String TWO = "127.0.2.1";
    private static final String VPN = "127.0.3.1";
    private static final String PRIMARY_AND_BACKUP = "via: { primary: one, backup: vpn }";

    private static String config(String protocol, String pool, String endpoint) {
        return """
                links:
                  - { name: one, source: 127.0.1.1, bandwidth: 3Gbit }
                  - { name: two, source: 127.0.2.1, bandwidth: 1Gbit }
                  - { name: vpn, source: 127.0.3.1 }
                  - { name: many, source: [ 127.0.4.1, 127.0.4.2, "::1" ], interface: lo }
                listeners: [ { name: web, bind: "127.0.0.1:0", protocol: %s, pool: app } ]
                pools: [ { name: app, %s, endpoints: [ "%s" ] } ]
                """.formatted(protocol, pool, endpoint);
    }

    /** Requests to /hang over link one get no response until {@code release}. */
    private static BackendScript tellingSource(CountDownLatch hanging, CountDownLatch release) {
        return connection -> {
            String source = connection.peer().getAddress().getHostAddress();
            for (WireRequest each = connection.requestOrNull(); each != null; each = connection.requestOrNull()) {
                if (each.target().equals("/hang") && source.equals(ONE)) {
                    hanging.countDown();
                    Await.passed(release);
                }
                connection.send(Answers.ok(source));
            }
        };
    }

    private static RecordingBackend backend() throws IOException {
        return RecordingBackend.start(tellingSource(new CountDownLatch(0), new CountDownLatch(0)));
    }

    private static Endpoint endpoint(TestNode node) {
        return node.node().inForce().pools().get(0).endpoints().get(0);
    }

    private static void publish(TestNode node, Map<String, LinkUse> uses) {
        endpoint(node).linksOrNull().publish(link -> uses.get(link.name()));
    }

    private static Link link(TestNode node, String name) {
        return node.node().context().part(NodeLinks.class).links().named(name);
    }

    private static List<String> sources(TestNode node, int connections) throws IOException {
        List<String> sources = new ArrayList<>();
        for (int i = 0; i < connections; i++) {
            sources.add(node.exchange(GET).text());
        }
        return sources;
    }

    @Test
    void primaryLinksShareByBandwidthAndAddressesTakeTurns() throws Exception {
        try (RecordingBackend backend = backend();
                TestNode node = TestNode.start(
                        config("tcp", "via: { primary: [ one, two ], backup: vpn }", backend.address()))) {
            List<String> sources = sources(node, 40);
            assertThat(sources).containsOnly(ONE, TWO);
            assertThat(Collections.frequency(sources, TWO)).isBetween(9, 11);

            node.reload(config("tcp", "via: many", backend.address()));
            assertThat(sources(node, 4)).containsExactly("127.0.4.1", "127.0.4.2", "127.0.4.1", "127.0.4.2");
            Await.until("no port in use", () -> node.meter("millrace.link.ports.used", "source", "127.0.4.1") == 0);
            assertThat(node.meter("millrace.link.sent.bytes", "link", "one"))
                    .isEqualTo(Collections.frequency(sources, ONE) * GET.length());
        }
    }

    @Test
    void withoutAnActiveLinkListedBackupsAreTriedInOrderAndDegradedLinksLast() throws Exception {
        String via = "via: { primary: one, backup: [ vpn, two ], backup-order: listed }";
        try (RecordingBackend backend = backend();
                TestNode node = TestNode.start(config("tcp", via, backend.address()))) {
            Await.until(
                    "the first checks",
                    () -> LinkReport.of(node.node().context()).stream()
                            .limit(3)
                            .allMatch(link -> link.state() == LinkStatus.State.UP));
            publish(node, Map.of("one", LinkUse.DEGRADED, "vpn", LinkUse.STANDBY, "two", LinkUse.STANDBY));
            assertThat(sources(node, 4)).containsOnly(VPN);
            publish(node, Map.of("one", LinkUse.DEGRADED, "vpn", LinkUse.DOWN, "two", LinkUse.DOWN));
            assertThat(sources(node, 4)).containsOnly(ONE);
        }
    }

    @Test
    void countsEveryByteOfALargeRelay() throws Exception {
        byte[] payload = new byte[4 << 20];
        try (RecordingBackend backend = RecordingBackend.start(BackendScript.echo());
                TestNode node = TestNode.start(config("tcp", "via: one", backend.address()));
                RawClient client = node.connect()) {
            CompletableFuture<Void> sending = CompletableFuture.runAsync(() -> {
                try {
                    client.send(payload);
                } catch (IOException e) {
                    throw new AssertionError(e);
                }
            });
            client.readExactly(payload.length);
            sending.join();
            Link one = link(node, "one");
            Await.until("all bytes", () -> one.sentBytes() == payload.length && one.receivedBytes() == payload.length);
        }
    }

    @Test
    void aDeadLinkRetriesIdempotentRequestsAndTrafficReturns() throws Exception {
        CountDownLatch hanging = new CountDownLatch(2);
        CountDownLatch release = new CountDownLatch(1);
        try (RecordingBackend backend = RecordingBackend.start(tellingSource(hanging, release));
                TestNode node = TestNode.start(1, config("http", PRIMARY_AND_BACKUP, backend.address()));
                RawClient get = node.connect();
                RawClient post = node.connect()) {
            get.send("GET /hang HTTP/1.1\r\nHost: a\r\n\r\n");
            post.send("POST /hang HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\n\r\n");
            Await.passed(hanging);
            assertThat(node.exchange(GET).text()).isEqualTo(ONE);

            publish(node, Map.of("one", LinkUse.DOWN, "vpn", LinkUse.ACTIVE));
            assertThat(get.response().text()).isEqualTo(VPN);
            Await.until(
                    "only the POST left", () -> link(node, "one").connections().sum() == 1);
            release.countDown();
            assertThat(post.response().text()).isEqualTo(ONE);
            assertThat(post.exchange(GET).text()).isEqualTo(VPN);
            assertThat(endpoint(node).passOver().inUse()).isTrue();

            publish(node, Map.of("one", LinkUse.ACTIVE, "vpn", LinkUse.STANDBY));
            Await.until(
                    "the backup is idle", () -> link(node, "vpn").connections().sum() == 0);
            assertThat(get.exchange(GET).text()).isEqualTo(ONE);
        } finally {
            release.countDown();
        }
    }

    @Test
    void http2StreamsMoveAndTheirConnectionRetires() throws Exception {
        CountDownLatch hanging = new CountDownLatch(1);
        Http2Backend.Script script = call -> {
            String source = ((InetSocketAddress) call.channel().remoteAddress())
                    .getAddress()
                    .getHostAddress();
            if (source.equals(ONE) && call.field(":path").equals("/hang")) {
                hanging.countDown();
            } else {
                call.ok(source);
            }
        };
        try (Http2Backend backend = Http2Backend.start(script);
                TestNode node = TestNode.start(
                        1, config("http", "upstream-protocol: h2, " + PRIMARY_AND_BACKUP, backend.address()));
                RawClient client = node.connect()) {
            client.send("GET /hang HTTP/1.1\r\nHost: a\r\n\r\n");
            Await.passed(hanging);
            publish(node, Map.of("one", LinkUse.DOWN, "vpn", LinkUse.ACTIVE));
            assertThat(client.response().text()).isEqualTo(VPN);

            publish(node, Map.of("one", LinkUse.ACTIVE, "vpn", LinkUse.STANDBY));
            Await.until("both are closed", () -> backend.openConnections() == 0);
            assertThat(client.exchange(GET).text()).isEqualTo(ONE);
        }
    }

    @Test
    void aTlsHandshakeOnADeadLinkStartsAgain(@TempDir Path directory) throws Exception {
        CountDownLatch hanging = new CountDownLatch(1);
        CountDownLatch release = new CountDownLatch(1);
        BackendScript script = connection -> {
            if (connection.peer().getAddress().getHostAddress().equals(ONE)) {
                hanging.countDown();
                Await.passed(release);
            } else {
                tellingSource(hanging, release).serve(connection);
            }
        };
        SSLContext tls = TlsClients.context(
                Certificates.ecdsa("a.example").toKeyManagerFactory().getKeyManagers());
        String pool = "timeouts: { connect: 1h }, tls: { server-name: a.example, ca: %s }, %s"
                .formatted(Certificates.writeAuthority(directory, "ca", Certificates.authority()), PRIMARY_AND_BACKUP);
        try (RecordingBackend backend = RecordingBackend.startTls(tls, script);
                TestNode node = TestNode.start(1, config("http", pool, backend.address()));
                RawClient client = node.connect()) {
            client.send("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\n\r\n");
            Await.passed(hanging);
            Await.until("the handshake", () -> link(node, "one").sentBytes() > 0);
            publish(node, Map.of("one", LinkUse.DOWN, "vpn", LinkUse.ACTIVE));
            assertThat(client.response().text()).isEqualTo(VPN);
            assertThat(endpoint(node).connectFailures().sum()).isZero();
        } finally {
            release.countDown();
        }
    }

    @Test
    void aGrpcCheckWithTlsRunsOverEachLink(@TempDir Path directory) throws Exception {
        byte[] serving = {0, 0, 0, 0, 2, 8, 1};
        String pool =
                "health-check: { type: grpc, timeout: 30s, interval: 1m }, upstream-protocol: h2, tls: { server-name: a.example, ca: %s }, %s"
                        .formatted(
                                Certificates.writeAuthority(directory, "ca", Certificates.authority()),
                                PRIMARY_AND_BACKUP);
        Set<String> sources = ConcurrentHashMap.newKeySet();
        Http2Backend.Script noting = call -> {
            sources.add(((InetSocketAddress) call.channel().remoteAddress())
                    .getAddress()
                    .getHostAddress());
            call.head(false, ":status", "200", "content-type", "application/grpc")
                    .data(serving, false)
                    .head(true, "grpc-status", "0");
        };
        try (Http2Backend backend = Http2Backend.startTls(Certificates.ecdsa("a.example"), noting);
                TestNode node = TestNode.start(1, config("http", pool, backend.address()))) {
            Await.until(
                    "a pass over both links",
                    () -> node.node().context().part(NodeLinks.class).health().status().stream()
                                    .filter(status -> status.state() == LinkStatus.State.UP)
                                    .count()
                            == 2);
            assertThat(sources).containsOnly(ONE, VPN);
            assertThat(node.node().health().transitions())
                    .extracting(Transition::kind)
                    .doesNotContain(Transition.Kind.ENDPOINT_DOWN);
        }
    }

    @Test
    void aForwardAuthRequestOnADeadLinkIsRetried() throws Exception {
        CountDownLatch hanging = new CountDownLatch(1);
        CountDownLatch release = new CountDownLatch(1);
        String listener = "http, auth: { forward: { pool: app, path: /hang } }";
        try (RecordingBackend backend = RecordingBackend.start(tellingSource(hanging, release));
                TestNode node = TestNode.start(1, config(listener, PRIMARY_AND_BACKUP, backend.address()));
                RawClient client = node.connect()) {
            client.send(GET);
            Await.passed(hanging);
            publish(node, Map.of("one", LinkUse.DOWN, "vpn", LinkUse.ACTIVE));
            assertThat(client.response().text()).isEqualTo(VPN);
        } finally {
            release.countDown();
        }
    }

    @Test
    void closeOnDownResetsTheRelaysOfADeadLink() throws Exception {
        try (RecordingBackend backend = backend();
                TestNode node =
                        TestNode.start(config("tcp", "close-on-down: true, " + PRIMARY_AND_BACKUP, backend.address()));
                RawClient client = node.connect()) {
            assertThat(client.exchange(GET).text()).isEqualTo(ONE);
            publish(node, Map.of("one", LinkUse.DOWN, "vpn", LinkUse.ACTIVE));
            assertThat(client.ending()).isEqualTo(Ending.RESET);
        }
    }

    private static String sourceOfNext(DatagramSocket backend, UdpClient client) throws IOException {
        client.send("ping");
        DatagramPacket packet = new DatagramPacket(new byte[16], 16);
        backend.receive(packet);
        backend.send(packet);
        assertThat(client.receive()).isEqualTo("ping");
        return packet.getAddress().getHostAddress();
    }

    @Test
    void aUdpFlowMovesToTheBackupAndBack() throws Exception {
        try (DatagramSocket backend = new DatagramSocket(0, InetAddress.getLoopbackAddress());
                TestNode node =
                        TestNode.start(config("udp", PRIMARY_AND_BACKUP, "127.0.0.1:" + backend.getLocalPort()));
                UdpClient client = UdpClient.of(node.web())) {
            backend.setSoTimeout(20_000);
            assertThat(sourceOfNext(backend, client)).isEqualTo(ONE);
            publish(node, Map.of("one", LinkUse.DOWN, "vpn", LinkUse.ACTIVE));
            assertThat(sourceOfNext(backend, client)).isEqualTo(VPN);
            publish(node, Map.of("one", LinkUse.ACTIVE, "vpn", LinkUse.STANDBY));
            assertThat(sourceOfNext(backend, client)).isEqualTo(ONE);
            assertThat(link(node, "one").receivedBytes()).isEqualTo(8);
            assertThat(link(node, "vpn").sentBytes()).isEqualTo(4);
        }
    }

    @Test
    void aReloadMovesKeepAliveTrafficUnlessItFails() throws Exception {
        try (RecordingBackend backend = backend();
                TestNode node = TestNode.start(1, config("http", "balance: round-robin", backend.address()))) {
            assertThat(node.exchange(GET).text()).isEqualTo("127.0.0.1");
            node.reload(config("http", "via: one", backend.address()));
            assertThat(node.exchange(GET).text()).isEqualTo(ONE);

            String lacking = config("http", "via: two", backend.address())
                    .replace(VPN, "192.0.2.77")
                    .replace("interface: lo", "interface: nosuch0");
            assertThatThrownBy(() -> node.reload(lacking))
                    .isInstanceOf(NodeReloadException.class)
                    .hasMessageContainingAll(
                            "test.yaml:5:26:", "has no address 192.0.2.77", "has no interface nosuch0");
            assertThat(node.exchange(GET).text()).isEqualTo(ONE);

            node.reload(config("http", "via: one", backend.address()).replace(ONE, "127.0.1.2"));
            assertThat(node.exchange(GET).text()).isEqualTo("127.0.1.2");
        }
    }
}
