package io.millrace.bench.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Three nodes of a cluster that are killed, frozen and cut off or flood each other, and a network that loses packets. What counts is what
 * comes of it; the times have room for a machine with other work, {@code bench/cluster.sh} measures them.
 */
@Tag("soak")
@Timeout(120)
final class ClusterFaultsIT {
    private static final Duration SOON = Duration.ofSeconds(20);
    private static final Duration TEN_MINUTES = Duration.ofMinutes(10);
    private static final int MANY = 200_000;

    /** What may wait at one node: a mailbox, and an outbox for each of two peers. */
    private static final long MOST_QUEUED_BYTES = (16 + 2 * 4) << 20;

    private static LabCluster cluster;
    private static List<NodeProcess> nodes;
    private static int known;

    @BeforeAll
    @Timeout(120)
    static void start() {
        assumeThat(Lan.obstacleOrNull())
                .as("why there is no network of its own")
                .isNull();
        cluster = new LabCluster(3);
        nodes = new ArrayList<>(cluster.startAll(1, 2, 3));
        known = 0;
    }

    @AfterAll
    static void end() {
        if (cluster != null) {
            cluster.close();
        }
    }

    /** Whatever a test before left: three nodes that agree. */
    @BeforeEach
    void mend() {
        cluster.lan().mend();
        LabCluster.awaitTogether(nodes);
    }

    /** Assigns new clients on a node; the number of the first. */
    private static int assign(NodeProcess on, int count, int endpoint) {
        int first = 1 + known;
        on.ask("assign", SessionKeys.SOURCES, first, count, endpoint);
        known += count;
        return first;
    }

    private static void awaitKnown(NodeProcess to, int first, int count, int endpoint) {
        LabCluster.awaitAnswer(Integer.toString(count), to, "count", SessionKeys.SOURCES, first, count, endpoint);
    }

    @Test
    void sessionsOfANodeThatIsKilledStayAndAreThereForItWhenItIsBack() {
        int first = assign(nodes.get(0), MANY, 7);
        LabCluster.awaitEqual(nodes, known);
        List<NodeProcess> others = nodes.subList(1, 3);

        nodes.get(0).kill();

        assertThat(LabCluster.awaitTogether(others)).isLessThan(SOON);
        awaitKnown(nodes.get(2), first, MANY, 7);
        nodes.set(0, cluster.start(1));
        LabCluster.await(nodes.get(0), NodeState::ready);
        awaitKnown(nodes.get(0), first, MANY, 7);
    }

    @Test
    void nobodyWaitsForAFrozenNodeAndItCatchesUp() {
        nodes.get(0).freeze();
        int first = assign(nodes.get(1), MANY, 8);
        assertThat(LabCluster.awaitTogether(nodes.subList(1, 3))).isLessThan(SOON);
        LabCluster.awaitEqual(nodes.subList(1, 3), known);
        assertThat(nodes.get(1).look().queuedBytes()).isLessThan(MOST_QUEUED_BYTES);

        nodes.get(0).thaw();

        LabCluster.awaitEqual(nodes, known);
        awaitKnown(nodes.get(0), first, MANY, 8);
    }

    @Test
    void nobodyWaitsForASlowNodeAndItCatchesUp() {
        cluster.lan().throttle(1, 20);
        int first = assign(nodes.get(1), MANY, 6);
        awaitKnown(nodes.get(2), first, MANY, 6);
        assertThat(nodes.get(0).look().sessions()).isLessThan(known);
        assertThat(nodes.get(1).look().queuedBytes()).isLessThan(MOST_QUEUED_BYTES);

        cluster.lan().mend();

        LabCluster.awaitEqual(nodes, known);
        awaitKnown(nodes.get(0), first, MANY, 6);
    }

    @Test
    void aNodeThatFloodsTheOthersCrowdsOutNobody() {
        NodeProcess flooder = nodes.get(0);
        List<NodeProcess> others = nodes.subList(1, 3);
        int rounds = 0;

        flooder.tell("flood", 4);
        for (; !flooder.hasAnswered(); rounds++) {
            int first = assign(others.get(0), 1_000, 7);
            awaitKnown(others.get(1), first, 1_000, 7);
            assertThat(others)
                    .allSatisfy(node -> assertThat(node.look().queuedBytes()).isLessThan(MOST_QUEUED_BYTES));
        }
        known += Math.min(ClusterNode.FLOODED, Integer.parseInt(flooder.answer()));

        assertThat(rounds).as("sessions that came while the flood went on").isGreaterThan(1);
        assertThat(flooder.look().queuedBytes()).isLessThan(MOST_QUEUED_BYTES);
        LabCluster.awaitEqual(nodes, known);
    }

    @Test
    void partsThatWereApartBecomeOneByThemselvesWithWhatBothAssigned() {
        cluster.lan().part(3);
        LabCluster.awaitTogether(nodes.subList(0, 2));
        LabCluster.awaitTogether(nodes.subList(2, 3));
        int here = assign(nodes.get(0), MANY, 7);
        int there = assign(nodes.get(2), MANY, 8);

        cluster.lan().mend();

        assertThat(LabCluster.awaitEqual(nodes, known)).isLessThan(SOON);
        awaitKnown(nodes.get(2), here, MANY, 7);
        awaitKnown(nodes.get(1), there, MANY, 8);
    }

    @Test
    void everySessionComesThroughANetworkThatLosesOneOfTwentyPackets() {
        int count = 2_000;
        int first = 1 + known;
        cluster.lan().lose(5);

        nodes.get(2).tell("hear", first, count);
        nodes.get(0).ask("tell", first, count, 500);
        Delays delays = Delays.of(nodes.get(2).answer());
        known += count;

        assertThat(delays.missing()).isZero();
        assertThat(Duration.ofNanos(1_000 * delays.longestMicros())).isLessThan(SOON);
    }

    @Test
    void clocksThatAreTenMinutesApartBreakNothing() {
        nodes.get(2).kill();
        LabCluster.awaitTogether(nodes.subList(0, 2));
        nodes.set(2, cluster.start(3, -TEN_MINUTES.toMillis()));
        LabCluster.awaitTogether(nodes);
        int first = assign(nodes.get(0), 1_000, 7);
        LabCluster.awaitEqual(nodes, known);

        nodes.get(2).ask("assign", SessionKeys.SOURCES, first, 1_000, 8);

        nodes.forEach(node -> awaitKnown(node, first, 1_000, 8));
        LabCluster.awaitEqual(nodes, known);
        assertThat(nodes).allSatisfy(node -> assertThat(node.look().failures()).isZero());
    }
}
