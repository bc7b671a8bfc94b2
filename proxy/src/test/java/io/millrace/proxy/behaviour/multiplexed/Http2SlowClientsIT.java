package io.millrace.proxy.behaviour.multiplexed;

import static io.millrace.proxy.testing.Http2Client.CANCEL;
import static io.millrace.proxy.testing.Http2Client.DATA;
import static io.millrace.proxy.testing.Http2Client.ENHANCE_YOUR_CALM;
import static io.millrace.proxy.testing.Http2Client.GOAWAY;
import static io.millrace.proxy.testing.Http2Client.HEADERS;
import static io.millrace.proxy.testing.Http2Client.INTERNAL_ERROR;
import static io.millrace.proxy.testing.Http2Client.PING;
import static io.millrace.proxy.testing.Http2Client.RST_STREAM;
import static io.millrace.proxy.testing.Http2Client.SETTINGS;
import static io.millrace.proxy.testing.Http2Client.WINDOW_UPDATE;
import static io.millrace.proxy.testing.Http2Client.request;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendConnection;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Http2Backend;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.Http2Client.Answer;
import io.millrace.proxy.testing.Http2Client.Frame;
import io.millrace.proxy.testing.Memory;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireRequest;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** HTTP/2 clients that do not take what they asked for, or do not send what they promised. */
@ExtendWith(CleanState.class)
@Tag("lab")
class Http2SlowClientsIT {
    private static final int INITIAL_WINDOW = 4;
    private static final byte[] LARGE = answer(1 << 20);

    /** More than the kernels hold on the way to a client that does not read. */
    private static final int HUGE_BYTES = 16 << 20;

    private static final byte[] HUGE = answer(HUGE_BYTES);
    private static final int STREAMS = 100;

    /** What the proxy may have read of an answer ahead of its client: as much as it lets a client send ahead. */
    private static final int WINDOW_BYTES = 64 << 10;

    /** For all that is no answer, as the buffers that workers keep. */
    private static final long APART_BYTES = 1 << 20;

    @AutoClose
    private RecordingBackend backend;

    @AutoClose
    private TestNode node;

    @AutoClose
    private final Background background = new Background();

    private static byte[] answer(int bytes) {
        byte[] head = ("HTTP/1.1 200 OK\r\nContent-Length: " + bytes + "\r\n\r\n").getBytes(StandardCharsets.US_ASCII);
        return Arrays.copyOf(head, head.length + bytes);
    }

    @BeforeEach
    void start() throws IOException {
        backend = RecordingBackend.start(Http2SlowClientsIT::serve);
    }

    private static void serve(BackendConnection connection) throws IOException {
        for (WireRequest next = connection.requestOrNull(); next != null; next = connection.requestOrNull()) {
            switch (next.target()) {
                case "/large" -> connection.send(LARGE);
                case "/huge" -> connection.send(HUGE);
                default -> connection.send(Answers.ok("body"));
            }
        }
    }

    private void listen(String http2, List<String> listenerLines, List<String> poolLines) throws Exception {
        List<String> lines = new ArrayList<>(listenerLines);
        lines.add("http2: { enabled: on" + http2 + " }");
        node = TestNode.start(Setup.http(lines, poolLines, backend.address()));
    }

    private static void requireServed(Http2Client client, int stream) throws IOException {
        client.get(stream, "/").frame(WINDOW_UPDATE, stream, 1000);
        Answer answer = client.answer(stream);
        assertThat(answer.status()).isEqualTo("200");
        assertThat(answer.body()).isEqualTo("body");
    }

    private void requireNewcomerServed() throws IOException {
        try (Http2Client newcomer = Http2Client.connect(node.web())) {
            requireServed(newcomer, 1);
        }
    }

    /** Asks for {@code path} on a hundred streams, none of which may carry a byte. */
    private static void askWithoutWindow(Http2Client client, String path) throws IOException {
        for (int i = 0; i < STREAMS; i++) {
            client.get(2 * i + 1, path);
        }
    }

    @Test
    void aHundredStreamsWithoutWindowHoldNoMoreThanTheirWindowsAndHoldUpNobody() throws Exception {
        listen(", max-streams: 101", List.of(), List.of());
        requireNewcomerServed();
        long heldBefore = Memory.heldBytes();
        long heapBefore = Memory.liveHeapBytes();
        try (Http2Client client = Http2Client.connect(node.web(), INITIAL_WINDOW, 0)) {
            askWithoutWindow(client, "/large");
            for (int i = 0; i < STREAMS; i++) {
                client.next(HEADERS);
            }
            requireServed(client, 2 * STREAMS + 1);
            requireNewcomerServed();
            node.requireIdle();
            assertThat(Memory.heldBytes() - heldBefore).isLessThan(STREAMS * WINDOW_BYTES + APART_BYTES);
            assertThat(Memory.liveHeapBytes() - heapBefore).isLessThan(STREAMS * WINDOW_BYTES);
            requireServed(client, 2 * STREAMS + 3);
        }
        Await.until("what was held is let go", () -> Memory.heldBytes() - heldBefore < APART_BYTES);
    }

    @Test
    void streamsWhoseAnswersAreNotTakenEndWhenNothingMovesForTooLong() throws Exception {
        listen("", List.of(), List.of("timeouts: { stream-idle: 1s }"));
        long heldBefore = Memory.heldBytes();
        try (Http2Client client = Http2Client.connect(node.web(), INITIAL_WINDOW, 0)) {
            askWithoutWindow(client, "/large");
            requireAllReset(client, INTERNAL_ERROR);
            Await.until("what was held is let go", () -> Memory.heldBytes() - heldBefore < APART_BYTES);
            requireServed(client, 2 * STREAMS + 1);
        }
    }

    @Test
    void streamsWhoseAnswersAreCompleteAndNotTakenEndAfterTheClientsIdleTime() throws Exception {
        listen("", List.of("timeouts: { client-idle: 1s }"), List.of());
        try (Http2Client client = Http2Client.connect(node.web(), INITIAL_WINDOW, 0)) {
            askWithoutWindow(client, "/");
            requireAllReset(client, CANCEL);
            requireServed(client, 2 * STREAMS + 1);
        }
    }

    private static void requireAllReset(Http2Client client, int code) throws IOException {
        Set<Integer> reset = new HashSet<>();
        while (reset.size() < STREAMS) {
            Frame frame = client.next(RST_STREAM);
            assertThat(frame.code()).isEqualTo(code);
            reset.add(frame.stream());
        }
    }

    // ---- clients that do not read

    /** A client whose kernel holds the same at any time, and whose windows hold up nothing. */
    private Http2Client connectWithWindows() throws IOException {
        Socket socket = new Socket();
        socket.setReceiveBufferSize(256 << 10);
        socket.setSoTimeout(10_000);
        socket.connect(node.web());
        return Http2Client.over(socket, INITIAL_WINDOW, Integer.MAX_VALUE)
                .frame(WINDOW_UPDATE, 0, Integer.MAX_VALUE - 65_535);
    }

    private static byte[] repeated(int times, byte[] frame) {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        for (int i = 0; i < times; i++) {
            all.writeBytes(frame);
        }
        return all.toByteArray();
    }

    /** Lets an answer fill all that the kernels hold, so that what follows it waits in the proxy. */
    private void fillTheWay(Http2Client client, int stream) throws IOException {
        client.get(stream, "/huge");
        client.next(HEADERS);
        node.requireIdle();
    }

    @Test
    void aPeerThatNeverReadsIsEndedWithinItsBudgetOfAcknowledgements() throws Exception {
        listen("", List.of(), List.of());
        try (Http2Client client = connectWithWindows()) {
            fillTheWay(client, 1);
            long heldBefore = Memory.heldBytes();

            client.send(repeated(1000, Http2Client.bytes(SETTINGS, 0, 0, new byte[0])));
            Await.until("the flood ended", () -> node.meter("millrace.http2.floods", "kind", "settings") > 0);
            assertThat(Memory.heldBytes() - heldBefore).isLessThan(APART_BYTES);
            requireNewcomerServed();
            assertThat(client.next(GOAWAY).code()).isEqualTo(ENHANCE_YOUR_CALM);
            node.requireIdle();
        }
    }

    /** Whoever moved much data may ping much; but its pings are left in the kernel while it does not take the answers. */
    @Test
    @Tag("soak")
    void aPeerThatDoesNotReadForAWhileIsNotReadEitherAndThenGetsEveryAcknowledgement() throws Exception {
        listen("", List.of(), List.of());
        int slices = 30;
        int perSlice = 1000;
        byte[] slice = repeated(perSlice, Http2Client.bytes(PING, 0, 0, new byte[8]));
        try (Http2Client client = connectWithWindows()) {
            for (int stream = 1; stream <= 15; stream += 2) {
                client.get(stream, "/huge");
                assertThat(dataUntilEnd(client)).isEqualTo(HUGE_BYTES);
            }
            fillTheWay(client, 17);
            long heldBefore = Memory.heldBytes();
            AtomicInteger sent = new AtomicInteger();
            Future<Void> pinging = background.start(() -> {
                for (int i = 0; i < slices; i++) {
                    client.send(slice);
                    sent.incrementAndGet();
                }
                return null;
            });
            Await.until("more pings than may wait to be answered", () -> sent.get() >= 5);
            node.requireIdle();
            assertThat(Memory.heldBytes() - heldBefore).isLessThan(4 * WINDOW_BYTES);
            requireNewcomerServed();
            requireAll(client, slices * perSlice);
            pinging.get(10, TimeUnit.SECONDS);
        }
    }

    private static int dataUntilEnd(Http2Client client) throws IOException {
        int received = 0;
        Frame frame;
        do {
            frame = client.next(DATA);
            received += frame.payload().length;
        } while (!frame.endsStream());
        return received;
    }

    private static void requireAll(Http2Client client, int pings) throws IOException {
        int acknowledged = 0;
        int received = 0;
        while (acknowledged < pings || received < HUGE_BYTES) {
            Frame frame = client.next();
            assertThat(frame.type()).isIn(PING, DATA);
            acknowledged += frame.type() == PING ? 1 : 0;
            received += frame.type() == DATA ? frame.payload().length : 0;
        }
        assertThat(acknowledged).isEqualTo(pings);
        assertThat(received).isEqualTo(HUGE_BYTES);
    }

    // ---- clients that do not send

    @Test
    void aBodyThatComesTooSlowlyEndsItsStreamOnly() throws Exception {
        listen("", List.of("timeouts: { request-body: 300ms }", "limits: { min-body-rate: 1000 }"), List.of());
        try (Http2Client client = Http2Client.connect(node.web())) {
            client.headers(1, false, request("POST", "/", "content-length", "100000"))
                    .data(1, false, "slow");
            client.headers(3, false, request("POST", "/")).data(3, false, "x".repeat(10_000));

            assertThat(client.answer(1).status()).isEqualTo("408");
            requireServed(client, 5);
            client.data(3, true, "end");
            assertThat(client.answer(3).status()).isEqualTo("200");
            requireServed(client, 7);
        }
        assertThat(node.meter("millrace.http.exchanges.failed", "reason", "body_timeout"))
                .isEqualTo(1);
        assertThat(backend.connections().stream()
                        .anyMatch(each -> each.received().contains("end\r\n0\r\n\r\n")))
                .isTrue();
    }

    @Test
    void aBodyThatNeverBeginsEndsItsStreamOnly() throws Exception {
        listen("", List.of("timeouts: { request-body: 300ms }", "limits: { min-body-rate: 1000 }"), List.of());
        try (Http2Client client = Http2Client.connect(node.web())) {
            client.headers(1, false, request("POST", "/"));
            assertThat(client.answer(1).status()).isEqualTo("408");
            requireServed(client, 3);
        }
    }

    /** The plain request begins later and is ended for its silence, so the other could have been. */
    @Test
    void aGrpcClientMayBeSilentWhereThePoolSpeaksHttp2() throws Exception {
        try (Http2Backend grpc = Http2Backend.start(call -> call.ok("patient"))) {
            node = TestNode.start(Setup.http(
                    List.of(
                            "http2: { enabled: on }",
                            "timeouts: { request-body: 300ms }",
                            "limits: { min-body-rate: 1000 }"),
                    List.of("upstream-protocol: h2"),
                    grpc.address()));
            try (Http2Client client = Http2Client.connect(node.web())) {
                client.headers(1, false, request("POST", "/", "content-type", "application/grpc"))
                        .headers(3, false, request("POST", "/"));
                assertThat(client.answer(3).status()).isEqualTo("408");
                client.data(1, true, "");
                assertThat(client.answer(1).body()).isEqualTo("patient");
            }
        }
    }

    @Test
    void aBodyIsNotExemptForBeingCalledGrpcWhereThePoolSpeaksHttp1() throws Exception {
        listen("", List.of("timeouts: { request-body: 300ms }", "limits: { min-body-rate: 1000 }"), List.of());
        try (Http2Client client = Http2Client.connect(node.web())) {
            client.headers(1, false, request("POST", "/", "content-type", "application/grpc"));
            assertThat(client.answer(1).fields()).containsEntry("grpc-status", "4");
        }
    }
}
