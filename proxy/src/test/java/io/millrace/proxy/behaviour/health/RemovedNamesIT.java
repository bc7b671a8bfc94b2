package io.millrace.proxy.behaviour.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.name.KnownName;
import io.millrace.proxy.node.Node;
import io.millrace.proxy.node.UpgradedNode;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Ending;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.udp.NameServer;
import io.millrace.proxy.testing.udp.UdpBackend;
import io.millrace.proxy.testing.udp.UdpClient;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An address is forgotten once its name does not exist and it has failed, because another service may get it. */
@ExtendWith(CleanState.class)
@ExpectedLog({"NAME_LOST", "ENDPOINT_DOWN", "ENDPOINT_EJECTED", "FAILOVER", "PANIC_ENTERED", "POOL_EMPTY"})
@Tag("discovery")
class RemovedNamesIT {
    private static final String NAME = "app.example.com";
    private static final String CHECK = "health-check: { type: tcp, " + Watched.AT_ONCE + " },";

    @AutoClose
    private final NameServer names = new NameServer();

    @AutoClose
    private final RecordingBackend one = RecordingBackend.startForTwin(BackendScript.ok("one"));

    @AutoClose
    private final RecordingBackend two = one.twin("127.0.0.2", BackendScript.ok("two"));

    RemovedNamesIT() throws IOException {
        names.knows(NAME, "127.0.0.1");
    }

    private String site(String protocol, String poolKeys) {
        return """
                dns: { servers: [ '%s' ], search: [], max-ttl: 1s, negative-ttl: 100ms }
                listeners: [ { name: web, bind: '127.0.0.1:0', protocol: %s, pool: app } ]
                pools:
                  - { name: app, timeouts: { connect: 300ms, connect-budget: 300ms }, %s }
                """.formatted(names.address(), protocol, poolKeys);
    }

    private static String endpoint(int port) {
        return " endpoints: [ '" + NAME + ":" + port + "' ]";
    }

    private static KnownName known(Node node) {
        return node.hostNames().known().get(NAME);
    }

    private static void awaitLost(Node node) {
        Await.until("the name is lost", () -> known(node).lost());
    }

    private static void awaitEndpoints(Node node, int count) {
        Await.until(
                count + " endpoints",
                () -> node.health().pools().get(0).members().size() == count);
    }

    private static void assertRefused(TestNode node, String protocol) throws IOException {
        if (protocol.equals("http")) {
            assertThat(node.exchange(Watched.GET).status()).isIn(502, 503);
        } else {
            assertThat(RawClient.endingOf(node.web())).isEqualTo(Ending.RESET);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "http, false, true, false",
        "http, false, false, true",
        "http, true, true, true",
        "http, true, false, false",
        "tcp, false, true, false",
        "tcp, true, false, false"
    })
    void theNextOwnerOfTheAddressGetsNothingUntilTheNameReturns(
            String protocol, boolean checked, boolean nameGoesFirst, boolean emptyAnswer) throws Exception {
        String text = site(protocol, (checked ? CHECK : "") + endpoint(one.port()));
        Runnable removeName = emptyAnswer ? () -> names.knows(NAME) : () -> names.forgets(NAME);
        try (TestNode node = TestNode.start(text)) {
            if (nameGoesFirst) {
                removeName.run();
                awaitLost(node.node());
            }
            assertThat(node.exchange(Watched.GET).text()).isEqualTo("one");
            one.refuse();
            for (var connection : one.connections()) {
                connection.close();
            }
            if (!checked) {
                assertRefused(node, protocol);
            }
            removeName.run();
            awaitEndpoints(node.node(), 0);

            one.comeBack();
            assertRefused(node, protocol);
            node.reload(text);
            assertRefused(node, protocol);

            names.knows(NAME, "127.0.0.1");
            awaitEndpoints(node.node(), 1);
            new Watched(node)
                    .requestsUntil(
                            "it serves",
                            watched -> watched.member(0).plan().traffic().ok() > 0);
        }
    }

    @Test
    void aClosedUdpPortIsAFailure() throws Exception {
        UdpBackend backend = UdpBackend.start("one");
        try (backend;
                TestNode node = TestNode.start(site("udp", endpoint(backend.port())));
                UdpClient client = UdpClient.of(node.web())) {
            assertThat(client.ask("1")).isEqualTo("one:1");
            names.forgets(NAME);
            backend.close();

            // The socket can still take a datagram until its blocked reader has woken up.
            Await.until("the address is forgotten", () -> {
                assertThatCode(() -> client.send("2")).doesNotThrowAnyException();
                return node.node().health().pools().get(0).members().isEmpty();
            });
        }
    }

    @Test
    void anAddressThatWorksStays() throws Exception {
        names.knows(NAME, "127.0.0.1", "127.0.0.2");
        try (Watched watched = Watched.start(site("http", CHECK + endpoint(one.port())))) {
            one.refuse();
            names.forgets(NAME);

            awaitEndpoints(watched.node().node(), 1);
            assertThat(watched.answers(4)).containsOnlyKeys("two");
        }
    }

    @Test
    void anAddressStaysWhileItWorksOnAnotherPort() throws Exception {
        names.knows(NAME, "127.0.0.1", "127.0.0.2");
        try (RecordingBackend other = RecordingBackend.start(BackendScript.ok("other"))) {
            String second = "  - { name: second, " + CHECK + endpoint(other.port()) + " }\n";
            try (Watched watched = Watched.start(site("http", CHECK + endpoint(one.port())) + second)) {
                one.refuse();
                two.refuse();
                watched.awaitHealth(Health.DOWN, Health.DOWN);
                names.forgets(NAME);

                awaitEndpoints(watched.node().node(), 1);
                assertThat(known(watched.node().node()).addresses())
                        .isEqualTo(List.of(InetAddress.getByAddress(new byte[] {127, 0, 0, 1})));
            }
        }
    }

    @Test
    void aFailedAddressStaysAfterServfail() throws Exception {
        try (Watched watched = Watched.start(site("http", CHECK + endpoint(one.port())))) {
            Node node = watched.node().node();
            names.fails();
            one.refuse();
            watched.awaitHealth(Health.DOWN);
            long lookups = node.hostNames().counters().lookups().sum();
            Await.until(
                    "three more lookups",
                    () -> node.hostNames().counters().lookups().sum() >= lookups + 3);

            one.comeBack();
            watched.awaitHealth(Health.UP);
            assertThat(watched.answers(1)).containsOnlyKeys("one");
        }
    }

    @Test
    void aPrimaryThatWasForgottenStillWaitsForAManualFailback() throws Exception {
        String zones =
                "failover: { failback: manual }, zones: [ { name: a, %s }, { name: b, role: backup, endpoints: [ '127.0.0.2:%d' ] } ]"
                        .formatted(endpoint(one.port()), two.port());
        try (Watched watched = Watched.start(site("http", CHECK + zones))) {
            watched.awaitHealth(Health.UP, Health.UP);
            one.refuse();
            names.forgets(NAME);
            awaitEndpoints(watched.node().node(), 1);

            one.comeBack();
            names.knows(NAME, "127.0.0.1");
            awaitEndpoints(watched.node().node(), 2);
            watched.awaitHealth(Health.UP, Health.UP);
            assertThat(watched.shares()).containsExactly(0, 100);
        }
    }

    @Test
    void anUpgradeDoesNotBringTheAddressBack(@TempDir Path directory) throws Exception {
        String text = "node: { name: test, workers: 1 }\n" + site("http", CHECK + endpoint(one.port()));
        try (UpgradedNode node = new UpgradedNode(directory, text)) {
            one.refuse();
            names.forgets(NAME);
            awaitEndpoints(node.node(), 0);
            one.comeBack();

            node.upgrade();

            assertThat(node.get()).isNotEqualTo("one");
            assertThat(known(node.node()).addresses()).isEmpty();
        }
    }
}
