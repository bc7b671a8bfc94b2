package io.millrace.proxy.stats.outcome;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.Http2Backend;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.Http3Client;
import io.millrace.proxy.testing.Pace;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.tls.Certificates;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What real clients got, as the listener, the route, the pool and the endpoint count it. */
class OutcomesIT {
    private static final String GET = "GET %s HTTP/1.1\r\nHost: a\r\n\r\n";
    private static final int PATIENCE_MILLIS = 1_000;

    @AutoClose
    private final RecordingBackend app = RecordingBackend.start(
            BackendScript.http(request -> "HTTP/1.1 " + (request.target().equals("/oops") ? 500 : 200)
                    + " X\r\nCache-Control: public, max-age=60\r\nContent-Length: 0\r\n\r\n"));

    @AutoClose
    private final RecordingBackend hung = RecordingBackend.start(BackendScript.silent());

    @AutoClose
    private TestNode node;

    OutcomesIT() throws IOException {}

    private String text(String listener) {
        return """
        listeners: [ { name: web, bind: 127.0.0.1:0, access-log: off, %1$s } ]
        pools:
          - { name: app, health-check: off, endpoints: [ "%2$s" ] }
          - { name: auth, health-check: off, endpoints: [ "%2$s" ] }
          - { name: copy, health-check: off, endpoints: [ "%2$s" ] }
          - { name: hung, health-check: off, endpoints: [ "%3$s" ] }
          - { name: narrow, health-check: off, endpoints: [ "%3$s" ], limits: { per-endpoint: 1, queue: 1 } }
        """.formatted(listener, app.address(), hung.address());
    }

    private static void awaitCounts(OutcomeCounts counts, String... expected) {
        Await.holdsWithin(Duration.ofSeconds(5), () -> describe(counts).equals(Set.of(expected)));
        assertThat(describe(counts)).containsExactlyInAnyOrder(expected);
    }

    private static Set<String> describe(OutcomeCounts counts) {
        return counts.snapshot().counts().entrySet().stream()
                .map(each -> (each.getValue() + " " + each.getKey().outcome().word() + " "
                                + each.getKey().word())
                        .strip())
                .collect(Collectors.toSet());
    }

    private OutcomeCounts listener() {
        return node.node().inForce().listeners().get(0).listener().outcomes();
    }

    private Pool pool(String name) {
        return node.node().inForce().pools().stream()
                .filter(pool -> pool.name().equals(name))
                .findFirst()
                .orElseThrow();
    }

    private OutcomeCounts endpoint(String pool) {
        return pool(pool).endpoints().get(0).tally().outcomes();
    }

    @Test
    void eachRequestCountsOnceWhateverIsSentOnItsBehalf() throws Exception {
        String text = text("""
        protocol: http, routes: [
          { match: { path: /page }, pool: app, cache: on, auth: { forward: { pool: auth } } },
          { match: { path: /oops }, pool: app, mirror: { pool: copy } },
          { match: { path: /closed }, pool: app, access: { allow: [ 192.0.2.0/24 ] } } ]""");
        node = TestNode.start(text);
        for (String path : List.of("/page", "/page", "/oops", "/closed", "/nowhere")) {
            node.exchange(GET.formatted(path));
        }
        node.reload(text.replace("/closed", "/shut"));

        awaitCounts(listener(), "2 served", "1 failed backend_5xx", "1 refused access_denied", "1 refused no_route");
        awaitCounts(pool("app").counters().outcomes(), "1 served", "1 failed backend_5xx");
        awaitCounts(endpoint("app"), "1 served", "1 failed backend_5xx");
        awaitCounts(endpoint("auth"), "2 served");
        awaitCounts(endpoint("copy"));
        assertThat(node.meter("millrace.route.outcomes", "route", "/page", "outcome", "served"))
                .isEqualTo(2);
        assertThat(node.meter("millrace.pool.outcomes", "pool", "app", "outcome", "failed"))
                .isEqualTo(1);
        assertThat(node.meter("millrace.listener.outcomes", "outcome", "refused"))
                .isEqualTo(2);
    }

    @Test
    void clientsThatLeaveAHungBackendCountAtOnceHoweverTheyLeave() throws Exception {
        node = TestNode.start(
                text(
                        "protocol: http, http2: { enabled: true }, routes: [ { match: { path: /page }, pool: hung, cache: on }, { pool: hung } ]"));
        try (RawClient fin = node.connect();
                RawClient cached = node.connect();
                RawClient reset = node.connect();
                RawClient uploading = node.connect();
                Http2Client http2 = Http2Client.connect(node.web())) {
            fin.send(GET.formatted("/"));
            cached.send(GET.formatted("/page"));
            reset.send(GET.formatted("/"));
            uploading.send("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 9\r\n\r\nhalf");
            http2.get(1, "/");
            Await.until(
                    Duration.ofSeconds(10),
                    () -> "5 backend connections, not " + hung.connections().size(),
                    () -> hung.connections().size() == 5);
            assertThat(fin.silentFor(PATIENCE_MILLIS)).isTrue();
            reset.reset();
            http2.frame(Http2Client.RST_STREAM, 1, Http2Client.CANCEL);
            http2.get(3, "/").frame(Http2Client.RST_STREAM, 3, Http2Client.CANCEL);
            awaitCounts(listener(), "2 abandoned slow_response", "1 served cancelled");
        }
        awaitCounts(endpoint("hung"), "4 abandoned slow_response");

        hung.close();
        Await.until("all have ended", () -> node.node().admission().open() == 0);
        awaitCounts(listener(), "4 abandoned slow_response", "2 served cancelled");
    }

    @ParameterizedTest
    @Tag("overload")
    @CsvSource({
        "Content-Length: 9000, 0, 500ms, abandoned stalled_body",
        "Content-Length: 9000, 100, off, abandoned stalled_body",
        "Content-Type: text/event-stream, 0, 500ms, served",
        "Content-Length: 90000000, 30000000, 500ms, served"
    })
    void onlyABodyThatTheBackendOwesIsAbandoned(String header, int bytes, String abort, String outcome)
            throws Exception {
        hung.script(BackendScript.onceAndHold("HTTP/1.1 200 OK\r\n" + header + "\r\n\r\n" + "x".repeat(bytes)));
        node = TestNode.start(text("protocol: http, http2: { enabled: true }, timeouts: { abort-on-close: " + abort
                + " }, " + "routes: [ { match: { path: /page }, pool: hung, cache: on }, { pool: hung } ]"));
        try (RawClient fin = node.connect().send(GET.formatted("/"));
                RawClient cached = node.connect().send(GET.formatted("/page"));
                RawClient reset = node.connect().send(GET.formatted("/"));
                Http2Client http2 = Http2Client.connect(node.web())) {
            http2.get(1, "/").next(Http2Client.HEADERS);
            for (RawClient each : List.of(fin, cached, reset)) {
                each.readExactly(1);
            }
            Pace.pause(Duration.ofMillis(PATIENCE_MILLIS));
            fin.halfClose();
            cached.reset();
            reset.reset();
            http2.frame(Http2Client.RST_STREAM, 1, Http2Client.CANCEL);
            awaitCounts(endpoint("hung"), "4 " + outcome);
        }
        hung.close();
    }

    @Test
    @Tag("overload")
    void aQueueShedsOrIsAbandoned() throws Exception {
        for (String request :
                List.of(GET.formatted("/"), "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 2\r\n\r\nhi", "")) {
            try (TestNode started =
                            TestNode.start(text("pool: narrow, protocol: " + (request.isEmpty() ? "tcp" : "http")));
                    RawClient first = started.connect()) {
                node = started;
                first.send(request);
                Await.until(
                        "the slot is taken",
                        () -> pool("narrow").endpoints().get(0).exchanges().sum() == 1);
                try (RawClient queued = node.connect().send(request)) {
                    Await.until(
                            "the queue is full",
                            () -> pool("narrow").counters().limiter().waiting() == 1);
                    if (request.isEmpty()) {
                        RawClient.endingOf(node.web());
                    } else {
                        node.exchange(request);
                    }
                    assertThat(queued.silentFor(PATIENCE_MILLIS)).isTrue();
                }
                awaitCounts(pool("narrow").counters().outcomes(), "1 shed queue_full", "1 abandoned queued");
                awaitCounts(endpoint("narrow"));
                first.reset();
            } finally {
                node = null;
            }
        }
    }

    @ParameterizedTest
    @Tag("overload")
    @ValueSource(strings = {"slow_response", "stalled_body"})
    void anHttp3ClientCancelsLate(String cause, @TempDir Path directory) throws Exception {
        if (cause.equals("stalled_body")) {
            hung.script(BackendScript.onceAndHold("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n"));
        }
        Certificates.write(directory, "a", Certificates.ecdsa("localhost"));
        node = TestNode.start(text(
                "protocol: https, http3: on, pool: hung, tls: { certificates: [ { certificate: %1$s/a.pem, key: %1$s/a.key } ] }"
                        .formatted(directory)));
        try (Http3Client client = Http3Client.connect(node.web())) {
            Http3Client.Call call = client.start("GET", "/").end();
            Await.until("it is forwarded", () -> hung.receivedBytes() > 0);
            assertThat(Await.holdsWithin(
                            Duration.ofMillis(PATIENCE_MILLIS),
                            () -> listener().snapshot().total() > 0))
                    .isFalse();
            call.cancelResponse();
            awaitCounts(listener(), "1 abandoned " + cause);
        }
    }

    @Test
    void grpcServerErrorsFailUnlessTheDeadlineHasPassed() throws Exception {
        try (Http2Backend grpc =
                Http2Backend.start(call -> call.head(true, ":status", "200", "grpc-status", call.field("want")))) {
            node = TestNode.start(text("protocol: http, http2: { enabled: true }, pool: grpc")
                    + "  - { name: grpc, upstream-protocol: http2, endpoints: [ \"" + grpc.address() + "\" ] }");
            try (Http2Client client = Http2Client.connect(node.web())) {
                int stream = 1;
                for (String code : List.of("4", "5", "14")) {
                    client.headers(
                                    stream,
                                    true,
                                    Http2Client.request(
                                            "POST",
                                            "/",
                                            "content-type",
                                            "application/grpc",
                                            "want",
                                            code,
                                            "grpc-timeout",
                                            code.equals("4") ? "1u" : "1M"))
                            .answer(stream);
                    stream += 2;
                }
            }
            awaitCounts(listener(), "1 abandoned slow_response", "1 served", "1 failed grpc_error");
        }
    }

    @Test
    void aTcpListenerCountsItsConnectionsAndThoseBeyondItsLimit() throws Exception {
        node = TestNode.start(text("protocol: tcp, pool: app, max-connections: 1"));
        try (RawClient first = node.connect()) {
            first.exchange(GET.formatted("/"));
            RawClient.endingOf(node.web());
        }
        awaitCounts(listener(), "1 served", "1 shed listener_full");
    }

    @Test
    void tcpClientsAbandonOnlyARouteThatUsuallyResponds() throws Exception {
        node = TestNode.start(text("protocol: tcp, pool: hung"));
        try (RawClient oneWay = node.connect().send("log")) {
            assertThat(oneWay.silentFor(PATIENCE_MILLIS)).isTrue();
            oneWay.reset();
        }
        awaitCounts(listener(), "1 served");
        echoEightTimes();
        try (RawClient fin = node.connect().send("a");
                RawClient reset = node.connect().send("a");
                RawClient unused = node.connect();
                RawClient uploading = node.connect().send("a")) {
            assertThat(fin.silentFor(PATIENCE_MILLIS)).isTrue();
            reset.reset();
            unused.reset();
            uploading.send("b");
        }
        Await.until("they count", () -> listener().count(Outcome.ABANDONED) == 2);
        hung.close();
        Await.until("all have ended", () -> node.node().admission().open() == 0);
        assertThat(listener().total()).isEqualTo(13);
        assertThat(describe(endpoint("hung"))).contains("2 abandoned slow_response");
    }

    private void echoEightTimes() throws Exception {
        hung.script(BackendScript.echo());
        for (int i = 0; i < 8; i++) {
            try (RawClient client = node.connect().send("a")) {
                client.readExactly(1);
            }
        }
        Await.until("they have ended", () -> node.node().admission().open() == 0);
        hung.script(BackendScript.silent());
    }

    @Test
    @Tag("overload")
    void aTcpClientThatHasSentItsRequestAbandonsTheQueue() throws Exception {
        node = TestNode.start(text("protocol: tcp, pool: narrow"));
        echoEightTimes();
        try (RawClient first = node.connect()) {
            Await.until(
                    "the slot is taken",
                    () -> pool("narrow").endpoints().get(0).exchanges().sum() == 9);
            try (RawClient queued = node.connect().send("a")) {
                assertThat(queued.silentFor(PATIENCE_MILLIS)).isTrue();
            }
            awaitCounts(listener(), "8 served", "1 abandoned queued");
            first.reset();
        }
    }

    @Test
    @Tag("overload")
    void aFirstLongPollIsCancelledButAPathThatWasQuickIsAbandoned() throws Exception {
        node = TestNode.start(text("protocol: http, pool: hung"));
        BackendScript quick = BackendScript.once("HTTP/1.1 204 X\r\nConnection: close\r\n\r\n");
        hung.script(quick);
        for (int i = 0; i < 50; i++) {
            node.exchange(GET.formatted("/pay"));
        }
        hung.script(BackendScript.silent());
        try (RawClient poll = node.connect().send(GET.formatted("/poll"));
                RawClient pay = node.connect().send(GET.formatted("/pay"))) {
            assertThat(poll.silentFor(PATIENCE_MILLIS)).isTrue();
            hung.script(quick);
            node.exchange(GET.formatted("/"));
            poll.reset();
            pay.reset();
        }
        awaitCounts(listener(), "51 served", "1 served cancelled", "1 abandoned slow_response");
    }

    @Test
    void aUdpFlowToAClosedPortFails() throws Exception {
        node = TestNode.start(text("protocol: udp, pool: app"));
        try (DatagramSocket client = new DatagramSocket()) {
            client.send(new DatagramPacket(new byte[1], 1, node.web()));
        }
        awaitCounts(listener(), "1 failed endpoint_lost");
        awaitCounts(endpoint("app"), "1 failed endpoint_lost");
    }
}
