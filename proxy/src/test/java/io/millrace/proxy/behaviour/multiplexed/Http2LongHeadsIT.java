package io.millrace.proxy.behaviour.multiplexed;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Http2Backend;
import io.millrace.proxy.testing.Http2Backend.Call;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.netty.handler.codec.http2.Http2Settings;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Requests with longer heads than a backend says it takes, though it does take them: on connections that they share with nobody. */
@ExtendWith(CleanState.class)
class Http2LongHeadsIT {
    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";
    private static final String LONG =
            "POST /long HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\nX-Large: " + "x".repeat(2000) + "\r\n\r\n";

    /** SETTINGS_MAX_HEADER_LIST_SIZE of 1000 bytes, of which the backend's codec does not know. */
    private static final byte[] SHORT_HEADS = HexFormat.of().parseHex("000006040000000000" + "0006000003e8");

    private final ConcurrentLinkedQueue<Call> held = new ConcurrentLinkedQueue<>();

    @AutoClose
    private Http2Backend backend;

    @AutoClose
    private TestNode node;

    /** Each connection says with its first answer that it takes short heads only. */
    @BeforeEach
    void start() throws Exception {
        backend = Http2Backend.start(
                Http2Settings.defaultSettings(), call -> call.raw(SHORT_HEADS).ok("short"));
    }

    private String config(String... poolLines) {
        List<String> lines = new ArrayList<>(List.of("upstream-protocol: h2"));
        lines.addAll(List.of(poolLines));
        return Setup.http(List.of(), lines, backend.address());
    }

    private void startNode(String... poolLines) throws Exception {
        node = TestNode.start(1, config(poolLines));
        assertThat(node.exchange(GET).text()).isEqualTo("short");
        backend.script(call -> {
            if (call.field(":path").equals("/long")) {
                held.add(call);
            } else {
                call.ok("short");
            }
        });
    }

    private Call nextHeld() throws Exception {
        Await.until("a long head at the backend", () -> !held.isEmpty());
        return held.remove();
    }

    @Test
    void theyWaitForTheirTurnOnAsManyConnectionsAsThereMayBeAndHoldNobodyElseUp() throws Exception {
        startNode("http2: { max-connections: 2 }");
        List<RawClient> clients = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            clients.add(node.connect().send(LONG));
        }
        Await.until(
                "two under way, four waiting",
                () -> held.size() == 2 && node.meter("millrace.endpoint.http2.waiting") == 4);
        assertThat(node.exchange(GET).text()).isEqualTo("short");
        for (int i = 0; i < 6; i++) {
            nextHeld().ok("long");
        }
        for (RawClient client : clients) {
            try (client) {
                assertThat(client.response().text()).isEqualTo("long");
            }
        }
        assertThat(backend.connections()).hasSize(3);
    }

    @Test
    void oneThatFindsNoRoomInTimeIsRefused() throws Exception {
        startNode("http2: { max-connections: 1 }");
        try (RawClient first = node.connect().send(LONG)) {
            Call call = nextHeld();
            node.reload(config("http2: { max-connections: 1 }", "timeouts: { connect: 300ms, connect-budget: 300ms }"));
            assertThat(node.exchange(LONG).status()).isEqualTo(503);
            assertThat(node.exchange(GET).text()).isEqualTo("short");
            call.ok("long");
            assertThat(first.response().text()).isEqualTo("long");
        }
        assertThat(held).isEmpty();
    }

    /** An end in peace may mean that the head was too long, but not where one of this length was answered before. */
    @Test
    void theEndOfAConnectionThatTookOneIsNotTakenForARefusalOfTheNext() throws Exception {
        startNode();
        try (RawClient client = node.connect()) {
            client.send(LONG);
            nextHeld().raw(SHORT_HEADS).ok("first");
            assertThat(client.response().text()).isEqualTo("first");
            client.send(LONG);
            nextHeld().goAway(1);
            nextHeld().ok("again");
            assertThat(client.response().text()).isEqualTo("again");
        }
        assertThat(backend.connections()).hasSize(3);
    }
}
