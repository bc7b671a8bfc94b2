package io.millrace.proxy.behaviour.multiplexed;

import static io.millrace.proxy.testing.Http2Client.CONTINUATION;
import static io.millrace.proxy.testing.Http2Client.DATA;
import static io.millrace.proxy.testing.Http2Client.END_HEADERS;
import static io.millrace.proxy.testing.Http2Client.END_STREAM;
import static io.millrace.proxy.testing.Http2Client.ENHANCE_YOUR_CALM;
import static io.millrace.proxy.testing.Http2Client.GOAWAY;
import static io.millrace.proxy.testing.Http2Client.HEADERS;
import static io.millrace.proxy.testing.Http2Client.PING;
import static io.millrace.proxy.testing.Http2Client.PRIORITY;
import static io.millrace.proxy.testing.Http2Client.RST_STREAM;
import static io.millrace.proxy.testing.Http2Client.SETTINGS;
import static io.millrace.proxy.testing.Http2Client.WINDOW_UPDATE;
import static io.millrace.proxy.testing.Http2Client.request;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.BackendConnection;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.Memory;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireRequest;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * What wears the proxy out over HTTP/2: ended with ENHANCE_YOUR_CALM, counted by its kind, at a bounded cost of memory and processor time,
 * while another connection is served.
 */
@ExtendWith(CleanState.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class Http2FloodsIT {
    private static final byte[] NO_BYTES = {};
    private static final String[] GET = request("GET", "/held");
    private static final String LARGE = Answers.ok("x".repeat(64 << 10));
    private static final int MOST_FRAMES = 1200;
    private static final int MOST_SENT_BYTES = 1 << 20;

    /** What a flood of up to 1 MiB may cost on the heap of the workers, kept or not: far below 100 times what was sent. */
    private static final long MOST_ALLOCATED_BYTES = 32L << 20;

    /** Buffers, pooled in chunks of 4 MiB on each of the workers. */
    private static final long MOST_DIRECT_BYTES = 16L << 20;

    private static final long MOST_HELD_BYTES = 1L << 20;

    /** Some 100 times what it takes, so that only work that grows with what is repeated shows; not the time that passes. */
    private static final long MOST_CPU_NANOS = 2_000_000_000L;

    @AutoClose
    private RecordingBackend backend;

    @AutoClose
    private TestNode node;

    /** What comes; {@code frames} makes the i-th piece of it. */
    private record Deluge(String kind, String what, IntFunction<byte[]> frames) {
        @Override
        public String toString() {
            return kind + ": " + what;
        }
    }

    @BeforeAll
    void start() throws Exception {
        backend = RecordingBackend.start(Http2FloodsIT::serve);
        node = startNode(backend);
    }

    private static void serve(BackendConnection connection) throws IOException {
        WireRequest next = connection.requestOrNull();
        while (next != null && !next.target().equals("/held")) {
            connection.send(next.target().equals("/large") ? LARGE : Answers.ok("body"));
            next = connection.requestOrNull();
        }
        connection.ending();
    }

    private static TestNode startNode(RecordingBackend backend) throws Exception {
        return TestNode.start(Setup.http(List.of("http2: { enabled: on }"), List.of(), backend.address()));
    }

    /** After all of them, since each would go on for good. */
    @AfterAll
    void noLoopIsBusyWithWhatIsOver() {
        node.requireIdle();
    }

    static Stream<Deluge> deluges() {
        return Stream.of(resets(), provokedResets(), framesOfTheConnection(), fields(), framesWithoutEffect())
                .flatMap(kind -> kind);
    }

    private static Stream<Deluge> resets() {
        return Stream.of(
                new Deluge("RESETS", "requests taken back", i -> of(headers(id(i), GET), reset(id(i)))),
                new Deluge("RESETS", "uploads taken back", i -> of(open(id(i)), reset(id(i)))),
                new Deluge(
                        "RESETS",
                        "data on streams that were taken back",
                        i -> of(open(id(i)), reset(id(i)), data(id(i), 1))),
                new Deluge(
                        "RESETS",
                        "fields on streams that were taken back",
                        i -> of(open(id(i)), reset(id(i)), headers(id(i), GET))));
    }

    /** Every way to make the proxy itself reset a stream. */
    private static Stream<Deluge> provokedResets() {
        return Stream.of(
                provoked("a window opened by nothing", i -> of(open(i), window(i, 0))),
                provoked("a window beyond its bound", i -> of(open(i), window(i, Integer.MAX_VALUE))),
                provoked("malformed fields", i -> headers(i, request("GET", "/", "X", "1"))),
                provoked(
                        "a priority of the wrong size",
                        i -> of(open(i), Http2Client.bytes(PRIORITY, 0, i, new byte[4]))),
                provoked("a priority below itself", i -> of(open(i), Http2Client.bytes(PRIORITY, 0, i, below(i)))),
                provoked("fields with a priority below itself", Http2FloodsIT::openBelowItself),
                provoked("data behind the end", i -> of(headers(i, GET), data(i, 1))),
                provoked("fields behind the end", i -> of(headers(i, GET), headers(i, GET))),
                provoked("more data than said", i -> of(sized(i), data(i, 2))),
                provoked("less data than said", i -> of(sized(i), Http2Client.bytes(DATA, END_STREAM, i, NO_BYTES))),
                provoked("trailers without an end", i -> of(open(i), open(i))),
                provoked("malformed trailers", i -> of(open(i), headers(i, request("GET", "/held")))),
                new Deluge("RESETS", "more streams than allowed", i -> open(id(i))),
                provoked("requests with the size of the table put to nothing and back", Http2FloodsIT::tableSizes));
    }

    private static Deluge provoked(String what, IntFunction<byte[]> framesOfStream) {
        return new Deluge("RESETS", what, i -> framesOfStream.apply(id(i)));
    }

    private static Stream<Deluge> framesOfTheConnection() {
        return Stream.of(
                new Deluge("SETTINGS", "empty", i -> Http2Client.bytes(SETTINGS, 0, 0, NO_BYTES)),
                new Deluge("SETTINGS", "sizes of the table", i -> setting(1, i % 2 == 0 ? 0 : Integer.MAX_VALUE)),
                new Deluge(
                        "SETTINGS",
                        "windows of a hundred streams",
                        i -> i < 100 ? open(id(i)) : setting(4, i % 2 == 0 ? 0 : 65_535)),
                new Deluge("PINGS", "each to be answered", i -> Http2Client.bytes(PING, 0, 0, new byte[8])),
                new Deluge("PRIORITIES", "of one stream", i -> Http2Client.bytes(PRIORITY, 0, 1, new byte[5])),
                new Deluge("PRIORITIES", "of many", i -> Http2Client.bytes(PRIORITY, 0, id(i), new byte[5])),
                new Deluge("WINDOW_UPDATES", "of the connection", i -> window(0, 1)),
                new Deluge("WINDOW_UPDATES", "of a stream", i -> i == 0 ? open(1) : window(1, 1)),
                new Deluge(
                        "WINDOW_UPDATES",
                        "that take a large answer by the byte",
                        i -> i == 0 ? of(setting(4, 0), headers(1, request("GET", "/large"))) : window(1, 1)));
    }

    private static Stream<Deluge> fields() {
        return Stream.of(
                new Deluge("FIELDS", "a block in empty pieces", i -> piece(i, 0)),
                new Deluge("FIELDS", "a block in large pieces", i -> piece(i, 16_000)),
                new Deluge("FIELDS", "a large field named by one byte", i -> bomb(i, 'x', 4000, 10_000)),
                new Deluge("FIELDS", "crumbs of a cookie", Http2FloodsIT::crumbs));
    }

    private static Stream<Deluge> framesWithoutEffect() {
        return Stream.of(
                new Deluge("EMPTY_DATA", "no byte", i -> i == 0 ? open(1) : data(1, 0)),
                new Deluge(
                        "EMPTY_DATA",
                        "padding only",
                        i -> i == 0 ? open(1) : Http2Client.bytes(DATA, 8, 1, new byte[] {3, 0, 0, 0})),
                new Deluge("IDLE_FRAMES", "of no kind", i -> Http2Client.bytes(99, 0, 0, new byte[1])),
                new Deluge("IDLE_FRAMES", "acknowledged settings", i -> Http2Client.bytes(SETTINGS, 1, 0, NO_BYTES)),
                new Deluge("IDLE_FRAMES", "answered pings", i -> Http2Client.bytes(PING, 1, 0, new byte[8])),
                new Deluge("IDLE_FRAMES", "resets of one stream", i -> i == 0 ? of(open(1), reset(1)) : reset(1)),
                new Deluge(
                        "IDLE_FRAMES",
                        "data on a stream that was reset",
                        i -> i == 0 ? of(open(1), window(1, 0)) : data(1, 1)));
    }

    // ---- pieces of them

    private static int id(int i) {
        return 2 * i + 1;
    }

    private static byte[] open(int stream) {
        return Http2Client.bytes(HEADERS, END_HEADERS, stream, Http2Client.block(request("POST", "/held")));
    }

    private static byte[] sized(int stream) {
        String[] fields = request("POST", "/held", "content-length", "1");
        return Http2Client.bytes(HEADERS, END_HEADERS, stream, Http2Client.block(fields));
    }

    private static byte[] openBelowItself(int stream) {
        byte[] payload = of(below(stream), Http2Client.block(GET));
        return Http2Client.bytes(HEADERS, END_HEADERS | END_STREAM | 0x20, stream, payload);
    }

    private static byte[] below(int stream) {
        return new byte[] {0, 0, (byte) (stream >> 8), (byte) stream, 16};
    }

    private static byte[] headers(int stream, String[] fields) {
        return Http2Client.bytes(HEADERS, END_HEADERS | END_STREAM, stream, Http2Client.block(fields));
    }

    private static byte[] data(int stream, int bytes) {
        return Http2Client.bytes(DATA, 0, stream, new byte[bytes]);
    }

    private static byte[] reset(int stream) {
        return Http2Client.bytes(RST_STREAM, 0, stream, new byte[] {0, 0, 0, 8});
    }

    private static byte[] window(int stream, int increment) {
        return Http2Client.bytes(WINDOW_UPDATE, 0, stream, number(increment));
    }

    private static byte[] setting(int id, int value) {
        return Http2Client.bytes(SETTINGS, 0, 0, of(new byte[] {0, (byte) id}, number(value)));
    }

    private static byte[] number(int value) {
        return new byte[] {(byte) (value >> 24), (byte) (value >> 16), (byte) (value >> 8), (byte) value};
    }

    private static byte[] piece(int i, int bytes) {
        return i == 0
                ? Http2Client.bytes(HEADERS, 0, 1, NO_BYTES)
                : Http2Client.bytes(CONTINUATION, 0, 1, new byte[bytes]);
    }

    private static byte[] tableSizes(int stream) {
        byte[] block = of(new byte[] {0x20, 0x3f, (byte) 0xe1, 0x1f}, Http2Client.block(request("GET", "/", "X", "1")));
        return Http2Client.bytes(HEADERS, END_HEADERS | END_STREAM, stream, block);
    }

    /** A field put into the table once, then referred to by one byte each time. */
    private static byte[] bomb(int i, char name, int valueBytes, int references) {
        ByteArrayOutputStream block = new ByteArrayOutputStream();
        if (i == 0) {
            int rest = valueBytes - 127;
            block.writeBytes(new byte[] {0x40, 1, (byte) name, 127, (byte) (rest & 127 | 128), (byte) (rest >> 7)});
            block.writeBytes("v".repeat(valueBytes).getBytes(StandardCharsets.US_ASCII));
        }
        block.writeBytes(references(references));
        return Http2Client.bytes(HEADERS, END_HEADERS | END_STREAM, id(i), block.toByteArray());
    }

    private static byte[] crumbs(int i) {
        byte[] first = i == 0 ? new byte[] {0x60, 1, 'v'} : NO_BYTES;
        return Http2Client.bytes(HEADERS, END_HEADERS | END_STREAM, id(i), of(first, references(8000)));
    }

    private static byte[] references(int count) {
        byte[] references = new byte[count];
        Arrays.fill(references, (byte) (0x80 | 62));
        return references;
    }

    private static byte[] of(byte[]... parts) {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        for (byte[] part : parts) {
            all.writeBytes(part);
        }
        return all.toByteArray();
    }

    // ---- the test

    @ParameterizedTest(name = "{0}")
    @MethodSource("deluges")
    void aFloodEndsItsConnectionAtABoundedCostWhileAnotherIsServed(Deluge deluge) throws IOException {
        byte[] bytes = bytes(deluge);
        try (Http2Client bystander = Http2Client.connect(node.web());
                Http2Client client = Http2Client.connect(node.web())) {
            requireServed(bystander, 1);
            Cost before = cost(deluge.kind);
            send(client, Arrays.copyOf(bytes, bytes.length / 2));
            requireServed(bystander, 3);
            assertThat(Memory.heldBytes() - before.heldBytes).isLessThan(MOST_HELD_BYTES);
            send(client, Arrays.copyOfRange(bytes, bytes.length / 2, bytes.length));
            requireServed(bystander, 5);
            assertThat(client.next(GOAWAY).code()).isEqualTo(ENHANCE_YOUR_CALM);
            assertThat(client.ends()).isTrue();
            requireServed(bystander, 7);
            requireBounded(before, cost(deluge.kind));
        }
    }

    /** Each request is begun on a connection of its own, as that of the one before has ended with it. */
    @Test
    void theBackendSeesNoMoreRequestsThanMayBeTakenBack() throws Exception {
        Deluge takenBack = resets().findFirst().orElseThrow();
        try (RecordingBackend asked = RecordingBackend.start(Http2FloodsIT::serve)) {
            try (TestNode apart = startNode(asked);
                    Http2Client client = Http2Client.connect(apart.web())) {
                send(client, bytes(takenBack));
                assertThat(client.next(GOAWAY).code()).isEqualTo(ENHANCE_YOUR_CALM);
            }
            assertThat(asked.connections()).hasSizeLessThanOrEqualTo(201);
        }
    }

    /** As many frames as every budget is smaller than. */
    private static byte[] bytes(Deluge deluge) {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        IntStream.range(0, MOST_FRAMES)
                .takeWhile(i -> all.size() < MOST_SENT_BYTES)
                .forEach(i -> all.writeBytes(deluge.frames.apply(i)));
        return all.toByteArray();
    }

    /** The node may close while the last are being sent. */
    private static void send(Http2Client client, byte[] bytes) throws IOException {
        try {
            client.send(bytes);
        } catch (SocketException ignored) {
            // The end of the connection, which is looked at behind this.
        }
    }

    private static void requireServed(Http2Client bystander, int stream) throws IOException {
        bystander.get(stream, "/");
        assertThat(bystander.answer(stream).status()).isEqualTo("200");
    }

    private record Cost(double counted, long allocatedBytes, long heldBytes, long directBytes, long cpuNanos) {}

    private Cost cost(String kind) {
        return new Cost(
                node.meter("millrace.http2.floods", "kind", kind.toLowerCase(Locale.ROOT)),
                node.allocatedByWorkers(),
                Memory.heldBytes(),
                Memory.directBytes(),
                node.cpuNanosOfWorkers());
    }

    private static void requireBounded(Cost before, Cost after) {
        assertThat(after.counted - before.counted).as("counted").isEqualTo(1);
        assertThat(after.allocatedBytes - before.allocatedBytes).as("heap").isLessThan(MOST_ALLOCATED_BYTES);
        assertThat(after.heldBytes - before.heldBytes).as("held").isLessThan(MOST_HELD_BYTES);
        assertThat(after.directBytes - before.directBytes).as("direct").isLessThan(MOST_DIRECT_BYTES);
        assertThat(after.cpuNanos - before.cpuNanos).as("processor time").isLessThan(MOST_CPU_NANOS);
    }
}
