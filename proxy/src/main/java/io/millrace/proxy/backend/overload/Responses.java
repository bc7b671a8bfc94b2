package io.millrace.proxy.backend.overload;

import org.jspecify.annotations.NullMarked;

/** Counts and moving averages of the latest sampled responses of one endpoint. Threading: its owner's. */
@NullMarked
final class Responses {
    long sampled;
    long prompt;

    /** How many came after that of a much later request, which does not happen in a queue. */
    long overtaken;

    /** The longest latency of such a response. A wait of about this length is a long poll. */
    double longPollNanos;

    /** The latency of the last response that none had overtaken. */
    long latestNanos;

    long floorNanos = Long.MAX_VALUE;
    long meanNanos;
    long gapNanos;
    long lastAtNanos;
    double stretch;
    double deviation;

    /** The most requests that it has lately answered at once, as an event does long polls. */
    double batch;

    private long batchNanos;
    private long batchAnswered;
    private long batchOpen;
    private long newestSentNanos;

    Responses(long nowNanos) {
        lastAtNanos = nowNanos;
        newestSentNanos = nowNanos;
        batchNanos = nowNanos;
    }

    boolean beginsBatch(long nowNanos) {
        return nowNanos - batchNanos > 2 * Baseline.JITTER_NANOS;
    }

    void beginBatch(long answered, long open, long nowNanos) {
        batch = Math.max(0.9 * batch, (double) Math.min(batchOpen + 1, answered - batchAnswered));
        batchNanos = nowNanos;
        batchAnswered = answered;
        batchOpen = open;
    }

    void add(double ownStretch, boolean inTime, long latencyNanos, long nowNanos) {
        sampled++;
        prompt += inTime ? 1 : 0;
        gapNanos += (Math.min(nowNanos - lastAtNanos, UsualLoad.MEMORY_NANOS) - gapNanos) / 8;
        lastAtNanos = nowNanos;
        deviation += (Math.abs(ownStretch - stretch) - deviation) / 16;
        stretch += (ownStretch - stretch) / 8;
        long boundedNanos = Math.min(latencyNanos, 4 * (Math.max(meanNanos, latestNanos) + QueueDetector.SLACK_NANOS));
        meanNanos += (boundedNanos - meanNanos) / Math.min(8, sampled);
        floorNanos = Math.min(floorNanos, latencyNanos);
        long overtakenNanos = newestSentNanos - (nowNanos - latencyNanos);
        overtaken += overtakenNanos > latencyNanos / 2 ? 1 : 0;
        if (overtakenNanos <= 0) {
            newestSentNanos = nowNanos - latencyNanos;
            latestNanos = latencyNanos;
        } else if (overtakenNanos > latencyNanos * 3 / 4) {
            longPollNanos = Math.max(longPollNanos, (double) latencyNanos);
        }
    }
}
