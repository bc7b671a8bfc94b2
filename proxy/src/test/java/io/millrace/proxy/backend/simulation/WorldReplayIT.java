package io.millrace.proxy.backend.simulation;

import static io.millrace.proxy.backend.simulation.Yardstick.OFF;
import static io.millrace.proxy.backend.simulation.Yardstick.OVERLOAD;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.backend.simulation.Backend.Fault;
import io.millrace.proxy.backend.simulation.Clients.Result;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * The agreement of the simulation with real nodes, on ten small worlds: the first two with a peak, and the first with each
 * fault, from the seed {@code millrace.test.seed} on.
 *
 * <p>A node makes random choices, so only worlds take part in which those hardly matter: all of their seeded simulations
 * must be within two points. The real served share must be within five points of their mean.
 */
@Tag("overload")
@ExtendWith(CleanState.class)
@ExpectedLog(Replay.EVENTS)
final class WorldReplayIT {
    private static final double TOLERANCE = 0.05;
    private static final double MAX_SPREAD = 0.02;
    private static final int SIMULATIONS = 25;
    private static final int SECONDS = 160;
    private static final int MAX_BACKENDS = 8;
    private static final int MAX_REQUESTS = 5_000;
    /** A world with this many workers has spare ones for any peak. */
    private static final int SPARE_WORKERS = 100;

    @Test
    @Timeout(600) // The search for the worlds takes about as long as their replay.
    void realNodesServeTheShareThatTheSimulationPredicts() throws Exception {
        Map<Long, World> worlds = new LinkedHashMap<>();
        for (Fault fault : Fault.values()) {
            LongStream seeds = fault == Fault.NONE
                    ? first(2, world -> world.extent == World.Extent.PEAK && world.workers < SPARE_WORKERS)
                    : first(1, world -> world.fault == fault);
            seeds.forEach(seed -> worlds.put(seed, new World(seed)));
        }
        try (Replay replay = new Replay()) {
            for (World world : worlds.values()) {
                replay.add(world.site, world.keys(OVERLOAD));
            }
            replay.run(SECONDS);
        }

        System.out.println(
                "| Real, % | Simulated, % | Simulated with all reactions off, % | World |\n|---|---|---|---|");
        List<String> disagreements = new ArrayList<>();
        worlds.forEach((seed, world) -> {
            double real = world.score.share();
            DoubleSummaryStatistics simulated = simulations(seed);
            String row = String.format(
                    Locale.ROOT,
                    "| %.1f | %.1f to %.1f | %.1f | %s |",
                    100 * real,
                    100 * simulated.getMin(),
                    100 * simulated.getMax(),
                    100 * simulate(seed, OFF, 0),
                    world);
            System.out.println(row);
            if (!(Math.abs(real - simulated.getAverage()) <= TOLERANCE)) {
                disagreements.add(row);
            }
        });
        assertThat(disagreements).isEmpty();
    }

    private static LongStream first(int count, Predicate<World> wanted) {
        return LongStream.iterate(Long.getLong("millrace.test.seed", 1), seed -> seed + 1)
                .filter(seed -> wanted.and(WorldReplayIT::isSmall).test(new World(seed)))
                .filter(seed -> simulations(seed).getCount() == SIMULATIONS)
                .limit(count);
    }

    /** Ends before the first run that is too far from another one. */
    private static DoubleSummaryStatistics simulations(long seed) {
        DoubleSummaryStatistics shares = new DoubleSummaryStatistics();
        for (int run = 0; run < SIMULATIONS; run++) {
            double share = simulate(seed, OVERLOAD, run);
            if (Math.max(share, shares.getMax()) - Math.min(share, shares.getMin()) > MAX_SPREAD) {
                break;
            }
            shares.accept(share);
        }
        return shares;
    }

    /** Counts the arrivals without a node, so that no decision affects the choice of worlds. */
    private static boolean isSmall(World world) {
        if (world.endAt + world.patience > SECONDS || world.site.backends.size() > MAX_BACKENDS) {
            return false;
        }
        world.site.balancer = call -> call.clients.end(call, Result.SERVED);
        world.site.run(SECONDS);
        return world.site.clients.stream().mapToLong(each -> each.served).sum() <= MAX_REQUESTS;
    }

    private static double simulate(long seed, String setting, int run) {
        World world = new World(seed);
        for (int i = 0; i < world.site.nodeCount; i++) {
            world.site.nodes.add(
                    new SimulatedNode(world.site, world.keys(setting), new SplittableRandom(100L * run + i)));
        }
        world.site.run(SECONDS);
        return world.score.share();
    }
}
