package io.millrace.proxy.behaviour.multiplexed;

import static io.millrace.proxy.testing.Http2Client.CANCEL;
import static io.millrace.proxy.testing.Http2Client.RST_STREAM;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Http2Backend;
import io.millrace.proxy.testing.Http2Backend.Call;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Settings;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Clients that take many requests back, beside others at the same backend, which ends a connection with more than 200 resets in 30 s, as
 * Netty's servers do. None of it is a failure of the endpoint, which would be ejected for five.
 */
@ExtendWith(CleanState.class)
class Http2CancelsIT {
    private static final String POST = "POST /held HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\n\r\n";
    private static final String METERS = "millrace.endpoint.http2.";

    private static final int HELD = 5;

    @AutoClose
    private Http2Backend backend;

    @AutoClose
    private TestNode node;

    @BeforeEach
    void start() throws Exception {
        backend = Http2Backend.start(call -> {});
    }

    private void startNode(String http2) throws Exception {
        List<String> pool = List.of("upstream-protocol: h2", "http2: { " + http2 + " }");
        node = TestNode.start(1, Setup.http(List.of("http2: { enabled: on }"), pool, backend.address()));
    }

    @AfterEach
    void theEndpointIsBlamedForNothing() {
        assertThat(node.meter("millrace.endpoint.outcomes", "outcome", "gateway_failure"))
                .isZero();
    }

    private List<Call> calls(String path) {
        return backend.calls().stream()
                .filter(call -> call.field(":path").equals(path))
                .toList();
    }

    private List<RawClient> hold(int count) throws IOException {
        List<RawClient> clients = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            clients.add(node.connect().send(POST));
        }
        Await.until("requests held", () -> calls("/held").size() == count);
        return clients;
    }

    private void requireAnswered(List<RawClient> clients) throws IOException {
        calls("/held").forEach(call -> call.ok("kept"));
        for (RawClient client : clients) {
            assertThat(client.response().text()).isEqualTo("kept");
            client.close();
        }
    }

    private Http2Client ask(String path, int count) throws IOException {
        Http2Client client = Http2Client.connect(node.web());
        for (int i = 0; i < count; i++) {
            client.get(2 * i + 1, path);
        }
        return client;
    }

    private static void takeBack(Http2Client client, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            client.frame(RST_STREAM, 2 * i + 1, CANCEL);
        }
    }

    /** Asks for {@code path} so many times at once, and takes all of it back when it has reached the backend. */
    private void askInVain(String path, int count) throws IOException {
        try (Http2Client client = ask(path, count)) {
            Await.until("requests at the backend", () -> calls(path).size() == count);
            takeBack(client, count);
            Await.until(
                    "requests taken back", () -> calls(path).stream().allMatch(call -> call.resetCodeOrNull() != null));
        }
    }

    @Test
    void requestsThatAreTakenBackCostNobodyElseTheConnection() throws Exception {
        startNode("max-streams: 100");
        List<RawClient> held = hold(HELD);
        for (String round : List.of("/1", "/2", "/3")) {
            askInVain(round, 100 - HELD);
        }
        Await.until("what carries nothing is closed", () -> backend.openConnections() == 1);
        Await.until("and counted so", () -> node.meter(METERS + "connections.open") == 1);
        requireAnswered(held);
        assertThat(backend.connections()).hasSize(3);
        assertThat(node.meter(METERS + "goaways")).isZero();
    }

    /** More of them than the backend bears, which are possible at the same time with more streams than usual. */
    @Test
    void manyWhoLeaveTogetherCostNobodyElseTheConnection() throws Exception {
        backend.close();
        backend = Http2Backend.start(Http2Settings.defaultSettings().maxConcurrentStreams(300), call -> {});
        startNode("max-streams: 300");
        List<RawClient> held = hold(HELD);
        List<Http2Client> leaving = new ArrayList<>();
        for (String path : List.of("/1", "/2", "/3")) {
            leaving.add(ask(path, 95));
            Await.until("requests at the backend", () -> calls(path).size() == 95);
        }
        for (Http2Client client : leaving) {
            client.close();
        }
        Await.until("all are gone", () -> node.meter(METERS + "streams.open") == HELD);
        assertThat(backend.connections()).hasSize(1);
        requireAnswered(held);
        Await.until("nothing is kept for those who left", () -> backend.openConnections() == 0);
        assertThat(backend.calls())
                .filteredOn(call -> call.resetCodeOrNull() != null)
                .hasSizeLessThanOrEqualTo(200);
        assertThat(node.meter(METERS + "goaways")).isZero();
    }

    /** More wait than get the streams that become free before the connection is spared. */
    @Test
    void thoseWhoWaitForRoomOnAConnectionThatIsSparedGetAnother() throws Exception {
        startNode("max-streams: 60, max-connections: 1");
        List<RawClient> held = hold(HELD);
        try (Http2Client leaving = ask("/left", 60 - HELD)) {
            Await.until("a full connection", () -> calls("/left").size() == 60 - HELD);
            try (Http2Client waiting = ask("/late", 60)) {
                Await.until("others wait", () -> node.meter(METERS + "waiting") == 60);
                takeBack(leaving, 60 - HELD);
                Await.until("others at the backend", () -> calls("/late").size() == 60);
                calls("/late").forEach(call -> call.ok("late"));
                assertThat(waiting.answer(119).body()).isEqualTo("late");
            }
        }
        assertThat(backend.connections()).hasSize(2);
        requireAnswered(held);
    }

    @Test
    void anEndpointIsNotBlamedForAConnectionThatItEndsForWhatClientsDid() throws Exception {
        startNode("max-streams: 100");
        List<RawClient> held = hold(HELD);
        calls("/held").forEach(call -> call.head(false, ":status", "200"));
        for (RawClient client : held) {
            assertThat(client.reader().responseHead().status()).isEqualTo(200);
        }
        askInVain("/1", 1);
        Call last = calls("/1").get(0);
        last.goAway(last.streamId(), Http2Error.ENHANCE_YOUR_CALM).closeConnection();
        for (RawClient client : held) {
            client.ending();
        }
    }
}
