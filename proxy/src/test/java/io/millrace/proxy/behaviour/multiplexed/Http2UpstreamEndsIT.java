package io.millrace.proxy.behaviour.multiplexed;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.Health;
import io.millrace.proxy.behaviour.health.Watched;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.Http2Backend;
import io.millrace.proxy.testing.Http2Backend.Call;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import io.netty.handler.codec.http2.Http2Settings;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What becomes of requests when a backend ends their shared connection, goes down, or is taken out by the operator. */
@ExtendWith(CleanState.class)
@ExpectedLog({"ENDPOINT_DOWN", "ENDPOINT_EJECTED", "FAILOVER", "PANIC_ENTERED", "POOL_EMPTY", "ZONE_MARKED"})
class Http2UpstreamEndsIT {
    private static final String METERS = "millrace.endpoint.http2.";

    private final List<Call> waiting = new CopyOnWriteArrayList<>();

    @AutoClose
    private Http2Backend backend;

    @AutoClose
    private Http2Backend other;

    @AutoClose
    private TestNode node;

    @BeforeEach
    void start() throws Exception {
        backend = Http2Backend.start(Http2Settings.defaultSettings().maxConcurrentStreams(2), waiting::add);
        other = Http2Backend.start(call -> call.ok("other"));
    }

    private static String text(String... endpoints) {
        return Setup.http(List.of(), List.of("upstream-protocol: h2"), endpoints);
    }

    private static String post(String path) {
        return "POST " + path + " HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\n\r\n";
    }

    private List<String> pathsAtBackend() {
        return backend.calls().stream().map(call -> call.field(":path")).toList();
    }

    private RawClient held(String request) throws Exception {
        int before = waiting.size();
        RawClient client = node.connect().send(request);
        Await.until("request at the backend", () -> waiting.size() > before);
        return client;
    }

    @Test
    void ofTwoRequestsOnlyTheOneThatGoAwayLeavesOutIsSentAgain() throws Exception {
        node = TestNode.start(1, text(backend.address()));
        try (RawClient one = held(post("/one"));
                RawClient two = held(post("/two"))) {
            backend.script(call -> call.ok("again"));
            waiting.get(0).goAway(waiting.get(0).streamId());
            assertThat(two.response().text()).isEqualTo("again");
            waiting.get(0).closeConnection();
            assertThat(one.response().status()).isEqualTo(502);
        }
        assertThat(pathsAtBackend()).containsExactly("/one", "/two", "/two");
        assertThat(backend.connections()).hasSize(2);
        assertThat(node.meter(METERS + "goaways")).isEqualTo(1);
        assertThat(node.meter(METERS + "streams.refused")).isEqualTo(1);
    }

    private static String upload(int bytes) {
        return post("/one").replace("Length: 0", "Length: " + bytes);
    }

    /** nginx does so after every 1000 requests. */
    @Test
    void whatHasLeftOfABodyIsSentAgainAndTheRestFollows() throws Exception {
        backend.script(new Http2Backend.Script() {
            private boolean gone;

            @Override
            public void onData(Call call, byte[] bytes) {
                if (!gone) {
                    gone = true;
                    call.goAway(0);
                }
            }

            @Override
            public void onRequest(Call call) {
                call.ok(new String(call.body(), StandardCharsets.US_ASCII));
            }
        });
        node = TestNode.start(1, text(backend.address()));
        try (RawClient client = node.connect().send(upload(6) + "abc")) {
            Await.until(
                    "sent again",
                    () -> backend.calls().size() == 2 && backend.calls().get(1).body().length == 3);
            assertThat(client.send("def").response().text()).isEqualTo("abcdef");
            assertThat(client.exchange(upload(2) + "gh").text()).isEqualTo("gh");
        }
        assertThat(backend.connections()).hasSize(2);
    }

    @ParameterizedTest
    @ValueSource(ints = {16_384, 65_535, 1_000_000})
    void aWholeFirstWindowIsSentAgainWithItsTrailers(int bytes) throws Exception {
        backend.close();
        backend = Http2Backend.start(Http2Settings.defaultSettings().initialWindowSize(bytes), waiting::add);
        node = TestNode.start(1, text(backend.address()));
        String head = post("/one").replace("Content-Length: 0", "Transfer-Encoding: chunked");
        String body = "0123456".repeat(bytes).substring(0, bytes);
        try (RawClient client = held(head + Integer.toHexString(bytes) + "\r\n" + body + "\r\n0\r\nSum: 7\r\n\r\n")) {
            backend.script(call -> call.ok(new String(call.body(), StandardCharsets.US_ASCII)
                    + call.trailersOrNull().get("sum")));
            waiting.get(0).goAway(0);

            assertThat(client.response().text()).isEqualTo(body + "7");
        }
    }

    @ParameterizedTest
    @CsvSource({"65535, 1000000", "8000000, 6000000"})
    void aRequestBeyondTheWindowOrTheBudgetIsNotSentAgain(int window, int bytes) throws Exception {
        backend.close();
        backend = Http2Backend.start(Http2Settings.defaultSettings().initialWindowSize(window), waiting::add);
        node = TestNode.startWithBudget("16MiB", text(backend.address()));
        try (RawClient client = held(upload(bytes) + "x".repeat(bytes))) {
            waiting.get(0).goAway(0);

            WireResponse response = client.response();
            assertThat(response.status()).isEqualTo(503);
            assertThat(response.text()).contains("closed the connection", "too large to retry");
        }
        assertThat(pathsAtBackend()).containsExactly("/one");
    }

    @Test
    void aRequestUnderWayOutlivesTheRemovalOfItsEndpoint() throws Exception {
        node = TestNode.start(1, text(backend.address()));
        try (RawClient client = held(post("/one"))) {
            node.reload(text(other.address()));
            assertThat(node.exchange(post("/two")).text()).isEqualTo("other");
            assertThat(backend.openConnections()).isEqualTo(1);
            waiting.get(0).ok("late");
            assertThat(client.response().text()).isEqualTo("late");
        }
        assertThat(pathsAtBackend()).containsExactly("/one");
        Await.until("connection closed", () -> backend.openConnections() == 0);
    }

    @Test
    void anEndpointThatDrainsFinishesWhatItHasAndGetsNothingNew() throws Exception {
        node = TestNode.start(1, text(backend.address()));
        try (RawClient client = held(post("/one"))) {
            String draining = "{ address: \"" + backend.address() + "\", state: draining }";
            node.reload(text(backend.address(), other.address()).replace("\"" + backend.address() + "\"", draining));
            for (int i = 0; i < 4; i++) {
                assertThat(node.exchange(post("/two")).text()).isEqualTo("other");
            }
            waiting.get(0).ok("late");
            assertThat(client.response().text()).isEqualTo("late");
        }
        assertThat(pathsAtBackend()).containsExactly("/one");
    }

    @Test
    void whenAnEndpointIsDownWhoWaitsThereGoesElsewhereAndWhoHasAStreamKeepsIt() throws Exception {
        List<String> pool = List.of(
                "upstream-protocol: h2",
                "balance: round-robin",
                "http2: { max-connections: 1 }",
                "health-check: { type: tcp, interval: 100ms, timeout: 200ms, fast-interval: 50ms, fall: 2 }");
        node = TestNode.start(1, Setup.http(List.of(), pool, backend.address(), other.address()));
        new Watched(node).awaitHealth(Health.UP, Health.UP);
        List<RawClient> clients = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            clients.add(node.connect().send(post("/" + i)));
        }
        Await.until(
                "one waits for room, two for answers",
                () -> node.meter(METERS + "waiting") == 1
                        && node.meter(METERS + "streams.open") == 2
                        && waiting.size() == 2);
        backend.refuse();
        Await.until("nobody waits", () -> node.meter(METERS + "waiting") == 0);
        List<String> held = pathsAtBackend();
        for (int i = 0; i < 6; i++) {
            if (!held.contains("/" + i)) {
                assertThat(clients.get(i).response().text()).isEqualTo("other");
            }
        }
        waiting.forEach(call -> call.ok("late"));
        for (int i = 0; i < 6; i++) {
            if (held.contains("/" + i)) {
                assertThat(clients.get(i).response().text()).isEqualTo("late");
            }
            clients.get(i).close();
        }
        assertThat(held).hasSize(2);
        Await.until("connection closed", () -> backend.openConnections() == 0);
        Await.until("one connection counted", () -> node.meter(METERS + "connections.open") == 1);
    }
}
