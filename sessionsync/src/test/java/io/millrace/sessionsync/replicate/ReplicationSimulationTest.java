package io.millrace.sessionsync.replicate;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.sessionsync.control.ControlRecord;
import io.millrace.sessionsync.control.SampleKinds;
import io.millrace.sessionsync.table.Entries;
import java.util.Random;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Clusters to which everything happens that may, each from a seed that is printed when it fails: run {@link #replay} with it,
 * {@link #replayOfANodeCutOff} or {@link #replayOfANodeThatJoins}.
 */
class ReplicationSimulationTest {

    private static final int KEYS = 150;
    private static final int ENDPOINTS = 8;
    /* Endpoints up to this one are voided now and then. */
    private static final int LAST_MORTAL = 4;
    private static final long LONG_MILLIS = 80_000;
    private static final long SHORT_MILLIS = 20_000;
    /* Of 64 until a session is over, and 72 at most. */
    private static final int ENDING_AGE = 56;
    private static final long AGREE_WITHIN_MILLIS = 25_000;
    /* A frame that was slow may bring a session that its writer took to the grave and nobody knew yet. */
    private static final long LONGEST_WAY_MILLIS = 2_100;
    /* What the last change may take to all, and be younger by. */
    private static final long SLOWEST_MILLIS = 5_000;
    private static final String TIME_IS_OVER = "time is over";

    @Test
    void nodesAgreeWhateverHappened() {
        runSeeds(15);
    }

    private static void runSeeds(int seeds) {
        for (long seed = 1; seed <= seeds; seed++) {
            run(seed, 2 + (int) (seed % 5), 8_000);
        }
    }

    @Test
    @Tag("lab")
    void sixtyFourNodesAgree() {
        run(64, 64, 2_000);
    }

    @Test
    void aNodeThatBeginsCutOffTakesNoClientFromItsOlderEndpoint() {
        for (long seed = 1; seed <= 20; seed++) {
            runWithOneCutOff(seed);
        }
    }

    private static void runWithOneCutOff(long seed) {
        naming("seed " + seed + ", one cut off", () -> beginCutOff(new Simulation(seed, 3, LONG_MILLIS)));
    }

    /* For longer than a node waits until it calls itself ready, and shorter than it counts as new. */
    private static void beginCutOff(Simulation simulation) {
        simulation.pass(10_000, () -> {});
        assignAll(simulation.nodes[0], 1);
        await(simulation, AGREE_WITHIN_MILLIS, simulation::agreed);
        simulation.restart(2);
        simulation.isolate(2);
        simulation.pass(12_000 + simulation.random.nextInt(20_000), () -> {});
        assignAll(simulation.nodes[2], 2);
        simulation.pass(1_000, () -> {});
        assertThat(simulation.nodes[2].endpoint(1, simulation.nowNanos)).isEqualTo(2);

        simulation.heal();

        await(simulation, AGREE_WITHIN_MILLIS, simulation::agreed);
        for (SimulatedNode node : simulation.nodes) {
            for (long key = 0; key < KEYS; key++) {
                assertThat(node.endpoint(key, simulation.nowNanos))
                        .as("key %d", key)
                        .isEqualTo(1);
            }
        }
    }

    @Test
    void aNodeThatJoinsWhileOthersReloadIsReadyOnlyWithTheSessionsOfTheTableThatOnlySomeHave() {
        runSeedsWithOneThatJoins(20);
    }

    private static void runSeedsWithOneThatJoins(int seeds) {
        int inTime = 0;
        for (long seed = 1; seed <= seeds; seed++) {
            inTime += runWithOneThatJoins(seed) ? 1 : 0;
        }
        assertThat(inTime).isGreaterThan(seeds * 4 / 5);
    }

    /* Whether it was ready before its time was over. */
    private static boolean runWithOneThatJoins(long seed) {
        Simulation simulation = new Simulation(seed, 3 + (int) (seed % 5), LONG_MILLIS);
        naming("seed " + seed + ", one joins", () -> joinWhileOthersReload(simulation));
        return !simulation.nodes[1].replica.state().reason().startsWith(TIME_IS_OVER);
    }

    /* The first node has the second table all the time, each other one from some moment on, or until then. */
    private static void joinWhileOthersReload(Simulation simulation) {
        Random random = simulation.random;
        simulation.pass(11_000, () -> {});
        for (long key = 0; key < KEYS; key++) {
            simulation.nodes[0].publisher.assigned(2, key, ~key, 1);
        }
        simulation.pass(2_000, () -> {});
        int[] turnsLeft = new int[simulation.nodes.length];
        boolean[] gets = new boolean[simulation.nodes.length];
        for (int i = 2; i < simulation.nodes.length; i++) {
            turnsLeft[i] = random.nextInt(40);
            gets[i] = random.nextInt(4) > 0;
            simulation.reload(simulation.nodes[i], gets[i] ? 1 : 2);
        }
        simulation.pass(500, () -> {});
        simulation.restart(1);
        SimulatedNode late = simulation.nodes[1];
        if (simulation.nodes.length > 4 && random.nextBoolean()) {
            simulation.restart(2);
        }
        while (!late.replica.state().ready()) {
            for (int i = 2; i < simulation.nodes.length; i++) {
                if (turnsLeft[i]-- == 0) {
                    simulation.reload(simulation.nodes[i], gets[i] ? 2 : 1);
                }
            }
            simulation.pass(20, () -> {});
        }
        if (!late.replica.state().reason().startsWith(TIME_IS_OVER)) {
            assertThat(late.replica.tableOrNull(2).size())
                    .as("sessions of one that %s", late.replica.state().reason())
                    .isEqualTo(KEYS);
        }
    }

    private static void assignAll(SimulatedNode node, long endpoint) {
        for (long key = 0; key < KEYS; key++) {
            node.publisher.assigned(1, 0, key, endpoint);
        }
    }

    @Test
    @Tag("soak")
    void nodesOfThousandsOfSeedsAgree() {
        runSeeds(100);
        LongStream.range(1_000, 3_000).parallel().forEach(seed -> run(seed, 2 + (int) (seed % 7), 15_000));
        LongStream.range(5_000, 5_008).parallel().forEach(seed -> run(seed, 16 + (int) (seed % 49), 8_000));
    }

    @Test
    @Tag("soak")
    void nodesThatJoinWithThousandsOfSeedsAreReadyOnlyWithAllSessions() {
        runSeedsWithOneThatJoins(100);
        LongStream.range(1_000, 5_000).parallel().forEach(ReplicationSimulationTest::runWithOneThatJoins);
    }

    /** For a seed that failed: {@code -Dmillrace.seed=.. -Dmillrace.nodes=.. -Dmillrace.troubleMillis=..}. */
    @Test
    void replay() {
        run(
                Long.getLong("millrace.seed", 1),
                Integer.getInteger("millrace.nodes", 3),
                Integer.getInteger("millrace.troubleMillis", 8_000));
    }

    /** The same for a node that began cut off: {@code -Dmillrace.seed=..}. */
    @Test
    void replayOfANodeCutOff() {
        runWithOneCutOff(Long.getLong("millrace.seed", 1));
    }

    /** The same for a node that joins: {@code -Dmillrace.seed=..}. */
    @Test
    void replayOfANodeThatJoins() {
        runWithOneThatJoins(Long.getLong("millrace.seed", 1));
    }

    private static void run(long seed, int nodes, int troubleMillis) {
        naming(
                "seed " + seed + ", " + nodes + " nodes, " + troubleMillis + " ms of trouble",
                () -> run(new Simulation(seed, nodes, seed % 3 == 0 ? SHORT_MILLIS : LONG_MILLIS), troubleMillis));
    }

    private static void naming(String scenario, Runnable simulated) {
        try {
            simulated.run();
        } catch (RuntimeException | AssertionError e) {
            throw new AssertionError(scenario + ": " + e.getMessage(), e);
        }
    }

    private static void run(Simulation simulation, int troubleMillis) {
        simulation.pass(troubleMillis, () -> live(simulation, true));
        simulation.allWell();
        if (simulation.idleMillis == SHORT_MILLIS) {
            // Where a quarter of all frames gets lost, a comparison alone takes up to 10 s.
            await(simulation, SHORT_MILLIS * 9 / 10, () -> agreeButForEnding(simulation));
        } else {
            simulation.pass(LONGEST_WAY_MILLIS, () -> {});
            await(simulation, AGREE_WITHIN_MILLIS, simulation::agreed);
            assertNothingSureIsMissing(simulation);
            voidSome(simulation);
        }
        simulation.rest(simulation.idleMillis * 3 / 2 + SLOWEST_MILLIS);
        for (SimulatedNode node : simulation.nodes) {
            assertThat(node.replica.tableOrNull(1).size()).isZero();
            assertThat(node.replica.tableOrNull(2).size()).isZero();
        }
    }

    private static void assertNothingSureIsMissing(Simulation simulation) {
        for (long key : simulation.sureKeys) {
            for (SimulatedNode node : simulation.nodes) {
                assertThat(node.endpoint(key, simulation.nowNanos))
                        .as("key %d", key)
                        .isNotZero();
            }
        }
    }

    /* Where sessions end all the time, nodes are not at one about those that are just ending. */
    private static boolean agreeButForEnding(Simulation simulation) {
        return LongStream.range(0, KEYS)
                .allMatch(
                        key -> agreeButForEnding(simulation, 1, 0, key) && agreeButForEnding(simulation, 2, key, ~key));
    }

    private static boolean agreeButForEnding(Simulation simulation, long table, long hi, long lo) {
        if (sumsNear(simulation, table, hi, lo).distinct().count() == 1) {
            return true;
        }
        Entries known = simulation.scratch;
        known.clear();
        for (SimulatedNode node : simulation.nodes) {
            node.replica.tableOrNull(table).copy(hi, lo, known, simulation.nowNanos);
        }
        boolean ending = IntStream.range(0, known.size())
                .allMatch(i -> Math.max(known.seenAge(i), known.bornAge(i)) >= ENDING_AGE);
        return ending
                || known.size() == simulation.nodes.length
                        && IntStream.range(1, known.size())
                                .allMatch(i -> known.version(i) == known.version(0)
                                        && known.endpoint(i) == known.endpoint(0)
                                        && known.voided(i) == known.voided(0));
    }

    /* Of all nodes, over the bucket that a key is in. */
    private static LongStream sumsNear(Simulation simulation, long name, long hi, long lo) {
        return Stream.of(simulation.nodes)
                .map(node -> node.replica.tableOrNull(name))
                .mapToLong(table -> table.leaf(
                        (int) (table.hash(hi, lo) >>> 64 - table.shape().leafBits())));
    }

    /* Clients come, sessions end, endpoints die, and now and then something goes wrong. */
    private static void live(Simulation simulation, boolean trouble) {
        Random random = simulation.random;
        for (int i = random.nextInt(4); i > 0; i--) {
            SimulatedNode node = simulation.any();
            long key = random.nextInt(KEYS);
            int what = random.nextInt(1_000);
            if (sure(key)) {
                node.publisher.assigned(1, 0, key, LAST_MORTAL + 1 + random.nextInt(ENDPOINTS - LAST_MORTAL));
                simulation.sureKeys.add(key);
            } else if (what < 250) {
                node.publisher.bound(1, 0, key, 1 + random.nextInt(ENDPOINTS));
            } else if (what < 500) {
                node.publisher.assigned(1, 0, key, 1 + random.nextInt(ENDPOINTS));
            } else if (what < 900) {
                node.publisher.assigned(2, key, ~key, 1 + random.nextInt(ENDPOINTS));
            } else if (what < 995) {
                node.publisher.voided(1, 0, key);
            } else {
                say(simulation, node, ControlRecord.VOID, 1 + random.nextInt(LAST_MORTAL));
            }
        }
        if (random.nextInt(20) == 0) {
            say(simulation, simulation.any(), SampleKinds.HEALTH, 1 + random.nextInt(ENDPOINTS));
        }
        if (trouble && random.nextInt(15) == 0) {
            simulation.trouble();
        }
    }

    /* Some keys are never voided, nor are the endpoints they go to: nobody may lack them while their writers live. */
    private static boolean sure(long key) {
        return key >= KEYS / 2;
    }

    private static void say(Simulation simulation, SimulatedNode node, int kind, long subject) {
        long now = simulation.nowNanos;
        int scope = kind == SampleKinds.HEALTH ? node.index : 0;
        node.replica.say(kind, scope, subject, simulation.random.nextInt(3), now, node.wallMillis(now));
    }

    /* What all knew and one voids stays void, though one was away meanwhile and one begins anew. */
    private static void voidSome(Simulation simulation) {
        simulation.isolate(simulation.nodes.length - 1);
        simulation.pass(1_000, () -> {});
        SimulatedNode first = simulation.nodes[0];
        for (long key = 0; key < 20; key++) {
            first.publisher.voided(1, 0, key);
        }
        say(simulation, first, ControlRecord.VOID, 1);
        simulation.pass(1_000, () -> {});
        simulation.restart(simulation.nodes.length / 2 == 0 ? 1 : simulation.nodes.length / 2);
        simulation.allWell();
        await(simulation, AGREE_WITHIN_MILLIS, simulation::agreed);
        for (SimulatedNode node : simulation.nodes) {
            for (long key = 0; key < KEYS; key++) {
                long endpoint = node.endpoint(key, simulation.nowNanos);
                assertThat(key < 20 ? endpoint : 0).as("key %d", key).isZero();
                assertThat(endpoint).as("key %d", key).isNotEqualTo(1);
            }
        }
    }

    private static void await(Simulation simulation, long withinMillis, BooleanSupplier agreement) {
        for (int waited = 0; waited < withinMillis; waited += 200) {
            simulation.pass(200, () -> {});
            if (agreement.getAsBoolean()) {
                return;
            }
        }
        throw new AssertionError("no agreement\n" + String.join("\n", simulation.states()));
    }
}
