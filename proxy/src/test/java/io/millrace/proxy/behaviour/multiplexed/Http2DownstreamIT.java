package io.millrace.proxy.behaviour.multiplexed;

import static io.millrace.proxy.testing.Http2Client.DATA;
import static io.millrace.proxy.testing.Http2Client.END_HEADERS;
import static io.millrace.proxy.testing.Http2Client.END_STREAM;
import static io.millrace.proxy.testing.Http2Client.GOAWAY;
import static io.millrace.proxy.testing.Http2Client.HEADERS;
import static io.millrace.proxy.testing.Http2Client.INTERNAL_ERROR;
import static io.millrace.proxy.testing.Http2Client.PING;
import static io.millrace.proxy.testing.Http2Client.PROTOCOL_ERROR;
import static io.millrace.proxy.testing.Http2Client.REFUSED_STREAM;
import static io.millrace.proxy.testing.Http2Client.RST_STREAM;
import static io.millrace.proxy.testing.Http2Client.SETTINGS;
import static io.millrace.proxy.testing.Http2Client.WINDOW_UPDATE;
import static io.millrace.proxy.testing.Http2Client.request;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.Http2Backend;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.Http2Client.Answer;
import io.millrace.proxy.testing.Http2Client.Frame;
import io.millrace.proxy.testing.LoopTurns;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Settings;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Clients that speak HTTP/2, in front of backends that speak HTTP/1.1. */
@ExtendWith(CleanState.class)
class Http2DownstreamIT {
    private static final int MAX_CONCURRENT_STREAMS = 3;
    private static final int INITIAL_WINDOW = 4;
    private static final int MAX_HEADER_LIST_SIZE = 6;
    private static final int ENABLE_CONNECT_PROTOCOL = 8;

    @AutoClose
    private RecordingBackend backend;

    @AutoClose
    private TestNode node;

    @BeforeEach
    void start() throws Exception {
        backend = RecordingBackend.start(BackendScript.ok("body"));
        node = TestNode.start(setup());
    }

    private String setup(String... poolLines) {
        return Setup.http(List.of("http2: { enabled: on, max-streams: 10 }"), List.of(poolLines), backend.address());
    }

    private Http2Client connect(int... settings) throws IOException {
        return Http2Client.connect(node.web(), settings);
    }

    @Test
    void aRequestReachesTheBackendInTheTextOfHttp1AndItsAnswerComesBackInLowerCase() throws IOException {
        backend.script(BackendScript.http(request ->
                Answers.ok("hello", "X-Odd-Case: Yes\r\nConnection: x-gone\r\nX-Gone: 1\r\nKeep-Alive: 5\r\n")));
        try (Http2Client client = connect()) {
            client.headers(1, true, request("GET", "/p?q=1", "cookie", "a=1", "x-own", "v", "cookie", "b=2"));
            Answer answer = client.answer(1);
            assertThat(answer.status()).isEqualTo("200");
            assertThat(answer.body()).isEqualTo("hello");
            assertThat(answer.fields())
                    .containsEntry("x-odd-case", "Yes")
                    .doesNotContainKeys("connection", "x-gone", "keep-alive");
        }
        assertThat(backend.connection(0).received())
                .startsWith("GET /p?q=1 HTTP/1.1\r\nhost: a\r\n")
                .contains("x-own: v\r\n", "cookie: a=1; b=2\r\n", "X-Forwarded-For: 127.0.0.1\r\n");
    }

    @Test
    void theSettingsTellClientsTheirLimitsAndThatTunnelsAreTaken() throws IOException {
        try (Http2Client client = connect()) {
            ByteBuffer settings = ByteBuffer.wrap(client.next(SETTINGS).payload());
            Map<Integer, Integer> told = new HashMap<>();
            while (settings.hasRemaining()) {
                told.put((int) settings.getShort(), settings.getInt());
            }
            assertThat(told)
                    .containsEntry(MAX_CONCURRENT_STREAMS, 10)
                    .containsEntry(INITIAL_WINDOW, 64 * 1024)
                    .containsEntry(MAX_HEADER_LIST_SIZE, 64 * 1024)
                    .containsEntry(ENABLE_CONNECT_PROTOCOL, 1);
        }
    }

    @Test
    void connectionsAndWhatTheyBreakAreCounted() throws IOException {
        try (Http2Client client = connect()) {
            client.headers(1, true, request("GET", "/", "X-Upper", "1"));
            client.next(RST_STREAM);
            client.frame(WINDOW_UPDATE, 99, 1);
            assertThat(client.next(GOAWAY).code()).isEqualTo(PROTOCOL_ERROR);
        }
        assertThat(node.meter("millrace.http2.connections", "listener", "web")).isEqualTo(1);
        assertThat(node.meter("millrace.http2.streams.malformed", "listener", "web"))
                .isEqualTo(1);
        Await.until(
                "the end counted, which is told before",
                () -> node.meter("millrace.http2.connections.broken", "reason", "protocol_error") == 1);
    }

    @Test
    void http1IsServedOnTheSamePort() throws IOException {
        assertThat(node.exchange("GET / HTTP/1.1\r\nHost: a\r\n\r\n").status()).isEqualTo(200);
    }

    @Test
    void aPrefaceInOneByteSegmentsIsKnown() throws IOException {
        try (RawClient client = node.connect()) {
            client.sendBytewise("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0");
            assertThat(client.readExactly(9)[3]).isEqualTo((byte) SETTINGS);
        }
    }

    @Test
    void withoutHttp2ThePrefaceIsABadRequest() throws Exception {
        node.reload(Setup.http(backend.address()));
        assertThat(node.exchange("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n").status()).isEqualTo(400);
    }

    @Test
    void aBodyWithTrailersIsChunkedForTheBackendAndTrailersComeBack() throws IOException {
        backend.script(BackendScript.http(
                request -> "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nok\r\n0\r\nX-Sum: 7\r\n\r\n"));
        try (Http2Client client = connect()) {
            client.headers(1, false, request("POST", "/"));
            client.data(1, false, "abc").data(1, false, "de").headers(1, true, "x-check", "1");
            Answer answer = client.answer(1);
            assertThat(answer.body()).isEqualTo("ok");
            assertThat(answer.trailers()).containsEntry("x-sum", "7");
        }
        assertThat(backend.connection(0).received())
                .contains("Transfer-Encoding: chunked\r\n")
                .endsWith("0\r\nx-check: 1\r\n\r\n");
    }

    @Test
    void aClientThatKnowsOfASmallWindowGetsRoomForMoreOnItsFirstStream() throws Exception {
        node.reload(Setup.http(List.of("http2: { enabled: on, window: 16KiB }"), List.of(), backend.address()));
        byte[] window = new byte[16 * 1024];
        try (Http2Client client = connect()) {
            client.next(SETTINGS);
            client.headers(1, false, request("PUT", "/", "content-length", "" + 2 * window.length));
            client.frame(DATA, 0, 1, window);
            Frame room = client.next(WINDOW_UPDATE);
            while (room.stream() != 1) {
                room = client.next(WINDOW_UPDATE);
            }
            client.frame(DATA, Http2Client.END_STREAM, 1, window);
            assertThat(client.answer(1).status()).isEqualTo("200");
        }
    }

    @Test
    void aBodyOfKnownLengthKeepsIt() throws IOException {
        try (Http2Client client = connect()) {
            client.headers(1, false, request("PUT", "/", "content-length", "4")).data(1, true, "four");
            assertThat(client.answer(1).status()).isEqualTo("200");
        }
        assertThat(backend.connection(0).received())
                .contains("content-length: 4\r\n")
                .endsWith("\r\n\r\nfour");
    }

    @Test
    void answersToHeadAndEmptyAnswersHaveNoData() throws IOException {
        backend.script(BackendScript.http(request ->
                "HTTP/1.1 200 OK\r\nContent-Length: " + (request.method().equals("HEAD") ? 9 : 0) + "\r\n\r\n"));
        try (Http2Client client = connect()) {
            client.headers(1, true, request("HEAD", "/"));
            Frame head = client.next(HEADERS);
            assertThat(client.fields(head)).containsEntry("content-length", "9");
            assertThat(head.endsStream()).isTrue();
            client.get(3, "/");
            assertThat(client.next(HEADERS).endsStream()).isTrue();
        }
    }

    @Test
    void streamsAreAnsweredInTheOrderOfTheBackendsAndNotOfTheRequests() throws IOException {
        CountDownLatch slow = new CountDownLatch(1);
        backend.script(BackendScript.http(request -> {
            if (request.target().equals("/slow")) {
                Await.passed(slow);
            }
            return Answers.ok(request.target());
        }));
        try (Http2Client client = connect()) {
            client.get(1, "/slow").get(3, "/quick");
            assertThat(client.answer(3).body()).isEqualTo("/quick");
            slow.countDown();
            assertThat(client.answer(1).body()).isEqualTo("/slow");
        }
    }

    @Test
    void aStreamWithoutWindowHoldsUpNobodyElse() throws IOException {
        String large = "x".repeat(200_000);
        backend.script(BackendScript.http(request -> Answers.ok(request.target().equals("/large") ? large : "s")));
        try (Http2Client client = connect(INITIAL_WINDOW, 5)) {
            client.get(1, "/large");
            assertThat(client.next(DATA).payload()).hasSize(5);
            client.get(3, "/small");
            assertThat(client.answer(3).body()).isEqualTo("s");
            client.frame(WINDOW_UPDATE, 1, 300_000).frame(WINDOW_UPDATE, 0, 300_000);
            assertThat(client.answer(1).body()).hasSize(large.length() - 5);
        }
    }

    @Test
    void theConnectionsWindowIsSharedInTurns() throws IOException {
        String large = "x".repeat(100_000);
        backend.script(BackendScript.ok(large));
        try (Http2Client client = connect(INITIAL_WINDOW, 1 << 20)) {
            client.get(1, "/").get(3, "/");
            int received = 0;
            while (received < 65_535) {
                received += client.next(DATA).payload().length;
            }
            client.frame(WINDOW_UPDATE, 0, 40_000);
            int[] perStream = new int[4];
            for (int more = 0; more < 40_000; ) {
                Frame frame = client.next(DATA);
                perStream[frame.stream()] += frame.payload().length;
                more += frame.payload().length;
            }
            assertThat(perStream[1] + perStream[3]).isEqualTo(40_000);
            assertThat(perStream[1]).isPositive();
            assertThat(perStream[3]).isPositive();
        }
    }

    /** Once the connection's window is used up everybody waits for it; what the client then opens is shared by frames. */
    @Test
    void aLargeDownloadLetsSmallAnswersPassAfterAFrameOfItsOwn() throws IOException {
        backend.script(BackendScript.http(
                request -> Answers.ok(request.target().equals("/large") ? "x".repeat(1_000_000) : "small")));
        try (Http2Client client = connect(INITIAL_WINDOW, 1 << 20)) {
            client.get(1, "/large");
            for (int received = 0; received < 65_535; ) {
                received += client.next(DATA).payload().length;
            }
            int small = 5;
            for (int i = 1; i <= small; i++) {
                client.get(2 * i + 1, "/small");
                client.fields(client.next(HEADERS));
            }
            client.frame(WINDOW_UPDATE, 0, 500_000);
            int ofTheLarge = 0;
            for (int answered = 0; answered < small; ) {
                Frame frame = client.next(DATA);
                ofTheLarge += frame.stream() == 1 ? frame.payload().length : 0;
                answered += frame.endsStream() ? 1 : 0;
            }
            assertThat(ofTheLarge).isLessThanOrEqualTo(16_384);
        }
    }

    @Test
    void aWindowThatTheSettingsMadeNegativeIsRespected() throws IOException {
        backend.script(BackendScript.ok("x".repeat(1000)));
        try (Http2Client client = connect(INITIAL_WINDOW, 100)) {
            client.get(1, "/");
            assertThat(client.next(DATA).payload()).hasSize(100);
            client.frame(SETTINGS, 0, 0, new byte[] {0, INITIAL_WINDOW, 0, 0, 0, 0});
            client.frame(WINDOW_UPDATE, 1, 150);
            assertThat(client.next(DATA).payload()).hasSize(50);
        }
    }

    @Test
    void moreStreamsThanAllowedAreRefused() throws IOException {
        CountDownLatch held = new CountDownLatch(1);
        backend.script(BackendScript.http(request -> {
            Await.passed(held);
            return Answers.ok("");
        }));
        try (Http2Client client = connect()) {
            for (int stream = 1; stream <= 21; stream += 2) {
                client.get(stream, "/");
            }
            Frame reset = client.next(RST_STREAM);
            assertThat(reset.stream()).isEqualTo(21);
            assertThat(reset.code()).isEqualTo(REFUSED_STREAM);
            held.countDown();
            assertThat(client.answer(1).status()).isEqualTo("200");
        }
    }

    @Test
    void aResetCancelsTheRequestAtTheBackend() throws IOException {
        backend.script(BackendScript.silent());
        try (Http2Client client = connect()) {
            client.get(1, "/");
            Await.until("the request", () -> backend.connection(0).receivedBytes() > 0);
            client.frame(RST_STREAM, 1, Http2Client.CANCEL);
            Await.until("the backend sees the end", () -> backend.connection(0).seenEndingOrNull() != null);
        }
    }

    @Test
    void aClientThatGoesAwayCancelsAllItsRequests() throws IOException {
        backend.script(BackendScript.silent());
        try (Http2Client client = connect()) {
            client.get(1, "/").get(3, "/");
            Await.until("both requests", () -> backend.connection(1).receivedBytes() > 0);
        }
        Await.until(
                "the backend sees both ends",
                () -> backend.connections().stream().allMatch(connection -> connection.seenEndingOrNull() != null));
    }

    @Test
    void anAnswerThatBreaksOffIsReset() throws IOException {
        backend.script(BackendScript.once("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nhalf"));
        try (Http2Client client = connect()) {
            client.get(1, "/");
            Answer answer = client.answer(1);
            assertThat(answer.status()).isEqualTo("200");
            assertThat(answer.resetCode()).isEqualTo(INTERNAL_ERROR);
        }
    }

    @Test
    @ExpectedLog("answer not passed on")
    void whatIsNoAnswerAtAllIs502() throws IOException {
        backend.script(BackendScript.once("nonsense\r\n\r\n"));
        try (Http2Client client = connect()) {
            client.get(1, "/");
            assertThat(client.answer(1).status()).isEqualTo("502");
        }
    }

    @Test
    @ExpectedLog("answer not passed on")
    void grpcClientsAreToldOfFailuresByTheirOwnStatus() throws IOException {
        backend.script(BackendScript.once("nonsense\r\n\r\n"));
        try (Http2Client client = connect()) {
            client.headers(
                    1, true, request("POST", "/s/m", "content-type", "application/grpc+proto", "te", "trailers"));
            Frame head = client.next(HEADERS);
            assertThat(head.endsStream()).isTrue();
            assertThat(client.fields(head))
                    .containsEntry(":status", "200")
                    .containsEntry("content-type", "application/grpc")
                    .containsEntry("grpc-status", "14");
        }
    }

    /** By the table of gRPC for statuses of HTTP: no route is UNIMPLEMENTED, and what it does not know is UNKNOWN. */
    @ParameterizedTest
    @CsvSource({"elsewhere, x-plain, 1, 12", "a, expect, 200-maybe, 2", "a, x-plain, 1, 0"})
    void theStatusForGrpcClientsFollowsThatOfHttp(String host, String name, String value, String expected)
            throws Exception {
        node.reload(setup().replace("    pool: app\n", "    routes: [ { match: { host: a }, pool: app } ]\n"));
        backend.script(BackendScript.http(request -> Answers.ok("", "grpc-status: 0\r\n")));
        try (Http2Client client = connect()) {
            client.headers(
                    1,
                    true,
                    ":method",
                    "POST",
                    ":scheme",
                    "http",
                    ":authority",
                    host,
                    ":path",
                    "/s/m",
                    "content-type",
                    "application/grpc",
                    name,
                    value);
            assertThat(client.answer(1).fields())
                    .containsEntry(":status", "200")
                    .containsEntry("grpc-status", expected);
        }
    }

    @Test
    void interimAnswersPass() throws IOException {
        backend.script(
                BackendScript.http(request -> "HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n" + Answers.ok("late")));
        try (Http2Client client = connect()) {
            client.get(1, "/");
            assertThat(client.fields(client.next(HEADERS)))
                    .containsEntry(":status", "103")
                    .containsEntry("link", "</a>");
            assertThat(client.answer(1).body()).isEqualTo("late");
        }
    }

    @Test
    void aWebSocketIsATunnelWithinItsStream() throws IOException {
        backend.script(connection -> {
            connection.requestOrNull();
            connection.send("HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
                    + "Sec-WebSocket-Accept: x\r\nSec-WebSocket-Protocol: chat\r\n\r\nhi ");
            BackendScript.echo().serve(connection);
        });
        try (Http2Client client = connect()) {
            client.headers(
                    1,
                    false,
                    ":method",
                    "CONNECT",
                    ":protocol",
                    "websocket",
                    ":scheme",
                    "http",
                    ":path",
                    "/chat",
                    ":authority",
                    "a",
                    "sec-websocket-version",
                    "13");
            assertThat(client.fields(client.next(HEADERS)))
                    .containsEntry(":status", "200")
                    .containsEntry("sec-websocket-protocol", "chat")
                    .doesNotContainKeys("sec-websocket-accept", "upgrade", "connection");
            client.data(1, false, "there");
            assertThat(text(client, 8)).isEqualTo("hi there");
            client.data(1, true, " bye");
            StringBuilder last = new StringBuilder();
            Frame frame;
            do {
                frame = client.next(DATA);
                last.append(new String(frame.payload(), StandardCharsets.ISO_8859_1));
            } while (!frame.endsStream());
            assertThat(last).hasToString(" bye");
        }
        assertThat(backend.connection(0).received())
                .startsWith("GET /chat HTTP/1.1\r\n")
                .contains("Upgrade: websocket\r\n", "sec-websocket-key: ", "sec-websocket-version: 13\r\n");
    }

    private static String text(Http2Client client, int length) throws IOException {
        StringBuilder text = new StringBuilder();
        while (text.length() < length) {
            text.append(new String(client.next(DATA).payload(), StandardCharsets.ISO_8859_1));
        }
        return text.toString();
    }

    @Test
    void aBackendThatDoesNotSwitchIsNoTunnel() throws IOException {
        try (Http2Client client = connect()) {
            client.headers(
                    1,
                    false,
                    ":method",
                    "CONNECT",
                    ":protocol",
                    "websocket",
                    ":scheme",
                    "http",
                    ":path",
                    "/",
                    ":authority",
                    "a");
            assertThat(client.answer(1).status()).isEqualTo("502");
        }
    }

    @Test
    void drainingAnswersWhatIsUnderWayAndThenEnds() throws Exception {
        CountDownLatch held = new CountDownLatch(1);
        backend.script(BackendScript.http(request -> {
            Await.passed(held);
            return Answers.ok("done");
        }));
        try (Http2Client client = connect()) {
            client.get(1, "/");
            Await.until("the request", () -> backend.connection(0).receivedBytes() > 0);
            RecordingBackend other = backend;
            node.reload("listeners: [ { name: other, bind: 127.0.0.1:0, protocol: http, pool: app } ]\n"
                    + Setup.pool(List.of(), Setup.zone("a", "primary", other.address())));
            assertThat(client.next(GOAWAY).lastStream()).isEqualTo(Integer.MAX_VALUE);
            Frame ping = client.next(PING);
            client.get(3, "/").frame(PING, 1, 0, ping.payload());
            assertThat(client.next(GOAWAY).lastStream()).isEqualTo(3);
            held.countDown();
            assertThat(client.answer(1).body()).isEqualTo("done");
            assertThat(client.ends()).isTrue();
        }
    }

    @Test
    void theResetOfTheLastStreamIsSeenBeforeADrainedConnectionEnds() throws Exception {
        try (Http2Client client = connect()) {
            client.headers(1, false, request("POST", "/", "content-length", "3"));
            Await.until("the request", () -> backend.connection(0).receivedBytes() > 0);
            RecordingBackend other = backend;
            node.reload("listeners: [ { name: other, bind: 127.0.0.1:0, protocol: http, pool: app } ]\n"
                    + Setup.pool(List.of(), Setup.zone("a", "primary", other.address())));
            assertThat(client.next(GOAWAY).lastStream()).isEqualTo(Integer.MAX_VALUE);
            Frame ping = client.next(PING);
            client.frame(PING, 1, 0, ping.payload());
            assertThat(client.next(GOAWAY).lastStream()).isEqualTo(1);
            ByteArrayOutputStream tooMuch = new ByteArrayOutputStream();
            tooMuch.writeBytes(Http2Client.bytes(DATA, 0, 1, new byte[4]));
            tooMuch.writeBytes(Http2Client.bytes(PING, 0, 0, new byte[8]));
            client.send(tooMuch.toByteArray());
            assertThat(client.next(RST_STREAM).code()).isEqualTo(PROTOCOL_ERROR);
            assertThat(client.ends()).isTrue();
        }
    }

    @Test
    void aClientGetsRoomForTheRestOfItsRequestOnceItHasTheEarlyAnswer() throws IOException {
        try (Http2Client client = connect(INITIAL_WINDOW, 0)) {
            client.headers(1, false, request("POST", "/", "expect", "the-unexpected"));
            for (int i = 0; i < 3; i++) {
                client.frame(DATA, 0, 1, new byte[16_384]);
            }
            client.frame(WINDOW_UPDATE, 1, 1000);
            Frame opened = client.next(WINDOW_UPDATE);
            while (opened.stream() != 1) {
                opened = client.next(WINDOW_UPDATE);
            }
            assertThat(ByteBuffer.wrap(opened.payload()).getInt()).isEqualTo(3 * 16_384);
            client.data(1, true, "");
            client.get(3, "/").frame(WINDOW_UPDATE, 3, 1000);
            assertThat(client.answer(3).body()).isEqualTo("body");
        }
    }

    @Test
    void aClientThatKeepsASmallerTableOfFieldsIsToldOnceThatNoneIsUsed() throws IOException {
        try (Http2Client client = connect(1, 4095, 1, 0)) {
            for (int stream = 1; stream <= 5; stream += 2) {
                client.get(stream, "/");
                Frame answer = client.next(HEADERS);
                assertThat(answer.payload()[0] == 0x20).isEqualTo(stream == 1);
                assertThat(client.fields(answer)).containsEntry(":status", "200");
            }
        }
    }

    @Test
    void whatNobodyHasTakenOfARequestIsRoomAgainOnceTheAnswerIsOut() throws Exception {
        try (Http2Backend closed = Http2Backend.start(new Http2Settings().initialWindowSize(0), call -> {})) {
            node.reload(
                    Setup.http(List.of("http2: { enabled: on }"), List.of("upstream-protocol: h2"), closed.address()));
            try (Http2Client client = connect()) {
                client.headers(1, false, request("POST", "/"));
                for (int i = 0; i < 3; i++) {
                    client.frame(DATA, 0, 1, new byte[16_384]);
                }
                client.frame(PING, 0, 0, new byte[8]).next(PING);
                Await.until("the request at the backend", () -> !closed.calls().isEmpty());
                closed.calls().get(0).ok("enough");
                Frame opened = client.next(WINDOW_UPDATE);
                while (opened.stream() != 1) {
                    opened = client.next(WINDOW_UPDATE);
                }
                assertThat(ByteBuffer.wrap(opened.payload()).getInt()).isEqualTo(3 * 16_384);
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"application/grpc, x, -1, 14", "application/grpc, content-length, 2,", "text/html, x, 2,"})
    void anAnswerThatBreaksOffEndsWithAStatusOnlyWhereGrpcReadsIt(
            String type, String field, int resetCode, String status) throws Exception {
        try (Http2Backend broken =
                Http2Backend.start(call -> call.head(false, ":status", "200", "content-type", type, field, "9")
                        .data("half".getBytes(StandardCharsets.US_ASCII), false)
                        .reset(Http2Error.INTERNAL_ERROR))) {
            node.reload(
                    Setup.http(List.of("http2: { enabled: on }"), List.of("upstream-protocol: h2"), broken.address()));
            try (Http2Client client = connect()) {
                client.headers(1, true, request("POST", "/", "content-type", "application/grpc"));
                Answer answer = client.answer(1);
                assertThat(answer.body()).isEqualTo("half");
                assertThat(answer.resetCode()).isEqualTo(resetCode);
                assertThat(answer.trailers().get("grpc-status")).isEqualTo(status);
            }
        }
    }

    @Test
    void aBlockOfFieldsThatIsNotCompletedEndsTheConnectionInItsTime() throws Exception {
        node.reload(Setup.http(
                List.of("http2: { enabled: on }", "timeouts: { request-head: 300ms }"), List.of(), backend.address()));
        try (Http2Client client =
                LoopTurns.whilePaused(() -> connect().frame(HEADERS, 0, 1, Http2Client.block(":method", "GET")))) {
            client.next(SETTINGS);
            assertThat(client.ends()).isTrue();
        }
    }

    @Test
    void soDoFieldsWhoseOnlyFrameIsNotCompleted() throws Exception {
        node.reload(Setup.http(
                List.of("http2: { enabled: on }", "timeouts: { request-head: 300ms }"), List.of(), backend.address()));
        byte[] fields = Http2Client.bytes(HEADERS, END_HEADERS | END_STREAM, 1, Http2Client.block(request("GET", "/")));
        try (Http2Client client = LoopTurns.whilePaused(() -> {
            Http2Client begun = connect();
            begun.send(Arrays.copyOf(fields, fields.length - 1));
            return begun;
        })) {
            client.next(SETTINGS);
            assertThat(client.ends()).isTrue();
        }
        assertThat(node.meter("millrace.http.exchanges.failed", "reason", "head_timeout"))
                .isEqualTo(1);
    }

    @Test
    void aConnectionAtRestEndsAfterItsIdleTime() throws Exception {
        node.reload(Setup.http(
                List.of("http2: { enabled: on }", "timeouts: { client-idle: 300ms }"), List.of(), backend.address()));
        try (Http2Client client = LoopTurns.whilePaused(() -> connect().get(1, "/"))) {
            assertThat(client.answer(1).status()).isEqualTo("200");
            assertThat(client.next(GOAWAY).code()).isZero();
            assertThat(client.ends()).isTrue();
        }
    }

    @Test
    void anUnknownErrorOnTheConnectionIsAnsweredWithItsReason() throws IOException {
        try (Http2Client client = connect()) {
            client.frame(DATA, END_HEADERS, 0, (byte) 1);
            assertThat(client.next(GOAWAY).code()).isEqualTo(PROTOCOL_ERROR);
            assertThat(client.ends()).isTrue();
        }
    }
}
