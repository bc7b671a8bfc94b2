package io.millrace.proxy.backend.overload;

import org.jspecify.annotations.NullMarked;

/**
 * The mean latency under a limit, and the lowest that it has been. Where some requests cost next to nothing, the quickest responses
 * of a round depend on whether one of those is among them, and they may even pass the queue. The mean then bounds the delay.
 *
 * <p>Threading: that of its {@link LimitSearch}.
 */
@NullMarked
final class MeanLatency {

    private static final int MIN_SAMPLES = 16;

    private long samples;
    private long meanNanos;
    private long lowestNanos;
    private long unraisedNanos = Long.MAX_VALUE;

    void add(long latencyNanos, int limit) {
        meanNanos += (latencyNanos - meanNanos) / Math.min(++samples, 2 * MIN_SAMPLES + limit / 2);
        lowestNanos = samples <= MIN_SAMPLES + limit ? meanNanos : Math.min(lowestNanos, meanNanos);
    }

    /** The requests have become slower by nature. */
    void raiseLowest(long nanos) {
        unraisedNanos = Math.min(unraisedNanos, lowestNanos);
        lowestNanos = Math.max(lowestNanos, nanos);
    }

    /** Takes back a little of each raise, which may have been chance. */
    void decayLowest() {
        if (lowestNanos > unraisedNanos) {
            lowestNanos -= lowestNanos / 64;
        }
    }

    long lowestNanos() {
        return lowestNanos;
    }

    /** Whether quick responses of this latency are too unlike the others to be trusted alone. */
    boolean dwarfs(long baseNanos) {
        return samples >= MIN_SAMPLES
                && lowestNanos > 3 * baseNanos + InstantResponses.MAX_NANOS
                && baseNanos < 2 * InstantResponses.MAX_NANOS;
    }

    long bound(long delayNanos, long usualNanos) {
        return Math.max(0, Math.max(usualNanos - 2 * lowestNanos, Math.min(delayNanos, usualNanos - lowestNanos)));
    }
}
