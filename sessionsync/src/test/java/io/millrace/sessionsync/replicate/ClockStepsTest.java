package io.millrace.sessionsync.replicate;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.sessionsync.control.ControlRecord;
import io.millrace.sessionsync.replicate.DirectCluster.Node;
import io.millrace.sessionsync.replicate.ReplicaState.PeerState;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A node whose wall clock was wrong by hours is an ordinary member again once that is corrected. */
final class ClockStepsTest {
    private static final long HOUR_MILLIS = TimeUnit.HOURS.toMillis(1);

    /** Time for two periodic comparisons. */
    private static final int COMPARISON_TURNS = 3_200;

    private final DirectCluster cluster = new DirectCluster(1 << 12, 1_000);
    private final Node a = cluster.newNode("a");
    private final Node b = cluster.newNode("b");
    private final Node c = cluster.newNode("c");
    private final List<Node> all = List.of(a, b, c);

    @BeforeEach
    void meet() {
        cluster.recording = false;
        cluster.meet();
        cluster.turns(100);
    }

    private void setClock(Node node, long offsetMillis) {
        node.wallOffsetMillis = offsetMillis;
        cluster.turns(2);
    }

    private void assign(Node node, long key, long endpoint) {
        node.publisher.assigned(1, 0, key, endpoint);
        cluster.turns(1);
    }

    private void removeEndpoint(Node node, long endpoint) {
        long wallMillis = cluster.wallMillis() + node.wallOffsetMillis;
        node.replica.say(ControlRecord.VOID, 0, endpoint, 0, cluster.nowNanos, wallMillis);
        cluster.turns(1);
    }

    private void assertEverywhere(long key, long endpoint) {
        assertThat(all)
                .extracting(node -> node.endpoint(key, cluster.nowNanos))
                .as("key %d", key)
                .containsOnly(endpoint);
    }

    private static List<String> refusedBy(Node node) {
        return node.replica.state().peers().stream()
                .filter(PeerState::clockAhead)
                .map(PeerState::name)
                .toList();
    }

    @Test
    void peersTakeTheSessionsFromBeforeAndAfterTheCorrectionAtOnce() {
        setClock(a, 2 * HOUR_MILLIS);
        assign(a, 1, 91);
        assertThat(b.endpoint(1, cluster.nowNanos)).isZero();

        setClock(a, 0);
        assign(a, 2, 92);
        assertEverywhere(1, 91);
        assertEverywhere(2, 92);

        assign(b, 1, 93);
        assertEverywhere(1, 93);
    }

    @Test
    void anEndpointThatWasRemovedMeanwhileLosesOnlyItsEarlierSessions() {
        assign(b, 1, 91);
        setClock(a, 2 * HOUR_MILLIS);
        assign(a, 2, 91);
        removeEndpoint(a, 91);
        assign(a, 3, 91);

        setClock(a, 0);
        assign(a, 4, 91);
        assign(b, 5, 91);

        assertEverywhere(1, 0);
        assertEverywhere(2, 0);
        assertEverywhere(3, 91);
        assertEverywhere(4, 91);
        assertEverywhere(5, 91);
    }

    @Test
    void whatANodeAssignedWhileItsClockWasBehindWinsOverOlderSessions() {
        removeEndpoint(b, 92);
        assign(b, 1, 91);
        assign(a, 2, 91);
        setClock(a, -2 * HOUR_MILLIS);
        assign(a, 1, 93);
        assign(b, 2, 94);
        assign(a, 3, 92);

        setClock(a, 0);
        cluster.turns(COMPARISON_TURNS);

        assertEverywhere(1, 93);
        assertEverywhere(2, 94);
        assertEverywhere(3, 92);
    }

    @Test
    void thePeerIsNamedForAsLongAsItsSessionsAreRefused() {
        setClock(a, 2 * HOUR_MILLIS);
        assign(a, 1, 91);
        for (int i = 0; i < COMPARISON_TURNS / 100; i++) {
            cluster.turns(100);
            assertThat(refusedBy(b)).containsExactly("a");
        }
        assertThat(refusedBy(a)).isEmpty();

        setClock(a, 0);
        cluster.turns(COMPARISON_TURNS);
        assertThat(all).flatMap(ClockStepsTest::refusedBy).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
    void afterAnyStepsAllNodesAgreeAndLoseNoSession(long seed) {
        Random random = new Random(seed);
        Map<Long, Long> expected = new HashMap<>();
        for (long key = 1; key <= 200; key++) {
            Node node = all.get(random.nextInt(all.size()));
            if (random.nextInt(10) == 0) {
                setClock(node, random.nextLong(-48, 49) * HOUR_MILLIS);
            }
            long endpoint = 90L + random.nextInt(4);
            assign(node, key, endpoint);
            expected.put(key, endpoint);
        }
        all.forEach(node -> setClock(node, 0));
        cluster.turns(2 * COMPARISON_TURNS);

        expected.forEach(this::assertEverywhere);
        assertThat(all).flatMap(ClockStepsTest::refusedBy).isEmpty();
        assertThat(cluster.equal(a, b) && cluster.equal(b, c)).isTrue();
        for (long key : expected.keySet()) {
            assign(all.get(random.nextInt(all.size())), key, 99);
            assertEverywhere(key, 99);
        }
    }
}
