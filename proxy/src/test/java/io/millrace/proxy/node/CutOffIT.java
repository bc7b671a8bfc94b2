package io.millrace.proxy.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.loop.Worker;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Ending;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.FullBacklog;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.upstream.Endpoint;
import io.millrace.sessionsync.engine.Detection;
import io.millrace.sessionsync.gossip.PeerLink;
import io.millrace.sessionsync.gossip.PeerLink.Kind;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a node concludes from the requests that it held when it lost all its peers. */
@ExtendWith(CleanState.class)
class CutOffIT {
    private static final String CONFIG = """
            listeners: [ { name: web, bind: "127.0.0.1:0", protocol: %s, pool: app } ]
            pools: [ { name: app, %s timeouts: { connect: 10ms }, endpoints: [ "%s" ] } ]
            """;
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

    private static List<PeerLink> peers(Kind one, Kind other) {
        return List.of(new PeerLink("one", one, List.of()), new PeerLink("other", other, List.of()));
    }

    private static void assertFails(TestNode node, String protocol) throws IOException {
        if (protocol.equals("http")) {
            assertThat(node.exchange("GET / HTTP/1.1\r\nHost: a\r\n\r\n").status())
                    .isEqualTo(503);
        } else {
            assertThat(RawClient.endingOf(node.web())).isEqualTo(Ending.RESET);
        }
    }

    @Test
    void onlyTheLossOfTheLastPeerCountsAndOnlyForRequestsThatArrivedBeforeItsSilence() throws Exception {
        try (TestNode node = TestNode.start(1, CONFIG.formatted("http", "", "127.0.0.1:1"))) {
            Worker worker = node.node().workers().all().get(0);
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
            Worker worker = node.node().workers().all().get(0);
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
}
