package io.millrace.proxy.behaviour.multiplexed;

import static io.millrace.proxy.testing.Http2Client.GOAWAY;
import static io.millrace.proxy.testing.Http2Client.PING;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.Http2Client.Frame;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** HTTP/2 connections that end in order: two GOAWAY, what is on its way between them is served, what is under way is finished. */
@ExtendWith(CleanState.class)
class Http2LeavingIT {
    private final CountDownLatch held = new CountDownLatch(1);

    @AutoClose
    private RecordingBackend backend;

    @AutoClose
    private TestNode node;

    @AutoClose
    private final Background background = new Background();

    @BeforeEach
    void start() throws IOException {
        backend = RecordingBackend.start(BackendScript.http(request -> {
            if (request.target().equals("/held")) {
                Await.passed(held);
            }
            return Answers.ok(request.target());
        }));
    }

    private void listen(String http2) throws Exception {
        node = TestNode.start(Setup.http(List.of("http2: { enabled: on" + http2 + " }"), List.of(), backend.address()));
    }

    private Http2Client clientWithARequestUnderWay() throws IOException {
        Http2Client client = Http2Client.connect(node.web());
        client.get(1, "/held");
        Await.until("the request", () -> backend.connection(0).receivedBytes() > 0);
        return client;
    }

    /** Between the two GOAWAY comes a request that was on its way; behind the second another, which nobody answers. */
    private void requireOrderlyEnd(Http2Client client) throws IOException {
        Frame announced = client.next(GOAWAY);
        assertThat(announced.lastStream()).isEqualTo(Integer.MAX_VALUE);
        assertThat(announced.code()).isZero();
        Frame ping = client.next(PING);
        client.get(3, "/on-its-way").frame(PING, 1, 0, ping.payload());
        assertThat(client.next(GOAWAY).lastStream()).isEqualTo(3);
        client.get(5, "/too-late");
        held.countDown();
        assertThat(client.answer(1).body()).isEqualTo("/held");
        assertThat(client.ends()).isTrue();
        assertThat(backend.connections().stream()
                        .noneMatch(each -> each.received().contains("too-late")))
                .isTrue();
    }

    @Test
    void aConnectionLeavesAtItsAge() throws Exception {
        listen(", max-age: 1s");
        try (Http2Client client = clientWithARequestUnderWay()) {
            requireOrderlyEnd(client);
        }
    }

    @Test
    void aConnectionLeavesAfterItsNumberOfRequestsAndServesThem() throws Exception {
        listen(", max-requests: 1");
        try (Http2Client client = clientWithARequestUnderWay()) {
            requireOrderlyEnd(client);
        }
    }

    @Test
    void aConnectionLeavesWhenItsNodeStops() throws Exception {
        listen("");
        Future<Void> stopping;
        try (Http2Client client = clientWithARequestUnderWay()) {
            stopping = background.start(() -> {
                node.stop(Duration.ofSeconds(30));
                return null;
            });
            requireOrderlyEnd(client);
        }
        stopping.get(10, TimeUnit.SECONDS);
    }

    @Test
    void theConnectionsOfARemovedListenerLeave() throws Exception {
        listen("");
        try (Http2Client client = clientWithARequestUnderWay()) {
            node.reload(Setup.listener("another", "http", List.of())
                    + Setup.pool(List.of(), Setup.zone("a", "primary", backend.address())));
            requireOrderlyEnd(client);
        }
    }

    @Test
    void theConnectionsOfAnAddressThatTheListenerGivesUpLeaveWithTheOldRoutes() throws Exception {
        listen("");
        try (Http2Client client = clientWithARequestUnderWay()) {
            node.reload("listeners: [ { name: web, bind: '127.0.0.2:0', protocol: http, respond: { body: new } } ]\n");
            client.next(GOAWAY);
            assertThat(client.get(3, "/old").answer(3).body()).isEqualTo("/old");
            held.countDown();
            assertThat(client.answer(1).body()).isEqualTo("/held");
        }
    }

    @Test
    void aClientThatDoesNotAnswerThePingIsNotWaitedFor() throws Exception {
        listen(", max-requests: 1");
        try (Http2Client client = clientWithARequestUnderWay()) {
            assertThat(client.next(GOAWAY).lastStream()).isEqualTo(Integer.MAX_VALUE);
            assertThat(client.next(GOAWAY).lastStream()).isEqualTo(1);
            held.countDown();
            assertThat(client.answer(1).body()).isEqualTo("/held");
            assertThat(client.ends()).isTrue();
        }
    }
}
