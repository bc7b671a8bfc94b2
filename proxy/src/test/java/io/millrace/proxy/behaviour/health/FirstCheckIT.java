package io.millrace.proxy.behaviour.health;

import static io.millrace.healthcheck.Health.DOWN;
import static io.millrace.healthcheck.Health.UP;
import static io.millrace.proxy.behaviour.health.CheckedSite.responders;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.LoopTurns;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.udp.NameServer;
import io.millrace.proxy.testing.udp.UdpClient;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Traffic waits for first health check results, so the speed of a check does not decide where it goes. */
@ExtendWith(CleanState.class)
@ExpectedLog({"ENDPOINT_DOWN", "FAILOVER", "PANIC_ENTERED", "POOL_EMPTY"})
@Tag("lab")
class FirstCheckIT {

    /** With this interval, only a check that starts at once has a result during a test. */
    private static final String CHECK = "health-check: { type: http, interval: 1h, timeout: 20s }";

    @AutoClose
    private final CheckedServer a = new CheckedServer("a");

    @AutoClose
    private final CheckedServer b = new CheckedServer("b");

    FirstCheckIT() throws IOException {}

    private String primaryAndStandby(String protocol, String... poolLines) {
        return CheckedSite.text(protocol, List.of(poolLines), List.of(List.of(a), List.of(b)));
    }

    private static String oneTier(String protocol, List<CheckedServer> servers, String... poolLines) {
        return CheckedSite.text(protocol, List.of(poolLines), List.of(servers));
    }

    /** Sends one request, runs {@code meanwhile} when the node has seen it, and returns who responded. */
    private static String responderAfter(InetSocketAddress listener, String protocol, Step meanwhile) throws Exception {
        if (protocol.equals("udp")) {
            try (UdpClient client = UdpClient.of(listener)) {
                client.send("?");
                LoopTurns.letArrive();
                meanwhile.run();
                return client.receive().replace(":?", "");
            }
        }
        try (RawClient client = RawClient.connect(listener)) {
            client.sendSeen(Watched.GET);
            meanwhile.run();
            return client.response().text();
        }
    }

    private interface Step {
        void run() throws Exception;
    }

    private static void awaitSecondUp(Watched watched) {
        watched.awaitMember(1, member -> member.health() == UP);
    }

    @ParameterizedTest
    @ValueSource(strings = {"http", "tcp", "udp"})
    void trafficWaitsForThePrimaryThoughTheStandbyPassedFirst(String protocol) throws Exception {
        a.holdChecks();
        try (Watched watched = Watched.start(primaryAndStandby(protocol, CHECK))) {
            awaitSecondUp(watched);
            assertThat(responderAfter(watched.node().web(), protocol, a::releaseChecks))
                    .isEqualTo("a");
            assertThat(b.arrivals()).isZero();
            assertThat(watched.transitions()).allMatch(event -> event.kind() == Kind.ENDPOINT_UP);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"http", "tcp", "udp"})
    void theStandbyServesOnceThePrimarysFirstCheckTimesOut(String protocol) throws Exception {
        a.holdChecks();
        String check = "health-check: { type: http, interval: 1h, timeout: 1s, fall: 20 }";
        try (Watched watched = Watched.start(
                primaryAndStandby(protocol, check, "timeouts: { connect: 900ms, connect-budget: 900ms }"))) {
            assertThat(responderAfter(watched.node().web(), protocol, () -> {})).isEqualTo("b");
            assertThat(a.arrivals()).isZero();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"http", "tcp", "udp"})
    void anUncheckedReplicaGetsNothingAtStart(String protocol) throws Exception {
        a.holdChecks();
        b.holdChecks();
        b.failChecks();
        try (Watched watched = Watched.start(oneTier(protocol, List.of(b, a), CHECK))) {
            assertThat(responderAfter(watched.node().web(), protocol, a::releaseChecks))
                    .isEqualTo("a");
            assertThat(responders(watched.node(), protocol)).containsExactly("a");
            assertThat(b.arrivals()).isZero();
        }
    }

    @Test
    void anEndpointAddedByAReloadDelaysNobodyAndGetsNothingBeforeItsCheck() throws Exception {
        b.holdChecks();
        try (Watched watched = Watched.start(oneTier("tcp", List.of(a), CHECK, "balance: maglev"))) {
            watched.awaitHealth(UP);
            watched.node().reload(oneTier("tcp", List.of(a, b), CHECK, "balance: maglev"));
            assertThat(responders(watched.node(), "tcp")).containsExactly("a");
        }
    }

    @Test
    void aCheckAddedByAReloadMustPassFirst() throws Exception {
        a.holdChecks();
        b.failChecks();
        String checked = oneTier("tcp", List.of(a, b), CHECK);
        try (Watched watched = Watched.start(oneTier("tcp", List.of(a, b)).replaceAll(", check-port: \\d+", ""))) {
            watched.node().reload(checked);
            assertThat(responderAfter(watched.node().web(), "tcp", a::releaseChecks))
                    .isEqualTo("a");
            watched.awaitHealth(UP, DOWN);
            assertThat(b.arrivals()).isZero();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"http", "tcp", "udp"})
    void aWaitingClientSurvivesReloadsOfItsPool(String protocol) throws Exception {
        a.holdChecks();
        try (Watched watched = Watched.start(primaryAndStandby(protocol, CHECK))) {
            String responder = responderAfter(watched.node().web(), protocol, () -> {
                watched.node().reload(primaryAndStandby(protocol, CHECK, "balance: round-robin"));
                watched.node().reload(primaryAndStandby(protocol, CHECK, "balance: peak-ewma"));
                a.releaseChecks();
            });
            assertThat(responder).isEqualTo("a");
        }
    }

    @Test
    void firstAvailableWaitsForTheFirstEndpoint() throws Exception {
        a.holdChecks();
        try (Watched watched = Watched.start(oneTier("tcp", List.of(a, b), CHECK, "balance: first-available"))) {
            awaitSecondUp(watched);
            assertThat(responderAfter(watched.node().web(), "tcp", a::releaseChecks))
                    .isEqualTo("a");
        }
    }

    @Test
    void aStickyClientWaitsForTheCheckOfItsOwnEndpoint() throws Exception {
        String affinity = "affinity: { table: { on: source } }";
        String unchecked = oneTier("tcp", List.of(a), affinity).replaceAll(", check-port: \\d+", "");
        a.holdChecks();
        try (Watched watched = Watched.startAlone(unchecked)) {
            assertThat(responders(watched.node(), "tcp")).containsExactly("a");
            watched.node().reload(oneTier("tcp", List.of(a, b), CHECK, affinity));
            awaitSecondUp(watched);
            assertThat(responderAfter(watched.node().web(), "tcp", a::releaseChecks))
                    .isEqualTo("a");
        }
    }

    @Test
    void heldDatagramsAreLimited() throws Exception {
        a.holdChecks();
        try (Watched watched = Watched.startAlone(primaryAndStandby("udp", CHECK));
                UdpClient client = UdpClient.of(watched.node().web())) {
            for (int i = 0; i < 5; i++) {
                client.send(i + "x".repeat(60_000));
                LoopTurns.letArrive();
            }
            Await.until("the fifth is dropped", () -> watched.node().meter("millrace.pool.unavailable") == 1);
            a.releaseChecks();
            Await.until("four arrive", () -> a.arrivals() == 4);
            assertThat(b.arrivals()).isZero();
        }
    }

    @Test
    void aPoolAddedByAReloadWaitsForItsHostNameAndHoldsUpNoOtherPool() throws Exception {
        a.holdChecks();
        try (NameServer names = new NameServer()) {
            names.knows("db.example.com", "127.0.0.1");
            String before = """
                    dns: { servers: [ '%s' ] }
                    pools:
                      - { name: app, endpoints: [ '%s' ] }
                    """.formatted(names.address(), b.service.address());
            String added =
                    """
                      - name: db
                        %s
                        zones:
                          - { name: one, endpoints: [ %s ] }
                          - { name: two, role: backup, endpoints: [ %s ] }
                    """.formatted(CHECK, a.endpoint("tcp").replace("127.0.0.1", "db.example.com"), b.endpoint("tcp"));
            String web = "listeners:\n  - { name: web, bind: '127.0.0.1:0', protocol: http, pool: app }\n";
            String db = "  - { name: db, bind: '127.0.0.1:0', protocol: tcp, pool: db }\n";
            try (Watched watched = Watched.start(before + web)) {
                watched.node().reload(before + added + web + db);
                String responder = responderAfter(watched.node().address("db"), "tcp", () -> {
                    assertThat(responders(watched.node(), "http")).containsExactly("b");
                    a.releaseChecks();
                });
                assertThat(responder).isEqualTo("a");
            }
        }
    }
}
