package io.millrace.proxy.stats.tally;

/**
 * Fine buckets for latencies: 64 to each doubling, from 7.8 µs to 2 h 19 min.
 *
 * <p>Threading: none; pure functions. Limits: a bucket's middle is within 0.8 % of every latency in it; what is shorter or longer than the scale
 * counts as its first or last bucket.
 */
final class Scale {

    /*
     * Latencies are counted in units of which 250 µs have 2,048, so that a bucket ends at each of 0.25, 0.5, 1, 2.5 ms and so on up to 1 s, which
     * are the Bounds. A bucket is the position of the highest bit of the full units and the six bits behind that. It has its end, not its beginning.
     */
    private static final int SUB_BITS = 6;
    private static final long UNITS = 128;
    private static final long NANOS_OF_UNITS = 15_625;

    static final int SUBS = 1 << SUB_BITS;
    static final int DOUBLINGS = 30;
    static final int BUCKETS = DOUBLINGS * SUBS;

    private static final long LONGEST_NANOS = longestNanosOf(BUCKETS - 1);

    private Scale() {}

    static int bucketOf(long nanos) {
        if (nanos > LONGEST_NANOS) {
            return BUCKETS - 1;
        }
        long units = (Math.max(1, nanos) - 1) * UNITS / NANOS_OF_UNITS;
        int doubling = 63 - SUB_BITS - Long.numberOfLeadingZeros(units | SUBS);
        return units < SUBS ? 0 : doubling * SUBS + ((int) (units >>> doubling) & SUBS - 1);
    }

    /** The middle of a bucket. */
    static long nanosOf(int bucket) {
        return (longestNanosOf(bucket) + endNanos(bucket / SUBS, bucket % SUBS)) / 2;
    }

    static long longestNanosOf(int bucket) {
        return endNanos(bucket / SUBS, bucket % SUBS + 1);
    }

    /** Where the first {@code subs} buckets of a doubling end. */
    private static long endNanos(int doubling, int subs) {
        long units = (long) (SUBS + subs) << doubling;
        return (units * NANOS_OF_UNITS + UNITS - 1) / UNITS;
    }
}
