package io.millrace.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.node.NodeLoops;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Ending;
import io.millrace.proxy.testing.LoopTurns;
import io.millrace.proxy.testing.NotOn;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import io.netty.util.concurrent.SingleThreadEventExecutor;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Requests that were here when their listener ended: the node was busy, and had not read them yet. */
@ExtendWith(CleanState.class)
class LastRequestsIT {
    private static final Duration LONG = Duration.ofSeconds(30);
    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";

    @AutoClose
    private RecordingBackend backend;

    @AutoClose
    private TestNode node;

    @AutoClose
    private final Background background = new Background();

    @BeforeEach
    void start() throws Exception {
        backend = RecordingBackend.start(BackendScript.ok("last"));
        node = TestNode.start(1, Setup.http(backend.address()));
    }

    @Test
    @NotOn(
            value = {Transport.NIO, Transport.IO_URING},
            because = "a listener closes there after its loop has read its sockets, from which this test keeps it")
    void aStopAnswersWhatHasArrivedOnConnectionsAtRest() throws Exception {
        try (RawClient kept = node.connect();
                RawClient fresh = node.connect()) {
            kept.exchange(GET);
            Held listening = new Held().begun();
            background.start(stop());
            listening.awaitTask();
            Held draining = new Held();
            listening.release();
            draining.begun().awaitTask();
            kept.send(GET);
            fresh.send(GET);
            LoopTurns.letArrive();
            draining.release();
            assertThat(kept.response().text()).isEqualTo("last");
            assertThat(fresh.response().text()).isEqualTo("last");
        }
    }

    @Test
    void aStopAnswersWhoIsConnectedAndNotYetAccepted() throws Exception {
        Held listening = new Held().begun();
        try (RawClient waiting = node.connect()) {
            waiting.send(GET);
            LoopTurns.letArrive();
            background.start(stop());
            listening.awaitTask();
            listening.release();
            assertThat(waiting.response().text()).isEqualTo("last");
        }
    }

    /** The port stays, because NIO and io_uring cannot close it while the loop is held. */
    @ParameterizedTest
    @ValueSource(strings = {"app", "other"})
    void aRenamedListenerServesTheRequestThatHasArrivedOnAnIdleConnection(String nextPool) throws Exception {
        int port = ReservedPort.next();
        node.reload(site("before", port, "app"));
        try (RawClient idle = RawClient.connect(node.address("before"))) {
            idle.exchange(GET);
            Held held = new Held().begun();
            idle.send(GET);
            LoopTurns.letArrive();
            Future<?> reload = background.start(() -> {
                node.reload(site("after", port, nextPool));
                return null;
            });
            held.runOnlyTasksUntil(reload);
            reload.get();

            WireResponse response = idle.response();
            assertThat(response.text()).isEqualTo("last");
            assertThat(response.closes()).isTrue();
            assertThat(idle.ending()).isEqualTo(Ending.FIN);
        }
    }

    private String site(String listener, int port, String pool) {
        return """
                listeners: [ { name: %s, bind: "127.0.0.1:%d", protocol: http, pool: %s } ]
                pools: [ { name: %s, endpoints: [ "%s" ] } ]
                """.formatted(listener, port, pool, pool, backend.address());
    }

    private Callable<Void> stop() {
        return () -> {
            node.stop(LONG);
            return null;
        };
    }

    /** The node's loop, kept from its sockets. */
    private final class Held {
        private final SingleThreadEventExecutor loop =
                (SingleThreadEventExecutor) NodeLoops.of(node.node()).get(0);

        private final CountDownLatch begun = new CountDownLatch(1);
        private final CountDownLatch end = new CountDownLatch(1);

        Held() {
            loop.execute(() -> {
                begun.countDown();
                Await.passed(end);
            });
        }

        /** Returns when the loop is here. */
        Held begun() {
            Await.passed(begun);
            return this;
        }

        /** Returns when a task waits behind this. */
        void awaitTask() {
            Await.until("a task waits", () -> loop.pendingTasks() > 0);
        }

        /** Lets the loop run tasks, but read no socket, until {@code work} is done. Then releases it. */
        void runOnlyTasksUntil(Future<?> work) {
            Await.until("a task waits or the work is done", () -> loop.pendingTasks() > 0 || work.isDone());
            if (work.isDone()) {
                release();
                return;
            }
            Held next = new Held();
            release();
            next.begun().runOnlyTasksUntil(work);
        }

        void release() {
            end.countDown();
        }
    }
}
