package io.millrace.proxy.behaviour.tunnel;

import static io.millrace.proxy.testing.Http2Client.DATA;
import static io.millrace.proxy.testing.Http2Client.GOAWAY;
import static io.millrace.proxy.testing.Http2Client.HEADERS;
import static io.millrace.proxy.testing.Http2Client.PING;
import static io.millrace.proxy.testing.Http2Client.WINDOW_UPDATE;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Http2Backend;
import io.millrace.proxy.testing.Http2Backend.Call;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.Http2Client.Frame;
import io.millrace.proxy.testing.LoopTurns;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.tunnel.Http2TunnelClient;
import io.netty.handler.codec.http2.Http2Settings;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** WebSockets that share connections over HTTP/2 with others, on both sides. */
@ExtendWith(CleanState.class)
class TunnelFlowIT {
    private static final char SETTING_ENABLE_CONNECT_PROTOCOL = 8;
    private static final int DEFAULT_WINDOW = 65_535;
    /** What the node takes ahead of each stream of a client, and of a backend, unless told otherwise. */
    private static final int CLIENT_WINDOW = 64 * 1024;

    private static final int BACKEND_WINDOW = 256 * 1024;
    private static final int PIECE = 16 * 1024;
    private static final byte[] BULK = new byte[64 * PIECE];

    static {
        new SplittableRandom(3).nextBytes(BULK);
    }

    @AutoClose
    private Http2Backend backend;

    @AutoClose
    private TestNode node;

    @BeforeEach
    void start() throws Exception {
        Http2Settings settings = Http2Settings.defaultSettings();
        settings.put(SETTING_ENABLE_CONNECT_PROTOCOL, Long.valueOf(1));
        backend = Http2Backend.start(settings, new Http2Backend.Script() {
            @Override
            public void onHead(Call call) {
                if ("CONNECT".equals(call.field(":method"))) {
                    call.head(false, ":status", "200");
                    for (int at = 0; at < BULK.length; at += PIECE) {
                        call.data(Arrays.copyOfRange(BULK, at, at + PIECE), false);
                    }
                }
            }

            @Override
            public void onRequest(Call call) {
                call.ok("plain");
            }
        });
        node = TestNode.start(1, setup("http2: { enabled: on }"));
    }

    private String setup(String... listenerLines) {
        return Setup.http(List.of(listenerLines), List.of("upstream-protocol: h2"), backend.address());
    }

    private Http2Client opened() throws IOException {
        Http2Client client = Http2Client.connect(node.web());
        client.frame(WINDOW_UPDATE, 0, 16 << 20).headers(1, false, Http2TunnelClient.opening());
        return client;
    }

    private Call tunnel() {
        Await.until("the tunnel", () -> !backend.calls().isEmpty());
        return backend.calls().get(0);
    }

    private static byte[] data(Http2Client client, int bytes) throws IOException {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        while (all.size() < bytes) {
            Frame frame = client.next(DATA);
            assertThat(frame.stream()).isEqualTo(1);
            all.writeBytes(frame.payload());
        }
        return all.toByteArray();
    }

    @Test
    void aClientThatDoesNotTakeWhatComesThroughItsTunnelHoldsUpNothingElse() throws Exception {
        try (Http2Client client = opened();
                Http2Client other = Http2Client.connect(node.web())) {
            byte[] first = data(client, DEFAULT_WINDOW);
            Await.until("the window to the backend is used up", () -> tunnel().sentBytes() >= BACKEND_WINDOW);
            LoopTurns.await();
            assertThat(tunnel().sentBytes()).isLessThanOrEqualTo(DEFAULT_WINDOW + BACKEND_WINDOW);
            client.get(3, "/");
            assertThat(client.answer(3).body()).isEqualTo("plain");
            other.get(1, "/");
            assertThat(other.answer(1).body()).isEqualTo("plain");
            assertThat(backend.connections()).hasSize(1);
            client.frame(WINDOW_UPDATE, 1, BULK.length);
            byte[] rest = data(client, BULK.length - DEFAULT_WINDOW);
            assertThat(first).isEqualTo(Arrays.copyOf(BULK, DEFAULT_WINDOW));
            assertThat(rest).isEqualTo(Arrays.copyOfRange(BULK, DEFAULT_WINDOW, BULK.length));
        }
    }

    @Test
    void aBackendThatDoesNotTakeWhatComesThroughATunnelHoldsUpNothingElse() throws Exception {
        backend.readsBodies(false);
        try (Http2Client client = opened()) {
            client.next(HEADERS);
            int sent = sendWhileWanted(client);
            // What the backend takes at first makes the window grow once, and no further.
            assertThat(sent).isBetween(DEFAULT_WINDOW, DEFAULT_WINDOW + 8 * CLIENT_WINDOW);
            client.get(3, "/");
            assertThat(client.answer(3).body()).isEqualTo("plain");
            Await.until("what the backend takes", () -> tunnel().body().length == DEFAULT_WINDOW);
        }
    }

    /** Sends through the tunnel until its window stays closed. Returns how much. */
    private static int sendWhileWanted(Http2Client client) throws IOException {
        int sent = 0;
        int window = DEFAULT_WINDOW;
        while (window > 0) {
            for (int bytes = Math.min(PIECE, window); bytes > 0; bytes = Math.min(PIECE, window)) {
                client.frame(DATA, 0, 1, new byte[bytes]);
                sent += bytes;
                window -= bytes;
            }
            LoopTurns.await();
            LoopTurns.await();
            client.frame(PING, 0, 0, new byte[8]);
            for (Frame frame = client.next(); frame.type() != PING; frame = client.next()) {
                if (frame.type() == WINDOW_UPDATE && frame.stream() == 1) {
                    window += ByteBuffer.wrap(frame.payload()).getInt();
                }
            }
        }
        return sent;
    }

    @Test
    void theLastStreamOfAConnectionThatHasCarriedEnoughIsNotCutForIt() throws Exception {
        node.reload(setup("http2: { enabled: on, max-requests: 1 }", "timeouts: { tunnel-drain: 0s }"));
        try (Http2Client client = opened()) {
            client.next(GOAWAY);
            client.frame(PING, 1, 0, client.next(PING).payload());
            client.frame(WINDOW_UPDATE, 1, BULK.length);
            assertThat(data(client, BULK.length)).isEqualTo(BULK);
            client.data(1, false, "still there");
            Await.until("what is said", () -> tunnel().body().length == 11);
            assertThat(tunnel().resetCodeOrNull()).isNull();
        }
    }
}
