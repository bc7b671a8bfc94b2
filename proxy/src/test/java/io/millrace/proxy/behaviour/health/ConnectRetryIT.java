package io.millrace.proxy.behaviour.health;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Ending;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.Http2Backend;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.SwitchableCheck;
import io.millrace.proxy.testing.TestNode;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Requests and connections survive a restart of their only backend. */
@ExtendWith(CleanState.class)
@ExpectedLog("^[A-Z_]+ seq=")
@Tag("lab")
class ConnectRetryIT {
    private static final String POST = "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 4\r\n\r\nbody";
    private static final String WAITING = "millrace.pool.connects.waiting";
    private static final String LONG_WINDOW = "connect-retry: { window: 1m }";

    @AutoClose
    private RecordingBackend backend;

    @AutoClose
    private TestNode node;

    @BeforeEach
    void startBackend() throws IOException {
        backend = RecordingBackend.start(BackendScript.http(request -> Answers.ok("got " + request.text())));
    }

    private void startHttp(String... poolLines) throws Exception {
        node = TestNode.start(Setup.http(List.of("http2: { enabled: on }"), List.of(poolLines), backend.address()));
    }

    private void awaitWaiting(int count) {
        Await.until(count + " waiting", () -> node.meter(WAITING) == count);
    }

    @Test
    void aPostWaitsForTheRestartAndIsSentOnce() throws Exception {
        startHttp();
        backend.refuse();
        try (RawClient client = node.connect().send(POST)) {
            awaitWaiting(1);
            backend.comeBack();
            assertThat(client.response().text()).isEqualTo("got body");
        }
        assertThat(backend.connections()).hasSize(1);
        assertThat(node.meter(WAITING)).isZero();
    }

    @Test
    void http2OnBothSidesWaitsToo() throws Exception {
        try (Http2Backend real = Http2Backend.start(call -> call.ok("got " + new String(call.body(), US_ASCII)))) {
            startHttp("upstream-protocol: h2", LONG_WINDOW);
            backend.refuse();
            try (Http2Client client = Http2Client.connect(node.web())) {
                client.headers(1, false, Http2Client.request("POST", "/")).data(1, true, "body");
                awaitWaiting(1);
                backend.close();
                String relay = Setup.tcp(real.address()).replace("127.0.0.1:0", backend.address());
                try (TestNode restarted = TestNode.start(1, relay)) {
                    assertThat(client.answer(1).body()).isEqualTo("got body");
                    assertThat(restarted.address("db").getPort()).isEqualTo(backend.port());
                }
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"tls: { verify: false }", "upstream-protocol: h2"})
    @ExpectedLog({"no TLS with", "not verified"})
    void aHandshakeThatIsCutCountsAsARefusal(String upstream) throws Exception {
        backend.script(connection -> assertThat(connection.stream().read()).isNotNegative());
        startHttp(upstream, "connect-retry: { window: 500ms }");
        assertThat(node.exchange(POST).status()).isEqualTo(503);
        assertThat(backend.connections()).hasSizeGreaterThan(1);
    }

    @Test
    void aTcpConnectionWaitsWithItsFirstBytes() throws Exception {
        backend.script(BackendScript.echo());
        node = TestNode.start(Setup.tcp(backend.address()));
        backend.refuse();
        try (RawClient client = RawClient.connect(node.address("db")).send("early")) {
            awaitWaiting(1);
            backend.comeBack();
            assertThat(client.readExactly(5)).asString(US_ASCII).isEqualTo("early");
            assertThat(node.meter(WAITING)).isZero();
        }
    }

    /** The check's own interval is longer than the test, so only the waiting connection can cause the second probe. */
    @Test
    void aTcpConnectionWaitsUntilItsDownEndpointPassesAnEarlyProbe() throws Exception {
        try (SwitchableCheck check = new SwitchableCheck()) {
            check.passes(false);
            String probe = "health-check: { type: http, port: " + check.port()
                    + ", interval: 1m, longest-interval: 1m, fast-interval: 50ms }";
            node = TestNode.start(Setup.tcp(List.of(), List.of(probe, LONG_WINDOW), backend.address()));
            new Watched(node).awaitHealth(Health.DOWN);
            try (RawClient client = RawClient.connect(node.address("db")).send(POST)) {
                awaitWaiting(1);
                assertThat(backend.connections()).isEmpty();
                check.passes(true);
                assertThat(client.response().text()).isEqualTo("got body");
            }
        }
    }

    @Test
    void afterTheWindowArrivalsAreRefusedWithoutARetry() throws Exception {
        startHttp("connect-retry: { window: 500ms }");
        backend.refuse();
        assertThat(node.exchange(POST).status()).isEqualTo(503);
        double attempts = node.meter("millrace.pool.connect.failovers");
        assertThat(node.exchange(POST).status()).isEqualTo(503);
        assertThat(node.meter("millrace.pool.connect.failovers")).isEqualTo(attempts + 1);
        assertThat(node.meter(WAITING)).isZero();
    }

    @Test
    void aSecondRestartGetsAWindowOfItsOwn() throws Exception {
        startHttp("connect-retry: { window: 500ms }", "idle-connections: { max: 0 }");
        backend.refuse();
        assertThat(node.exchange(POST).status()).isEqualTo(503);
        backend.comeBack();
        assertThat(node.exchange(POST).status()).isEqualTo(200);
        backend.refuse();
        double attempts = node.meter("millrace.pool.connect.failovers");
        assertThat(node.exchange(POST).status()).isEqualTo(503);
        assertThat(node.meter("millrace.pool.connect.failovers")).isGreaterThan(attempts + 1);
    }

    @Test
    void theConnectBudgetEndsTheWait() throws Exception {
        List<String> pool = List.of(LONG_WINDOW, "timeouts: { connect: 400ms, connect-budget: 400ms }");
        node = TestNode.start(Setup.tcp(List.of(), pool, backend.address()));
        backend.refuse();
        assertThat(RawClient.endingOf(node.address("db"))).isEqualTo(Ending.RESET);
        awaitWaiting(0);
    }

    @Test
    void onlySoManyWaitAndAClientThatLeavesFreesItsPlace() throws Exception {
        startHttp("connect-retry: { window: 1m, max-waiting: 1 }", "timeouts: { connect-budget: 1m }");
        backend.refuse();
        try (Http2Client first = Http2Client.connect(node.web()).get(1, "/")) {
            awaitWaiting(1);
            assertThat(node.exchange(POST).status()).isEqualTo(503);
            first.frame(Http2Client.RST_STREAM, 1, Http2Client.CANCEL);
            awaitWaiting(0);
        }
    }

    @Test
    void aBackupTierIsTriedBeforeAnyWait() throws Exception {
        try (RecordingBackend backup = RecordingBackend.start(BackendScript.ok("backup"))) {
            String zones = Setup.zone("a", "primary", backend.address()) + Setup.zone("b", "backup", backup.address());
            node = TestNode.start(Setup.listener("web", "http", List.of()) + Setup.pool(List.of(), zones));
            backend.refuse();
            assertThat(node.exchange(POST).text()).isEqualTo("backup");
            assertThat(node.meter("millrace.pool.connect.failovers")).isEqualTo(1);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"http", "tcp"})
    void anEndpointInConnectBackoffIsTriedBeforeFailing(String protocol) throws Exception {
        try (RecordingBackend other =
                RecordingBackend.start(BackendScript.once(Answers.ok("other", "Connection: close\r\n")))) {
            List<String> pool = List.of("balance: first-available", "connect-retry: off");
            node = TestNode.start(Setup.listener("web", protocol, List.of())
                    + Setup.pool(pool, Setup.zone("a", "primary", backend.address(), other.address())));
            backend.refuse();
            assertThat(node.exchange(POST).text()).isEqualTo("other");
            new Watched(node).await(Kind.ENDPOINT_EJECTED);
            backend.comeBack();
            other.refuse();
            assertThat(node.exchange(POST).text()).isEqualTo("got body");
        }
    }

    @Test
    void aClientThatMustNotMoveWaitsForItsOwnEndpoint() throws Exception {
        backend.script(BackendScript.once(Answers.ok("own", "Connection: close\r\n")));
        startHttp("affinity: { table: { on: source }, on-down: fail }", LONG_WINDOW);
        assertThat(node.exchange(POST).text()).isEqualTo("own");
        backend.refuse();
        InetSocketAddress web = node.web();
        try (RawClient first = RawClient.connect(web).send(POST)) {
            awaitWaiting(1);
            try (RawClient second = RawClient.connect(web).send(POST)) {
                awaitWaiting(2);
                backend.comeBack();
                assertThat(first.response().text()).isEqualTo("own");
                assertThat(second.response().text()).isEqualTo("own");
            }
        }
    }
}
