package io.millrace.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Ending;
import io.millrace.proxy.testing.LoopTurns;
import io.millrace.proxy.testing.Pace;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.net.SocketException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Every deadline: what the client is told, and that both connections are gone. */
@ExtendWith(CleanState.class)
@Tag("lab")
class TimeoutsIT {
    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";
    private static final Duration TIMEOUT = Duration.ofMillis(400);

    /** A worker's clock may lag by this much when a timeout begins, which then expires early. */
    private static final Duration CLOCK_LAG = Duration.ofMillis(200);

    /** Less than the shortest default, so that an ignored setting shows. */
    private static final Duration LONGEST = Duration.ofSeconds(9);

    @AutoClose
    private RecordingBackend backend;

    @AutoClose
    private final Background background = new Background();

    @BeforeEach
    void start() throws IOException {
        backend = RecordingBackend.start(BackendScript.ok("ok"));
    }

    private TestNode listenerWith(String... lines) throws Exception {
        return TestNode.start(Setup.http(List.of(lines), List.of(), backend.address()));
    }

    private TestNode poolWith(String... lines) throws Exception {
        return TestNode.start(Setup.http(List.of(), List.of(lines), backend.address()));
    }

    /** @param start an instant before the timeout began */
    private static void assertTimedOut(long start) {
        assertThat(Duration.ofNanos(System.nanoTime() - start)).isBetween(TIMEOUT.minus(CLOCK_LAG), LONGEST);
    }

    /** The beat of a slow peer: part of the input, not a wait for the proxy. */
    private static void pace(int millis) {
        Pace.pause(Duration.ofMillis(millis));
    }

    @Test
    void aHeadThatTakesTooLongAsAWholeIsA408() throws Exception {
        try (TestNode node = listenerWith("timeouts: { request-head: 400ms }");
                RawClient client = node.connect()) {
            long start = System.nanoTime();
            Future<Object> dripping = background.start(() -> {
                client.send("GET / HTTP/1.1\r\nX: ");
                while (!Thread.currentThread().isInterrupted()) {
                    client.send("y");
                    pace(50);
                }
                return null;
            });
            WireResponse response = client.response();
            assertTimedOut(start);
            assertThat(response.status()).isEqualTo(408);
            assertThat(response.closes()).isTrue();
            dripping.cancel(true);
        }
        assertThat(backend.receivedBytes()).isZero();
    }

    @Test
    void aClientThatSaysNothingIsClosed() throws Exception {
        try (TestNode node = listenerWith("timeouts: { request-head: 400ms, client-idle: 400ms }")) {
            long start = System.nanoTime();

            RawClient.endingOf(node.web());
            assertTimedOut(start);
        }
    }

    @Test
    void aKeptConnectionIsClosedWhenIdle() throws Exception {
        AtomicLong answeredNanos = new AtomicLong();
        backend.script(BackendScript.http(request -> {
            answeredNanos.set(System.nanoTime());
            return Answers.ok("ok");
        }));
        try (TestNode node = listenerWith("timeouts: { client-idle: 400ms }");
                RawClient client = LoopTurns.whilePaused(() -> node.connect().send(GET))) {
            assertThat(client.response().text()).isEqualTo("ok");

            assertThat(client.ending()).isEqualTo(Ending.FIN);
            assertTimedOut(answeredNanos.get());
        }
    }

    @Test
    void aBodyBelowTheLeastRateIsA408() throws Exception {
        try (TestNode node = listenerWith("timeouts: { request-body: 400ms }", "limits: { min-body-rate: 1000 }");
                RawClient client = node.connect()) {
            long start = System.nanoTime();
            client.send("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 100000\r\n\r\nslow");
            WireResponse response = client.response();
            assertTimedOut(start);
            assertThat(response.status()).isEqualTo(408);
            assertThat(response.closes()).isTrue();
        }
        Await.until(
                "upstream connection closed",
                () -> backend.connections().stream().allMatch(c -> c.seenEndingOrNull() != null));
    }

    @Test
    void aBackendThatDoesNotAnswerInTimeIsA504() throws Exception {
        backend.script(BackendScript.silent());
        try (TestNode node = poolWith("timeouts: { response-head: 400ms }");
                RawClient client = node.connect()) {
            long start = System.nanoTime();
            assertThat(client.exchange(GET).status()).isEqualTo(504);
            assertTimedOut(start);
            Await.until(
                    "upstream connection closed", () -> backend.connection(0).seenEndingOrNull() != null);
        }
        assertThat(backend.connections()).hasSize(1);
    }

    @Test
    void theTimeForTheAnswerBeginsWhenTheRequestIsSent() throws Exception {
        backend.script(BackendScript.silent());
        try (TestNode node = poolWith("timeouts: { response-head: 400ms }");
                RawClient client = node.connect()) {
            client.send("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 6\r\n\r\nabc");
            LoopTurns.awaitRunning(TIMEOUT);
            assertThat(client.unreadBytes()).isZero();

            long start = System.nanoTime();
            assertThat(client.exchange("def").status()).isEqualTo(504);
            assertTimedOut(start);
        }
    }

    @Test
    void aBackendThatStopsInTheMiddleEndsTheAnswerIncomplete() throws Exception {
        backend.script(BackendScript.onceAndHold("HTTP/1.1 200 OK\r\nContent-Length: 10\r\n\r\nhalf"));
        try (TestNode node = poolWith("timeouts: { stream-idle: 400ms }");
                RawClient client = node.connect()) {
            long start = System.nanoTime();
            client.send(GET);
            assertThat(client.reader().responseHead().status()).isEqualTo(200);
            client.ending();
            assertTimedOut(start);
            Await.until(
                    "upstream connection closed", () -> backend.connection(0).seenEndingOrNull() != null);
        }
    }

    @Test
    void aRequestLimitEndsAnExchangeThatIsStillMoving() throws Exception {
        CountDownLatch end = new CountDownLatch(1);
        backend.script(connection -> {
            connection.requestOrNull();
            connection.send("HTTP/1.1 200 OK\r\nContent-Length: 100000\r\n\r\n");
            while (end.getCount() > 0) {
                connection.send("x");
                pace(50);
            }
        });
        try (TestNode node = listenerWith("timeouts: { request: 400ms }");
                RawClient client = node.connect()) {
            long start = System.nanoTime();
            client.send(GET);
            client.ending();
            assertTimedOut(start);
        } finally {
            end.countDown();
        }
    }

    @Test
    void aRequestLimitBeforeTheAnswerIsA504() throws Exception {
        backend.script(BackendScript.silent());
        try (TestNode node = listenerWith("timeouts: { request: 400ms }")) {
            assertThat(node.exchange(GET).status()).isEqualTo(504);
        }
    }

    @Test
    void anIdleTcpConnectionIsClosedOnBothSides() throws Exception {
        backend.script(BackendScript.echo());
        long startNanos = System.nanoTime();
        try (TestNode node = TestNode.start(
                        Setup.tcp(List.of(), List.of("timeouts: { stream-idle: 400ms }"), backend.address()));
                RawClient client = RawClient.connect(node.address("db"))) {
            long lastEchoNanos = startNanos;
            for (int i = 0; i < 12; i++) {
                long sentNanos = System.nanoTime();
                if (!echoes(client)) {
                    break;
                }
                lastEchoNanos = sentNanos;
                pace(50);
            }

            client.ending();

            // Holds even if this thread stalls for the whole timeout, but not if traffic fails to restart it.
            assertTimedOut(lastEchoNanos);
            Await.until("backend side closed", () -> backend.connection(0).seenEndingOrNull() != null);
        }
    }

    private static boolean echoes(RawClient client) throws IOException {
        try {
            return client.send("x").reader().stream().read() == 'x';
        } catch (SocketException closed) {
            return false;
        }
    }

    @Test
    void anIdleUpstreamConnectionIsClosedAtItsAge() throws Exception {
        try (TestNode node = poolWith("idle-connections: { age: 400ms }")) {
            assertThat(node.exchange(GET).text()).isEqualTo("ok");
            Await.until("idle connection closed", () -> backend.connection(0).seenEndingOrNull() == Ending.FIN);
            assertThat(node.exchange(GET).text()).isEqualTo("ok");
        }
        assertThat(backend.connections()).hasSize(2);
    }
}
