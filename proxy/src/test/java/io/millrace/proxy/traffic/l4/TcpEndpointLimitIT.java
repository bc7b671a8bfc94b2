package io.millrace.proxy.traffic.l4;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.Ending;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.SwitchableCheck;
import io.millrace.proxy.testing.TestNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A pool's {@code limits} for layer-4 connections. */
final class TcpEndpointLimitIT {

    private final List<RawClient> clients = new ArrayList<>();
    private RecordingBackend first;
    private RecordingBackend second;
    private TestNode node;

    @BeforeEach
    void startBackends() throws IOException {
        first = RecordingBackend.start(BackendScript.echo());
        second = RecordingBackend.start(BackendScript.echo());
    }

    @AfterEach
    void stop() throws IOException {
        for (RawClient client : clients) {
            client.close();
        }
        node.close();
        first.close();
        second.close();
    }

    private String config(String poolKeys) {
        return """
                listeners: [ { name: web, bind: "127.0.0.1:0", protocol: tcp, pool: app } ]
                pools: [ { name: app, %s } ]
                """.formatted(poolKeys.replace("FIRST", first.address()).replace("SECOND", second.address()));
    }

    private RawClient connect() throws IOException {
        RawClient client = node.connect();
        clients.add(client);
        return client;
    }

    private RawClient served() throws IOException {
        return requireEcho(connect().send("x"));
    }

    private RawClient queued(int waitingThen) throws IOException {
        RawClient client = connect().send("x");
        awaitWaiting(waitingThen);
        return client;
    }

    private static RawClient requireEcho(RawClient client) throws IOException {
        assertThat(new String(client.readExactly(1), ISO_8859_1)).isEqualTo("x");
        return client;
    }

    private void awaitWaiting(int count) {
        Await.until(count + " waiting", () -> node.meter("millrace.pool.queue.waiting") == count);
    }

    private void awaitFailure(String reason) {
        Await.until(reason, () -> node.meter("millrace.pool.failures", "reason", reason) == 1);
    }

    @Test
    void servesTheQueueInOrderAndRejectsTheExcess() throws Exception {
        node = TestNode.start(config("endpoints: [ FIRST ], limits: { per-endpoint: 1, queue: 6 }"));
        RawClient active = served();
        List<RawClient> waiters = new ArrayList<>();
        for (int i = 1; i <= 6; i++) {
            waiters.add(queued(i));
        }
        assertThat(RawClient.endingOf(node.web())).isEqualTo(Ending.RESET);
        awaitFailure("queue_full");
        for (int i = 0; i < waiters.size(); i++) {
            assertThat(first.connections()).hasSize(i + 1);
            active.close();
            active = requireEcho(waiters.get(i));
        }
        assertThat(node.meter("millrace.pool.queued")).isEqualTo(6);
    }

    @Test
    void closesAtTheQueueTimeout() throws Exception {
        node = TestNode.start(config("endpoints: [ FIRST ], limits: { per-endpoint: 1, queue-timeout: 50ms }"));
        served();
        assertThat(RawClient.endingOf(node.web())).isEqualTo(Ending.RESET);
        awaitFailure("queue_timeout");
        awaitWaiting(0);
    }

    @Test
    void freesThePlaceOfAClientThatLeavesAndKeepsAHalfClosedOne() throws Exception {
        node = TestNode.start(config("endpoints: [ FIRST ], limits: { per-endpoint: 1, queue: 1 }"));
        RawClient active = served();
        queued(1).reset();
        awaitWaiting(0);
        RawClient silent = connect();
        awaitWaiting(1);
        silent.close();
        awaitWaiting(0);
        RawClient halfClosed = queued(1).halfClose();
        active.close();
        requireEcho(halfClosed);
    }

    @Test
    void fillsEveryPrimaryEndpointButNoBackup() throws Exception {
        try (RecordingBackend backup = RecordingBackend.start(BackendScript.echo())) {
            node = TestNode.start(config("""
                    balance: first-available, limits: { per-endpoint: 2 }, zones: [
                      { name: a, endpoints: [ FIRST, SECOND ] }, { name: b, role: backup, endpoints: [ %s ] } ]
                    """.formatted(backup.address())));
            served();
            served();
            assertThat(second.connections()).isEmpty();
            served();
            RawClient last = served();
            RawClient waiter = queued(1);
            last.close();
            requireEcho(waiter);
            assertThat(first.connections()).hasSize(2);
            assertThat(backup.connections()).isEmpty();
        }
    }

    @Test
    void makesAStickyClientWaitForItsEndpoint() throws Exception {
        node = TestNode.start(config(
                "endpoints: [ FIRST, SECOND ], affinity: { table: { on: source } }, limits: { per-endpoint: 1 }"));
        RawClient active = served();
        RawClient waiter = queued(1);
        active.close();
        requireEcho(waiter);
        assertThat(List.of(first.connections().size(), second.connections().size()))
                .containsExactlyInAnyOrder(0, 2);
    }

    @Test
    void keepsCountsAcrossReloadsAndDrainsIntoNewRoom() throws Exception {
        node = TestNode.start(config("endpoints: [ FIRST ], limits: { per-endpoint: 1 }"));
        served();
        node.reload(config("zones: [ { name: renamed, endpoints: [ FIRST ] } ], limits: { per-endpoint: 1 }"));
        List<RawClient> waiters = List.of(queued(1), queued(2), queued(3), queued(4));

        node.reload(config("endpoints: [ FIRST ], limits: { per-endpoint: 2 }"));
        requireEcho(waiters.get(0));
        awaitWaiting(3);

        node.reload(config("endpoints: [ FIRST, SECOND ], limits: { per-endpoint: 2 }"));
        requireEcho(waiters.get(1));
        requireEcho(waiters.get(2));
        awaitWaiting(1);

        node.reload(config("endpoints: [ FIRST, SECOND ]"));
        requireEcho(waiters.get(3));
    }

    @Test
    void drainsIntoAnEndpointThatComesUp() throws Exception {
        try (SwitchableCheck good = new SwitchableCheck();
                SwitchableCheck recovering = new SwitchableCheck()) {
            recovering.passes(false);
            node = TestNode.start(config("""
                    limits: { per-endpoint: 1, queue-timeout: 1m },
                    health-check: { type: http, path: /, interval: 100ms, longest-interval: 100ms, rise: 1 },
                    endpoints: [ { address: FIRST, check-port: %d }, { address: SECOND, check-port: %d } ]
                    """.formatted(good.port(), recovering.port())));
            served();
            RawClient waiter = queued(1);
            recovering.passes(true);
            requireEcho(waiter);
            assertThat(second.connections()).hasSize(1);
        }
    }
}
