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
    private static final long LONGEST_SILENCE_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long RATE_MEMORY_NANOS = TimeUnit.SECONDS.toNanos(4);
    private static final long USUAL_MEMORY_NANOS = TimeUnit.SECONDS.toNanos(30);
    private static final double FULL_RATE = 0.7;
    private static final int MIN_RESPONSES = 5;

    private final long begunNanos;
    private long observedNanos;
    private long respondedNanos;
    private double recentPerNano;
    private double usualPerNano;
    private boolean wasBacklogged;
    private boolean backlogAtFullRate;
    private long inTimeNanos;
    private double perNano;
    private long delayedSince;
    private long lateSince;
    private boolean decided = true;
    private boolean queued;

    QueueSigns(long nowNanos) {
        begunNanos = nowNanos;
        observedNanos = nowNanos;
        inTimeNanos = nowNanos;
    }

    /** Takes the responses since the last call, and the opinion of the concurrency limit. Returns whether there is a queue. */
    boolean observe(EndpointSampler sampler, boolean backlogged, long usualNanos, long nowNanos) {
        long inTime = sampler.inTime.sumThenReset();
        long delayed = sampler.delayed.sumThenReset();
        long all = inTime + delayed + sampler.later.sumThenReset();
        long elapsedNanos = Math.max(1, nowNanos - observedNanos);
        long memoryNanos = Math.min(USUAL_MEMORY_NANOS, observedNanos - begunNanos);
        usualPerNano = (usualPerNano * memoryNanos + all) / (memoryNanos + elapsedNanos);
        long recentNanos = Math.min(memoryNanos, (long) (MIN_RESPONSES / usualPerNano));
        recentPerNano = (recentPerNano * recentNanos + all) / (recentNanos + elapsedNanos);
        observedNanos = nowNanos;
        // The limit also takes the stragglers of a slow endpoint for a backlog.
        backlogAtFullRate = backlogged && (wasBacklogged ? backlogAtFullRate : recentPerNano >= usualPerNano / 2);
        wasBacklogged = backlogged;
        respondedNanos = all > 0 ? nowNanos : respondedNanos;
        boolean burst = afterBurst(inTime, delayed, usualNanos, nowNanos);
        lateSince = inTime > 0 ? 0 : lateSince + all;
        // The averages above forget the full rate during a long slowdown.
        boolean thinned = 4 * (lateSince + MIN_RESPONSES) < perNano * (nowNanos - inTimeNanos);
        return (burst && nowNanos - respondedNanos < LONGEST_SILENCE_NANOS) || (backlogAtFullRate && !thinned);
    }

    /** The limit ignores a queue that no longer grows. */
    private boolean afterBurst(long inTime, long delayed, long usualNanos, long nowNanos) {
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
