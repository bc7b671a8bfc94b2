package io.millrace.proxy.node;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.micrometer.core.instrument.Gauge;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.net.loop.ConnectionOrder;
import io.millrace.proxy.net.loop.ConnectionStatus;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.transfer.TransferSink;
import io.millrace.proxy.net.transfer.UpgradePart;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Ending;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.NotOn;
import io.millrace.proxy.testing.Payload;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.SwitchableCheck;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireRequest;
import io.millrace.proxy.testing.WireResponse;
import io.millrace.proxy.testing.tls.Hellos;
import io.millrace.proxy.testing.tls.TlsClients;
import io.millrace.proxy.testing.tunnel.TunnelWay;
import io.millrace.proxy.traffic.upgrade.ConnectionTransfer;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What becomes of open connections in an upgrade. */
@ExtendWith(CleanState.class)
@NotOn(
        value = {Transport.NIO, Transport.IO_URING},
        because = "an upgrade needs epoll")
class MovedConnectionsIT {

    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";
    private static final String OPEN_TUNNEL =
            "GET /chat?room=1 HTTP/1.1\r\nHost: a\r\nUser-Agent: é\r\nConnection: Upgrade\r\nUpgrade: chat\r\n\r\n";
    private static final String SWITCHED =
            "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: chat\r\n\r\n";
    private static final String PROXY_HEADER = "PROXY TCP4 203.0.113.7 192.0.2.1 4711 80\r\n";
    private static final String BEHIND_PROXY = "proxy-protocol: { from: [ 127.0.0.1 ] }";
    private static final BackendScript TUNNEL = connection -> {
        connection.requestOrNull();
        connection.send(SWITCHED);
        BackendScript.echo().serve(connection);
    };

    @TempDir
    Path directory;

    private final List<Node> nodes = new ArrayList<>();
    private final List<AutoCloseable> opened = new ArrayList<>();
    private Node node;
    private RecordingBackend backend;

    @AfterEach
    void stopAll() throws Exception {
        nodes.forEach(each -> each.stop(Duration.ZERO));
        for (AutoCloseable each : opened) {
            each.close();
        }
    }

    private <T extends AutoCloseable> T closing(T resource) {
        opened.add(resource);
        return resource;
    }

    private String backend(BackendScript script) throws IOException {
        backend = closing(RecordingBackend.start(script));
        return backend.address();
    }

    private String start(String text) throws Exception {
        node = Node.start(TestNode.config(2, text));
        nodes.add(node);
        return text;
    }

    private InetSocketAddress address() {
        return node.inForce().listeners().get(0).addresses().get(0);
    }

    private RawClient connect() throws IOException {
        return closing(RawClient.connect(address()));
    }

    private RawClient tunnel(String before) throws IOException {
        RawClient client = connect();
        assertThat(client.exchange(before + OPEN_TUNNEL).status()).isEqualTo(101);
        return echo(client);
    }

    private static RawClient echo(RawClient client) throws IOException {
        assertThat(client.send("ping").readExactly(4)).asString(ISO_8859_1).isEqualTo("ping");
        return client;
    }

    /** Runs an upgrade up to the release. The old node goes on. */
    private InProcessUpgrade release(String next) throws Exception {
        InProcessUpgrade upgrade = closing(new InProcessUpgrade(node, TestNode.config(3, next)));
        node = upgrade.successor();
        nodes.add(node);
        upgrade.pause();
        upgrade.release();
        return upgrade;
    }

    /** Runs a whole upgrade, in which every connection must move. */
    private void upgrade(String next) throws Exception {
        Node old = node;
        InProcessUpgrade upgrade = release(next);
        awaitMoved(old, upgrade);
        assertThat(old.stop(Duration.ZERO)).isZero();
    }

    private static void awaitMoved(Node old, InProcessUpgrade upgrade) {
        Await.until("the old node has no connection", () -> {
            try {
                upgrade.whileDraining();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            return old.admission().open() == 0;
        });
    }

    private double gauge(String name) {
        return node.meters().get(name).gauges().stream()
                .mapToDouble(Gauge::value)
                .sum();
    }

    private String accessLog(String format) {
        return "access-log: { to: " + directory.resolve("access.log") + ", format: '" + format + "' }";
    }

    private List<String> loggedLines() throws IOException {
        Await.until("all connections have ended", () -> node.admission().open() == 0);
        node.stop(Duration.ZERO);
        return Files.readAllLines(directory.resolve("access.log"));
    }

    @Test
    void aMovedConnectionStillCountsForItsClient() throws Exception {
        String text = start("""
                listeners: [ { name: web, bind: "127.0.0.1:0", protocol: tcp, pool: p, connection-limit: { max: 1 } } ]
                pools: [ { name: p, endpoints: [ "%s" ] } ]
                """.formatted(backend(BackendScript.echo())));
        RawClient client = echo(connect());
        upgrade(text);
        echo(client);
        assertThat(RawClient.endingOf(address())).isNotNull();
        client.close();
        Await.until("closed", () -> node.admission().open() == 0);
        echo(connect());
    }

    @Test
    void aPassthroughMovesAlthoughItsRouteIsNamedLikeAnIngress() throws Exception {
        String text = start("""
                listeners:
                  - { name: web, bind: "127.0.0.1:0", protocol: tls-passthrough, routes: [ { name: ingress.prod_eu, pool: p } ] }
                pools: [ { name: p, endpoints: [ "%s" ] } ]
                """.formatted(backend(BackendScript.echo())));
        byte[] hello = Hellos.hello().name("a.test").record();
        RawClient client = connect();
        assertThat(client.send(hello).readExactly(hello.length)).isEqualTo(hello);
        upgrade(text);
        echo(client);
    }

    @Test
    void aRelayOutlivesSeveralUpgradesAndIsLoggedOnce() throws Exception {
        String log = accessLog("%{client}:%{client_port} %{pool} %{endpoint} %{bytes_in} %{bytes_out} %{ended}");
        String text = start(Setup.tcp(List.of(BEHIND_PROXY, log), List.of(), backend(BackendScript.echo())));
        RawClient client = echo(connect().send(PROXY_HEADER));

        upgrade(text);
        echo(client);
        upgrade(text);
        echo(client);

        assertThat(node.workers().connections(ConnectionOrder.AGE, 5, _ -> true))
                .extracting(ConnectionStatus::client)
                .containsExactly("203.0.113.7:4711");
        assertThat(client.halfClose().ending()).isEqualTo(Ending.FIN);
        assertThat(loggedLines()).containsExactly("203.0.113.7:4711 app " + backend.address() + " 12 12 --");
    }

    @Test
    void aTunnelIsLoggedWithItsRequestInTheSuccessorsFormat() throws Exception {
        String address = backend(TUNNEL);
        start(Setup.http(List.of(BEHIND_PROXY, accessLog("%{header.host} %{header.user-agent}")), List.of(), address));
        RawClient client = tunnel(PROXY_HEADER);

        String format = "%{header.user-agent} %{real_client} %{request} %{path} %{status} %{bytes_in} %{header.host}";
        String next = Setup.http(List.of(accessLog(format)), List.of(), address);
        upgrade(next);
        upgrade(next);

        assertThat(gauge("millrace.http.exchanges.active")).isOne();
        assertThat(echo(client).halfClose().ending()).isEqualTo(Ending.FIN);
        assertThat(loggedLines()).containsExactly("\\xe9 203.0.113.7 GET /chat?room=1 HTTP/1.1 /chat 101 8 a");
    }

    @Test
    void bytesThatWaitForASlowClientArriveInOrderBehindItsHalfClose() throws Exception {
        Payload download = new Payload(34, 16 << 20);
        AtomicLong written = new AtomicLong();
        String text = start(Setup.tcp(backend(connection -> {
            connection.ending();
            download.writeTo(counting(connection.out(), written));
        })));
        RawClient client = closing(RawClient.connect(address(), 64 * 1024)).halfClose();
        AtomicLong seen = new AtomicLong();
        Await.until(
                "the backend is blocked",
                () -> written.get() > 1 << 20 && seen.getAndSet(written.get()) == written.get());

        upgrade(text);
        upgrade(text);

        assertThat(Payload.checksum(client.reader().stream(), download.length()))
                .isEqualTo(download.checksum());
        assertThat(client.ending()).isEqualTo(Ending.FIN);
    }

    private static OutputStream counting(OutputStream out, AtomicLong written) {
        return new OutputStream() {
            @Override
            public void write(int octet) throws IOException {
                write(new byte[] {(byte) octet}, 0, 1);
            }

            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                out.write(bytes, offset, length);
                written.addAndGet(length);
            }
        };
    }

    @Test
    void theClientGoesOnSendingAfterTheBackendsHalfClose() throws Exception {
        String text = start(Setup.tcp(backend(connection -> {
            connection.halfClose();
            connection.ending();
        })));
        RawClient client = connect();
        assertThat(client.ending()).isEqualTo(Ending.FIN);

        upgrade(text);
        client.send("late").halfClose();

        Await.until("both directions have ended", () -> node.admission().open() == 0);
        Await.until("the backend sees the end", () -> backend.connection(0).seenEndingOrNull() == Ending.FIN);
        assertThat(backend.connection(0).received()).isEqualTo("late");
    }

    @Test
    void bytesThatABandwidthLimitHoldsBackMoveAndStayLimited() throws Exception {
        String text = "bandwidth-groups: [ { name: slow, rate: 8kbit } ]\n"
                + Setup.tcp(List.of("bandwidth-group: slow"), List.of(), backend(BackendScript.echo()));
        start(text);
        byte[] sent = new byte[60_000];
        new Random(34).nextBytes(sent);
        RawClient client = connect().send(sent);
        Await.until("the limit applies", () -> gauge("millrace.bandwidth.throttled.connections") > 0);

        upgrade(text);

        Await.until("the limit applies again", () -> gauge("millrace.bandwidth.throttled.connections") > 0);
        upgrade(text.replace("8kbit", "1Gbit"));
        assertThat(client.readExactly(sent.length)).isEqualTo(sent);
    }

    @Test
    void relaysCountInTheSuccessorEvenAboveItsLimits() throws Exception {
        String address = backend(BackendScript.echo());
        start(Setup.tcp(address));
        List<RawClient> clients = new ArrayList<>();
        while (clients.size() < 40) {
            clients.add(echo(connect()));
        }

        upgrade(Setup.tcp(List.of(), List.of("limits: { per-endpoint: 1 }"), address)
                + "limits: { connections: 41 }\n");

        for (String name : List.of(
                "connections.open", "listener.connections.open", "endpoint.connections.open", "endpoint.in.flight")) {
            assertThat(gauge("millrace." + name)).as(name).isEqualTo(40);
        }
        RawClient queued = connect();
        Await.until("a new client waits", () -> gauge("millrace.pool.queue.waiting") == 1);
        for (RawClient client : clients) {
            echo(client).close();
        }
        echo(queued);

        upgrade(Setup.tcp(address) + "limits: { connections: 1 }\n");
        echo(queued).close();
        Await.until(
                "nothing is counted",
                () -> gauge("millrace.endpoint.in.flight") + gauge("millrace.endpoint.connections.open") == 0);
    }

    @Test
    void aRelayKeepsItsLinkAndItsStickySession() throws Exception {
        String text = start("links: [ { name: wan, source: 127.0.0.2 } ]\n"
                + Setup.tcp(List.of(), List.of("affinity: { table: { on: source } }"), backend(BackendScript.echo()))
                + "        via: [ wan ]\n");
        RawClient client = echo(connect());

        // Without a table in between, only the relay can bring the session back.
        upgrade(text.replace("affinity: { table: { on: source } }", ""));
        upgrade(text);

        assertThat(gauge("millrace.link.connections")).isOne();
        assertThat(gauge("millrace.link.ports.used")).isOne();
        Pool pool = node.inForce().pools().get(0);
        Await.until("the session is known", () -> node.endpointOrNull(pool, "127.0.0.1") != null);
        echo(client).close();
        Await.until("the lease has ended", () -> gauge("millrace.link.connections") == 0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"name: db", "app", "127.0.0.1:PORT"})
    void aRelayGoesOnWithoutItsListenerPoolOrEndpoint(String removed) throws Exception {
        String text = start(Setup.tcp(backend(BackendScript.echo())));
        RawClient client = echo(connect());

        String other = closing(RecordingBackend.start(BackendScript.silent())).address();
        upgrade(
                removed.endsWith("PORT")
                        ? text.replace(backend.address(), other)
                        : text.replace(removed, removed + "2"));
        echo(client);
        upgrade(text);

        assertThat(gauge("millrace.endpoint.connections.open")).isOne();
        assertThat(gauge("millrace.listener.connections.open")).isOne();
        echo(client);
    }

    @ParameterizedTest
    @CsvSource({"127.0.0.1, true", "127.0.0.1, false", "203.0.113.9, true", "203.0.113.9, false"})
    void aMovedTunnelEndsWhenItsPeerOrItsRealClientIsDenied(String denied, boolean inTheUpgrade) throws Exception {
        List<String> lines = List.of(
                "timeouts: { tunnel-drain: 0s }",
                "forwarded: { trusted-proxies: 127.0.0.1 }",
                "access: { deny: 192.0.2.1 }");
        String text = start(Setup.http(lines, List.of(), backend(TUNNEL)));
        RawClient client = connect();
        client.exchange(OPEN_TUNNEL.replace("Host: a", "Host: a\r\nX-Forwarded-For: 203.0.113.9"));
        upgrade(text);
        echo(client);

        String next = text.replace("192.0.2.1", denied);
        if (inTheUpgrade) {
            upgrade(next);
        } else {
            node.reload(TestNode.config(3, next));
        }

        assertThat(client.ending()).isEqualTo(Ending.FIN);
    }

    @Test
    void anIdleHttpConnectionThatItsOwnListenerDeniesAfterTheUpgradeCloses() throws Exception {
        String address = backend(BackendScript.ok("ok"));
        start(Setup.http(address));
        RawClient client = connect();
        client.exchange(GET);

        upgrade(Setup.http(List.of("access: { deny: 127.0.0.1 }"), List.of(), address));

        assertMoved(client, false);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aMovedTunnelDrainsWhenItsListenerGivesUpTheAddress(boolean inTheUpgrade) throws Exception {
        String text = start(Setup.http(List.of("timeouts: { tunnel-drain: 0s }"), List.of(), backend(TUNNEL)));
        String moved = text.replace("127.0.0.1:0", "127.0.0.2:0");
        RawClient client = tunnel("");

        upgrade(inTheUpgrade ? moved : text);
        if (!inTheUpgrade) {
            echo(client);
            node.reload(TestNode.config(3, moved));
        }

        assertThat(client.ending()).isEqualTo(Ending.FIN);
    }

    @Test
    void aTunnelOfARemovedListenerEndsAfterTunnelDrain() throws Exception {
        String text = start(Setup.http(List.of("timeouts: { tunnel-drain: 0s }"), List.of(), backend(TUNNEL)));
        RawClient client = tunnel("");
        upgrade(text);
        echo(client);

        upgrade(text.replace("name: web", "name: other"));

        assertThat(client.ending()).isEqualTo(Ending.FIN);
    }

    @Test
    @ExpectedLog("^[A-Z_]+ seq=")
    void aMovedRelayEndsWithItsEndpointUnderCloseOnDown() throws Exception {
        SwitchableCheck check = closing(new SwitchableCheck());
        String checked = "health-check: { type: http, port: " + check.port() + ", interval: 50ms, fall: 1 }";
        String text =
                start(Setup.tcp(List.of(), List.of("close-on-down: true", checked), backend(BackendScript.echo())));
        RawClient client = echo(connect());
        upgrade(text);
        echo(client);

        check.passes(false);

        assertThat(client.ending()).isEqualTo(Ending.RESET);
    }

    @Test
    void aStopResetsAMovedRelay() throws Exception {
        String text = start(Setup.tcp(backend(BackendScript.echo())));
        RawClient client = echo(connect());
        upgrade(text);

        assertThat(node.stop(Duration.ZERO)).isOne();

        assertThat(client.ending()).isEqualTo(Ending.RESET);
    }

    @Test
    void connectionsGoOnInTheOldProcessIfTheSendFails() throws Exception {
        start(Setup.http(List.of(accessLog("%{path} %{bytes_in}")), List.of(), backend(TUNNEL)));
        List<RawClient> clients = List.of(tunnel(""), tunnel(""), tunnel(""));
        UpgradePart part = node.upgradeParts().stream()
                .filter(ConnectionTransfer.class::isInstance)
                .findAny()
                .orElseThrow();
        TransferSink broken = message -> {
            throw new IOException("broken pipe");
        };

        assertThatThrownBy(() -> part.release(broken)).hasMessage("broken pipe");
        part.whileDraining(broken);

        assertThat(node.admission().open()).isEqualTo(3);
        for (RawClient client : clients) {
            echo(client).close();
        }
        assertThat(loggedLines()).containsExactly("/chat 8", "/chat 8", "/chat 8");
    }

    @Test
    void aTunnelThatOpensAfterTheReleaseMovesLater() throws Exception {
        String text = start(Setup.http(backend(connection -> {
            connection.requestOrNull();
            connection.ending();
        })));
        RawClient client = connect().send(OPEN_TUNNEL);
        Await.until("the backend has the request", () -> backend.receivedBytes() > 0);
        Node old = node;
        InProcessUpgrade upgrade = release(text);
        assertThat(old.admission().open()).isOne();

        backend.connection(0).send(SWITCHED);
        assertThat(client.response().status()).isEqualTo(101);
        awaitMoved(old, upgrade);
        old.stop(Duration.ZERO);

        backend.connection(0).send("pong");
        assertThat(client.readExactly(4)).asString(ISO_8859_1).isEqualTo("pong");
    }

    @ParameterizedTest
    @ValueSource(strings = {"web", "renamed"})
    void anIdleHttpConnectionMovesWithItsClientAddress(String listener) throws Exception {
        String address = backend(
                BackendScript.http(request -> Answers.ok(request.fields().one("x-forwarded-for"))));
        String text = start(Setup.http(List.of(BEHIND_PROXY), List.of(), address)
                .replace("127.0.0.1:0", "127.0.0.1:" + ReservedPort.next()));
        RawClient client = connect();
        client.exchange(PROXY_HEADER + GET);

        upgrade(text.replace("name: web", "name: " + listener));

        WireResponse response = client.exchange(GET);
        assertThat(response.text()).isEqualTo("203.0.113.7");
        assertThat(response.closes()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anIdleHttpConnectionDoesNotFollowItsListenerToAnotherAddress(boolean inTheUpgrade) throws Exception {
        String text = start(Setup.http(backend(BackendScript.ok("ok"))));
        String moved = text.replace("127.0.0.1:0", "127.0.0.2:0");
        RawClient client = connect();
        client.exchange(GET);

        upgrade(inTheUpgrade ? moved : text);
        if (!inTheUpgrade) {
            assertThat(client.exchange(GET).closes()).isFalse();
            node.reload(TestNode.config(3, moved));
        }

        assertThat(client.ending()).isEqualTo(Ending.FIN);
    }

    @ParameterizedTest
    @CsvSource({
        "false, '', true",
        "false, 'access: { allow: [ 10.0.0.0/8 ] }', false",
        "true, '', false",
        "true, 'proxy-protocol: { from: [ 10.0.0.0/8 ] }', false"
    })
    void anIdleHttpConnectionMovesToAnotherListenerOnlyIfThatAdmitsIt(boolean proxied, String guard, boolean moves)
            throws Exception {
        String address = backend(BackendScript.ok("ok"));
        String bind = "127.0.0.1:" + ReservedPort.next();
        start(Setup.http(List.of(proxied ? BEHIND_PROXY : ""), List.of(), address)
                .replace("127.0.0.1:0", bind));
        RawClient client = connect();
        client.exchange(proxied ? PROXY_HEADER + GET : GET);

        upgrade(Setup.http(List.of(guard), List.of(), address)
                .replace("127.0.0.1:0", bind)
                .replace("name: web", "name: other"));

        assertMoved(client, moves);
    }

    @ParameterizedTest
    @CsvSource({"[::], ::1, true", "[::], 127.0.0.1, true", "0.0.0.0, 127.0.0.1, true", "0.0.0.0, ::1, false"})
    void anIdleHttpConnectionMovesToAWildcardThatCoversItsFamily(String wildcard, String host, boolean moves)
            throws Exception {
        assumeThat(NetworkInterface.getByInetAddress(IpLiteral.parseOrNull("::1")))
                .isNotNull();
        int port = ReservedPort.next();
        String text = start(Setup.http(backend(BackendScript.ok("ok"))).replace("127.0.0.1:0", "'[::]:" + port + "'"));
        RawClient client = closing(RawClient.connect(new InetSocketAddress(host, port)));
        client.exchange(GET);

        upgrade(text.replace("[::]", wildcard));

        assertMoved(client, moves);
    }

    private static void assertMoved(RawClient client, boolean expected) throws IOException {
        if (expected) {
            assertThat(client.exchange(GET).text()).isEqualTo("ok");
        } else {
            assertThat(client.ending()).isEqualTo(Ending.FIN);
        }
    }

    @Test
    void aRequestUnderWayGetsTheLastResponseOfItsConnection() throws Exception {
        String text = start(Setup.http(backend(BackendScript.silent())));
        RawClient client = connect().send(GET);
        Await.until("the backend has the request", () -> backend.receivedBytes() > 0);

        release(text);
        backend.connection(0).send(Answers.ok("done"));

        assertThat(client.response().closes()).isTrue();
        assertThat(client.ending()).isEqualTo(Ending.FIN);
    }

    @Test
    void aConnectionLoginIsCompletedInTheOldProcess() throws Exception {
        String challenge = "HTTP/1.1 401 Unauthorized\r\nWWW-Authenticate: NTLM Mg==\r\nContent-Length: 0\r\n\r\n";
        String step = "GET / HTTP/1.1\r\nHost: a\r\nAuthorization: NTLM MQ==\r\n\r\n";
        String text = start(Setup.http(backend(connection -> {
            for (String response : List.of(challenge, challenge, Answers.ok("in"))) {
                connection.requestOrNull();
                connection.send(response);
            }
        })));
        RawClient client = connect();
        client.exchange(step);

        release(text);

        assertThat(client.exchange(step).closes()).isFalse();
        WireResponse last = client.exchange(step);
        assertThat(last.text()).isEqualTo("in");
        assertThat(last.closes()).isTrue();
    }

    @Test
    void whatCannotMoveIsServedAndToldToReconnect() throws Exception {
        String address = backend(connection -> {
            for (WireRequest request = connection.requestOrNull();
                    request != null;
                    request = connection.requestOrNull()) {
                boolean opens = request.fields().has("upgrade");
                connection.send(opens ? SWITCHED : Answers.ok("done"));
                if (opens) {
                    BackendScript.echo().serve(connection);
                }
            }
        });
        String text = start(TunnelWay.FROM_HTTP1_TO_HTTP1_OVER_TLS
                .setup(TunnelWay.Trust.in(directory), List.of("timeouts: { tunnel-drain: 0s }"), List.of(), address)
                .replaceAll("    tls: \\{ ca: .*\n", ""));
        RawClient idle = closing(RawClient.over(TlsClients.connect(address(), "localhost", "http/1.1")));
        RawClient tunnel = closing(RawClient.over(TlsClients.connect(address(), "localhost", "http/1.1")));
        Http2Client http2 = closing(Http2Client.over(TlsClients.connect(address(), "localhost", "h2")));
        String get = GET.replace("Host: a", "Host: localhost");
        idle.exchange(get);
        tunnel.exchange(OPEN_TUNNEL.replace("Host: a", "Host: localhost"));
        http2.get(1, "/").answer(1);

        release(text).whileDraining();

        assertThat(http2.next(Http2Client.GOAWAY).lastStream()).isEqualTo(Integer.MAX_VALUE);
        assertThat(tunnel.silentFor(400))
                .as("longer than an ordinary drain would wait")
                .isTrue();
        echo(tunnel);
        WireResponse last = idle.exchange(get);
        assertThat(last.text()).isEqualTo("done");
        assertThat(last.closes()).isTrue();
    }

    @Test
    @Tag("lab")
    void anIdleTlsConnectionClosesAndAMovedRelayKeepsItsIdleTimeout() throws Exception {
        String text = start(TunnelWay.FROM_HTTP1_TO_HTTP1_OVER_TLS
                .setup(TunnelWay.Trust.in(directory), List.of(), List.of(), backend(BackendScript.ok("done")))
                .replaceAll("    tls: \\{ ca: .*\n", "    timeouts: { stream-idle: 4s }\n")
                .replace("pools:", "  - { name: db, bind: 127.0.0.1:0, protocol: tcp, pool: app }\npools:"));
        RawClient idle = closing(RawClient.over(TlsClients.connect(address(), "localhost", "http/1.1")));
        RawClient relay = closing(RawClient.connect(node.addresses("db").get(0)));
        idle.exchange(GET.replace("Host: a", "Host: localhost"));
        relay.exchange(GET);

        release(text);

        assertThat(relay.ending()).isEqualTo(Ending.FIN);
        assertThat(idle.ending()).isEqualTo(Ending.FIN);
    }
}
