package io.millrace.proxy.behaviour.multiplexed;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.Http2Backend;
import io.millrace.proxy.testing.Http2Backend.Call;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Settings;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What backends that speak HTTP/2 do wrong, or refuse to do, and what becomes of the requests. */
@ExtendWith(CleanState.class)
@ExpectedLog({"ENDPOINT_EJECTED", "PANIC_ENTERED"})
class Http2UpstreamFailuresIT {
    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";
    private static final String POST = "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\n\r\n";

    @AutoClose
    private Http2Backend backend;

    @AutoClose
    private TestNode node;

    @BeforeEach
    void start() throws Exception {
        backend = Http2Backend.start(call -> call.ok("sound"));
        startNode(backend.address());
    }

    private void startNode(String... endpoints) throws Exception {
        if (node != null) {
            node.close();
        }
        node = TestNode.start(1, Setup.http(List.of(), List.of("upstream-protocol: h2"), endpoints));
    }

    /** A first stream that is treated in one way, and all others soundly. */
    private void first(Consumer<Call> treatment) {
        backend.script(call -> {
            if (backend.calls().size() == 1) {
                treatment.accept(call);
            } else {
                call.ok("sound");
            }
        });
    }

    static Stream<Arguments> badAnswers() {
        return Stream.of(
                bad("no status", c -> c.head(true, "x", "y")),
                bad("two statuses", c -> c.head(true, ":status", "200", ":status", "200")),
                bad("status behind a field", c -> c.raw(fields(c.streamId(), "0001780179" + "88"))),
                bad("a pseudo-field of requests", c -> c.head(true, ":status", "200", ":path", "/")),
                bad("four digits", c -> c.head(true, ":status", "2000")),
                bad("status 099", c -> c.head(true, ":status", "099")),
                bad("status 101", c -> c.head(false, ":status", "101", "upgrade", "x")),
                bad("upper case", c -> c.head(true, ":status", "200", "X-Up", "y")),
                bad("space in a name", c -> c.head(true, ":status", "200", "x y", "z")),
                bad("connection", c -> c.head(true, ":status", "200", "connection", "close")),
                bad("transfer-encoding", c -> c.head(true, ":status", "200", "transfer-encoding", "chunked")),
                bad("LF in a value", c -> c.head(true, ":status", "200", "x", "y\nset-cookie: z")),
                bad("CR in a value", c -> c.head(true, ":status", "200", "x", "y\rz")),
                bad("NUL in a value", c -> c.head(true, ":status", "200", "x", "y\0z")),
                bad("two lengths", c -> c.head(false, ":status", "200", "content-length", "1", "content-length", "2")),
                bad("bad length", c -> c.head(false, ":status", "200", "content-length", "+1")),
                bad("length without body", c -> c.head(true, ":status", "200", "content-length", "1")),
                bad("interim as the last", c -> c.head(true, ":status", "103")),
                bad("fields beyond 64 KiB", c -> c.head(true, ":status", "200", "x", "y".repeat(66_000))),
                bad("17 interim answers", c -> {
                    for (int i = 0; i < 17; i++) {
                        c.head(false, ":status", "102");
                    }
                }));
    }

    /** A HEADERS frame that ends its stream; {@code block} is in HPACK. */
    private static byte[] fields(int stream, String block) {
        return HexFormat.of().parseHex("%06x0105%08x%s".formatted(block.length() / 2, stream, block));
    }

    private static Arguments bad(String name, Consumer<Call> answer) {
        return Arguments.argumentSet(name, answer);
    }

    @ParameterizedTest
    @MethodSource("badAnswers")
    @ExpectedLog("answer not passed on")
    void aBadAnswerIsNotPassedOnAndCostsNobodyElseTheConnection(Consumer<Call> answer) throws Exception {
        first(answer);
        try (RawClient client = node.connect()) {
            WireResponse response = client.send(GET).finalResponse("GET");
            assertThat(response.status()).isEqualTo(502);
            assertThat(client.exchange(GET).text()).isEqualTo("sound");
        }
        assertThat(backend.connections()).hasSize(1);
    }

    @Test
    @ExpectedLog("answer not passed on")
    void aBodyOfAnotherLengthThanPromisedIsNeverTakenForComplete() throws Exception {
        for (String body : List.of("1234", "123456")) {
            backend.script(call ->
                    call.head(false, ":status", "200", "content-length", "5").data(body, true));
            ByteArrayOutputStream got = new ByteArrayOutputStream();
            try (RawClient client = node.connect()) {
                client.send("GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n")
                        .drainTo(got);
            }
            String text = got.toString(StandardCharsets.ISO_8859_1);
            String received = text.substring(text.indexOf("\r\n\r\n") + 4);
            assertThat(text.startsWith("HTTP/1.1 502") || received.length() < 5)
                    .as(text)
                    .isTrue();
        }
    }

    @Test
    void aRefusedStreamGoesElsewhereWhateverItsMethod() throws Exception {
        first(call -> call.reset(Http2Error.REFUSED_STREAM));
        assertThat(node.exchange(POST).text()).isEqualTo("sound");
        assertThat(backend.calls()).hasSize(2);
    }

    @Test
    void anEndpointThatRefusesAllIsAnsweredForWith503() throws Exception {
        backend.script(call -> call.reset(Http2Error.REFUSED_STREAM));
        assertThat(node.exchange(POST).status()).isEqualTo(503);
        assertThat(backend.calls()).hasSize(5);
    }

    @Test
    void whatGoAwayLeavesOutIsSentAgainOnANewConnection() throws Exception {
        first(call -> call.goAway(0));
        assertThat(node.exchange(POST).text()).isEqualTo("sound");
        assertThat(backend.connections()).hasSize(2);
        Await.until("first connection closed", () -> backend.openConnections() == 1);
    }

    @Test
    void whatGoAwayTakesInIsStillAnswered() throws Exception {
        first(call -> call.goAway(call.streamId()).ok("the last one"));
        assertThat(node.exchange(POST).text()).isEqualTo("the last one");
        assertThat(node.exchange(POST).text()).isEqualTo("sound");
        assertThat(backend.connections()).hasSize(2);
    }

    @Test
    void aStreamThatIsResetIsSentAgainOnlyIfItMay() throws Exception {
        first(call -> call.reset(Http2Error.INTERNAL_ERROR));
        assertThat(node.exchange(GET).text()).isEqualTo("sound");
        backend.script(call -> call.reset(Http2Error.INTERNAL_ERROR));
        assertThat(node.exchange(POST).status()).isEqualTo(502);
        assertThat(backend.calls()).hasSize(3);
    }

    @ParameterizedTest
    @ValueSource(strings = {"000008 06 00 00000000 0000000000000000", "000000 04 00 00000000"})
    @ExpectedLog("ENHANCE_YOUR_CALM")
    void aFloodOfABackendEndsItsConnectionAndNoOther(String frame) throws Exception {
        byte[] flood = HexFormat.of().parseHex(frame.replace(" ", "").repeat(1000));
        first(call -> call.raw(flood));
        assertThat(node.exchange(GET).text()).isEqualTo("sound");
        assertThat(backend.connections()).hasSize(2);
        assertThat(node.meter("millrace.endpoint.http2.broken")).isEqualTo(1);
    }

    @Test
    void aLostConnectionIsTheLossOfEachOfItsStreams() throws Exception {
        List<RawClient> clients = new ArrayList<>();
        List<Call> waiting = new CopyOnWriteArrayList<>();
        backend.script(waiting::add);
        for (int i = 0; i < 5; i++) {
            clients.add(node.connect().send(i == 0 ? POST : GET));
        }
        Await.until("5 requests", () -> waiting.size() == 5);
        backend.script(call -> call.ok("sound"));
        waiting.get(0).closeConnection();
        for (int i = 0; i < 5; i++) {
            try (RawClient client = clients.get(i)) {
                assertThat(client.response().status()).isEqualTo(i == 0 ? 502 : 200);
            }
        }
    }

    @Test
    void aClientThatLeavesCancelsItsStreamAndNoOther() throws Exception {
        List<Call> waiting = new CopyOnWriteArrayList<>();
        backend.script(waiting::add);
        try (RawClient staying = node.connect().send(GET)) {
            Await.until("first request", () -> waiting.size() == 1);
            try (RawClient leaving = node.connect().send(GET)) {
                Await.until("second request", () -> waiting.size() == 2);
                leaving.reset();
            }
            Await.until("cancelled", () -> waiting.get(1).resetCodeOrNull() != null);
            assertThat(waiting.get(1).resetCodeOrNull()).isEqualTo(Http2Error.CANCEL.code());
            waiting.get(0).ok("still here");
            assertThat(staying.response().text()).isEqualTo("still here");
        }
        assertThat(backend.connections()).hasSize(1);
    }

    private static String withHead(int bytes) {
        return "GET / HTTP/1.1\r\nHost: a\r\nX-Large: " + "x".repeat(bytes) + "\r\n\r\n";
    }

    /** The backend says that it takes 8 KiB, and its codec ends a connection on which much more comes. */
    @Test
    void aHeadThatIsLongerThanTheBackendTakesCostsNobodyElseTheConnection() throws Exception {
        List<Call> waiting = new CopyOnWriteArrayList<>();
        backend.script(waiting::add);
        try (RawClient staying = node.connect().send(POST)) {
            Await.until("first request", () -> waiting.size() == 1);
            assertThat(node.exchange(withHead(12_000)).status()).isEqualTo(431);
            waiting.get(0).ok("still here");
            assertThat(staying.response().text()).isEqualTo("still here");
        }
        assertThat(backend.calls()).hasSize(1);
        assertThat(backend.connections()).hasSize(2);
        assertThat(node.meter("millrace.endpoint.outcomes", "outcome", "gateway_failure"))
                .isZero();
    }

    /** For a limit that it names, the backend counts 32 bytes for each field beside its text: here 9 KiB and not 6.5. */
    @Test
    void aHeadOfManyFieldsCountsAsMuchAsTheBackendCounts() throws Exception {
        List<Call> waiting = new CopyOnWriteArrayList<>();
        backend.script(waiting::add);
        try (RawClient staying = node.connect().send(POST)) {
            Await.until("first request", () -> waiting.size() == 1);
            String fields = ("X-Field: " + "x".repeat(60) + "\r\n").repeat(90);
            assertThat(node.exchange("GET / HTTP/1.1\r\nHost: a\r\n" + fields + "\r\n")
                            .status())
                    .isEqualTo(431);
            waiting.get(0).ok("still here");
            assertThat(staying.response().text()).isEqualTo("still here");
        }
        assertThat(backend.connections()).hasSize(2);
    }

    @Test
    void aLongHeadSharesTheConnectionWhereTheBackendSaysThatItTakesOne() throws Exception {
        backend.close();
        backend = Http2Backend.start(
                Http2Settings.defaultSettings().maxHeaderListSize(65_536),
                call -> call.ok("" + call.field("x-large").length()));
        startNode(backend.address());
        for (int bytes : new int[] {10, 12_000, 60_000}) {
            assertThat(node.exchange(withHead(bytes)).text()).isEqualTo("" + bytes);
        }
        assertThat(backend.connections()).hasSize(1);
    }

    @Test
    void whoDoesNotSpeakHttp2IsNotSentTheRequest() throws Exception {
        try (RecordingBackend old = RecordingBackend.start(BackendScript.http(request -> Answers.ok("old")))) {
            node.reload(Setup.http(List.of(), List.of("upstream-protocol: h2", "connect-retry: off"), old.address()));
            assertThat(node.exchange(POST).status()).isEqualTo(503);
            assertThat(old.connection(0).received()).doesNotContain("POST");
        }
    }

    @Test
    void anotherEndpointTakesWhatOneWithoutHttp2CouldNot() throws Exception {
        try (RecordingBackend old = RecordingBackend.start(BackendScript.http(request -> Answers.ok("old")))) {
            startNode(old.address(), backend.address());
            for (int i = 0; i < 4; i++) {
                assertThat(node.exchange(POST).text()).isEqualTo("sound");
            }
        }
    }

    @Test
    void aReloadWithoutTheEndpointClosesItsConnection() throws Exception {
        assertThat(node.exchange(GET).text()).isEqualTo("sound");
        try (Http2Backend other = Http2Backend.start(call -> call.ok("other"))) {
            node.reload(Setup.http(List.of(), List.of("upstream-protocol: h2"), other.address()));
            Await.until("old connection closed", () -> backend.openConnections() == 0);
            assertThat(node.exchange(GET).text()).isEqualTo("other");
        }
    }

    @Test
    void anIdleConnectionIsClosedInTime() throws Exception {
        node.close();
        node = TestNode.start(
                1,
                Setup.http(
                        List.of(),
                        List.of("upstream-protocol: h2", "idle-connections: { age: 300ms }"),
                        backend.address()));
        assertThat(node.exchange(GET).text()).isEqualTo("sound");
        Await.until("idle connection closed", () -> backend.openConnections() == 0);
        assertThat(node.exchange(GET).text()).isEqualTo("sound");
    }
}
