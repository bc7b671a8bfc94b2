package io.millrace.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendConnection;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.LoopTurns;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the FIN of an HTTP/1.1 client does to its request. The tests write the backend's responses themselves. */
@ExtendWith(CleanState.class)
final class ClientCloseIT {

    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";
    private static final String POST = "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\n\r\nx";
    private static final String CHUNKED =
            "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\nContent-Type: %s\r\n\r\n1\r\na\r\n";
    private static final String NEVER_LATE = "timeouts: { abort-on-close: 1h }";

    @AutoClose
    private RecordingBackend backend;

    private TestNode node;

    private void start(String... listenerKeys) throws Exception {
        backend = RecordingBackend.start(BackendScript.silent());
        node = TestNode.start(
                1, Setup.http(List.of(listenerKeys), List.of("limits: { per-endpoint: 1 }"), backend.address()));
    }

    @AfterEach
    void stop() {
        node.close();
    }

    private BackendConnection arrival(int index) {
        BackendConnection connection = backend.connection(index);
        Await.until("the request arrives", () -> connection.received().contains("\r\n\r\n"));
        return connection;
    }

    /** Lets this much time pass for the worker, whose clock leaves out its stalls. */
    private void pass(long millis) throws Exception {
        Worker worker = node.node().context().workers().all().get(0);
        CountDownLatch passed = new CountDownLatch(1);
        Deadline end = new Deadline() {
            @Override
            protected void onDeadline() {
                passed.countDown();
            }
        };
        worker.execute(() -> worker.setDeadline(end, TimeUnit.MILLISECONDS.toNanos(millis)));
        Await.passed(passed);
    }

    private void assertCancelled() throws Exception {
        Await.until("the backend's connection ends", () -> backend.connection(0).seenEndingOrNull() != null);
        backend.script(BackendScript.ok("next"));
        assertThat(node.exchange(GET).text()).isEqualTo("next");
        assertThat(backend.connections()).hasSize(2);
    }

    @ParameterizedTest
    @ValueSource(strings = {GET, POST, POST + POST})
    void aLateCloseFreesEverySlotAndIsNotRetried(String requests) throws Exception {
        start("concurrency-limit: { max: 1 }", "buffering: on", "retries: { statuses: [ 503 ], methods: [ POST ] }");
        try (RawClient client = node.connect()) {
            client.send(requests);
            arrival(0);
            pass(500);
        }
        assertCancelled();
    }

    @ParameterizedTest
    @ValueSource(strings = {"text/event-stream", "application/x-ndjson"})
    void anEarlyCloseEndsAQuietStream(String type) throws Exception {
        start("concurrency-limit: { max: 1 }", NEVER_LATE);
        try (RawClient client = node.connect().send(GET)) {
            arrival(0).send(CHUNKED.formatted(type));
            client.readExactly(1);
            client.halfClose();
            assertCancelled();
        }
    }

    @Test
    void aHalfCloseBehindTheRequestsGetsAllResponses() throws Exception {
        start(NEVER_LATE);
        try (RawClient client = node.connect().send(GET + POST).halfClose()) {
            pass(500);
            arrival(0).send(CHUNKED.formatted("text/event-stream") + "0\r\n\r\n");
            assertThat(client.response().text()).isEqualTo("a");
            Await.until(
                    "the second request arrives", () -> arrival(0).received().endsWith("x"));
            arrival(0).send(Answers.ok("b"));
            assertThat(client.response().text()).isEqualTo("b");
        }
    }

    @Test
    void aHalfCloseThatTheResponseOvertakesGetsTheRest() throws Exception {
        start(NEVER_LATE);
        try (RawClient client = node.connect().send(GET)) {
            arrival(0).sendSeen(CHUNKED.formatted("text/html"));
            client.halfClose();
            pass(0);
            arrival(0).send("1\r\nb\r\n0\r\n\r\n");
            assertThat(client.response().text()).isEqualTo("ab");
        }
    }

    @Test
    void withTheKeyOffALateHalfCloseGetsItsResponse() throws Exception {
        start("timeouts: { abort-on-close: off }");
        try (RawClient client = node.connect().send(GET)) {
            BackendConnection connection = arrival(0);
            pass(500);
            client.halfClose();
            pass(0);
            connection.send(Answers.ok("late"));
            assertThat(client.response().text()).isEqualTo("late");
        }
    }

    @Test
    void aResetRightBehindTheBodyDropsTheChallengeThatWaitedForIt() throws Exception {
        start("http2: { enabled: on }");
        try (Http2Client client = Http2Client.connect(node.web())) {
            client.headers(1, false, Http2Client.request("POST", "/", "authorization", "NTLM YQ=="));
            arrival(0).sendSeen("HTTP/1.1 401 No\r\nWWW-Authenticate: NTLM Yg==\r\nContent-Length: 0\r\n\r\n");
            LoopTurns.whilePaused(() -> client.data(1, true, "x").frame(Http2Client.RST_STREAM, 1, Http2Client.CANCEL));

            assertCancelled();
        }
    }

    @Test
    void aPostIsNotRetriedAfterACloseThatMayBeAHalfClose() throws Exception {
        start(NEVER_LATE, "retries: { statuses: [ 503 ], methods: [ POST ] }");
        try (RawClient client = node.connect().send(POST).halfClose()) {
            BackendConnection connection = arrival(0);
            pass(0);
            connection.send("HTTP/1.1 503 No\r\nContent-Length: 0\r\n\r\n");
            assertThat(client.response().status()).isEqualTo(503);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aBackendThatWorksOnKeepsItsSlotUntilItRespondsOrTimesOut(boolean responds) throws Exception {
        start("concurrency-limit: { max: 1 }", "timeouts: { abort-on-close: on }");
        CountDownLatch done = new CountDownLatch(1);
        backend.script(BackendScript.http(request -> {
            if (request.method().equals("POST")) {
                Await.holdsWithin(Duration.ofMinutes(1), () -> done.getCount() == 0);
            }
            return Answers.ok(request.method());
        }));
        try (RawClient first = node.connect().send(POST);
                RawClient second = node.connect()) {
            arrival(0);
            pass(500);
            first.halfClose().ending();
            second.send(GET);
            Await.until("queued", () -> node.meter("millrace.pool.queue.waiting") == 1);
            if (responds) {
                done.countDown();
            }
            assertThat(second.response().text()).isEqualTo("GET");
        } finally {
            done.countDown();
        }
    }
}
