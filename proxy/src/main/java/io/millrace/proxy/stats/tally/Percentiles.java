package io.millrace.proxy.stats.tally;

import java.util.Arrays;
import java.util.function.IntToLongFunction;

/**
 * Latencies of the last minute by rank, over one or more tallies.
 *
 * <p>Threading: that of who has it. Limits: within 1 % from 8 µs to 2 h 19 min; takes 15 KiB, so that who needs many had better use one again.
 */
public final class Percentiles {

    private final long[] counts = new long[Scale.BUCKETS];

    /** The buckets in use. A report of thousands of quiet pools must not pass over all buckets for each. */
    private int first = Scale.BUCKETS;

    private int last = -1;
    private long total;

    /** Adds what {@code tally} has of the last minute before {@code nowNanos}. */
    public Percentiles add(Tally tally, Phase phase, long nowNanos) {
        tally.addLastMinuteTo(this, phase, nowNanos);
        return this;
    }

    void add(int bucket, long count) {
        counts[bucket] += count;
        total += count;
        first = Math.min(first, bucket);
        last = Math.max(last, bucket);
    }

    /** Begins again with nothing. */
    public void clear() {
        if (first <= last) {
            Arrays.fill(counts, first, last + 1, 0);
        }
        first = Scale.BUCKETS;
        last = -1;
        total = 0;
    }

    /** How much time that covers, where counting began at {@code sinceNanos}: at most a minute. */
    public static long coveredNanos(long sinceNanos, long nowNanos) {
        return Latency.coveredNanos(sinceNanos, nowNanos);
    }

    /** How many latencies there are. */
    public long total() {
        return total;
    }

    /**
     * The latency that so many of a thousand do not exceed; 0 when there is none.
     *
     * @param permille from 1 to 1000
     */
    public long nanosAt(int permille) {
        return total == 0 ? 0 : Scale.nanosOf(first + indexAt(permille, total, index -> counts[first + index]));
    }

    /** The index at which the counts reach that share of their {@code total}, which is above 0. */
    static int indexAt(int permille, long total, IntToLongFunction count) {
        long rank = (total * permille + 999) / 1000;
        int index = 0;
        long seen = count.applyAsLong(0);
        while (seen < rank) {
            index++;
            seen += count.applyAsLong(index);
        }
        return index;
    }
}
