package io.millrace.healthcheck.slow;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Recognizes a queue at an endpoint: its responses get later, but keep coming at full rate. Those of an endpoint that has
 * turned slow thin out.
 *
 * <p>Threading: the health loop.
 */
@NullMarked
final class QueueSigns {

    /** The first responses from a queue are late, but no later than this. */
    static final long DELAYED_NANOS = TimeUnit.SECONDS.toNanos(2);

    private static final long LONGEST_QUEUE_NANOS = TimeUnit.SECONDS.toNanos(30);
    private static final long RATE_MEMORY_NANOS = TimeUnit.SECONDS.toNanos(4);
    private static final double FULL_RATE = 0.7;
    private static final int MIN_RESPONSES = 5;

    private long inTimeNanos;
    private double perNano;
    private long delayedSince;
    private boolean decided = true;
    private boolean queued;

    QueueSigns(long nowNanos) {
        inTimeNanos = nowNanos;
    }

    /** Takes the responses since the last call. Returns whether there is a queue. */
    boolean observe(EndpointSampler sampler, long usualNanos, long nowNanos) {
        long inTime = sampler.inTime.sumThenReset();
        long delayed = sampler.delayed.sumThenReset();
        long elapsedNanos = nowNanos - inTimeNanos;
        delayedSince += delayed;
        if (inTime > 0) {
            perNano = (perNano * RATE_MEMORY_NANOS + inTime + delayedSince) / (RATE_MEMORY_NANOS + elapsedNanos);
            inTimeNanos = nowNanos;
            delayedSince = 0;
            decided = false;
            queued = false;
        } else if (!decided && elapsedNanos >= Sample.LATE_NANOS) {
            decided = true;
            queued = usualNanos < Sample.LATE_NANOS
                    && delayedSince >= Math.max(MIN_RESPONSES, FULL_RATE * perNano * Sample.LATE_NANOS);
        }
        return queued && elapsedNanos < LONGEST_QUEUE_NANOS;
    }
}
