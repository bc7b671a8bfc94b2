package io.millrace.proxy.behaviour.multiplexed;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Http2Backend;
import io.millrace.proxy.testing.Http2Backend.Call;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import io.millrace.proxy.testing.tls.Certificates;
import io.netty.handler.codec.http2.Http2Settings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** HTTP/1.1 clients of backends that speak HTTP/2: what passes, and how connections are shared. */
@ExtendWith(CleanState.class)
class Http2UpstreamIT {
    private static final String GET = "GET /a?b=c HTTP/1.1\r\nHost: site.example:81\r\nX-One: 1\r\n\r\n";

    @AutoClose
    private Http2Backend backend;

    @AutoClose
    private TestNode node;

    @BeforeEach
    void start() throws Exception {
        backend = Http2Backend.start(call -> call.ok("for " + call.field(":path")));
    }

    private void startNode(String... poolLines) throws Exception {
        List<String> lines = new ArrayList<>(List.of("upstream-protocol: h2"));
        lines.addAll(List.of(poolLines));
        node = TestNode.start(1, Setup.http(List.of(), lines, backend.address()));
    }

    /** A backend counts resets: a connection with 50 of them would get nothing new. */
    @Test
    void aRequestForAnotherProtocolThatIsAnsweredAsAnyOtherIsNotReset() throws Exception {
        startNode();
        String request = "GET /a HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: other\r\n\r\n";
        for (int i = 0; i < 60; i++) {
            assertThat(node.exchange(request).text()).isEqualTo("for /a");
        }
        assertThat(backend.connections()).hasSize(1);
    }

    @Test
    void aRequestArrivesInTheWordsOfHttp2() throws Exception {
        startNode();
        WireResponse response = node.exchange("GET /a?b=c HTTP/1.1\r\n"
                + "Host: site.example:81\r\n"
                + "X-One:  1 \r\n"
                + "Connection: X-Two\r\n"
                + "X-Two: 2\r\n"
                + "Keep-Alive: 5\r\n"
                + "TE: trailers\r\n\r\n");
        assertThat(response.text()).isEqualTo("for /a?b=c");
        assertThat(response.fields().one("transfer-encoding")).isEqualTo("chunked");
        Call call = backend.calls().get(0);
        assertThat(call.field(":method")).isEqualTo("GET");
        assertThat(call.field(":scheme")).isEqualTo("http");
        assertThat(call.field(":authority")).isEqualTo("site.example:81");
        assertThat(call.field("x-one")).isEqualTo("1");
        assertThat(call.field("te")).isEqualTo("trailers");
        assertThat(call.field("x-forwarded-for")).isEqualTo("127.0.0.1");
        assertThat(call.fields().names())
                .map(CharSequence::toString)
                .doesNotContain("host", "connection", "x-two", "keep-alive", "transfer-encoding");
    }

    @Test
    void bodiesAndTrailersPassBothWays() throws Exception {
        startNode();
        backend.script(call -> call.head(false, ":status", "200")
                .data(call.body(), false)
                .head(
                        true,
                        "x-request-id",
                        "the backend's own",
                        "x-sum",
                        call.trailersOrNull() == null
                                ? "none"
                                : "" + call.trailersOrNull().get("x-end")));
        WireResponse response = node.exchange("POST / HTTP/1.1\r\n"
                + "Host: a\r\n"
                + "Transfer-Encoding: chunked\r\n\r\n"
                + "3\r\n"
                + "abc\r\n"
                + "2\r\n"
                + "de\r\n"
                + "0\r\n"
                + "X-End: 7\r\n\r\n");
        assertThat(response.text()).isEqualTo("abcde");
        assertThat(response.trailers().one("x-sum")).isEqualTo("7");
        assertThat(response.trailers().one("x-request-id")).isEqualTo("the backend's own");
        response = node.exchange("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 5\r\n\r\nabcde");
        assertThat(response.text()).isEqualTo("abcde");
        assertThat(backend.calls().get(1).field("content-length")).isEqualTo("5");
        response = node.exchange("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\n\r\n");
        assertThat(response.text()).isEmpty();
    }

    @Test
    void anAnswerOfFieldsOnlySaysThatItIsEmpty() throws Exception {
        startNode();
        backend.script(call -> call.head(true, ":status", call.field(":path").substring(1)));
        try (RawClient client = node.connect()) {
            WireResponse response = client.exchange("GET /200 HTTP/1.1\r\nHost: a\r\n\r\n");
            assertThat(response.fields().one("content-length")).isEqualTo("0");
            response = client.exchange("GET /204 HTTP/1.1\r\nHost: a\r\n\r\n");
            assertThat(response.status()).isEqualTo(204);
            assertThat(response.fields().all("content-length")).isEmpty();
            response = client.exchange("HEAD /200 HTTP/1.1\r\nHost: a\r\n\r\n");
            assertThat(response.fields().all("content-length")).isEmpty();
            assertThat(client.exchange("GET /404 HTTP/1.1\r\nHost: a\r\n\r\n").status())
                    .isEqualTo(404);
        }
    }

    @Test
    void interimAnswersPass() throws Exception {
        startNode();
        backend.script(
                call -> call.head(false, ":status", "103", "link", "</s.css>").ok("done"));
        try (RawClient client = node.connect()) {
            client.send(GET);
            assertThat(client.reader().responseHead().status()).isEqualTo(103);
            assertThat(client.response().text()).isEqualTo("done");
        }
    }

    @Test
    void manyExchangesShareOneConnection() throws Exception {
        startNode();
        ConcurrentLinkedQueue<Call> waiting = new ConcurrentLinkedQueue<>();
        backend.script(waiting::add);
        List<RawClient> clients = sendFromEach(50);
        Await.until("50 requests at the backend", () -> waiting.size() == 50);
        waiting.forEach(call -> call.ok("x"));
        receive(clients);
        assertThat(backend.connections()).hasSize(1);
    }

    private List<RawClient> sendFromEach(int count) throws IOException {
        List<RawClient> clients = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            clients.add(node.connect().send(GET));
        }
        return clients;
    }

    private static void receive(List<RawClient> clients) throws IOException {
        for (RawClient client : clients) {
            try (client) {
                assertThat(client.response().status()).isEqualTo(200);
            }
        }
    }

    @Test
    void theBackendsOwnLimitOfStreamsIsKeptAndTheOthersWaitForTheirTurn() throws Exception {
        backend.close();
        AtomicInteger most = new AtomicInteger();
        ConcurrentLinkedQueue<Call> waiting = new ConcurrentLinkedQueue<>();
        backend = Http2Backend.start(Http2Settings.defaultSettings().maxConcurrentStreams(2), waiting::add);
        startNode("http2: { max-connections: 2 }");
        List<RawClient> clients = sendFromEach(10);
        for (int answered = 0; answered < 10; answered++) {
            Await.until("a request at the backend", () -> !waiting.isEmpty());
            most.accumulateAndGet(waiting.size(), Math::max);
            waiting.remove().ok("x");
        }
        receive(clients);
        assertThat(backend.connections()).hasSize(2);
        assertThat(most.get()).isLessThanOrEqualTo(4);
    }

    @Test
    void largeBodiesPassBothWaysByteForByte() throws Exception {
        startNode("http2: { window: 64KiB }");
        backend.script(call -> call.head(false, ":status", "200").data(call.body(), true));
        byte[] body = new byte[3_000_000];
        new SplittableRandom(7).nextBytes(body);
        try (RawClient client = node.connect()) {
            client.send("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: " + body.length + "\r\n\r\n");
            client.send(body);
            assertThat(client.response().body()).isEqualTo(body);
        }
    }

    @Test
    void aBackendThatKeepsNoTableOfFieldsUnderstandsTheRequests() throws Exception {
        backend.close();
        backend = Http2Backend.start(
                new Http2Settings().headerTableSize(0), call -> call.ok("for " + call.field(":path")));
        startNode();
        try (RawClient client = node.connect()) {
            assertThat(client.exchange(GET).text()).isEqualTo("for /a?b=c");
            assertThat(client.exchange(GET).text()).isEqualTo("for /a?b=c");
        }
        assertThat(backend.connections()).hasSize(1);
    }

    /** A client that took an answer so would be ended as a flood. */
    @Test
    void aBackendMayTakeABodyByTheByte() throws Exception {
        backend.close();
        backend = Http2Backend.start(
                Http2Settings.defaultSettings().initialWindowSize(1), call -> call.ok("" + call.body().length));
        startNode();
        String body = "x".repeat(3000);
        assertThat(node.exchange("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 3000\r\n\r\n" + body)
                        .text())
                .isEqualTo("3000");
    }

    @Test
    void aSmallWindowHoldsForTheFirstStreamToo() throws Exception {
        startNode("http2: { window: 16KiB }");
        byte[] body = new byte[200_000];
        new SplittableRandom(9).nextBytes(body);
        backend.script(call -> call.head(false, ":status", "200").data(body, true));
        assertThat(node.exchange(GET).body()).isEqualTo(body);
    }

    @Test
    void aClientThatDoesNotReadHoldsNobodyUp() throws Exception {
        startNode("http2: { window: 64KiB, max-connections: 1 }");
        byte[] large = new byte[20_000_000];
        backend.script(call -> {
            if (call.field(":path").equals("/large")) {
                call.head(false, ":status", "200").data(large, true);
            } else {
                call.ok("small");
            }
        });
        try (RawClient stalled = RawClient.connect(node.web(), 4096)) {
            stalled.sendSeen("GET /large HTTP/1.1\r\nHost: a\r\n\r\n");
            for (int i = 0; i < 20; i++) {
                assertThat(node.exchange(GET).text()).isEqualTo("small");
            }
            assertThat(stalled.response().body()).hasSize(large.length);
        }
        assertThat(backend.connections()).hasSize(1);
    }

    @Test
    void uploadsThatShareTheRoomOfOneConnectionAllArrive() throws Exception {
        startNode("http2: { max-connections: 1 }");
        backend.script(call -> call.ok(Integer.toString(Arrays.hashCode(call.body()))));
        byte[] body = new byte[2_000_000];
        new SplittableRandom(8).nextBytes(body);
        try (Background background = new Background()) {
            List<String> answers = background.times(4, () -> {
                try (RawClient client = node.connect()) {
                    client.send("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: " + body.length + "\r\n\r\n");
                    client.send(body);
                    return client.response().text();
                }
            });
            assertThat(answers).containsOnly(Integer.toString(Arrays.hashCode(body)));
        }
        assertThat(backend.connections()).hasSize(1);
    }

    @Test
    void aBackendThatDoesNotReadStopsItsOwnUploadOnly() throws Exception {
        startNode("http2: { max-connections: 1 }");
        backend.readsBodies(false);
        try (RawClient uploading = node.connect()) {
            uploading.send("POST /up HTTP/1.1\r\nHost: a\r\nContent-Length: 1000000\r\n\r\n");
            uploading.send(new byte[60_000]);
            Await.until(
                    "bytes at the backend",
                    () -> !backend.calls().isEmpty() && backend.calls().get(0).body().length == 60_000);
            assertThat(node.exchange(GET).text()).isEqualTo("for /a?b=c");
        }
    }

    @Test
    void anEndpointThatChoosesHttp2OverTlsIsSpokenToInIt(@TempDir Path folder) throws Exception {
        backend.close();
        backend = Http2Backend.startTls(Certificates.ecdsa("127.0.0.1"), call -> call.ok(call.field(":scheme")));
        Path ca = Certificates.writeAuthority(folder, "ca", Certificates.authority());
        for (String protocol : List.of("auto", "h2")) {
            List<String> pool = List.of("upstream-protocol: " + protocol, "tls: { ca: " + ca + " }");
            try (TestNode secure = TestNode.start(1, Setup.http(List.of(), pool, backend.address()))) {
                for (int i = 0; i < 5; i++) {
                    assertThat(secure.exchange(GET).text()).isEqualTo("https");
                }
            }
        }
        assertThat(backend.connections()).hasSize(2);
    }
}
