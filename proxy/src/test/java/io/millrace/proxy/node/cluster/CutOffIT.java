package io.millrace.proxy.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Ending;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.FullBacklog;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.udp.UdpBackend;
import io.millrace.proxy.testing.udp.UdpClient;
import io.millrace.sessionsync.engine.Detection;
import io.millrace.sessionsync.gossip.PeerLink;
import io.millrace.sessionsync.gossip.PeerLink.Kind;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What a node concludes from the requests that it held when it lost all its peers. */
@ExtendWith(CleanState.class)
@Tag("lab")
class CutOffIT {
    private static final String CONFIG = """
            listeners: [ { name: web, bind: "127.0.0.1:0", protocol: %s, pool: app } ]
            pools: [ { name: app, %s timeouts: { connect: 10ms }, endpoints: [ "%s" ] } ]
            """;
    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

    private static List<PeerLink> peers(Kind one, Kind other) {
        return List.of(new PeerLink("one", one, List.of()), new PeerLink("other", other, List.of()));
    }

    private static String udpConfig(String on, UdpBackend to, UdpBackend not) {
        return """
                listeners: [ { name: web, bind: "127.0.0.1:0", protocol: udp, pool: app } ]
                pools:
                  - name: app
                    affinity: { table: { on: %s } }
                    endpoints: [ "%s", { address: "%s", state: maintenance } ]
                """.formatted(on, to.endpoint(), not.endpoint());
    }

    /** Returns when the worker has run all deadlines that are due within {@code delayNanos}. */
    private static void awaitDeadline(Worker worker, long delayNanos) {
        AtomicBoolean passed = new AtomicBoolean();
        Deadline marker = new Deadline() {
            @Override
            protected void onDeadline() {
                passed.set(true);
            }
        };
        worker.execute(() -> worker.setDeadline(marker, delayNanos));
        Await.until("the deadline has passed", passed::get);
    }

    private static void assertFails(TestNode node, String protocol) throws IOException {
        if (protocol.equals("http")) {
            assertThat(node.exchange(GET).status()).isEqualTo(503);
        } else {
            assertThat(RawClient.endingOf(node.web())).isEqualTo(Ending.RESET);
        }
    }

    @Test
    void onlyTheLossOfTheLastPeerCountsAndOnlyForRequestsThatArrivedBeforeItsSilence() throws Exception {
        try (TestNode node = TestNode.start(1, CONFIG.formatted("http", "", "127.0.0.1:1"))) {
            Worker worker = node.node().context().workers().all().get(0);
            CutOffWatch watch = new CutOffWatch(List.of(worker), Detection.LAN);
            long startNanos = worker.nowNanos();

            watch.update(List.of(), startNanos + 5 * SECOND);
            watch.update(peers(Kind.DIRECT, Kind.DIRECT), startNanos + 6 * SECOND);
            watch.update(peers(Kind.UNREACHABLE, Kind.RELAYED), startNanos + 7 * SECOND);
            assertThat(worker.cutOffSince(startNanos)).isFalse();

            watch.update(peers(Kind.UNREACHABLE, Kind.UNREACHABLE), startNanos + 10 * SECOND);
            watch.update(List.of(), startNanos + 20 * SECOND);
            assertThat(worker.cutOffSince(startNanos + 9 * SECOND)).isTrue();
            assertThat(worker.cutOffSince(startNanos + 9 * SECOND + SECOND / 2)).isFalse();
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {"http | ''", "http | upstream-protocol: h2,", "tcp | ''"})
    @ExpectedLog({"ENDPOINT_EJECTED", "PANIC_ENTERED"})
    void aConnectTimeoutCountsAgainstTheEndpointOnlyForClientsThatArrivedAfterTheCut(String protocol, String keys)
            throws Exception {
        try (FullBacklog silent = new FullBacklog();
                TestNode node = TestNode.start(1, CONFIG.formatted(protocol, keys, silent.address()))) {
            Worker worker = node.node().context().workers().all().get(0);
            Endpoint endpoint = node.node().inForce().pools().get(0).endpoints().get(0);
            long startNanos = worker.nowNanos();

            worker.markCutOff(startNanos + 3600 * SECOND);
            assertFails(node, protocol);
            assertThat(endpoint.passOver().passedOver(startNanos)).isFalse();

            worker.markCutOff(startNanos);
            assertFails(node, protocol);
            assertThat(endpoint.passOver().passedOver(startNanos)).isTrue();
        }
    }

    @Test
    void theWorkersKnowADelayThatOutlastsTheDetectionOfALostPeer() throws Exception {
        try (TestNode node = TestNode.start(1, CONFIG.formatted("http", "", "127.0.0.1:1"))) {
            Worker worker = node.node().context().workers().all().get(0);
            assertThat(worker.cutOffDelayNanos()).isZero();
            new CutOffWatch(List.of(worker), Detection.LAN);
            assertThat(worker.cutOffDelayNanos()).isEqualTo(3 * SECOND);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"source", "flow"})
    void untilACutWouldBeDetectedOnlyAResponseMovesAUdpSession(String on) throws Exception {
        try (UdpBackend own = UdpBackend.start("own");
                UdpBackend other = UdpBackend.start("other");
                TestNode node = TestNode.start(1, udpConfig(on, own, other));
                UdpClient client = UdpClient.of(node.web())) {
            assertThat(client.ask("a")).isEqualTo("own:a");
            Worker worker = node.node().context().workers().all().get(0);
            worker.cutOffDelayNanos(TimeUnit.HOURS.toNanos(1));
            other.answers(0);
            node.reload(udpConfig(on, other, own));
            client.send("b");
            client.send("b");
            Await.until("the datagrams have arrived", () -> other.received() == 2);
            awaitDeadline(worker, TimeUnit.MILLISECONDS.toNanos(600));
            assertThat(node.meter("millrace.pool.affinity.given")).isEqualTo(1);

            other.answers(1);
            assertThat(client.ask("b")).isEqualTo("other:b");
            assertThat(node.meter("millrace.pool.affinity.given")).isEqualTo(2);
        }
    }

    /** With the PROXY protocol, a WebSocket waits for the settings of a connection that is not shared. */
    @ParameterizedTest
    @ValueSource(strings = {"", "proxy-protocol: v2,"})
    @ExpectedLog({"ENDPOINT_EJECTED", "PANIC_ENTERED"})
    void aTimeoutOfTheHttp2SettingsCountsOnlyForRequestsThatArrivedAfterTheCut(String keys) throws Exception {
        String upgrade = "GET / HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
                + "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n";
        try (RecordingBackend silent = RecordingBackend.start(BackendScript.silent());
                TestNode node = TestNode.start(
                        1, CONFIG.formatted("http", "upstream-protocol: h2, " + keys, silent.address()))) {
            Worker worker = node.node().context().workers().all().get(0);
            Endpoint endpoint = node.node().inForce().pools().get(0).endpoints().get(0);
            long startNanos = worker.nowNanos();

            worker.markCutOff(startNanos + 3600 * SECOND);
            assertThat(node.exchange(upgrade).status()).isEqualTo(503);
            assertThat(endpoint.passOver().passedOver(startNanos)).isFalse();

            worker.markCutOff(startNanos);
            assertThat(node.exchange(upgrade).status()).isEqualTo(503);
            assertThat(endpoint.passOver().passedOver(startNanos)).isTrue();
        }
    }

    @Test
    @ExpectedLog({"ENDPOINT_EJECTED", "PANIC_ENTERED"})
    void aRequestThatIsRetriedAfterTheCutStillCountsAsOneThatArrivedBeforeIt() throws Exception {
        String config = """
                listeners: [ { name: web, bind: "127.0.0.1:0", protocol: http, pool: app } ]
                pools:
                  - name: app
                    affinity: { table: { on: source } }
                    connect-retry: off
                    timeouts: { connect: %s }
                    endpoints: [ "%s", { address: "%s", state: %s } ]
                """;
        try (FullBacklog silent = new FullBacklog();
                RecordingBackend own = RecordingBackend.start(BackendScript.silent());
                TestNode node =
                        TestNode.start(1, config.formatted("5s", own.address(), silent.address(), "draining"))) {
            Worker worker = node.node().context().workers().all().get(0);
            long startNanos = worker.nowNanos();
            own.script(connection -> {
                connection.requestOrNull();
                connection.send(Answers.ok("own"));
                connection.requestOrNull();
                worker.markCutOff(worker.nowNanos());
            });
            assertThat(node.exchange(GET).text()).isEqualTo("own");
            own.refuse();
            node.reload(config.formatted("10ms", own.address(), silent.address(), "ready"));

            assertFails(node, "http");

            Endpoint other = node.node().inForce().pools().get(0).endpoints().get(1);
            assertThat(other.connectFailures().sum()).isPositive();
            assertThat(other.passOver().passedOver(startNanos)).isFalse();
        }
    }
}
