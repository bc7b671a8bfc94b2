package io.millrace.proxy.behaviour.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.healthcheck.Availability;
import io.millrace.healthcheck.Health;
import io.millrace.proxy.backend.pool.EndpointFence;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Ending;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.FullBacklog;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.udp.UdpClient;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code close-on} with {@code maintenance}, and with {@code failback}, which keeps all clients on one tier. */
@ExtendWith(CleanState.class)
@ExpectedLog("^[A-Z_]+ seq=")
class CloseOnIT {
    private static final String FAILBACK = "close-on: failback";

    @AutoClose
    private final CheckedServer primary = new CheckedServer("primary");

    @AutoClose
    private final CheckedServer backup = new CheckedServer("backup");

    private final List<RawClient> clients = new ArrayList<>();
    private Watched watched;

    CloseOnIT() throws IOException {}

    @AfterEach
    void stop() throws IOException {
        for (RawClient client : clients) {
            client.close();
        }
        if (watched != null) {
            watched.close();
        }
    }

    private String text(String protocol, String keys) {
        return """
                listeners: [ { name: web, bind: 127.0.0.1:0, protocol: %s, pool: db } ]
                pools:
                  - { name: db, %s, health-check: { type: http, %s },
                      failover: { overprovisioning: off, hold-down: 0s, slow-start: 0s },
                      zones: [ { name: a, endpoints: [ %s ] }, { name: b, role: backup, endpoints: [ %s ] } ] }
                """.formatted(protocol, keys, Watched.AT_ONCE, primary.endpoint(protocol), backup.endpoint(protocol));
    }

    private static String withPrimary(String text, String state) {
        return text.replaceFirst("check-port", "state: " + state + ", check-port");
    }

    private TestNode start(String text) throws Exception {
        watched = Watched.start(text);
        watched.awaitHealth(Health.UP, Health.UP);
        watched.awaitShares(100, 0);
        return watched.node();
    }

    private RawClient ask() throws IOException {
        RawClient client = watched.node().connect();
        clients.add(client);
        return client.send(Watched.GET);
    }

    private RawClient servedBy(String server) throws IOException {
        RawClient client = ask();
        assertThat(client.response().text()).isEqualTo(server);
        return client;
    }

    private static void awaitNoConnection(CheckedServer server) {
        Await.until(
                "the server has no connection",
                () -> server.service.connections().stream()
                        .allMatch(each -> each.socket().isClosed()));
    }

    @Test
    void maintenanceClosesConnectionsAndADrainDoesNot() throws Exception {
        String text = text("tcp", "close-on: [ maintenance ]");
        TestNode node = start(text);
        RawClient client = servedBy("primary");

        node.reload(withPrimary(text, "draining"));
        watched.awaitAvailability(0, Availability.CLOSED);
        RawClient other = servedBy("backup");
        assertThat(client.exchange(Watched.GET).text()).isEqualTo("primary");

        node.reload(withPrimary(text, "maintenance"));
        assertThat(client.ending()).isEqualTo(Ending.RESET);
        node.reload(text);
        watched.awaitShares(100, 0);
        servedBy("primary");
        assertThat(other.exchange(Watched.GET).text()).isEqualTo("backup");
        assertThat(node.meter("millrace.pool.failures", "reason", "disconnected"))
                .isEqualTo(1);
    }

    @ParameterizedTest
    @CsvSource({"draining, source", "maintenance, source", "draining, "})
    void leavingServiceAndReturningEachCloseTheOtherTier(String state, String sticky) throws Exception {
        String text =
                text("tcp", FAILBACK + (sticky == null ? "" : ", affinity: { table: { on: source }, on-down: fail }"));
        TestNode node = start(text);
        RawClient first = servedBy("primary");

        node.reload(withPrimary(text, state));
        RawClient second = servedBy("backup");
        assertThat(first.ending()).isEqualTo(Ending.RESET);

        node.reload(text);
        assertThat(second.ending()).isEqualTo(Ending.RESET);
        servedBy("primary");
    }

    @ParameterizedTest
    @ValueSource(strings = {"tcp", "http"})
    void noWorkerUsesTheNewTierUntilAllHaveClosedTheOld(String protocol) throws Exception {
        TestNode node = start(text(protocol, FAILBACK));
        servedBy("primary");
        List<Worker> workers = node.node().context().workers().all();
        CountDownLatch stall = new CountDownLatch(1);
        List<RawClient> waiting = new ArrayList<>();
        workers.getFirst().execute(() -> Await.passed(stall));
        try {
            primary.failChecks();
            watched.awaitShares(0, 100);
            for (int i = 0; i < 32; i++) {
                waiting.add(ask());
            }
            Await.until(
                    "clients on the running worker",
                    () -> node.node().admission().open() > 2);
            for (int turn = 0; turn < 5; turn++) {
                workers.getLast().submit(() -> {}).syncUninterruptibly();
            }

            assertThat(node.node()
                            .inForce()
                            .pools()
                            .getFirst()
                            .endpoints()
                            .getLast()
                            .connects()
                            .sum())
                    .isZero();
        } finally {
            stall.countDown();
        }
        for (RawClient client : waiting) {
            assertThat(client.response().text()).isEqualTo("backup");
        }
        awaitNoConnection(primary);
    }

    @Test
    void aRetryDoesNotGoToTheBackupWhileThePrimaryServes() throws Exception {
        String text = text("http", FAILBACK + ", ejection: off")
                .replace("pool: db }", "pool: db, retries: { count: 2, statuses: [ 503 ] } }");
        primary.service.script(BackendScript.http(_ -> "HTTP/1.1 503 X\r\nContent-Length: 0\r\n\r\n"));
        start(text);

        assertThat(ask().response().status()).isEqualTo(503);
        assertThat(backup.arrivals()).isZero();
    }

    @ParameterizedTest
    @CsvSource({"tcp, refused", "tcp, silent", "http, refused", "http, silent"})
    void aClientWhoseConnectFailsWaitsForTheFailover(String protocol, String failure) throws Exception {
        try (FullBacklog silent = new FullBacklog()) {
            String address = failure.equals("silent") ? silent.address() : "127.0.0.1:" + ReservedPort.next();
            start(text(protocol, FAILBACK + ", timeouts: { connect: 200ms, connect-budget: 1m }")
                    .replace(primary.service.address(), address));

            servedBy("backup");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"tcp", "http"})
    void aBurstOfRefusedConnectsLeavesTheTrafficOnThePrimary(String protocol) throws Exception {
        TestNode node = start(text(protocol, FAILBACK));
        primary.service.refuse();
        List<RawClient> waiting = new ArrayList<>();
        for (int i = 0; i < 8; i++) {
            waiting.add(ask());
        }
        Await.until("refusals", () -> node.meter("millrace.pool.connect.failovers") >= waiting.size());
        primary.service.comeBack();

        for (RawClient client : waiting) {
            assertThat(client.response().text()).isEqualTo("primary");
        }
        servedBy("primary");
        assertThat(backup.arrivals()).isZero();
    }

    @Test
    @Tag("ha")
    void withoutAHealthCheckTheTrafficReturnsOnlyToAPrimaryThatAccepts() throws Exception {
        try (TestNode node = TestNode.start("""
                listeners: [ { name: web, bind: 127.0.0.1:0, protocol: tcp, pool: db } ]
                pools:
                  - { name: db, failover: { overprovisioning: off, hold-down: 0s }, close-on: [ down, maintenance, failback ],
                      zones: [ { name: a, endpoints: [ %s ] }, { name: b, role: backup, endpoints: [ %s ] } ] }
                """.formatted(primary.service.address(), backup.service.address()))) {
            Endpoint first =
                    node.node().inForce().pools().getFirst().endpoints().getFirst();
            primary.service.refuse();
            try (RawClient client = node.connect()) {
                assertThat(client.exchange(Watched.GET).text()).isEqualTo("backup");
                // These trials outlast the backoff, and the second for which it awaits a trial.
                long trials = first.connects().sum() + 8;
                Await.until(
                        Duration.ofSeconds(30),
                        () -> "trials",
                        () -> first.connects().sum() >= trials);
                assertThat(client.exchange(Watched.GET).text()).isEqualTo("backup");

                primary.service.comeBack();

                assertThat(client.ending()).isEqualTo(Ending.RESET);
            }
        }
    }

    @Test
    void aConnectInProgressMovesWithTheTier() throws Exception {
        try (FullBacklog silent = new FullBacklog()) {
            TestNode node = start(text("tcp", FAILBACK + ", timeouts: { connect: 1m, connect-budget: 2m }")
                    .replace(primary.service.address(), silent.address()));
            RawClient client = ask();
            Await.until("a connect", () -> node.meter("millrace.endpoint.connects") == 1);

            primary.failChecks();

            assertThat(client.response().text()).isEqualTo("backup");
        }
    }

    @Test
    void aReloadClosesOnlyWhatItTakesOutOfTheServingTier() throws Exception {
        String text = text("tcp", FAILBACK);
        TestNode node = start(text);
        RawClient client = servedBy("primary");
        node.reload(text.replace("name: db,", "name: db, balance: first-available,"));
        assertThat(client.exchange(Watched.GET).text()).isEqualTo("primary");

        try (CheckedServer next = new CheckedServer("next")) {
            node.reload(text.replace(primary.endpoint("tcp"), next.endpoint("tcp")));

            servedBy("next");
            assertThat(client.ending()).isEqualTo(Ending.RESET);
        }
    }

    @Test
    void turningItOnClosesWhatAnEarlierFailbackLeftBehind() throws Exception {
        TestNode node = start(text("tcp", "close-on-down: true"));
        primary.failChecks();
        watched.awaitShares(0, 100);
        RawClient stray = servedBy("backup");
        primary.passChecks();
        watched.awaitShares(100, 0);
        RawClient kept = servedBy("primary");
        assertThat(stray.exchange(Watched.GET).text()).isEqualTo("backup");

        node.reload(text("tcp", FAILBACK));

        assertThat(stray.ending()).isEqualTo(Ending.RESET);
        assertThat(kept.exchange(Watched.GET).text()).isEqualTo("primary");
    }

    @Test
    void aDatagramWaitsUntilTheOldTierIsClosed() throws Exception {
        TestNode node = start(text("udp", FAILBACK));
        Pool pool = node.node().inForce().pools().getFirst();
        CompletableFuture<Void> closed = new CompletableFuture<>();
        pool.live().fence().succeed(new EndpointFence.Predecessor(Set.of("192.0.2.1:1"), () -> closed));
        try (UdpClient client = UdpClient.of(node.web())) {
            client.send("a");
            Await.until("a second pick", () -> pool.picksByTier()[0] > 1);
            assertThat(node.meter("millrace.udp.flows.open")).isZero();

            closed.complete(null);

            assertThat(client.receive()).isEqualTo("primary:a");
        }
    }

    @Test
    void aUdpFlowLeavesADrainedPrimary() throws Exception {
        String text = text("udp", FAILBACK);
        TestNode node = start(text);
        try (UdpClient client = UdpClient.of(node.web())) {
            assertThat(client.ask("a")).isEqualTo("primary:a");

            node.reload(withPrimary(text, "draining"));

            Await.until("no flow", () -> node.meter("millrace.udp.flows.open") == 0);
            assertThat(client.ask("b")).isEqualTo("backup:b");
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            hold-down: 1s                              | expected: failover: { overprovisioning: off }
            overprovisioning: off, panic-threshold: 50% | expected: panic-threshold: off
            """)
    void failbackIsRefusedWhereTwoTiersCanServe(String failover, String advice) {
        String text = text("tcp", FAILBACK).replaceAll("failover: \\{.*?}", "failover: { " + failover + " }");

        assertThatThrownBy(() -> TestNode.config(1, text)).hasMessageContainingAll("pools[0].close-on", advice);
    }
}
