package io.millrace.healthcheck.outlier;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;

/**
 * What one event loop saw of one endpoint.
 *
 * <p>Threading: one thread writes; any thread reads, each number for itself somewhat late, never torn.
 */
final class Stripe {

    /*
     * Numbers in one array with 64 bytes of air at both ends, so that two loops never write to the same cache line. Only
     * the owner writes, so adding is a plain read and a store with release, which on x86 is a plain store. Release and acquire
     * keep the order of two numbers: who sees somebody wait also sees since when.
     */
    private static final VarHandle LONGS = MethodHandles.arrayElementVarHandle(long[].class);
    private static final VarHandle INTS = MethodHandles.arrayElementVarHandle(int[].class);
    private static final int AIR = 8;

    static final int OK = AIR;
    static final int GATEWAY_FAILURES = AIR + 1;
    static final int APP_FAILURES = AIR + 2;
    static final int IN_FLIGHT = AIR + 3;
    static final int WAITING = AIR + 4;
    static final int WAITING_SINCE = AIR + 5;
    static final int ANSWERED_AT = AIR + 6;
    private static final int ERROR_RATE = AIR + 7;
    private static final int LATEST_WAS_ERROR = AIR + 8;
    private static final int ESTIMATE = AIR + 9;
    private static final int ESTIMATED_AT = AIR + 10;
    private static final int FAILURES_EXCUSED = AIR + 11;
    static final int ENDED = AIR + 12;
    static final int SERVED = AIR + 13;

    private static final int SUCCEEDED_AT = AIR + 14;
    private static final int SUCCESS_TOOK = AIR + 15;
    private static final int SUCCESS_GAP = AIR + 16;
    static final int WAITED = AIR + 17;
    private static final int LENGTH = WAITED + 1 + AIR;

    /** An error rate of 100 %, in the fixed-point form of {@link #ERROR_RATE}. */
    private static final long ALL_ERRORS = 1 << 16;

    private final long[] numbers = new long[LENGTH];
    private volatile int[] latencies;

    /** @param nowNanos stands for the last answer until there is one */
    Stripe(long nowNanos) {
        numbers[ANSWERED_AT] = nowNanos;
        numbers[SUCCEEDED_AT] = nowNanos;
    }

    long read(int number) {
        return (long) LONGS.getAcquire(numbers, number);
    }

    void add(int number, long delta) {
        LONGS.setRelease(numbers, number, numbers[number] + delta);
    }

    void set(int number, long value) {
        LONGS.setRelease(numbers, number, value);
    }

    void noteSuccess(long tookNanos, long nowNanos) {
        // It steps towards the median, which long polls do not raise.
        long medianNanos = numbers[SUCCESS_TOOK];
        set(
                SUCCESS_TOOK,
                medianNanos == 0
                        ? tookNanos
                        : Math.max(medianNanos * 3 / 4, Math.min(tookNanos, medianNanos * 4 / 3 + 1)));
        set(
                SUCCESS_GAP,
                Math.max(
                        Math.min(nowNanos - numbers[SUCCEEDED_AT], Traffic.LONGEST_PAUSE_NANOS),
                        numbers[SUCCESS_GAP] - numbers[SUCCESS_GAP] / 4));
        set(SUCCEEDED_AT, nowNanos);
    }

    /** Whether it succeeded within {@code leastNanos} or eight response times, or {@code byGaps} eight usual gaps. */
    boolean succeededLately(long leastNanos, boolean byGaps, long nowNanos) {
        long usualNanos = Math.max(read(SUCCESS_TOOK), byGaps ? read(SUCCESS_GAP) : 0);
        return read(SUCCESS_TOOK) > 0
                && nowNanos - read(SUCCEEDED_AT) < Math.clamp(8 * usualNanos, leastNanos, Traffic.LONGEST_PAUSE_NANOS);
    }

    /** An answer took {@code tookNanos}, as far as {@link #latencyNanos} goes. */
    void estimateAnswer(long tookNanos, long nowNanos) {
        double estimate = Double.longBitsToDouble(numbers[ESTIMATE]);
        estimate(PeakLatency.afterAnswer(estimate, nowNanos - numbers[ESTIMATED_AT], tookNanos), nowNanos);
    }

    /** A failure came after {@code tookNanos}. */
    void estimateFailure(long tookNanos, long nowNanos) {
        if (numbers[FAILURES_EXCUSED] != 0) {
            estimateAnswer(tookNanos, nowNanos);
            return;
        }
        double estimate = Double.longBitsToDouble(numbers[ESTIMATE]);
        estimate(PeakLatency.afterFailure(estimate, nowNanos - numbers[ESTIMATED_AT], tookNanos), nowNanos);
    }

    /** Threading: the one that writes. */
    void penalizeFailures(boolean penalize) {
        numbers[FAILURES_EXCUSED] = penalize ? 0 : 1;
    }

    private void estimate(double nanos, long nowNanos) {
        numbers[ESTIMATE] = Double.doubleToRawLongBits(Math.max(1, nanos));
        numbers[ESTIMATED_AT] = nowNanos;
    }

    /**
     * The estimate as of now, to within 0.1 %; below 0 when there was nothing to learn from. Threading: the one that writes, since what has
     * faded is noted: so most look-ups take no exponential function.
     */
    double latencyNanos(long nowNanos) {
        double estimate = Double.longBitsToDouble(numbers[ESTIMATE]);
        if (estimate == 0) {
            return -1;
        }
        long ageNanos = nowNanos - numbers[ESTIMATED_AT];
        if (ageNanos <= PeakLatency.NOTICED_NANOS) {
            return estimate;
        }
        estimate(PeakLatency.decayed(estimate, ageNanos), nowNanos);
        return Double.longBitsToDouble(numbers[ESTIMATE]);
    }

    /** Adds a request to the moving average of errors, as a success unless {@link #countError} follows. */
    void countOutcome() {
        long rate = numbers[ERROR_RATE];
        if (rate != 0) {
            numbers[ERROR_RATE] = rate * (Traffic.ERROR_RATE_REQUESTS - 1) / Traffic.ERROR_RATE_REQUESTS;
            numbers[LATEST_WAS_ERROR] = 0;
        }
    }

    void countError() {
        numbers[ERROR_RATE] = Math.min(ALL_ERRORS, numbers[ERROR_RATE] + ALL_ERRORS / Traffic.ERROR_RATE_REQUESTS);
        numbers[LATEST_WAS_ERROR] = 1;
    }

    void forgetErrors() {
        if (numbers[ERROR_RATE] != 0) {
            numbers[ERROR_RATE] = 0;
            numbers[LATEST_WAS_ERROR] = 0;
        }
    }

    /** Threading: the one that writes. */
    double errorRate() {
        return (double) numbers[ERROR_RATE] / ALL_ERRORS;
    }

    /** Threading: the one that writes. */
    boolean latestWasError() {
        return numbers[LATEST_WAS_ERROR] != 0;
    }

    void countLatency(long nanos) {
        int[] counts = latencies;
        if (counts == null) {
            counts = new int[Latencies.BUCKETS];
            latencies = counts;
        }
        int bucket = Latencies.bucketOf(nanos);
        INTS.setOpaque(counts, bucket, counts[bucket] + 1);
    }

    /** Adds what was counted since the stripe exists; the counts wrap around at 2^32. */
    void addLatenciesTo(int[] sums) {
        int[] counts = latencies;
        if (counts != null) {
            for (int bucket = 0; bucket < sums.length; bucket++) {
                sums[bucket] += (int) INTS.getOpaque(counts, bucket);
            }
        }
    }
}
