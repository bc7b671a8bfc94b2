package io.millrace.proxy.behaviour.multiplexed;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Ending;
import io.millrace.proxy.testing.Http2Backend;
import io.millrace.proxy.testing.Http2Backend.Call;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Settings;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** WebSockets of HTTP/1.1 clients to backends that speak HTTP/2. */
@ExtendWith(CleanState.class)
class Http2UpstreamTunnelIT {
    private static final String UPGRADE =
            "GET /chat HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
                    + "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n";

    @AutoClose
    private Http2Backend backend;

    @AutoClose
    private TestNode node;

    private void start(boolean tunnels, String status) throws Exception {
        Http2Settings settings = Http2Settings.defaultSettings();
        if (tunnels) {
            settings.put((char) 8, Long.valueOf(1));
        }
        backend = Http2Backend.start(settings, new Http2Backend.Script() {
            @Override
            public void onHead(Call call) {
                call.head(false, ":status", status);
                if (!status.equals("200")) {
                    call.data("no", true);
                }
            }

            @Override
            public void onData(Call call, byte[] bytes) {
                call.data(bytes, false);
            }

            @Override
            public void onRequest(Call call) {
                call.data("last", true);
            }
        });
        node = TestNode.start(1, Setup.http(List.of(), List.of("upstream-protocol: h2"), backend.address()));
    }

    private static String text(RawClient client, int length) throws IOException {
        return new String(client.readExactly(length), StandardCharsets.ISO_8859_1);
    }

    @Test
    void bytesPassBothWaysAndEachSideEndsOnItsOwn() throws Exception {
        start(true, "200");
        try (RawClient client = node.connect()) {
            WireResponse response = client.exchange(UPGRADE);
            assertThat(response.status()).isEqualTo(101);
            assertThat(response.fields().one("sec-websocket-accept")).isEqualTo("s3pPLMBiTxaQ9kYGzzhZRbK+xOo=");
            assertThat(response.fields().one("upgrade")).isEqualTo("websocket");
            client.send("frames untouched");
            assertThat(text(client, 16)).isEqualTo("frames untouched");
            client.halfClose();
            assertThat(text(client, 4)).isEqualTo("last");
            assertThat(client.ending()).isEqualTo(Ending.FIN);
        }
        Call call = backend.calls().get(0);
        assertThat(call.field(":method")).isEqualTo("CONNECT");
        assertThat(call.field(":protocol")).isEqualTo("websocket");
        assertThat(call.field(":path")).isEqualTo("/chat");
        assertThat(call.field("sec-websocket-version")).isEqualTo("13");
        assertThat(call.field("sec-websocket-key")).isNull();
        assertThat(call.field("upgrade")).isNull();
    }

    @Test
    void aResetOfEitherSideEndsTheOther() throws Exception {
        start(true, "200");
        try (RawClient client = node.connect()) {
            assertThat(client.exchange(UPGRADE).status()).isEqualTo(101);
            client.reset();
        }
        Await.until("stream reset", () -> backend.calls().get(0).resetCodeOrNull() != null);
        try (RawClient client = node.connect()) {
            assertThat(client.exchange(UPGRADE).status()).isEqualTo(101);
            backend.calls().get(1).reset(Http2Error.INTERNAL_ERROR);
            assertThat(client.ending()).isEqualTo(Ending.RESET);
        }
        assertThat(backend.connections()).hasSize(1);
    }

    @Test
    void aRefusedWebSocketIsAnOrdinaryAnswer() throws Exception {
        start(true, "403");
        try (RawClient client = node.connect()) {
            WireResponse response = client.exchange(UPGRADE);
            assertThat(response.status()).isEqualTo(403);
            assertThat(response.text()).isEqualTo("no");
        }
        Await.until("stream reset", () -> backend.calls().get(0).resetCodeOrNull() != null);
    }

    @Test
    void aBackendThatTakesNoWebSocketIsNotAsked() throws Exception {
        start(false, "200");
        assertThat(node.exchange(UPGRADE).status()).isEqualTo(502);
        assertThat(backend.calls()).isEmpty();
    }
}
