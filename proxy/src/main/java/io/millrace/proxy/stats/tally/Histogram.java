package io.millrace.proxy.stats.tally;

/**
 * How often something took how long, since the beginning.
 *
 * @param counts by the ranges of {@link Bounds}
 */
public record Histogram(long[] counts, long sumNanos) {

    /** Of what never happened. */
    public static final Histogram EMPTY = new Histogram(new long[Bounds.count()], 0);

    public long total() {
        long total = 0;
        for (long count : counts) {
            total += count;
        }
        return total;
    }
}
