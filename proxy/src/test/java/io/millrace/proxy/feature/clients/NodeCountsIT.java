package io.millrace.proxy.feature.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.Http3Client;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.udp.UdpBackend;
import io.millrace.proxy.testing.udp.UdpClient;
import io.millrace.proxy.traffic.tap.ClientTraffic;
import io.millrace.proxy.traffic.tap.TapPoint;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** What a count sees of real traffic. */
@NullMarked
@ExtendWith(CleanState.class)
@SuppressWarnings("NullAway.Init") // Set before each test.
final class NodeCountsIT {
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private RecordingBackend app;
    private RecordingBackend download;
    private RecordingBackend echo;
    private UdpBackend datagrams;
    private TestNode node;
    private Workers workers;
    private NodeCounts counts;

    @BeforeEach
    void startNode(@TempDir Path directory) throws Exception {
        Certificates.write(directory, "a", Certificates.ecdsa("a", "a.test"));
        app = RecordingBackend.start(BackendScript.ok("12345"));
        download =
                RecordingBackend.start(BackendScript.onceAndHold("HTTP/1.1 200 OK\r\nContent-Length: 99\r\n\r\n1234"));
        echo = RecordingBackend.start(BackendScript.echo());
        datagrams = UdpBackend.start("one");
        node = TestNode.start(
                2, """
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    http2: { enabled: on }
                    access: { deny: 127.0.0.9 }
                    forwarded: { trusted-proxies: 127.0.0.1 }
                    routes:
                      - { match: { path: /missing }, respond: { status: 404, body: x } }
                      - { match: { path: /download }, pool: download }
                      - { pool: app }
                  - { name: db, bind: "127.0.0.1:0", protocol: tcp, pool: echo }
                  - { name: dns, bind: "127.0.0.1:0", protocol: udp, pool: datagrams, access: { deny: 127.0.0.9 } }
                  - { name: secure, bind: "127.0.0.1:0", protocol: https, http3: on, pool: app,
                      tls: { certificates: [ { certificate: "%5$s/a.pem", key: "%5$s/a.key" } ] } }
                pools:
                  - { name: app, health-check: off, endpoints: [ "%s" ] }
                  - { name: download, health-check: off, endpoints: [ "%s" ] }
                  - { name: echo, health-check: off, endpoints: [ "%s" ] }
                  - { name: datagrams, health-check: off, endpoints: [ "%s" ] }
                """.formatted(app.address(), download.address(), echo.address(), datagrams.endpoint(), directory));
        workers = node.node().context().workers();
        counts = new NodeCounts(() -> workers, timer);
    }

    @AfterEach
    void stop() throws Exception {
        timer.shutdownNow();
        for (AutoCloseable each : List.of(node, app, download, echo, datagrams)) {
            each.close();
        }
    }

    private NodeCounts.Reply start(long id, long expiryMillis) {
        NodeCounts.Reply reply =
                counts.start(new NodeCounts.Start(id, ClientTraffic.Order.REQUESTS, expiryMillis, "test"));
        workers.onEach(worker -> {});
        return reply;
    }

    private void start(long id) {
        assertThat(start(id, 60_000).problem()).isNull();
    }

    private List<ClientTraffic> finish(long id) {
        return Objects.requireNonNull(counts.finish(new NodeCounts.Finish(id)).top())
                .clients();
    }

    private Socket socket(String listener, String from) throws IOException {
        InetSocketAddress to = node.address(listener);
        return new Socket(to.getAddress(), to.getPort(), IpLiteral.parseOrNull(from), 0);
    }

    private static String get(String path, String client) {
        return "GET " + path + " HTTP/1.1\r\nHost: a\r\nX-Forwarded-For: " + client + "\r\n\r\n";
    }

    @Test
    void requestsCountForTheRealClientAndConnectionsForTheirPeer() throws IOException {
        try (RawClient proxy = node.connect()) {
            proxy.exchange(get("/", "203.0.113.1"));
            start(1);
            proxy.exchange(get("/", "203.0.113.7"));
            proxy.exchange(get("/", "203.0.113.7"));
            proxy.exchange(get("/missing", "203.0.113.7"));
            try (Http2Client direct = Http2Client.over(socket("web", "127.0.0.2"));
                    RawClient malformed = RawClient.over(socket("web", "127.0.0.3"));
                    RawClient denied = RawClient.over(socket("web", "127.0.0.9"))) {
                direct.get(1, "/").answer(1);
                malformed.exchange("GET / HTTP/1.1\r\n\r\n");
                denied.ending();
            }

            assertThat(finish(1))
                    .containsExactlyInAnyOrder(
                            new ClientTraffic("203.0.113.7", 3, 1, 11, 0),
                            new ClientTraffic("127.0.0.1", 0, 0, 0, 1),
                            new ClientTraffic("127.0.0.2", 1, 0, 5, 1),
                            new ClientTraffic("127.0.0.3", 1, 1, 0, 1),
                            new ClientTraffic("127.0.0.9", 0, 1, 0, 1));
        }
    }

    @Test
    void aRunningDownloadCountsWithTheBytesOfEachCount() throws IOException {
        start(1);
        try (RawClient proxy = node.connect()) {
            proxy.send(get("/download", "203.0.113.7")).reader().responseHead();
            proxy.readExactly(4);
            start(2);

            assertThat(finish(1)).contains(new ClientTraffic("203.0.113.7", 1, 0, 4, 0));
            assertThat(finish(2)).contains(new ClientTraffic("203.0.113.7", 1, 0, 0, 0));
        }
    }

    @Test
    void aRelayCountsWithItsBytesSinceTheStartWhetherOrNotItEnds() throws IOException {
        try (RawClient stays = RawClient.over(socket("db", "127.0.0.2"));
                RawClient leaves = RawClient.over(socket("db", "127.0.0.3"))) {
            stays.send("before").readExactly(6);
            leaves.send("before").readExactly(6);
            start(1);
            stays.send("abc").readExactly(3);
            leaves.send("ab").readExactly(2);
            leaves.halfClose().ending();

            assertThat(finish(1))
                    .containsExactlyInAnyOrder(
                            new ClientTraffic("127.0.0.2", 1, 0, 6, 1), new ClientTraffic("127.0.0.3", 1, 0, 4, 1));
        }
    }

    @Test
    void http3CountsLikeTheOtherVersions() throws IOException {
        start(1);
        try (Http3Client client = Http3Client.connect(node.address("secure"))) {
            client.get("/");

            assertThat(finish(1)).containsExactly(new ClientTraffic("127.0.0.1", 1, 0, 5, 1));
        }
    }

    @Test
    void aWorkerWithManyConnectionsVisitsThemInSteps() throws Exception {
        int open = 2_100;
        List<RawClient> clients = new ArrayList<>();
        try {
            while (clients.size() < open) {
                clients.add(node.connect());
                clients.getLast().exchange(get("/missing", "203.0.113.7"));
            }
            start(1);
            AtomicBoolean paused = new AtomicBoolean();
            workers.onEach(worker -> paused.compareAndSet(
                    false, !worker.visitTraffic(Object.class, _ -> {}).isDone()));

            assertThat(paused).isTrue();
            assertThat(finish(1)).containsExactly(new ClientTraffic("127.0.0.1", 0, 0, 0, open));
        } finally {
            for (RawClient client : clients) {
                client.close();
            }
        }
    }

    @Test
    void datagramsCountAsRequests() throws IOException {
        try (UdpClient client = UdpClient.from("127.0.0.2", node.address("dns"));
                UdpClient denied = UdpClient.from("127.0.0.9", node.address("dns"))) {
            client.ask("before");
            start(1);
            int answered = client.ask("abc").length() + client.ask("de").length();
            denied.send("x");
            Await.until("the drop", () -> node.meter("millrace.listener.outcomes", "outcome", "refused") > 0);

            assertThat(finish(1))
                    .containsExactly(
                            new ClientTraffic("127.0.0.2", 2, 0, 5 + answered, 1),
                            new ClientTraffic("127.0.0.9", 1, 1, 1, 0));
        }
    }

    @Test
    void countsAreLimitedAndEndByThemselves() {
        for (int id = 0; id < NodeCounts.MAX_COUNTS; id++) {
            start(id);
        }
        assertThat(start(9, 60_000).problem()).isEqualTo(NodeCounts.BUSY);
        for (int id = 0; id < NodeCounts.MAX_COUNTS; id++) {
            finish(id);
        }

        assertThat(start(9, 1).problem()).isNull();
        Await.until("the expiry", () -> counts.size() == 0);
        timer.close();
        workers.onEach(worker -> assertThat(TapPoint.of(worker).watched()).isFalse());
        assertThat(counts.finish(new NodeCounts.Finish(9)).problem()).contains("ended early");
    }
}
