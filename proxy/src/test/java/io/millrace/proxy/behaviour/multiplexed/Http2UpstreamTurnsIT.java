package io.millrace.proxy.behaviour.multiplexed;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.Http2Backend;
import io.millrace.proxy.testing.Http2Backend.Call;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Settings;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Backends that change their mind while requests are under way: about windows, streams, tables, and the rest of a request. */
@ExtendWith(CleanState.class)
class Http2UpstreamTurnsIT {
    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";

    @AutoClose
    private Http2Backend backend;

    @AutoClose
    private TestNode node;

    @BeforeEach
    void start() throws Exception {
        backend = Http2Backend.start(call -> call.ok("sound"));
        List<String> pool = List.of("upstream-protocol: h2", "http2: { max-connections: 1, window: 64KiB }");
        node = TestNode.start(1, Setup.http(List.of(), pool, backend.address()));
    }

    private static byte[] noise(int bytes) {
        byte[] noise = new byte[bytes];
        new SplittableRandom(bytes).nextBytes(noise);
        return noise;
    }

    /** Netty's codec takes a frame beyond a window for an error of the connection. */
    @Test
    void windowsThatShrinkBelowWhatWasSentAreKept() throws Exception {
        backend.script(new Http2Backend.Script() {
            private int changes;

            @Override
            public void onData(Call call, byte[] bytes) {
                if (++changes <= 40) {
                    call.settings(new Http2Settings().initialWindowSize(1))
                            .settings(new Http2Settings().initialWindowSize(65_535));
                }
            }

            @Override
            public void onRequest(Call call) {
                call.ok(Integer.toString(Arrays.hashCode(call.body())));
            }
        });
        byte[] body = noise(1_500_000);
        try (RawClient client = node.connect()) {
            client.send("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: " + body.length + "\r\n\r\n");
            client.send(body);
            assertThat(client.response().text()).isEqualTo(Integer.toString(Arrays.hashCode(body)));
        }
        assertThat(backend.connections()).hasSize(1);
    }

    @Test
    void whoTakesNoStreamsForAWhileGetsThemLater() throws Exception {
        assertThat(node.exchange(GET).text()).isEqualTo("sound");
        Call first = backend.calls().get(0);
        backend.script(call ->
                call.settings(new Http2Settings().maxConcurrentStreams(0)).ok("the last one"));
        assertThat(node.exchange(GET).text()).isEqualTo("the last one");
        try (RawClient one = node.connect().send(GET);
                RawClient other = node.connect().send(GET)) {
            Await.until("both wait", () -> node.meter("millrace.endpoint.http2.waiting") == 2);
            backend.script(call -> call.ok("again"));
            first.settings(new Http2Settings().maxConcurrentStreams(1));
            assertThat(one.response().text()).isEqualTo("again");
            assertThat(other.response().text()).isEqualTo("again");
        }
        assertThat(backend.connections()).hasSize(1);
    }

    @Test
    void whoTakesNoStreamsAtAllIsLeftForAnotherEndpoint() throws Exception {
        try (Http2Backend closed = Http2Backend.start(
                        Http2Settings.defaultSettings().maxConcurrentStreams(0), call -> call.ok("never"));
                TestNode both = TestNode.start(
                        1,
                        Setup.http(
                                List.of(),
                                List.of("upstream-protocol: h2", "balance: round-robin"),
                                closed.address(),
                                backend.address()))) {
            for (int i = 0; i < 6; i++) {
                assertThat(both.exchange(GET).text()).isEqualTo("sound");
            }
            assertThat(closed.connections()).hasSize(1);
        }
    }

    @Test
    void whoWaitsWhereNoStreamsAreTakenAnyMoreGoesToAnotherEndpoint() throws Exception {
        List<Call> held = new CopyOnWriteArrayList<>();
        try (Http2Backend closing = Http2Backend.start(held::add);
                TestNode both = TestNode.start(
                        1,
                        Setup.http(
                                List.of(),
                                List.of(
                                        "upstream-protocol: h2",
                                        "balance: first-available",
                                        "http2: { max-connections: 1, max-streams: 1 }"),
                                closing.address(),
                                backend.address()));
                RawClient first = both.connect().send(GET)) {
            Await.until("first request", () -> held.size() == 1);
            try (RawClient second = both.connect().send(GET)) {
                Await.until("second waits", () -> both.meter("millrace.endpoint.http2.waiting") == 1);
                held.get(0).settings(new Http2Settings().maxConcurrentStreams(0));
                assertThat(second.response().text()).isEqualTo("sound");
            }
            held.get(0).ok("the last one");
            assertThat(first.response().text()).isEqualTo("the last one");
        }
    }

    @Test
    void paddingTakesNoRoomForGood() throws Exception {
        byte[] body = noise(40_000);
        backend.script(call -> {
            call.head(false, ":status", "200");
            for (int from = 0; from < body.length; from += 10) {
                call.padded(Arrays.copyOfRange(body, from, from + 10), 255, from + 10 == body.length);
            }
        });
        assertThat(node.exchange(GET).body()).isEqualTo(body);
    }

    @Test
    void tablesOfFieldsMayChangeTheirSizeAtAnyTime() throws Exception {
        for (int bytes : new int[] {0, 4096, 100, 65_536, 50}) {
            backend.script(call ->
                    call.settings(new Http2Settings().headerTableSize(bytes)).ok("" + bytes));
            assertThat(node.exchange(GET).text()).isEqualTo("" + bytes);
        }
        assertThat(backend.connections()).hasSize(1);
    }

    /** As gRPC servers do, and RFC 9113 section 8.1 has it. */
    @Test
    void anAnswerIsCompleteThoughTheRestOfTheRequestIsNotWanted() throws Exception {
        backend.readsBodies(false);
        backend.script(new Http2Backend.Script() {
            @Override
            public void onData(Call call, byte[] bytes) {
                if (call.body().length == 65_535) {
                    call.ok("enough").reset(Http2Error.NO_ERROR);
                }
            }

            @Override
            public void onRequest(Call call) {
                call.ok("sound");
            }
        });
        for (int i = 0; i < 3; i++) {
            try (RawClient client = node.connect()) {
                client.send("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 1000000\r\n\r\n");
                client.send(new byte[100_000]);
                assertThat(client.response().text()).isEqualTo("enough");
            }
            assertThat(node.exchange(GET).text()).isEqualTo("sound");
        }
        assertThat(backend.connections()).hasSize(1);
    }

    @Test
    @ExpectedLog("ENHANCE_YOUR_CALM")
    void fieldsWithoutEndCostTheConnectionAndNotTheRequest() throws Exception {
        byte[] endless = HexFormat.of().parseHex("000000010000000001");
        byte[] more = HexFormat.of().parseHex("000000090000000001".repeat(100));
        backend.script(call -> {
            backend.script(next -> next.ok("sound"));
            call.raw(endless).raw(more);
        });
        assertThat(node.exchange(GET).text()).isEqualTo("sound");
        assertThat(backend.connections()).hasSize(2);
    }
}
