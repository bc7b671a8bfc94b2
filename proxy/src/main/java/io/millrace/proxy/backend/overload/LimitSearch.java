package io.millrace.proxy.backend.overload;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Moves a concurrency limit so that the endpoint keeps a short queue: enough to keep its workers busy. Like TCP Vegas, it compares
 * the latency of each round of requests with a base latency. A higher limit aims at a shorter delay, so the nodes in front of one
 * endpoint settle at equal limits.
 *
 * <p>A <i>probe</i> halves the limit for one round. It lowers a base that had a queue in it. The base rises only when the limit has
 * been falling and a probe does not lower the latency, so it cannot drift upward.
 *
 * <p>Threading: under the monitor of its {@link LearnedLimit}.
 */
@NullMarked
final class LimitSearch {

    private static final int MAX_LIMIT = 1_000_000;
    private static final int MIN_SAMPLES = 4;
    private static final int ENOUGH_SAMPLES = 12;
    private static final int ROUNDS_PER_PROBE = 30;

    /** What schedulers and collectors add to a latency. It keeps the target delay of a quick service above the noise. */
    private static final long JITTER_NANOS = TimeUnit.MILLISECONDS.toNanos(60);

    /** A latency that falls to no less than this part has not changed. */
    private static final double UNCHANGED = 0.92;

    /** A limit that falls to this part of its peak calls for a probe. */
    private static final double FALLEN = 0.7;

    /** When clients leave the endpoint's queue, the limit falls to this part and then grows only slowly in each round. */
    private static final double BACK_OFF = 0.8;

    private static final double REGROWTH = 1.03;

    private enum Probe {
        NONE,
        ROUTINE,
        AFTER_FALL
    }

    private final Latencies round = new Latencies(64);
    private final MeanLatency mean = new MeanLatency();
    private long roundStartNanos;
    private boolean reached;
    private boolean urgentWaited;
    private int roundsToProbe = ROUNDS_PER_PROBE / 3;
    private Probe probe = Probe.NONE;

    private double limit;
    private double peak;
    private double ceiling = MAX_LIMIT;
    private long baseNanos;
    private long lowestBaseNanos = Long.MAX_VALUE;
    private long backedOffNanos;
    private int futileProbes;
    private long quickNanos;
    private long meanNanos;
    private long usualNanos;
    private boolean starting = true;

    LimitSearch(double limit, long baseNanos, long usualNanos, long nowNanos) {
        this.baseNanos = baseNanos;
        this.usualNanos = usualNanos;
        this.backedOffNanos = nowNanos;
        setLimit(limit);
        beginRound(nowNanos);
    }

    /** The limit for an endpoint that is saturated at this rate. */
    static double limitFor(double perSecond, long serviceNanos) {
        double working = perSecond * serviceNanos / 1e9;
        return working
                + perSecond * targetDelayNanos(serviceNanos, perSecond * (serviceNanos + JITTER_NANOS) / 1e9) / 1e9;
    }

    private static double targetDelayNanos(long serviceNanos, double limit) {
        return (serviceNanos + JITTER_NANOS) / Math.pow(Math.max(1, limit), 0.25);
    }

    int limit() {
        return (int) Math.round(limit);
    }

    /** The limit for this round. A limit of one cannot be halved, so its probe doubles it. */
    int permits() {
        if (probe == Probe.NONE) {
            return limit();
        }
        return limit() == 1 ? 2 : limit() / 2;
    }

    long baseNanos() {
        return baseNanos;
    }

    /** The mean latency under the limit. */
    long usualNanos() {
        return usualNanos;
    }

    /** Whether the limit still doubles, because it has not made the endpoint queue yet. */
    boolean starting() {
        return starting;
    }

    /** Whether the last round was delayed, and no quicker than {@code earlierNanos}. */
    boolean stillTakes(long earlierNanos) {
        return meanNanos > UNCHANGED * earlierNanos && quickNanos > earlierNanos / 2 && queued(quickNanos);
    }

    boolean queued(long latencyNanos) {
        return baseNanos > 0 && latencyNanos > baseNanos + targetDelayNanos(baseNanos, limit) / 2;
    }

    /** A request had to wait. A limit that nothing reaches does not grow. */
    void onReached(boolean urgent) {
        urgentWaited |= urgent;
        reached = true;
    }

    /** A client has left a request that was still in the endpoint's queue. */
    void onTooLate(long issuedNanos, long nowNanos) {
        long waitedNanos = nowNanos - issuedNanos;
        // Where patience is short of a few latencies, the responses that remain show no queue.
        boolean byQueue = quickNanos > 0 && (waitedNanos < 3 * usualNanos || (!starting && queued(quickNanos)));
        if (byQueue && waitedNanos > usualNanos && issuedNanos - backedOffNanos >= 0) {
            starting = false;
            backedOffNanos = nowNanos;
            doubtBase();
            setLimit(BACK_OFF * limit);
            ceiling = limit;
            peak = limit;
        }
    }

    private void doubtBase() {
        baseNanos = Math.max(lowestBaseNanos, (long) (FALLEN * baseNanos));
    }

    void raiseByOne() {
        if (reached) {
            reached = false;
            ceiling = MAX_LIMIT;
            setLimit(limit + 1);
        }
    }

    void beginRound(long nowNanos) {
        round.clear();
        roundStartNanos = nowNanos;
        urgentWaited = false;
        reached = false;
    }

    /** Returns whether this response ends a round. */
    boolean add(long issuedNanos, long latencyNanos, long nowNanos) {
        // A round ends before its slowest requests do, so the mean is taken across rounds.
        usualNanos += (latencyNanos - usualNanos) / (ENOUGH_SAMPLES + limit() / 4);
        if (quickNanos > 0 || issuedNanos - roundStartNanos >= 0) {
            mean.add(latencyNanos, limit());
        }
        if (issuedNanos - roundStartNanos < 0) {
            return false;
        }
        round.add(latencyNanos);
        int needed = Math.max(MIN_SAMPLES, Math.min(2 * limit(), ENOUGH_SAMPLES));
        if (round.size() < needed || nowNanos - roundStartNanos < 3 * usualNanos / 2 + JITTER_NANOS / 2) {
            return false;
        }
        long earlierNanos = probedNanos();
        quickNanos = round.quickNanos();
        meanNanos = round.meanNanos();
        usualNanos = Math.max(usualNanos, quickNanos);
        if (probe == Probe.NONE) {
            steer();
        } else {
            endProbe(earlierNanos);
        }
        beginRound(nowNanos);
        return true;
    }

    private void steer() {
        boolean stillDraining = starting && baseNanos - quickNanos > meanNanos / 2;
        lowerBase();
        if (stillDraining) {
            setLimit(limit / 2);
            return;
        }
        // A base that was raised has to prove itself again now and then.
        baseNanos = Math.max(lowestBaseNanos, baseNanos - baseNanos / 64);
        mean.decayLowest();
        ceiling = Math.min(REGROWTH * ceiling, MAX_LIMIT);
        // The quickest of a few responses is slower than the base by chance alone.
        long delayNanos = Math.max(0, quickNanos - baseNanos - (meanNanos - quickNanos) / (round.size() - 1));
        long spreadNanos = Math.min(usualNanos - quickNanos, 2 * (meanNanos - quickNanos));
        // Under a low limit, most of the spread comes from the queue itself.
        long serviceNanos = baseNanos + (long) (Math.max(0, spreadNanos) * limit / (limit + 4));
        if (mean.dwarfs(baseNanos)) {
            delayNanos = mean.bound(delayNanos, usualNanos);
            serviceNanos = mean.lowestNanos();
        }
        double targetNanos = targetDelayNanos(serviceNanos, limit);
        starting &= delayNanos < targetNanos / 2;
        // A node whose urgent requests wait accepts a longer queue, and so takes capacity from the other nodes.
        targetNanos *= urgentWaited && ceiling > 4 * limit ? 3 : 1;
        double factor = starting ? 2 : Math.pow((serviceNanos + targetNanos) / (serviceNanos + delayNanos), 0.7);
        if (factor < 1 && (limit * factor < FALLEN * peak || limit * factor < 1) && roundsToProbe < ROUNDS_PER_PROBE) {
            probe = Probe.AFTER_FALL;
            return;
        }
        if (factor < 1 || reached) {
            setLimit(limit * Math.max(0.5, Math.min(factor, 2)));
        }
        if (--roundsToProbe <= 0 && reached && !starting) {
            probe = Probe.ROUTINE;
        }
    }

    private void endProbe(long earlierNanos) {
        double halved = limit() == 1 ? (double) earlierNanos / probedNanos() : (double) probedNanos() / earlierNanos;
        roundsToProbe = ROUNDS_PER_PROBE;
        boolean unchanged = halved > UNCHANGED && halved < 1 / FALLEN;
        long unloadedNanos = mean.dwarfs(baseNanos) ? mean.lowestNanos() : baseNanos;
        double targets = (probedNanos() - unloadedNanos) / targetDelayNanos(unloadedNanos, limit);
        futileProbes = unchanged && targets > 1 && probe == Probe.AFTER_FALL ? futileProbes + 1 : 0;
        boolean obvious = limit() >= MIN_SAMPLES && targets > 2;
        if (futileProbes > (obvious ? 0 : 1)) {
            // The requests themselves have become slower.
            futileProbes = 0;
            baseNanos = Math.min(quickNanos, earlierNanos);
            roundsToProbe = ROUNDS_PER_PROBE / 6;
            mean.raiseLowest(meanNanos);
            setLimit(peak);
        } else if (futileProbes == 0 && probe == Probe.AFTER_FALL) {
            peak = limit;
        }
        if (!unchanged
                && UNCHANGED * quickNanos > baseNanos + (meanNanos - quickNanos) / 2
                && lowestBaseNanos < UNCHANGED * baseNanos) {
            // Other nodes keep a queue, which may be what raised the base.
            doubtBase();
            roundsToProbe = ROUNDS_PER_PROBE / 6;
        }
        probe = Probe.NONE;
        lowerBase();
    }

    private long probedNanos() {
        return mean.dwarfs(baseNanos) ? meanNanos : quickNanos;
    }

    private void lowerBase() {
        if (baseNanos - quickNanos > (1 - UNCHANGED) * usualNanos) {
            // The base had a queue in it, and may still have.
            roundsToProbe = Math.min(roundsToProbe, 2);
            peak = 0;
        }
        baseNanos = baseNanos == 0 ? quickNanos : Math.min(baseNanos, quickNanos);
        lowestBaseNanos = Math.min(lowestBaseNanos, baseNanos);
    }

    private void setLimit(double next) {
        limit = Math.max(1, Math.min(next, ceiling));
        peak = starting ? limit : Math.max(peak, (peak + limit) / 2);
    }
}
