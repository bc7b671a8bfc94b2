package io.millrace.proxy.behaviour.health;

import static io.millrace.healthcheck.Health.DOWN;
import static io.millrace.healthcheck.Health.UP;
import static io.millrace.proxy.behaviour.health.CheckedSite.FAST_CHECK;
import static io.millrace.proxy.behaviour.health.CheckedSite.responders;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.healthcheck.tier.LastResort;
import io.millrace.healthcheck.tier.Mode;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Ending;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.udp.NameServer;
import io.millrace.proxy.testing.udp.UdpClient;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Where traffic goes when most or all endpoints fail their health check, and the key {@code check-port}. */
@ExtendWith(CleanState.class)
@ExpectedLog({"ENDPOINT_DOWN", "ENDPOINT_EJECTED", "FAILOVER", "PANIC_ENTERED", "POOL_EMPTY"})
class LastResortIT {

    @AutoClose
    private final CheckedServer a = new CheckedServer("a");

    @AutoClose
    private final CheckedServer b = new CheckedServer("b");

    @AutoClose
    private final CheckedServer c = new CheckedServer("c");

    LastResortIT() throws IOException {}

    private Watched leaderAndReplicas(String protocol, String poolLine) throws Exception {
        b.failChecks();
        c.failChecks();
        Watched watched =
                Watched.start(CheckedSite.text(protocol, List.of(FAST_CHECK, poolLine), List.of(List.of(a, b, c))));
        watched.awaitHealth(UP, DOWN, DOWN);
        return watched;
    }

    @ParameterizedTest
    @CsvSource({
        "tcp, ''",
        "udp, ''",
        "http, ''",
        "tcp, 'balance: maglev'",
        "tcp, 'affinity: { table: { on: source } }'",
        "udp, 'affinity: { table: { on: source } }'"
    })
    void onlyTheLeaderServesBeforeAndAfterASwitchover(String protocol, String poolLine) throws Exception {
        try (Watched watched = leaderAndReplicas(protocol, poolLine)) {
            assertThat(responders(watched.node(), protocol)).containsExactly("a");
            a.failChecks();
            c.passChecks();
            watched.awaitHealth(DOWN, DOWN, UP);
            assertThat(responders(watched.node(), protocol)).containsExactly("c");
            assertThat(b.arrivals()).isZero();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "affinity: { table: { on: source } }"})
    void aLayer4PoolWithoutALeaderRefusesConnections(String poolLine) throws Exception {
        try (Watched watched =
                leaderAndReplicas("tcp", poolLine + "\n    timeouts: { connect: 300ms, connect-budget: 300ms }")) {
            assertThat(watched.node().exchange(Watched.GET).text()).isEqualTo("a");
            a.failChecks();
            watched.awaitHealth(DOWN, DOWN, DOWN);
            assertThat(RawClient.endingOf(watched.node().web())).isEqualTo(Ending.RESET);
            assertThat(List.of(a.arrivals(), b.arrivals(), c.arrivals())).containsExactly(1, 0, 0);
        }
    }

    @Test
    void aRefusedConnectIsNotRetriedOnAReplicaAndTheLeaderServesAgainAtOnce() throws Exception {
        try (Watched watched = leaderAndReplicas("tcp", "timeouts: { connect: 300ms, connect-budget: 300ms }")) {
            a.service.refuse();
            assertThat(RawClient.endingOf(watched.node().web())).isEqualTo(Ending.RESET);
            watched.await(Kind.PANIC_ENTERED);
            a.service.comeBack();
            assertThat(responders(watched.node(), "tcp")).containsExactly("a");
            assertThat(b.arrivals() + c.arrivals()).isZero();
        }
    }

    @Test
    void anExplicitPanicThresholdUsesAllEndpoints() throws Exception {
        try (Watched watched =
                leaderAndReplicas("tcp", "balance: round-robin\n    failover: { panic-threshold: 50% }")) {
            assertThat(responders(watched.node(), "tcp")).containsExactly("a", "b", "c");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anHttpPoolFailsOpenIntoTheTierThatServedLast(boolean primaryFailsFirst) throws Exception {
        try (Watched watched =
                Watched.start(CheckedSite.text("http", List.of(FAST_CHECK), List.of(List.of(a), List.of(b))))) {
            watched.awaitHealth(UP, UP);
            (primaryFailsFirst ? a : b).failChecks();
            watched.awaitHealth(primaryFailsFirst ? DOWN : UP, primaryFailsFirst ? UP : DOWN);
            assertThat(responders(watched.node(), "http")).containsExactly(primaryFailsFirst ? "b" : "a");
            (primaryFailsFirst ? b : a).failChecks();
            watched.awaitHealth(DOWN, DOWN);
            assertThat(watched.pool().selection().mode()).isEqualTo(Mode.PANIC);
            assertThat(responders(watched.node(), "http")).containsExactly(primaryFailsFirst ? "b" : "a");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"tcp", "udp", "tls-passthrough"})
    void aPoolThatALayer4ListenerSharesWithHttpDoesNotFailOpen(String protocol) {
        String text = Setup.listener("web", "http", List.of())
                + "  - { name: raw, bind: '127.0.0.1:0', protocol: %s, pool: app }\n".formatted(protocol)
                + Setup.pool(List.of(), Setup.zone("a", "primary", "127.0.0.1:1"));
        assertThat(TestNode.config(1, text).pools().get(0).tiers().lastResort()).isEqualTo(LastResort.PASSING);
    }

    @ParameterizedTest
    @ValueSource(strings = {"rebind", "fail"})
    void withoutOverprovisioningAStickyClientFollowsTheFailback(String onDown) throws Exception {
        List<String> lines = List.of(
                FAST_CHECK,
                "failover: { overprovisioning: off, hold-down: 0s }",
                "affinity: { table: { on: source }, on-down: " + onDown + " }");
        a.failChecks();
        try (Watched watched = Watched.start(CheckedSite.text("tcp", lines, List.of(List.of(a), List.of(b))))) {
            assertThat(responders(watched.node(), "tcp")).containsExactly("b");
            a.passChecks();
            watched.awaitShares(100, 0);
            assertThat(responders(watched.node(), "tcp")).containsExactly("a");
        }
    }

    @Test
    void withoutOverprovisioningAFlowFollowsTheFailback() throws Exception {
        List<String> lines = List.of(FAST_CHECK, "failover: { overprovisioning: off, hold-down: 0s }");
        a.failChecks();
        try (Watched watched = Watched.start(CheckedSite.text("udp", lines, List.of(List.of(a), List.of(b))));
                UdpClient client = UdpClient.of(watched.node().web())) {
            assertThat(client.ask("1")).isEqualTo("b:1");
            a.passChecks();
            watched.awaitShares(100, 0);
            assertThat(client.ask("2")).isEqualTo("a:2");
        }
    }

    @Test
    void checkPortAppliesToHostNamesAndFollowsAReload() throws Exception {
        b.failChecks();
        try (NameServer names = new NameServer()) {
            names.knows("db.example.com", "127.0.0.1");
            try (Watched watched = Watched.start(named(names, a.checkPort()))) {
                watched.awaitHealth(UP);
                watched.node().reload(named(names, b.checkPort()));
                watched.awaitHealth(DOWN);
                assertThat(a.arrivals()).isZero();
            }
        }
    }

    private String named(NameServer names, int checkPort) {
        return """
                dns: { servers: [ '%s' ] }
                listeners: [ { name: web, bind: '127.0.0.1:0', protocol: tcp, pool: app } ]
                pools:
                  - name: app
                    health-check: { type: http, port: 1, %s }
                    endpoints: [ { address: 'db.example.com:%d', check-port: %d } ]
                """.formatted(names.address(), Watched.AT_ONCE, a.service.port(), checkPort);
    }

    @Test
    void checkPortNeedsAHealthCheck() {
        assertThatThrownBy(() -> TestNode.config(1, CheckedSite.text("tcp", List.of(), List.of(List.of(a)))))
                .hasMessageContaining("check-port without health-check");
    }
}
