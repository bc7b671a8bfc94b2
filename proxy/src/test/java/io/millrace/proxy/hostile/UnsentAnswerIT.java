package io.millrace.proxy.hostile;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Ending;
import io.millrace.proxy.testing.Pace;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Bytes that still wait for a slow reader when its connection is about to end, or has ended in the other direction. */
@ExtendWith(CleanState.class)
@Tag("lab")
class UnsentAnswerIT {
    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";
    private static final int BODY_BYTES = 8 * 1024 * 1024;
    private static final String BODY = "x".repeat(BODY_BYTES);

    @AutoClose
    private final Background background = new Background();

    @Test
    void aClientThatHasHalfClosedAndReadsSlowlyGetsTheWholeAnswer() throws Exception {
        try (RecordingBackend backend = RecordingBackend.start(BackendScript.ok(BODY));
                TestNode node = TestNode.start(1, Setup.http(backend.address()));
                RawClient client = RawClient.connect(node.web(), 4096)) {
            client.send(GET).halfClose();
            awaitFullBuffers(node, client::unreadBytes);
            assertThat(client.response().body()).hasSize(BODY_BYTES);
            assertThat(client.ending()).isEqualTo(Ending.FIN);
        }
    }

    @Test
    void aRelayedClientThatHasHalfClosedAndReadsSlowlyGetsEverything() throws Exception {
        BackendScript sendAll = connection -> {
            connection.ending();
            connection.send(BODY);
        };
        try (RecordingBackend backend = RecordingBackend.start(sendAll);
                TestNode node = TestNode.start(1, Setup.tcp(backend.address()));
                RawClient client = RawClient.connect(node.address("db"), 4096)) {
            client.halfClose();
            awaitFullBuffers(node, client::unreadBytes);
            ByteArrayOutputStream received = new ByteArrayOutputStream();
            assertThat(client.drainTo(received)).isEqualTo(Ending.FIN);
            assertThat(received.size()).isEqualTo(BODY_BYTES);
        }
    }

    @Test
    void aBackendThatHasHalfClosedAndReadsSlowlyGetsEverything() throws Exception {
        CountDownLatch full = new CountDownLatch(1);
        BackendScript readLate = connection -> {
            connection.halfClose();
            Await.passed(full);
            connection.ending();
        };
        try (RecordingBackend backend = RecordingBackend.start(readLate);
                TestNode node = TestNode.start(1, Setup.tcp(backend.address()));
                RawClient client = RawClient.connect(node.address("db"))) {
            assertThat(client.reader().stream().read()).isEqualTo(-1);
            Future<RawClient> upload = background.start(() -> client.send(BODY).halfClose());
            awaitFullBuffers(node, backend.connection(0).socket().getInputStream()::available);
            full.countDown();
            Background.result(upload);
            Await.until("everything at the backend", () -> backend.receivedBytes() == BODY_BYTES);
            Await.until("FIN at the backend", () -> backend.connection(0).seenEndingOrNull() == Ending.FIN);
        }
    }

    @Test
    void aClientThatReadsSlowlyGetsTheWholeAnswerFromANodeThatStops() throws Exception {
        try (RecordingBackend backend = RecordingBackend.start(BackendScript.ok(BODY));
                TestNode node = TestNode.start(1, Setup.http(backend.address()));
                RawClient client = RawClient.connect(node.web(), 4096)) {
            client.send(GET);
            awaitFullBuffers(node, client::unreadBytes);
            CompletableFuture<Integer> cut =
                    CompletableFuture.supplyAsync(() -> node.node().stop(Duration.ofSeconds(20)));
            assertThat(client.response().body()).hasSize(BODY_BYTES);
            assertThat(client.ending()).isEqualTo(Ending.FIN);
            client.halfClose();
            assertThat(cut.get()).isZero();
        }
    }

    /** Among many sizes of answers some are complete here just when the kernel takes no more. */
    @Test
    @Tag("soak")
    void theLastBytesOfAnAnswerReachAClientThatHasHalfClosed() throws Exception {
        BackendScript sized = BackendScript.http(request ->
                Answers.ok("x".repeat(Integer.parseInt(request.target().substring(1)))));
        try (RecordingBackend backend = RecordingBackend.start(sized);
                TestNode node = TestNode.start(1, Setup.http(backend.address()))) {
            AtomicInteger nextBytes = new AtomicInteger(2 << 20);
            background.times(4, () -> {
                for (int bytes = next(nextBytes); bytes < 5 << 20; bytes = next(nextBytes)) {
                    requestSlowly(node, bytes);
                }
                return null;
            });
        }
    }

    private static int next(AtomicInteger bytes) {
        return bytes.getAndAdd(24 * 1024);
    }

    private static void requestSlowly(TestNode node, int bytes) throws IOException {
        try (RawClient client = RawClient.connect(node.web(), 4096)) {
            client.send("GET /" + bytes + " HTTP/1.1\r\nHost: a\r\n\r\n").halfClose();
            Pace.pause(Duration.ofMillis(30));
            assertThat(client.response().body()).hasSize(bytes);
        }
    }

    /** The body has begun to arrive and the node has come to rest, so it can send no more. */
    private static void awaitFullBuffers(TestNode node, Callable<Integer> unreadBytes) {
        Await.until("the first bytes at the reader", () -> assertDoesNotThrow(unreadBytes::call) > 0);
        node.requireIdle();
    }
}
