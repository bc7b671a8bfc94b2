package io.millrace.proxy.behaviour.multiplexed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Http3Client;
import io.millrace.proxy.testing.Http3Client.Call;
import io.millrace.proxy.testing.Http3Client.Reply;
import io.millrace.proxy.testing.LoopTurns;
import io.millrace.proxy.testing.Pace;
import io.netty.handler.codec.http3.Http3ErrorCode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Requests and responses over HTTP/3. */
@ExtendWith(CleanState.class)
class Http3RequestsIT {
    @AutoClose
    private Http3Site site;

    @BeforeEach
    void prepare(@TempDir Path folder) throws IOException {
        site = new Http3Site(folder);
    }

    @Test
    void forwardsARequestAsHttp1AndReturnsItsResponse() throws Exception {
        site.backend.script(BackendScript.http(request ->
                Answers.ok("hello", "X-Odd-Case: Yes\r\nConnection: x-gone\r\nX-Gone: 1\r\nAlt-Svc: h3=\":9\"\r\n")));
        Path log = site.folder.resolve("access.log");
        try (Http3Client client = site.start("access-log: { to: " + log + " }")) {
            Reply reply = client.get("/p?q=1", "cookie", "a=1", "x-own", "v", "cookie", "b=2");

            assertThat(reply.body()).isEqualTo("hello");
            assertThat(reply.headers())
                    .containsEntry(":status", "200")
                    .containsEntry("x-odd-case", "Yes")
                    .containsEntry("alt-svc", "h3=\":443\"; ma=86400")
                    .doesNotContainKeys("connection", "x-gone");
        }
        assertThat(site.backend.connection(0).received())
                .startsWith("GET /p?q=1 HTTP/1.1\r\nhost: a\r\n")
                .contains(
                        "x-own: v\r\n",
                        "cookie: a=1; b=2\r\n",
                        "X-Forwarded-For: 127.0.0.1\r\n",
                        "X-Forwarded-Proto: https\r\n")
                .doesNotContain("chunked");
        assertThat(site.node.meter("millrace.http3.connections")).isEqualTo(1);
        site.node.close();
        assertThat(log).content().contains("/p?q=1", "HTTP/3.0");
    }

    @Test
    void passesTrailersAndInterimResponses() throws Exception {
        site.backend.script(
                BackendScript.http(
                        request ->
                                "HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\nHTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nok\r\n0\r\nX-Sum: 7\r\nX-None:\r\n\r\n"));
        try (Http3Client client = site.start()) {
            Call call = client.start("POST", "/")
                    .data("abc")
                    .data("de")
                    .headers("x-check", "1")
                    .end();

            assertThat(call.head()).containsEntry(":status", "103").containsEntry("link", "</a>");
            Reply reply = call.reply();
            assertThat(reply.body()).isEqualTo("ok");
            assertThat(reply.trailers()).isEqualTo(Map.of("x-sum", "7", "x-none", ""));
        }
        assertThat(site.backend.connection(0).received())
                .contains("Transfer-Encoding: chunked\r\n")
                .endsWith("0\r\nx-check: 1\r\n\r\n");
    }

    @Test
    void aGetWhoseFinIsLateIsServedFromTheCache() throws Exception {
        try (Http3Client client = site.start("cache: { default-ttl: 1h }")) {
            assertThat(client.get("/").headers().get("cache-status")).endsWith("stored");

            Call call = client.start("GET", "/");
            // The delay of a retransmission on a slow link.
            Pace.pause(Duration.ofMillis(700));

            assertThat(call.end().reply().headers().get("cache-status")).startsWith("millrace; hit");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"GET", "DELETE"})
    void aLateFinIsNoBodyAndACancelledWaitForItReachesNoBackend(String method) throws Exception {
        try (Http3Client client = site.start()) {
            Call cancelled = client.start(method, "/cancelled");
            Call call = client.start(method, "/");
            assertThat(call.sent()).isTrue();
            LoopTurns.await();
            cancelled.reset();

            assertThat(call.end().reply().status()).isEqualTo("200");
        }
        assertThat(site.backend.connections()).hasSize(1);
        assertThat(site.backend.connection(0).received()).doesNotContain("chunked", "cancelled");
    }

    @Test
    void aGetWhoseStreamStaysOpenIsForwardedWithABody() throws Exception {
        try (Http3Client client = site.start()) {
            Call call = client.start("GET", "/");
            site.awaitRequests(1);

            assertThat(call.data("late").end().reply().status()).isEqualTo("200");
        }
        assertThat(site.backend.connection(0).received()).endsWith("4\r\nlate\r\n0\r\n\r\n");
    }

    @Test
    @Tag("http3")
    void aClientThatDoesNotReadStopsItsBackendAndNoOtherStream() throws Exception {
        int size = 32 << 20;
        AtomicLong sent = new AtomicLong();
        site.backend.script(connection -> {
            if (connection.requestOrNull().target().equals("/small")) {
                connection.send(Answers.ok("small"));
                return;
            }
            connection.send("HTTP/1.1 200 OK\r\nContent-Length: " + size + "\r\n\r\n");
            for (byte[] piece = new byte[65_536]; sent.get() < size; sent.addAndGet(piece.length)) {
                connection.send(piece);
            }
        });
        try (Http3Client client = site.start()) {
            Call large = client.start("GET", "/large").reading(false).end();
            Await.until("the start of the body", () -> sent.get() > 0);
            assertThat(client.get("/small").body()).isEqualTo("small");
            site.node.requireIdle();
            assertThat(sent.get()).isLessThan(size / 2);

            assertThat(large.reading(true).reply().body().length()).isEqualTo(size);
        }
    }

    @Test
    @Tag("http3")
    void aBackendThatDoesNotReadStopsTheUpload() throws Exception {
        CountDownLatch reads = new CountDownLatch(1);
        site.backend.script(connection -> {
            Await.passed(reads);
            BackendScript.http(request -> Answers.ok("all")).serve(connection);
        });
        byte[] body = new byte[32 << 20];
        try (Http3Client client = site.start()) {
            Call call = client.start("PUT", "/", "content-length", "" + body.length);
            Future<?> sent = call.send(body);
            Await.until("the connection", () -> !site.backend.connections().isEmpty());
            site.node.requireIdle();
            assertThat(sent).isNotDone();

            reads.countDown();
            call.end();
            Await.risesTo(body.length, "bytes at the backend", site.backend::receivedBytes);
            assertThat(call.reply().body()).isEqualTo("all");
        }
        assertThat(site.backend.receivedBytes()).isGreaterThan(body.length);
    }

    @Test
    void anEarlyResponseArrivesWholeWhileTheUploadGoesOn() throws Exception {
        try (Http3Client client = site.start("max-body: 1KiB")) {
            Call call = client.start("PUT", "/", "content-length", "10000000");
            var unused = call.send(new byte[1_000_000]);

            assertThat(call.reply().status()).isEqualTo("413");
            assertThat(client.get("/").status()).isEqualTo("200");
        }
    }

    @Test
    void aResponseThatIsCutIsReset() throws Exception {
        site.backend.script(BackendScript.once("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n4\r\nhalf\r\n"));
        try (Http3Client client = site.start()) {
            assertThat(client.get("/").resetCode()).isEqualTo(Http3ErrorCode.H3_INTERNAL_ERROR.code());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"reset", "stop-sending", "close"})
    void aCancellationReachesTheBackend(String how) throws Exception {
        site.backend.script(BackendScript.silent());
        try (Http3Client client = site.start()) {
            Call call = client.start("POST", "/");
            if (how.equals("stop-sending")) {
                call.end();
            }
            site.awaitRequests(1);
            if (!how.equals("close")) {
                (how.equals("reset") ? (Runnable) call::reset : (Runnable) call::cancelResponse).run();
                site.awaitBackendClosed();
            }
        }
        site.awaitBackendClosed();
        site.awaitMeter(1, "millrace.http.exchanges.failed", "reason", "client_gone");
    }

    @Test
    void cancelledRequestsMakeRoomAtOnce() throws Exception {
        site.backend.script(BackendScript.silent());
        try (Http3Client client = site.start("http2: { max-streams: 2 }")) {
            List<Call> calls = List.of(
                    client.start("GET", "/").end(), client.start("GET", "/").end());
            site.awaitRequests(2);
            site.backend.script(BackendScript.ok("next"));
            calls.forEach(Call::cancelResponse);

            assertThat(client.get("/").body()).isEqualTo("next");
        }
    }

    @Test
    void aWebSocketIsATunnelInItsStream() throws Exception {
        site.backend.script(connection -> {
            connection.requestOrNull();
            connection.send(
                    "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Accept: x\r\n\r\nhi ");
            BackendScript.echo().serve(connection);
        });
        try (Http3Client client = site.start()) {
            Call call = client.start("CONNECT", "/chat", ":protocol", "websocket");
            assertThat(call.head())
                    .containsEntry(":status", "200")
                    .doesNotContainKeys("sec-websocket-accept", "upgrade");
            assertThat(call.data("there").text(8)).isEqualTo("hi there");

            String large = "x".repeat(2_000_000);
            Reply rest = call.data(large).end().reply();
            assertThat(rest.body().length()).isEqualTo(large.length());
            assertThat(rest.resetCode()).isEqualTo(-1);
        }
    }

    @Test
    void aMalformedRequestEndsOnlyItsStream() throws Exception {
        List<List<String>> malformed = List.of(
                List.of("X-Upper", "1"),
                List.of("transfer-encoding", "chunked"),
                List.of("x", "a\r\nb: c"),
                List.of("host", "b"),
                List.of(":path", "/again"),
                List.of("content-length", "-1"),
                List.of("content-length", "x"),
                List.of("content-length", "0", "content-length", "1"),
                List.of("x", "padded "));
        try (Http3Client client = site.start()) {
            for (List<String> headers : malformed) {
                assertThat(client.get("/", headers.toArray(String[]::new)).resetCode())
                        .as("%s", headers)
                        .isEqualTo(Http3ErrorCode.H3_MESSAGE_ERROR.code());
            }
            assertThat(client.get("/a b").resetCode()).isEqualTo(Http3ErrorCode.H3_MESSAGE_ERROR.code());
            assertThat(site.backend.connections()).isEmpty();
            assertThat(client.get("/", "content-length", "3").resetCode())
                    .isEqualTo(Http3ErrorCode.H3_MESSAGE_ERROR.code());
            assertThat(client.get("/").status()).isEqualTo("200");
        }
        assertThat(site.node.meter("millrace.http3.streams.malformed")).isEqualTo(malformed.size() + 2);
    }

    @Test
    void aMissingAuthorityAndBadTrailersAreMalformed() throws Exception {
        try (Http3Client client = site.start()) {
            List<Call> calls = List.of(
                    client.open().headers(":method", "GET", ":scheme", "https", ":path", "/"),
                    client.open().headers(":method", "GET", ":scheme", "https", ":path", "/", "host", ""),
                    client.start("POST", "/").headers("connection", "close"),
                    client.start("POST", "/").headers("te", "gzip"),
                    client.start("POST", "/").headers(":path", "/"));
            for (Call call : calls) {
                assertThat(call.reply().resetCode()).isEqualTo(Http3ErrorCode.H3_MESSAGE_ERROR.code());
            }
            assertThat(client.get("/").status()).isEqualTo("200");
        }
    }

    @Test
    void aCutFrameEndsTheConnectionAndDoesNotCompleteTheBody() throws Exception {
        try (Http3Client client = site.start()) {
            Call call = client.start("POST", "/").raw((byte) 0, (byte) 2, (byte) 'a');
            site.awaitRequests(1);
            call.end();

            assertThat(client.closeCode()).isEqualTo(Http3ErrorCode.H3_FRAME_ERROR.code());
        }
        site.awaitBackendClosed();
        assertThat(site.backend.connection(0).received()).doesNotEndWith("\r\n0\r\n\r\n");
    }

    @Test
    void equalLengthsBecomeOne() throws Exception {
        try (Http3Client client = site.start()) {
            Call call = client.start("PUT", "/", "content-length", "2, 2", "content-length", "2");

            assertThat(call.data("ab").end().reply().status()).isEqualTo("200");
        }
        assertThat(site.backend.connection(0).received())
                .containsOnlyOnce("content-length")
                .contains("content-length: 2\r\n");
    }

    @Test
    void aBodyBeyondItsLengthDoesNotReachTheBackend() throws Exception {
        try (Http3Client client = site.start()) {
            Call call = client.start("PUT", "/", "content-length", "4").data("ab");
            site.awaitRequests(1);

            assertThat(call.data("cdGET /smuggled").end().reply().resetCode())
                    .isEqualTo(Http3ErrorCode.H3_MESSAGE_ERROR.code());
        }
        site.awaitBackendClosed();
        assertThat(site.backend.connection(0).received()).doesNotContain("smuggled");
    }

    @Test
    void largeHeadersGet431AndHugeOnesEndTheConnection() throws Exception {
        try (Http3Client client = site.start("limits: { head: 8KiB }")) {
            assertThat(client.get("/", "x", "v".repeat(9000)).status()).isEqualTo("431");

            client.start("GET", "/", "x", "v".repeat(20_000)).end();
            assertThat(client.closeCode()).isEqualTo(Http3ErrorCode.H3_EXCESSIVE_LOAD.code());
        }
        assertThat(site.node.meter("millrace.http3.floods")).isEqualTo(1);
    }

    @Test
    void aReferenceToADynamicTableEndsTheConnection() throws Exception {
        try (Http3Client client = site.start()) {
            client.open().raw((byte) 1, (byte) 3, (byte) 2, (byte) 0, (byte) 0x80);

            assertThat(client.closeCode()).isEqualTo(Http3ErrorCode.QPACK_DECOMPRESSION_FAILED.code());
        }
        assertThat(site.node.meter("millrace.http3.connections.broken")).isEqualTo(1);
    }

    @Test
    void unfinishedHeadersTimeOut() throws Exception {
        try (Http3Client client = site.start("timeouts: { request-head: 300ms }")) {
            assertThat(client.open().raw((byte) 1, (byte) 30, (byte) 0).reply().resetCode())
                    .isEqualTo(Http3ErrorCode.H3_REQUEST_REJECTED.code());
        }
        assertThat(site.node.meter("millrace.http.exchanges.failed", "reason", "head_timeout"))
                .isEqualTo(1);
    }

    @Test
    void rapidResetsEndTheConnection() throws Exception {
        try (Http3Client client = site.start()) {
            assertThatThrownBy(() -> {
                        for (int i = 0; i < 2000; i++) {
                            client.open().raw((byte) 1).reset();
                        }
                    })
                    .hasMessage("the connection is closed");

            assertThat(client.closeCode()).isEqualTo(Http3ErrorCode.H3_EXCESSIVE_LOAD.code());
        }
    }

    @Test
    void randomFramesHarmNoOtherClient() throws Exception {
        Random random = new Random(39);
        try (Http3Client other = site.start()) {
            for (int round = 0; round < 25; round++) {
                byte[] frame = new byte[4 + random.nextInt(40)];
                random.nextBytes(frame);
                frame[0] = (byte) (round % 3 == 0 ? random.nextInt(14) : 1);
                frame[1] = (byte) (frame.length - 2);
                frame[2] = 0;
                frame[3] = 0;
                double refused = refusals();
                try (Http3Client client = site.connect()) {
                    client.open().raw(frame).end();
                    Await.until("round " + round + " refused", () -> refusals() > refused);
                }
            }
            assertThat(other.get("/").status()).isEqualTo("200");
        }
    }

    private double refusals() {
        return site.node.meter("millrace.http3.connections.broken")
                + site.node.meter("millrace.http3.streams.malformed")
                + site.node.meter("millrace.http3.floods");
    }
}
