package io.millrace.proxy.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.Ejection;
import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.pool.AdminOverride;
import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.healthcheck.pool.MemberStatus;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.control.decision.NodeCondition;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.node.admin.Reporter;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.NotOn;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.SwitchableCheck;
import io.millrace.proxy.testing.WireResponse;
import io.millrace.proxy.testing.udp.NameServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** What a successor knows of health, sessions, overrides and the cluster when it begins to serve. */
@ExtendWith(CleanState.class)
@ExpectedLog({"ENDPOINT_", "FAILOVER", "NAME_LOST"})
@NotOn(
        value = {Transport.NIO, Transport.IO_URING},
        because = "only epoll hands over its sockets")
final class StateUpgradeIT {

    private static final String WEB = "listeners: [ { name: web, bind: 127.0.0.1:0, protocol: http, pool: p } ]\n";

    @TempDir
    private Path directory;

    private final List<Node> nodes = new ArrayList<>();
    private final List<AutoCloseable> others = new ArrayList<>();

    @AfterEach
    void close() throws Exception {
        nodes.forEach(node -> node.stop(Duration.ZERO));
        for (AutoCloseable each : others) {
            each.close();
        }
    }

    private <T extends AutoCloseable> T closing(T resource) {
        others.add(resource);
        return resource;
    }

    private String backend(String body) throws IOException {
        return closing(RecordingBackend.start(BackendScript.ok(body))).address();
    }

    private Config config(String text) throws IOException {
        ConfigReader.Result result = ConfigReader.readFile(Files.writeString(directory.resolve("lb.yaml"), text));
        assertThat(result).isInstanceOf(ConfigReader.Valid.class);
        return ((ConfigReader.Valid) result).config();
    }

    private Node start(String text) throws Exception {
        nodes.add(Node.start(config(text)));
        return nodes.get(nodes.size() - 1);
    }

    private InProcessUpgrade begin(Node old, String text) throws Exception {
        InProcessUpgrade upgrade = closing(new InProcessUpgrade(old, config(text)));
        nodes.add(upgrade.successor());
        return upgrade;
    }

    private Node upgrade(Node old, String text) throws Exception {
        InProcessUpgrade upgrade = begin(old, text);
        upgrade.pause();
        upgrade.release();
        old.stop(Duration.ZERO);
        return upgrade.successor();
    }

    private static WireResponse get(Node node, String header) throws IOException {
        try (RawClient client = RawClient.connect(node.addresses("web").get(0))) {
            return client.exchange("GET / HTTP/1.1\r\nHost: a\r\n" + header + "\r\n\r\n");
        }
    }

    private static MemberStatus member(Node node, int index) {
        return node.health().pools().get(0).members().get(index);
    }

    private static List<String> endpointsOf(Node node, int firstClient, int lastClient) throws IOException {
        List<String> bodies = new ArrayList<>();
        for (int client = firstClient; client <= lastClient; client++) {
            bodies.add(get(node, "X-Client: " + client).text());
        }
        return bodies;
    }

    @Test
    @Tag("upgrade")
    void aPrimaryZoneStaysDownAndThenInItsHoldDown() throws Exception {
        SwitchableCheck check = closing(new SwitchableCheck());
        String text = WEB + """
                pools:
                  - name: p
                    health-check: { type: http, path: /, interval: 50ms, fast-interval: 50ms, timeout: 30s, fall: 1, rise: RISE }
                    failover: { hold-down: 1h }
                    zones:
                      - { name: a, endpoints: [ { address: "%s", check-port: %d } ] }
                      - { name: b, role: backup, endpoints: [ "%s" ] }
                """.formatted(backend("primary"), check.port(), backend("backup"));
        Node first = start(text.replace("RISE", "100"));
        assertThat(get(first, "A: b").text()).isEqualTo("primary");
        check.passes(false);
        Await.until(
                "down",
                () -> member(first, 0).health() == Health.DOWN
                        && member(first, 1).share() == 1);

        InProcessUpgrade upgrade = begin(first, text.replace("RISE", "1"));
        assertThat(member(upgrade.successor(), 1).health()).isEqualTo(Health.UP);
        upgrade.pause();
        upgrade.release();
        Node second = upgrade.successor();
        check.passes(true);
        Await.until("up", () -> second.health().pools().get(0).mayFailBack());
        long leftNanos = second.health().failbacks().get("p").get(0).remainingNanos();

        Node third = upgrade(second, text.replace("RISE", "1"));

        assertThat(get(third, "A: b").text()).isEqualTo("backup");
        assertThat(third.health().failbacks().get("p").get(0).remainingNanos()).isBetween(1L, leftNanos);
        assertThat(third.health().failBack("p", new Origin("ann", "", "", Instant.EPOCH)))
                .isTrue();
    }

    @Test
    void anEjectedEndpointStaysOut() throws Exception {
        String broken = closing(RecordingBackend.start(
                        BackendScript.http(request -> "HTTP/1.1 503 Unavailable\r\nContent-Length: 0\r\n\r\n")))
                .address();
        String text = WEB + """
                pools: [ { name: p, endpoints: [ "%s", "%s" ], ejection: { base-time: 5m, consecutive-app-failures: 5 } } ]
                """.formatted(broken, backend("fine"));
        Node old = start(text);
        for (int i = 0; i < 1_000 && member(old, 0).ejection() == Ejection.NONE; i++) {
            get(old, "X-Client: 1");
        }
        Await.until("ejected", () -> member(old, 0).ejection() == Ejection.ENDPOINT);

        Node successor = upgrade(old, text);

        assertThat(endpointsOf(successor, 1, 6)).containsOnly("fine");
        assertThat(member(successor, 0).ejectedBecause()).contains("in a row");
    }

    @Test
    void aHostNameKeepsItsAddressWhileDnsHasNone() throws Exception {
        NameServer names = closing(new NameServer());
        names.knows("app.test", "127.0.0.1");
        String text = WEB + """
                dns: { servers: [ "%s" ], search: [] }
                pools: [ { name: p, endpoints: [ "%s" ] } ]
                """.formatted(names.address(), backend("app").replace("127.0.0.1", "app.test"));
        Node old = start(text);
        names.forgets("app.test");

        assertThat(get(upgrade(old, text), "A: b").text()).isEqualTo("app");
    }

    @Test
    void aCookieWithoutASecretFileStaysValid() throws Exception {
        String text = WEB + """
                pools: [ { name: p, affinity: { cookie: LB }, endpoints: [ "%s", "%s" ] } ]
                """.formatted(backend("a"), backend("b"));
        Node old = start(text);
        WireResponse first = get(old, "A: b");
        String cookie = "Cookie: " + first.fields().one("set-cookie").split(";", -1)[0];

        WireResponse again = get(upgrade(old, text), cookie);

        assertThat(again.text()).isEqualTo(first.text());
        assertThat(again.fields().has("set-cookie")).isFalse();
    }

    private String stickyPool() throws IOException {
        return WEB + """
                pools: [ { name: p, affinity: { table: { on: { header: X-Client } } }, endpoints: [ "%s", "%s", "%s" ] } ]
                """.formatted(backend("a"), backend("b"), backend("c"));
    }

    /** Asks in reverse order, so that the balancer alone cannot give the same endpoints. */
    private static void assertSticky(Node node, List<String> expected) throws IOException {
        for (int client = expected.size(); client >= 1; client--) {
            assertThat(endpointsOf(node, client, client))
                    .as("client %d", client)
                    .containsExactly(expected.get(client - 1));
        }
    }

    @Test
    void sessionsFromBeforeAndDuringTheSuccessorsStartStayAlsoAfterAFailedAttempt() throws Exception {
        String text = "node: { workers: 1 }\n" + stickyPool();
        Node old = start(text);
        List<String> endpoints = endpointsOf(old, 1, 10);
        begin(old, text).fail();

        InProcessUpgrade upgrade = begin(old, text);
        endpoints.addAll(endpointsOf(old, 11, 20));
        upgrade.pause();
        upgrade.release();

        assertSticky(upgrade.successor(), endpoints);
    }

    @Test
    void overridesPassOnAndOnlyOneProcessHasTheStateDirectory() throws Exception {
        String text = "node: { state-dir: state }\n" + WEB
                + """
                pools: [ { name: p, zones: [ { name: a, endpoints: [ "%s" ] }, { name: b, endpoints: [ "%s" ] },
                                             { name: c, endpoints: [ "%s" ] }, { name: d, endpoints: [ "%s" ] } ] } ]
                """.formatted(backend("a"), backend("b"), backend("c"), backend("d"));
        Node old = start(text);
        drain(old, "a");
        InProcessUpgrade upgrade = begin(old, text);
        drain(old, "b");
        upgrade.pause();
        upgrade.release();
        drain(upgrade.successor(), "c");
        old.stop(Duration.ZERO);

        assertThat(endpointsOf(upgrade.successor(), 1, 4)).containsOnly("d");
        assertThatThrownBy(() -> start(text)).hasMessageContaining("in use by another node");
        upgrade.successor().stop(Duration.ZERO);
        assertThat(endpointsOf(start(text), 1, 4)).containsOnly("d");
    }

    @Test
    void overridesFollowAPoolThatAnUpgradeOrARestartRenames() throws Exception {
        String text = "node: { state-dir: state }\n" + WEB + """
                pools: [ { name: p, zones: [ { name: a, endpoints: [ "%s" ] }, { name: b, endpoints: [ "%s" ] },
                                             { name: c, endpoints: [ "%s" ] } ] } ]
                """.formatted(backend("a"), backend("b"), backend("c"));
        Node old = start(text);
        drain(old, "a");
        InProcessUpgrade upgrade = begin(old, text.replaceAll("(name|pool): p\\b", "$1: q"));
        drain(old, "b");
        upgrade.pause();
        upgrade.release();
        old.stop(Duration.ZERO);

        assertThat(endpointsOf(upgrade.successor(), 1, 4)).containsOnly("c");
        upgrade.successor().stop(Duration.ZERO);
        Node restarted = start(text.replaceAll("(name|pool): p\\b", "$1: r"));
        assertThat(restarted.inForce().pools().getFirst().name()).isEqualTo("r");
        assertThat(endpointsOf(restarted, 1, 4)).containsOnly("c");
    }

    private static void drain(Node node, String zone) throws Exception {
        AdminOverride drain = new AdminOverride(
                AdminOverride.Scope.ofZone("p", zone),
                AdminState.DRAINING,
                null,
                new Origin("ann", "here", "", Instant.now()),
                null);
        node.decisions().overrides().set(List.of(drain), null).join();
    }

    @Test
    @Tag("lab")
    void aPeerSeesNoGapAndGetsTheSuccessorsSessions() throws Exception {
        int[] ports = {ReservedPort.next(), ReservedPort.next()};
        String text =
                "node: { name: %s, workers: 1 }\n" + stickyPool() + "cluster: { bind: 127.0.0.1:%d, peers: [ 127.0.0.1:"
                        + ports[0] + ", 127.0.0.1:" + ports[1] + " ], detection: wide }\n";
        Node old = start(text.formatted("one", ports[0]));
        Node peer = start(text.formatted("two", ports[1]));
        Duration bound = Duration.ofSeconds(60);
        Await.until(bound, () -> "both are ready", () -> seesReady(peer, "one") && seesReady(old, "two"));
        List<String> endpoints = endpointsOf(old, 1, 10);
        List<String> gaps = new CopyOnWriteArrayList<>();
        peer.clusterOrNull().watchLinks(links -> {
            if (links.size() != 1 || !links.get(0).reachable()) {
                gaps.add(links.toString());
            }
        });
        peer.decisions().peers().listen(() -> {
            if (!seesReady(peer, "one")) {
                gaps.add(peer.decisions().peers().current().toString());
            }
        });

        InProcessUpgrade upgrade = begin(old, text.formatted("one", ports[0]));
        Node successor = upgrade.successor();
        Await.until(
                bound,
                () -> "announced",
                () -> peer.decisions()
                                .store()
                                .shared()
                                .reports()
                                .current(0)
                                .get("one")
                                .remaining()
                        > 512);
        Await.until("inherited reports", () -> seesReady(successor, "two"));
        assertThat(new Reporter(successor, null).ready().ready()).isTrue();
        upgrade.pause();
        upgrade.release();
        endpoints.addAll(endpointsOf(successor, 11, 20));

        Await.until(
                bound,
                () -> "replicated",
                () -> peer.clusterOrNull().thread().replica().sessions() == 20);
        assertSticky(successor, endpoints);
        assertSticky(peer, endpoints);
        assertThat(gaps).isEmpty();
    }

    private static boolean seesReady(Node node, String peer) {
        NodeCondition condition = node.decisions().peers().current().get(peer);
        return condition != null && condition.ready();
    }
}
