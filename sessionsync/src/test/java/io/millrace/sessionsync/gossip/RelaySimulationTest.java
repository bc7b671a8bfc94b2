package io.millrace.sessionsync.gossip;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.sessionsync.cluster.Member;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Sessions and shared records over partial meshes. A failure names its seed. */
class RelaySimulationTest {

    private static final long SECOND = 1_000;

    @Test
    void anIdleNodeSleepsBetweenHellosAndStillDetectsAFrozenPeerOnTime() {
        withSeeds(6, simulation -> {
            start(simulation, 2, (from, to) -> true);
            MeshNode node = simulation.nodes.get(0);
            MeshNode peer = simulation.nodes.get(1);
            simulation.pass(3 * SECOND + simulation.random.nextInt(100));
            node.turns = 0;
            simulation.pass(SECOND);
            assertThat(node.turns).isBetween(10, 25);

            peer.frozen = true;
            simulation.pass(peer.arrivals.get(node.member) + 1_440 - simulation.nowMillis);
            assertThat(node.links()).containsExactly("n1 DIRECT");
            simulation.pass(10);
            assertThat(node.links()).containsExactly("n1 UNREACHABLE");
        });
    }

    @Test
    void aNodeStartsAloneIfTheOnlyNodeThatRespondedHasStopped() {
        withSeeds(1, simulation -> {
            MeshNode node = simulation.start(1, 0);
            node.router.onMembers(List.of(new Member("gone", 1)), simulation.nowNanos());
            simulation.pass(SECOND);
            assertThat(node.router.routes().joined()).isFalse();

            simulation.await(
                    "it stops waiting", 2 * SECOND, () -> node.router.routes().joined());
        });
    }

    @Test
    void aCompleteMeshFormsFromOneSeedAndNeverRelays() {
        withSeeds(4, simulation -> {
            start(simulation, 5, (from, to) -> true);
            assertSpreads(simulation, SECOND);
            assertThat(simulation.nodes.get(4).links())
                    .containsExactly("n0 DIRECT", "n1 DIRECT", "n2 DIRECT", "n3 DIRECT");

            MeshNode paused = simulation.nodes.get(1);
            paused.frozen = true;
            simulation.nodes.get(0).write(1);
            simulation.pass(450 + simulation.random.nextInt(800));
            paused.frozen = false;
            assertSpreads(simulation, SECOND);
            MeshNode killed = simulation.nodes.get(2);
            simulation.kill(killed);
            assertSpreads(simulation, SECOND);
            simulation.await("the loss is seen", 500, () -> paused.links().contains("n2 UNREACHABLE"));

            assertThat(simulation.nodes).allMatch(node -> node.router.routes().relayedFrames() == 0);
            assertThat(killed.router.routes().relayedFrames()).isZero();
        });
    }

    @Test
    void aChainCarriesEverythingFromEndToEnd() {
        withSeeds(3, simulation -> {
            start(simulation, 5, (from, to) -> Math.abs(from - to) == 1);
            assertSpreads(simulation, SECOND);
            assertThat(simulation.nodes.get(0).links())
                    .containsExactly("n1 DIRECT", "n2 RELAYED n1", "n3 RELAYED n1 n2", "n4 RELAYED n1 n2 n3");

            simulation.kill(simulation.nodes.get(2));

            List<String> split = List.of("n1 DIRECT", "n2 UNREACHABLE", "n3 UNREACHABLE", "n4 UNREACHABLE");
            simulation.await(
                    "the split is seen",
                    SECOND,
                    () -> simulation.nodes.get(0).links().equals(split));
        });
    }

    @Test
    void aMeshThatBecomesAStarLosesNoSecond() {
        withSeeds(4, simulation -> {
            start(simulation, 5, (from, to) -> true);
            simulation.links((from, to) -> from == 0 || to == 0);
            assertSpreads(simulation, SECOND);
            simulation.pass(3 * SECOND);
            assertSpreads(simulation, SECOND);
            assertThat(simulation.nodes.get(1).links())
                    .containsExactly("n0 DIRECT", "n2 RELAYED n0", "n3 RELAYED n0", "n4 RELAYED n0");
            assertThat(simulation.nodes.get(0).router.routes().relayedFrames()).isPositive();
        });
    }

    @Test
    void oneWayLossIsBypassedUntilTheLinkReturns() {
        withSeeds(6, simulation -> {
            start(simulation, 3, (from, to) -> true);
            simulation.links((from, to) -> from != 2 || to != 0);
            assertSpreads(simulation, SECOND);
            simulation.pass(simulation.random.nextInt(3_000));
            assertSpreads(simulation, SECOND);
            assertThat(simulation.nodes.get(2).links()).containsExactly("n0 RELAYED n1", "n1 DIRECT");

            simulation.links((from, to) -> true);
            simulation.pass(SECOND);

            long relayed = simulation.nodes.get(1).router.routes().relayedFrames();
            assertSpreads(simulation, SECOND);
            assertThat(simulation.nodes.get(2).links()).containsExactly("n0 DIRECT", "n1 DIRECT");
            assertThat(simulation.nodes.get(1).router.routes().relayedFrames()).isEqualTo(relayed);
        });
    }

    @Test
    void aNodeThatStartsWithOneReachableMemberMissesNothing() {
        withSeeds(4, simulation -> {
            start(simulation, 3, (from, to) -> true);
            simulation.links((from, to) -> Math.max(from, to) < 3 || Math.min(from, to) == 2);
            MeshNode late = simulation.start(3, 2);
            long keys = 0;
            while (!late.replica.state().ready()) {
                assertThat(keys).isLessThan(40);
                simulation.nodes.get(0).write(++keys);
                simulation.pass(100);
            }
            assertThat(late.has(1)).isTrue();
            assertSpreads(simulation, SECOND);
            assertThat(LongStream.rangeClosed(1, keys)).allMatch(late::has);
            assertThat(late.links()).containsExactly("n0 RELAYED n2", "n1 RELAYED n2", "n2 DIRECT");
        });
    }

    @Test
    void anotherRelayTakesOverWhenTheFirstOneIsCutOff() {
        withSeeds(4, simulation -> {
            start(simulation, 4, (from, to) -> true);
            BiPredicate<Integer, Integer> square = (from, to) -> from + to != 3;
            simulation.links(square);
            simulation.pass(3 * SECOND);
            MeshNode first = simulation.nodes.get(0);
            int relay = first.links().contains("n3 RELAYED n1") ? 1 : 2;

            simulation.links(square.and((from, to) -> from != relay && to != relay));
            first.write(1);

            simulation.await(
                    "the session arrives", SECOND, () -> simulation.nodes.get(3).has(1));
            assertThat(first.links()).contains("n3 RELAYED n" + (3 - relay));
        });
    }

    @Test
    void nodesAgreeOverAnyConnectedLinks() {
        withSeeds(3, RelaySimulationTest::changeLinksAtRandom);
    }

    @Test
    @Tag("soak")
    void nodesAgreeOverAnyConnectedLinksWithManySeeds() {
        withSeeds(100, RelaySimulationTest::changeLinksAtRandom);
    }

    private static void changeLinksAtRandom(MeshSimulation simulation) {
        int count = 3 + simulation.random.nextInt(5);
        start(simulation, count, (from, to) -> true);
        simulation.lossPercent = 5 * simulation.random.nextInt(2);
        for (int round = 0; round < 4; round++) {
            boolean[][] passes = new boolean[count][count];
            for (int node = 1; node < count; node++) {
                int parent = simulation.random.nextInt(node);
                passes[node][parent] = true;
                passes[parent][node] = true;
                passes[simulation.random.nextInt(count)][simulation.random.nextInt(count)] = true;
            }
            simulation.links((from, to) -> passes[from][to]);
            assertSpreads(simulation, 10 * SECOND);
            simulation.pass(simulation.random.nextInt(2_000));
        }
    }

    /* Each node's seed is the one before it. */
    private static void start(MeshSimulation simulation, int count, BiPredicate<Integer, Integer> links) {
        simulation.links(links);
        for (int index = 0; index < count; index++) {
            MeshNode node = simulation.start(index, Math.max(0, index - 1));
            simulation.await("ready", 4 * SECOND, () -> node.replica.state().ready());
        }
        simulation.pass(500 + simulation.random.nextInt(200));
    }

    /** Every node writes, and every node must have all of it in time. */
    private static void assertSpreads(MeshSimulation simulation, long withinMillis) {
        long first = 1_000 + 10 * simulation.nowMillis;
        simulation.nodes.forEach(node -> node.write(first + node.index));
        simulation.await(
                "all nodes have all writes",
                withinMillis,
                () -> simulation.nodes.stream()
                        .allMatch(
                                node -> simulation.nodes.stream().allMatch(writer -> node.has(first + writer.index))));
    }

    private static void withSeeds(int count, Consumer<MeshSimulation> scenario) {
        for (long seed = 1; seed <= Integer.getInteger("millrace.seeds", count); seed++) {
            try {
                scenario.accept(new MeshSimulation(seed));
            } catch (RuntimeException | AssertionError e) {
                throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
            }
        }
    }
}
