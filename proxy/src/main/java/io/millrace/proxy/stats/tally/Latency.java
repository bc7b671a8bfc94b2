package io.millrace.proxy.stats.tally;

import java.util.Arrays;
import java.util.concurrent.TimeUnit;

/**
 * How long something took, over and over: since the beginning by the bounds that are shown, and of the last minute to within 1 %.
 *
 * <p>Threading: guarded as the {@link Tally} that has it. Time: instants of the monotonic clock.
 * <br>Limits: once something was timed, 0.2 KiB, and 0.5 KiB for each doubling from the shortest to the longest latency that was ever seen, so 15 KiB more at most.
 */
final class Latency {

    private static final long HALF_NANOS = TimeUnit.SECONDS.toNanos(30);
    private static final int[] NO_COUNTS = {};
    private static final long[] NO_RANGES = {};

    /*
     * The last minute is the half minute that runs and the one before it: 30 to 60 s. Whoever comes first in a new half turns them; who
     * took his instant before that, and comes later, counts to the new one.
     *
     * Where 1,000 endpoints take turns, a latency costs little but the looks into memory that it takes. So there is one count to add to, in
     * `present`, which is one array from its shortest to its longest latency; what leaves the last minute goes over to `earlier`.
     */
    private int[] present = NO_COUNTS;
    private int[] past = NO_COUNTS;
    private int firstDoubling;
    private long half = Long.MIN_VALUE;
    private long sumNanos;
    private long[] earlier = NO_RANGES;

    void add(long nanos, long nowNanos) {
        turnTo(nowNanos);
        sumNanos += nanos;
        int bucket = Scale.bucketOf(nanos);
        int index = bucket - firstBucket();
        if (index < 0 || index >= present.length) {
            reach(bucket / Scale.SUBS);
            index = bucket - firstBucket();
        }
        present[index]++;
    }

    private int firstBucket() {
        return firstDoubling * Scale.SUBS;
    }

    private void reach(int doubling) {
        if (present.length == 0) {
            firstDoubling = doubling;
            earlier = new long[Bounds.count()];
        }
        int first = Math.min(firstDoubling, doubling);
        int end = Math.max(firstDoubling + present.length / Scale.SUBS, doubling + 1);
        present = widened(present, first, end);
        past = widened(past, first, end);
        firstDoubling = first;
    }

    private int[] widened(int[] counts, int first, int end) {
        int[] wider = new int[(end - first) * Scale.SUBS];
        System.arraycopy(counts, 0, wider, (firstDoubling - first) * Scale.SUBS, counts.length);
        return wider;
    }

    private void turnTo(long nowNanos) {
        long now = Math.floorDiv(nowNanos, HALF_NANOS);
        if (now <= half) {
            return;
        }
        if (now != half + 1) {
            leave(present);
        }
        leave(past);
        int[] last = present;
        present = past;
        past = last;
        half = now;
    }

    private void leave(int[] counts) {
        addToRanges(counts, earlier);
        Arrays.fill(counts, 0);
    }

    private void addToRanges(int[] counts, long[] ranges) {
        for (int index = 0; index < counts.length; index++) {
            ranges[Bounds.rangeOf(firstBucket() + index)] += counts[index];
        }
    }

    /** How much of the last minute has passed since {@code sinceNanos}, which is what {@link #addLastMinuteTo} covers. */
    static long coveredNanos(long sinceNanos, long nowNanos) {
        return Math.max(1, Math.min(HALF_NANOS + Math.floorMod(nowNanos, HALF_NANOS), nowNanos - sinceNanos));
    }

    /** @param sums by the buckets of {@link Scale} */
    void addLastMinuteTo(long[] sums, long nowNanos) {
        turnTo(nowNanos);
        for (int index = 0; index < present.length; index++) {
            sums[firstBucket() + index] += present[index] + past[index];
        }
    }

    /** As {@link Percentiles#nanosAt}, of this one alone. */
    long lastMinuteNanosAt(int permille, long nowNanos) {
        turnTo(nowNanos);
        long total = 0;
        for (int index = 0; index < present.length; index++) {
            total += present[index] + past[index];
        }
        return Percentiles.nanosAt(permille, total, firstBucket(), index -> present[index] + past[index]);
    }

    /** Null where nothing was timed yet. */
    Histogram histogramOrNull() {
        if (present.length == 0) {
            return null;
        }
        long[] counts = earlier.clone();
        addToRanges(present, counts);
        addToRanges(past, counts);
        return new Histogram(counts, sumNanos);
    }
}
