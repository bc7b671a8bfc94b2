package io.millrace.proxy.traffic.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.fail;

import io.millrace.proxy.config.ForwardedConfig;
import io.millrace.proxy.net.loop.ConnectionOwner;
import io.millrace.proxy.net.loop.DownstreamConnection;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.net.socket.MemorySocket;
import io.millrace.proxy.stats.tally.Tally;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.traffic.http.downstream.Http1Downstream;
import io.millrace.proxy.traffic.http.upstream.HttpUpstreams;
import io.millrace.proxy.traffic.policy.BodySink;
import io.millrace.proxy.traffic.policy.BodySource;
import io.millrace.proxy.traffic.policy.BodyTransform;
import io.millrace.proxy.traffic.policy.LocalAction;
import io.millrace.proxy.traffic.policy.LocalResponse;
import io.millrace.proxy.traffic.policy.ResponseFilter;
import io.millrace.proxy.traffic.policy.RoutePlan;
import io.millrace.proxy.traffic.route.Route;
import io.millrace.proxy.traffic.route.RouteTable;
import io.millrace.proxy.traffic.wire.HeadRules;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The kinds of local bodies, and several transforms on one response, over a socket in memory. */
@ExtendWith(CleanState.class)
class BodyTransformsTest implements ConnectionOwner, BodySource {

    private static final String REQUEST = " / HTTP/1.1\r\nHost: a\r\n\r\n";
    private static final Pattern CHUNK = Pattern.compile("\r\n[0-9a-f]+\r\n([^\r]+)");

    private final Workers workers = new Workers(1, Transport.NIO, 1, 4);
    private final Worker worker = workers.all().get(0);
    private final MemorySocket socket = new MemorySocket();
    private final ByteArrayOutputStream sent = new ByteArrayOutputStream();
    private final List<String> closed = new ArrayList<>();
    private final List<BodySink> reads = new ArrayList<>();
    private final List<Consumer<BodySink>> ready = new ArrayList<>();
    private boolean http2;

    /** By default a streamed body of two bytes, which {@link #supply} provides. */
    private LocalAction action =
            request -> LocalResponse.status(200).body(this, 2).build();

    @AfterEach
    void closeConnection() {
        onLoop(() -> {
            socket.close();
            socket.handler().onClosed();
            worker.spareBuffers().free();
        });
        workers.close();
    }

    @ParameterizedTest
    @CsvSource({
        "false, ab, b(a(12)A)B",
        "false, abc, c(b(a(12)A)B)C",
        "true, ab, b(a(12)A)B",
        "true, abc, c(b(a(12)A)B)C"
    })
    void transformsApplyInOrderAndAreClosedOnce(boolean overHttp2, String names, String body) {
        get(overHttp2, names);
        supply("12");

        awaitBody(body);
        assertThat(String.join("", closed)).isEqualTo(names);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFlushPassesAllTransformsAndAFullClientStopsTheSource(boolean overHttp2) {
        get(overHttp2, "abc");
        onLoop(() -> socket.fill(1 << 20));
        supply("1");
        assertThat(reads).isEmpty();

        onLoop(() -> {
            socket.fill(0);
            socket.handler().onWritable();
        });
        awaitBody("c(b(a(1)))");
        assertThat(closed).isEmpty();
        supply("2");
        awaitBody("c(b(a(1)))c(b(a(2)A)B)C");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFailedSourceClosesEachTransformOnce(boolean overHttp2) {
        get(overHttp2, "abc");
        supply("1");
        reads.remove(0).fail();
        onLoop(() -> {});

        assertThat(closed).containsExactly("a", "b", "c");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aClientThatLeavesClosesEachTransformOnce(boolean overHttp2) {
        get(overHttp2, "abc");
        supply("1");
        onLoop(() -> socket.handler().onClosed());

        assertThat(closed).containsExactly("a", "b", "c");
    }

    @ParameterizedTest
    @CsvSource({"false, 10", "true, 10", "false, 1000000", "true, 60000"})
    void aSharedBodyIsSentWithoutMovingItsIndexesAndReleasedOnce(boolean overHttp2, int bytes) {
        String text = "0123456789".repeat(bytes / 10);
        ByteBuf shared = direct(text.getBytes(ISO_8859_1));
        action = request -> LocalResponse.status(200).body(shared.retain()).build();

        get(overHttp2, "");

        Await.until(Duration.ofSeconds(10), () -> "the whole body", () -> (body() + sentText()).contains(text));
        assertThat(shared.readableBytes()).isEqualTo(bytes);
        assertThat(shared.release()).isTrue();
    }

    @Test
    void aLargeSharedBodyWaitsForAFullClientAndIsReleasedWhenItLeaves() {
        ByteBuf shared = direct(new byte[200_000]);
        action = request -> LocalResponse.status(200).body(shared).build();
        socket.fill(1 << 20);

        get(false, "");

        assertThat(socket.takeSent()).hasSizeLessThan(200);
        assertThat(shared.refCnt()).isOne();
        onLoop(() -> socket.handler().onClosed());
        assertThat(shared.refCnt()).isZero();
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void aBodyInPiecesLastsUntilItsLastByte(boolean overHttp2, boolean atOnce) {
        List<Consumer<BodySink>> steps =
                List.of(sink -> sink.write(direct(new byte[] {'x'})), sink -> sink.write(direct(new byte[] {'y'})));
        ready.addAll(atOnce ? steps : List.of());

        get(overHttp2, "a");
        for (Consumer<BodySink> step : atOnce ? List.<Consumer<BodySink>>of() : steps) {
            step.accept(reads.remove(0));
            onLoop(() -> {});
        }

        awaitBody(atOnce ? "a(xy)A" : "a(x)a(y)A");
        assertThat(closed).containsExactly("a");
    }

    @Test
    void aFailureBeforeTheDeclaredLengthClosesTheConnection() {
        ready.addAll(List.of(sink -> sink.write(direct(new byte[] {'x'}))));
        get(false, "");

        reads.remove(0).fail();
        onLoop(() -> {});

        assertThat(socket.open()).isFalse();
    }

    private String sentText() {
        return sent.toString(ISO_8859_1);
    }

    @Test
    void aResponseWithoutABodyClosesEachTransformOnce() {
        connect(adding("abc"));
        arrive(("HEAD" + REQUEST).getBytes(ISO_8859_1));

        assertThat(closed).containsExactly("a", "b", "c");
    }

    @Test
    void aTransformOverTheLimitIsAnErrorThatClosesThemAll() {
        connect(adding("abcdefghij"));

        assertThatIllegalStateException()
                .isThrownBy(() -> arrive(("GET" + REQUEST).getBytes(ISO_8859_1)))
                .withMessage("body transforms: 9 (expected: <= 8)");
        assertThat(String.join("", closed)).isEqualTo("abcdefghi");
    }

    @Test
    void aReplacedResponseHasOnlyTheLaterTransforms() {
        LocalResponse other = LocalResponse.status(200).body(new byte[] {'x'}).build();
        connect(adding("ab"), (request, response) -> response.replace(other), adding("c"));
        arrive(("GET" + REQUEST).getBytes(ISO_8859_1));

        awaitBody("c(x)C");
        assertThat(closed).containsExactly("a", "b", "c");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTransformThatIsClosedDuringAWriteIsNotCalledAgain(boolean finishing) {
        List<BodyTransform> chains = new ArrayList<>();
        Brackets first = new Brackets("a") {
            @Override
            public void flush(Output out) {
                chains.get(0).close();
                emit("late", out);
            }
        };
        connect((request, response) -> response.transform(first), adding("bc"), (request, response) -> {
            chains.add(response.transform());
        });
        arrive(("GET" + REQUEST).getBytes(ISO_8859_1));

        onLoop(() -> {
            BodyTransform.Output client = data -> fail("written after the close");
            if (finishing) {
                chains.get(0).finish(client);
            } else {
                chains.get(0).flush(client);
            }
        });
        assertThat(closed).containsExactly("a", "b", "c");
    }

    /** Holds its input until a flush, writes it as {@code name(input)}, and ends with its name in upper case. */
    private class Brackets implements BodyTransform {
        private final String name;
        private final StringBuilder held = new StringBuilder();

        Brackets(String name) {
            this.name = name;
        }

        @Override
        public void write(ByteBuf in, int bytes, Output out) {
            assertThat(closed).doesNotContain(name);
            held.append(in.readCharSequence(bytes, ISO_8859_1));
        }

        @Override
        public void flush(Output out) {
            assertThat(closed).doesNotContain(name);
            emit(held.isEmpty() ? "" : name + "(" + held + ")", out);
            held.setLength(0);
        }

        @Override
        public void finish(Output out) {
            flush(out);
            emit(name.toUpperCase(Locale.ROOT), out);
        }

        @Override
        public void close() {
            closed.add(name);
        }

        @Override
        public int heldBytes() {
            return held.length();
        }
    }

    private static void emit(String text, BodyTransform.Output out) {
        ByteBuf data = direct(text.getBytes(ISO_8859_1));
        out.write(data);
        data.release();
    }

    private static ByteBuf direct(byte[] bytes) {
        return Unpooled.directBuffer().writeBytes(bytes);
    }

    private ResponseFilter adding(String names) {
        return (request, response) ->
                names.chars().forEach(name -> response.transform(new Brackets(Character.toString(name))));
    }

    private void get(boolean overHttp2, String names) {
        http2 = overHttp2;
        connect(adding(names));
        if (http2) {
            arrive("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(ISO_8859_1));
            arrive(Http2Client.bytes(Http2Client.SETTINGS, 0, 0));
            byte[] block = Http2Client.block(Http2Client.request("GET", "/"));
            arrive(Http2Client.bytes(Http2Client.HEADERS, Http2Client.END_HEADERS | Http2Client.END_STREAM, 1, block));
        } else {
            arrive(("GET" + REQUEST).getBytes(ISO_8859_1));
        }
    }

    private void connect(ResponseFilter... filters) {
        long never = TimeUnit.HOURS.toNanos(1);
        HttpSettings settings = new HttpSettings(
                new RouteTable<>(List.of(
                        new Route<>(null, null, new RoutePlan("r", new Tally(), List.of(), action, List.of(filters))))),
                new RoutePlan("-", new Tally(), List.of(), null, List.of()),
                new HeadRules(4096, 1024, 10, HeadRules.UnderscoreNames.DROP),
                new ForwardedPolicy(new ForwardedConfig(List.of(), false, false, false, false)),
                never,
                never,
                never,
                0,
                16,
                64 * 1024,
                0,
                never,
                0,
                Http2Settings.DEFAULT,
                null,
                null,
                null);
        onLoop(() -> {
            Http1Downstream connection = new Http1Downstream(
                    this, new HttpWorker(worker, HttpUpstreams::new), socket, new HttpCounters(), () -> settings);
            worker.connections().add(connection);
            connection.begin();
        });
    }

    private void arrive(byte[] bytes) {
        onLoop(() -> {
            ByteBuf in = direct(bytes);
            try {
                socket.handler().onData(in);
                socket.handler().onTurnEnd();
            } finally {
                in.release();
            }
        });
    }

    private void supply(String piece) {
        reads.remove(0).write(direct(piece.getBytes(ISO_8859_1)));
        onLoop(() -> {});
    }

    private void awaitBody(String expected) {
        Await.until(Duration.ofSeconds(10), () -> expected + ", not " + body(), () -> body().equals(expected));
    }

    /** The body that the client has received so far. */
    private String body() {
        onLoop(() -> sent.writeBytes(socket.takeSent()));
        if (!http2) {
            return CHUNK.matcher(sent.toString(ISO_8859_1))
                    .results()
                    .map(chunk -> chunk.group(1))
                    .collect(Collectors.joining());
        }
        StringBuilder body = new StringBuilder();
        ByteBuf frames = Unpooled.wrappedBuffer(sent.toByteArray());
        while (frames.isReadable()) {
            int length = frames.readMedium();
            boolean data = frames.readByte() == Http2Client.DATA;
            CharSequence payload = frames.skipBytes(5).readCharSequence(length, ISO_8859_1);
            body.append(data ? payload : "");
        }
        return body.toString();
    }

    private void onLoop(Runnable task) {
        worker.submit(task).syncUninterruptibly();
    }

    @Override
    public void read(BodySink sink) {
        if (ready.isEmpty()) {
            reads.add(sink);
        } else {
            ready.remove(0).accept(sink);
        }
    }

    @Override
    public void close() {}

    @Override
    public String name() {
        return "web";
    }

    @Override
    public void onConnectionEnded(Worker ofWorker, DownstreamConnection connection) {}
}
