package io.millrace.bench.compare;

import io.millrace.bench.compare.fixture.BrowserRequest;
import io.millrace.bench.compare.host.CannotCompare;
import java.util.HashMap;
import java.util.Map;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * The highest rate that the first contender, Millrace as a rule, holds in an open loop. Generator and backend share a
 * core, so this may be the limit of the test bed rather than of the proxy. The studies of one workload share an instance.
 */
@NullMarked
final class PeakRate {
    private static final int PROBE_SECONDS = 2;
    private static final int CLOSED_LOOPS = 3;
    private static final double STEP = 0.9;
    private static final int MOST_STEPS = 20;

    /** A rate that builds up a backlog and works it off again before the end is not held. */
    private static final double MOST_LATE_MICROS = 10_000;

    /** A short closed loop is noisy, so a proxy that falls a little short in it still gets its chance. */
    private static final double NEARLY = 0.8;

    private final Door door;
    private final Map<Server, Double> closedLoopRates = new HashMap<>();
    private int perSecond;

    PeakRate(Door door) {
        this.door = door;
    }

    Door door() {
        return door;
    }

    Traffic traffic(Lab lab) {
        Traffic traffic = Traffic.of("http1", lab.settings().connections());
        return door == Door.PRODUCTION ? traffic.sending(BrowserRequest.varied()) : traffic;
    }

    /** Saturates a server for {@code seconds} and notes its rate, once for all studies. */
    void warmUp(Lab lab, Server server, int seconds) {
        if (!closedLoopRates.containsKey(server)) {
            closedLoopRates.put(server, closedLoop(lab, server, seconds));
            perSecond = 0;
        }
    }

    /** False if even a closed loop stayed well below that rate. */
    boolean mayReach(Server server, int rate) {
        return closedLoopRates.getOrDefault(server, 0.0) >= NEARLY * rate;
    }

    /** Searches on the first call after a warm-up. */
    int perSecond(Lab lab, Server first) {
        if (perSecond == 0) {
            double saturated = Summary.median(IntStream.range(0, CLOSED_LOOPS)
                    .mapToDouble(run -> closedLoop(lab, first, PROBE_SECONDS))
                    .toArray());
            perSecond = search(saturated, rate -> holds(lab, first, rate));
        }
        return perSecond;
    }

    /** Steps down from the rate of a closed loop to the first one that is held twice in a row. */
    static int search(double saturated, IntPredicate held) {
        return IntStream.range(0, MOST_STEPS)
                .map(step -> (int) (saturated * Math.pow(STEP, step)))
                .filter(rate -> rate > 0 && held.test(rate) && held.test(rate))
                .findFirst()
                .orElseThrow(() ->
                        new CannotCompare("no fixed rate was held; stop other work on this machine, or set --rate"));
    }

    private boolean holds(Lab lab, Server server, int rate) {
        Load load = new Generator(lab.loadCore()).fixedRate(traffic(lab), server.port(door), PROBE_SECONDS, rate);
        return load.figures().getOrDefault(Figure.HELD, 0.0) == 1
                && load.figures().getOrDefault(Figure.LATE_P99_MICROS, 0.0) <= MOST_LATE_MICROS;
    }

    private double closedLoop(Lab lab, Server server, int seconds) {
        Load load = new Generator(lab.loadCore()).closedLoop(traffic(lab), server.port(door), seconds);
        return load.completed() / load.seconds();
    }
}
