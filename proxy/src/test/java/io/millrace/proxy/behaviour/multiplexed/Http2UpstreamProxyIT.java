package io.millrace.proxy.behaviour.multiplexed;

import static org.assertj.core.api.Assertions.assertThat;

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
import io.netty.handler.codec.http2.Http2Settings;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Pools that speak HTTP/2 behind a PROXY header: a connection for each request. */
@ExtendWith(CleanState.class)
@ExpectedLog({"ENDPOINT_EJECTED", "PANIC_ENTERED"})
class Http2UpstreamProxyIT {
    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";
    private static final String UPGRADE =
            "GET /chat HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
                    + "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n";

    @AutoClose
    private Http2Backend backend;

    @AutoClose
    private TestNode node;

    private void start(boolean tunnels, Http2Backend.Script script) throws Exception {
        Http2Settings settings = Http2Settings.defaultSettings();
        if (tunnels) {
            settings.put((char) 8, Long.valueOf(1));
        }
        backend = Http2Backend.startBehindProxy(settings, script);
        startNode(backend.address());
    }

    private void startNode(String endpoint, String... poolLines) throws Exception {
        List<String> pool = new ArrayList<>(
                List.of("upstream-protocol: h2", "proxy-protocol: v1", "http2: { max-connections: 1 }"));
        pool.addAll(List.of(poolLines));
        node = TestNode.start(1, Setup.http(List.of(), pool, endpoint));
    }

    private void awaitAllClosed() {
        Await.until("connections closed", () -> backend.openConnections() == 0);
        Await.until(
                "nothing counted as open",
                () -> node.meter("millrace.endpoint.http2.connections.open") == 0
                        && node.meter("millrace.endpoint.http2.streams.open") == 0);
    }

    @Test
    void requestsOneAfterTheOtherHaveAConnectionEach() throws Exception {
        start(false, call -> call.ok("ok"));
        try (RawClient client = node.connect()) {
            for (int i = 0; i < 3; i++) {
                assertThat(client.exchange(GET).text()).isEqualTo("ok");
            }
        }
        assertThat(backend.connections()).hasSize(3);
        awaitAllClosed();
    }

    @Test
    void requestsAtTheSameTimeHaveAConnectionEachAndNobodyWaits() throws Exception {
        List<Call> held = new CopyOnWriteArrayList<>();
        start(false, held::add);
        List<RawClient> clients = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            clients.add(node.connect().send(GET));
        }
        Await.until("all at the backend", () -> held.size() == 10);
        assertThat(backend.openConnections()).isEqualTo(10);
        held.forEach(call -> call.ok("ok"));
        for (RawClient client : clients) {
            try (client) {
                assertThat(client.response().text()).isEqualTo("ok");
            }
        }
        awaitAllClosed();
    }

    /** Says what it gets. */
    private static final class Echo implements Http2Backend.Script {
        @Override
        public void onHead(Call call) {
            call.head(false, ":status", "200");
        }

        @Override
        public void onData(Call call, byte[] bytes) {
            call.data(bytes, false);
        }

        @Override
        public void onRequest(Call call) {
            call.data("last", true);
        }
    }

    @Test
    void aWebSocketPassesOnceTheBackendHasSaidThatItTakesOne() throws Exception {
        start(true, new Echo());
        try (RawClient client = node.connect()) {
            assertThat(client.exchange(UPGRADE).status()).isEqualTo(101);
            client.send("frames");
            assertThat(new String(client.readExactly(6), StandardCharsets.ISO_8859_1))
                    .isEqualTo("frames");
            client.halfClose();
            assertThat(new String(client.readExactly(4), StandardCharsets.ISO_8859_1))
                    .isEqualTo("last");
        }
        assertThat(backend.calls().get(0).field(":protocol")).isEqualTo("websocket");
        awaitAllClosed();
    }

    @Test
    void aBackendThatTakesNoWebSocketIsNotAsked() throws Exception {
        start(false, new Echo());
        assertThat(node.exchange(UPGRADE).status()).isEqualTo(502);
        assertThat(backend.calls()).isEmpty();
        awaitAllClosed();
    }

    @Test
    void aBackendThatDoesNotSayWhetherItTakesAWebSocketIsGivenUpInTime() throws Exception {
        try (RecordingBackend mute = RecordingBackend.start(BackendScript.silent())) {
            startNode(mute.address(), "timeouts: { connect: 200ms }");
            assertThat(node.exchange(UPGRADE).status()).isEqualTo(503);
            assertThat(mute.connections()).hasSize(1);
        }
    }

    @Test
    void aClientThatLeavesDuringTheWaitTakesTheConnectionWithIt() throws Exception {
        try (RecordingBackend mute = RecordingBackend.start(BackendScript.silent())) {
            startNode(mute.address());
            try (RawClient client = node.connect().send(UPGRADE)) {
                mute.connection(0);
                client.reset();
            }
            Await.until("connection closed", () -> mute.connection(0).seenEndingOrNull() != null);
        }
    }
}
