package io.millrace.proxy.backend.simulation;

import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.event.Transition;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Compares the settings of a pool in one {@link World}. */
final class Yardstick {
    static final String OFF = "ejection: off";
    static final String DEFAULTS = "overload: off";
    static final String OVERLOAD = "overload: on";

    private static final int OPERATOR_SECONDS = 10;

    static final double HARM = 0.02;
    private static final double NEAR = 0.9;

    /** Other random choices of the nodes alone can cost a world five points. */
    private static final int STREAMS = 4;

    /**
     * What a setting changes, against all reactions off.
     *
     * @param gain in the served share
     * @param checkedGain the same, or if that is a harm, the mean of several streams of random choices
     * @param latency the factor by which served requests take longer
     */
    record Effect(double gain, double checkedGain, double latency) {
        boolean harmed() {
            return checkedGain < -HARM;
        }
    }

    /**
     * The effects in one world.
     *
     * @param touched whether a reaction has failed a request of a healthy world, or moved a session or a write
     * @param far whether {@code overload} misses 90 % of the best fixed setting
     */
    record Result(boolean healthy, boolean touched, Effect defaults, Effect overload, boolean far, String world) {
        boolean harmed() {
            return defaults.harmed() || overload.harmed();
        }
    }

    private Yardstick() {}

    static Result measure(long seed) {
        World off = new World(seed).simulate(OFF, 0);
        World defaults = new World(seed).simulate(DEFAULTS, 0);
        World overload = new World(seed).simulate(OVERLOAD, 0);
        boolean healthy = off.extent == World.Extent.NONE && off.score.failures() == 0;
        return new Result(
                healthy,
                healthy
                        && Stream.of(defaults, overload)
                                .anyMatch(run -> run.score.failures() > 0 || movedMore(run, off)),
                effect(seed, DEFAULTS, defaults.score, off.score),
                effect(seed, OVERLOAD, overload.score, off.score),
                fixedSettingExceeds(overload.score.settledShare() / NEAR, seed, off),
                off.toString());
    }

    private static Effect effect(long seed, String setting, Score run, Score off) {
        double gain = run.share() - off.share();
        int streams = gain < -HARM ? STREAMS : 1;
        double others = IntStream.range(1, streams)
                .mapToDouble(stream -> share(seed, setting, stream) - share(seed, OFF, stream))
                .sum();
        return new Effect(gain, (gain + others) / streams, run.latency() / off.latency());
    }

    private static double share(long seed, String setting, int stream) {
        return new World(seed).simulate(setting, stream).score.share();
    }

    /** A check that times out moves traffic with reactions off too. When that happens is chance, so only an ejection then counts. */
    private static boolean movedMore(World run, World off) {
        return run.moves() > off.moves()
                && (!had(run, Transition.Kind.ENDPOINT_DOWN) || had(run, Transition.Kind.ENDPOINT_EJECTED));
    }

    private static boolean had(World run, Transition.Kind kind) {
        return run.site.nodes.stream().anyMatch(node -> !node.transitions(kind).isEmpty());
    }

    /** Tries a grid of fixed limits, with and without an operator who takes the faulty part out. */
    private static boolean fixedSettingExceeds(double share, long seed, World off) {
        List<String> grid = new ArrayList<>(List.of(OFF));
        for (double perWorker : new double[] {1, 2.5}) {
            for (double ofPatience : new double[] {0.1, 0.5}) {
                grid.add(OFF
                        + ", limits: { per-endpoint: %d, queue: 10000, queue-timeout: %dms }"
                                .formatted((int) Math.ceil(perWorker * off.workers / off.site.nodeCount), (int)
                                        (1000 * ofPatience * Math.min(off.patience, 60 + off.service))));
            }
        }
        boolean partial = !off.faulty().isEmpty() && off.faulty().size() < off.site.backends.size();
        Predicate<World> exceeds = run -> run.score.settledShare() > share;
        return share < 1
                && grid.stream()
                        .anyMatch(setting ->
                                exceeds.test(setting.equals(OFF) ? off : new World(seed).simulate(setting, 0))
                                        || (partial
                                                && exceeds.test(withOperator(new World(seed))
                                                        .simulate(setting, 0))));
    }

    private static World withOperator(World world) {
        Map.of(world.faultAt, AdminState.MAINTENANCE, world.returnAt, AdminState.READY)
                .forEach((at, state) -> world.site.time.after(
                        at + OPERATOR_SECONDS,
                        () -> world.site.nodes.forEach(node -> node.override(world.faulty(), state))));
        return world;
    }
}
