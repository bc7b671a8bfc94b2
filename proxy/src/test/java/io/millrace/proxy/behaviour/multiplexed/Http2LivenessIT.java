package io.millrace.proxy.behaviour.multiplexed;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.Http2Backend;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.netty.channel.Channel;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** HTTP/2 backend connections that stay silent after a request. */
@ExtendWith(CleanState.class)
@Tag("traffic")
class Http2LivenessIT {
    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";
    private static final String POST = "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\n\r\n";

    @AutoClose
    private final Http2Backend backend = Http2Backend.start(call -> call.ok("served"));

    @AutoClose
    private final TestNode node =
            TestNode.start(1, Setup.http(List.of(), List.of("upstream-protocol: h2"), backend.address()));

    Http2LivenessIT() throws Exception {}

    @Test
    void aDeadConnectionIsReplacedAndKeepsWhatCannotBeRetried() throws Exception {
        node.exchange(GET);
        Channel first = backend.connections().get(0);
        first.eventLoop().submit(() -> first.config().setAutoRead(false)).get();
        try (RawClient write = node.connect().send(POST)) {
            assertThat(node.exchange(GET).text()).isEqualTo("served");
            assertThat(node.exchange(POST).text()).isEqualTo("served");
            assertThat(write.unreadBytes()).isZero();
            first.config().setAutoRead(true);
            assertThat(write.response().text()).isEqualTo("served");
        }
    }

    @Test
    void aLongCallKeepsItsConnection() throws Exception {
        node.exchange(GET);
        backend.script(call -> {});
        try (RawClient client = node.connect().send(GET)) {
            assertThat(client.silentFor(4000)).isTrue();
            backend.calls().get(1).ok("late");
            assertThat(client.response().text()).isEqualTo("late");
        }
        assertThat(backend.calls()).hasSize(2);
    }

    @Test
    @ExpectedLog({"ENDPOINT_EJECTED", "PANIC_ENTERED"})
    void aBackendThatPausesLosesNoRequestEvenAfterAClientHasLeft() throws Exception {
        node.exchange(GET);
        CountDownLatch resumed = new CountDownLatch(1);
        backend.script(call -> {
            Await.passed(resumed);
            call.ok("served");
        });
        try (RawClient early = node.connect().send(GET);
                RawClient late = node.connect()) {
            RawClient leaving = node.connect().send(POST);
            assertThat(leaving.silentFor(2500)).isTrue();
            leaving.reset();
            assertThat(early.silentFor(2000)).isTrue();
            assertThat(late.send(POST).silentFor(2500)).isTrue();
            resumed.countDown();
            assertThat(early.response().text()).isEqualTo("served");
            assertThat(late.response().text()).isEqualTo("served");
        } finally {
            resumed.countDown();
        }
        assertThat(node.node().inForce().pools().get(0).counters().replays().sum())
                .isZero();
    }
}
