package io.millrace.proxy.feature.gtm;

import static io.millrace.proxy.testing.udp.GtmSetup.EAST;
import static io.millrace.proxy.testing.udp.GtmSetup.WEST;
import static io.millrace.proxy.testing.udp.GtmSetup.WWW;
import static io.millrace.proxy.testing.udp.GtmSetup.client;
import static io.millrace.proxy.testing.udp.GtmSetup.twoRegions;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.contentOf;

import io.millrace.gtm.manager.TrafficManager;
import io.millrace.gtm.model.OverrideTarget;
import io.millrace.gtm.model.TrafficOverride;
import io.millrace.healthcheck.event.Transition;
import io.millrace.healthcheck.pool.AdminOverride;
import io.millrace.proxy.node.NodeReloadException;
import io.millrace.proxy.node.NodeStartException;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.SwitchableCheck;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.udp.DnsClient;
import io.millrace.proxy.testing.udp.GtmSetup;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** The traffic manager as a part of a node: start, reload, events, metrics and stop. */
@ExtendWith(CleanState.class)
@Tag("lab")
class GtmNodeIT {

    private static final String LISTENER = """
            listeners: [ { name: web, bind: "127.0.0.1:%d", protocol: tcp, pool: web } ]
            pools: [ { name: web, endpoints: [ 127.0.0.1:9 ] } ]
            """;

    private static final String CHANGED = twoRegions().replace(EAST, "192.0.2.2");

    @Test
    void runsAloneAndLogsQueries(@TempDir Path directory) throws Exception {
        Path log = directory.resolve("queries.log");
        try (TestNode node = TestNode.start(twoRegions() + "  query-log: " + log + "\n")) {
            assertThat(client(node.node()).resolve(WWW)).containsExactly(EAST);
            assertThat(client(node.node()).resolve(WWW, "203.0.113.0")).containsExactly(WEST);
            assertThat(client(node.node()).resolve("other.example")).isEmpty();
            Await.until("responses are counted", () -> node.meter("millrace.gtm.responses") == 3);
            assertThat(node.meter("millrace.gtm.responses", "rcode", "REFUSED")).isEqualTo(1);
            assertThat(node.meter("millrace.gtm.queries", "transport", "udp")).isEqualTo(3);
        }
        assertThat(contentOf(log.toFile())).hasLineCount(3).contains("203.0.113.0/24");
    }

    @Test
    void reloadsLoseNoQuery() throws Exception {
        AtomicBoolean done = new AtomicBoolean();
        AtomicInteger answered = new AtomicInteger();
        try (TestNode node = TestNode.start(twoRegions());
                Background background = new Background()) {
            DnsClient dns = client(node.node());
            Future<?> stream = background.start(() -> {
                while (!done.get()) {
                    assertThat(dns.resolve(WWW)).singleElement().isIn(EAST, "192.0.2.2");
                    answered.incrementAndGet();
                }
                return null;
            });
            for (int i = 0; i < 20; i++) {
                int goal = answered.get() + 5;
                node.reload(i % 2 == 0 ? CHANGED + LISTENER.formatted(0) : twoRegions());
                assertThat(dns.resolve(WWW)).containsExactly(i % 2 == 0 ? "192.0.2.2" : EAST);
                Await.until("more answers", () -> answered.get() >= goal || stream.isDone());
            }
            done.set(true);
            Background.result(stream);
            assertThat(node.meter("millrace.gtm.queries")).isEqualTo(answered.get() + 20);
        }
    }

    @Test
    void aFailedReloadChangesNothing() throws Exception {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        try (TestNode node = TestNode.start(twoRegions());
                DatagramSocket udp = new DatagramSocket(0, loopback);
                ServerSocket tcp = new ServerSocket(0, 1, loopback)) {
            DnsClient dns = client(node.node());
            for (String refused : List.of(
                    CHANGED.replace("127.0.0.1:0", "127.0.0.1:" + udp.getLocalPort()) + LISTENER.formatted(0),
                    CHANGED + "  geoip: /nonexistent/country.mmdb\n",
                    CHANGED + "  query-log: /nonexistent/queries.log\n",
                    CHANGED + LISTENER.formatted(tcp.getLocalPort()),
                    LISTENER.formatted(tcp.getLocalPort()))) {
                assertThatThrownBy(() -> node.reload(refused)).isInstanceOf(NodeReloadException.class);
                assertThat(dns.resolve(WWW)).containsExactly(EAST);
                assertThat(node.node().addresses("web")).isEmpty();
            }
            assertThatThrownBy(() -> TestNode.start(CHANGED.replace("127.0.0.1:0", "127.0.0.1:" + udp.getLocalPort())))
                    .isInstanceOf(NodeStartException.class)
                    .hasMessageContaining("in use");
        }
    }

    @Test
    void aReloadAddsAndRemovesTheSection() throws Exception {
        try (TestNode node = TestNode.start(LISTENER.formatted(0))) {
            for (int i = 0; i < 2; i++) {
                assertThat(node.meters()).doesNotContain("millrace.gtm");
                node.reload(twoRegions() + LISTENER.formatted(0));
                assertThat(client(node.node()).resolve(WWW)).containsExactly(EAST);
                assertThat(node.meter("millrace.gtm.queries")).isEqualTo(1);
                node.reload(LISTENER.formatted(0));
                assertThat(NodeGtm.active(node.node().context())).isNull();
            }
        }
    }

    @Test
    @ExpectedLog({"ENDPOINT_DOWN", "POOL_EMPTY", "FAILOVER", "PANIC_ENTERED", "more transitions"})
    void eventsAndMetricsStayBoundedWithManyServices() throws Exception {
        int services = GtmMetrics.MAX_LISTED + 200;
        try (SwitchableCheck check = new SwitchableCheck();
                TestNode node =
                        TestNode.start(GtmSetup.checkingEast(check.port(), "/") + GtmSetup.services(services))) {
            check.passes(false);
            int expected = 2 + GtmEvents.MAX_POLICY_EVENTS + 1;
            Await.until("the events", () -> node.node().health().transitions().size() == expected);

            List<Transition> events = node.node().health().transitions();
            assertThat(events.subList(0, 3))
                    .extracting(event -> event.kind() + " " + event.pool() + " " + event.subject())
                    .containsExactly(
                            "ENDPOINT_DOWN gtm:east 192.0.2.1",
                            "POOL_EMPTY gtm:east gtm:east",
                            "FAILOVER gtm:www.gtm.example policy anyone");
            assertThat(events.get(2).causes().toString()).contains("192.0.2.1 is down", "503");
            Transition summary = events.get(expected - 1);
            assertThat(summary.causes().get(0).words()).startsWith("1101 more policies");
            assertThat(GtmEvents.isOpen(
                            summary, NodeGtm.active(node.node().context()).manager()))
                    .isTrue();

            assertThat(node.meter("millrace.gtm.policies", "state", "failover")).isEqualTo(services + 1);
            assertThat(node.meter("millrace.gtm.policy.on.backup", "service", WWW))
                    .isEqualTo(1);
            assertThat(node.meter("millrace.gtm.address.down", "address", EAST)).isEqualTo(1);
            assertThat(node.meter("millrace.gtm.pool.available")).isEqualTo(1);
            assertThat(node.node()
                            .meters()
                            .find("millrace.gtm.policy.on.backup")
                            .gauges())
                    .hasSize(GtmMetrics.MAX_LISTED);

            TrafficManager manager = NodeGtm.active(node.node().context()).manager();
            manager.setOverrides(List.of(new TrafficOverride(
                    new OverrideTarget.Addresses("west", null),
                    TrafficOverride.Setting.OFFLINE,
                    new AdminOverride.Origin("alice", "::1", "", Instant.EPOCH),
                    null)));
            assertThat(manager.status().table().pool("west").available()).isFalse();
            assertThat(GtmEvents.isOpen(events.get(2), manager))
                    .as("the loss of the backup does not resolve the failover's alert")
                    .isTrue();
        }
    }
}
