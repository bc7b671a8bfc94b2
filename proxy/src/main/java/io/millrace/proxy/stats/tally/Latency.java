package io.millrace.proxy.stats.tally;

import java.util.concurrent.TimeUnit;

/**
 * How long something took, over and over: since the beginning by the bounds that are shown, and of the last minute to within 1 %.
 *
 * <p>Threading: guarded as the {@link Tally} that has it. Time: instants of the monotonic clock.
 * <br>Limits: 0.2 KiB and its {@link BucketCounts}.
 */
final class Latency {

    private static final long HALF_NANOS = TimeUnit.SECONDS.toNanos(30);

    /*
     * The last minute is the half minute that runs and the one before it: 30 to 60 s. Whoever comes first in a new half turns them; who
     * took his instant before that, and comes later, counts to the new one.
     *
     * Where 1,000 endpoints take turns, a latency costs little but the looks into memory that it takes. So there is one count to add to, in
     * `recent`; what leaves the last minute goes over to `earlier`.
     */
    private final BucketCounts recent = new BucketCounts();
    private long half = Long.MIN_VALUE;
    private long sumNanos;
    private final long[] earlier = new long[Bounds.count()];

    void add(long nanos, long nowNanos) {
        turnTo(nowNanos);
        sumNanos += nanos;
        recent.add(Scale.bucketOf(nanos));
    }

    private void turnTo(long nowNanos) {
        long now = Math.floorDiv(nowNanos, HALF_NANOS);
        if (now <= half) {
            return;
        }
        recent.rotate(earlier);
        if (now != half + 1) {
            recent.rotate(earlier);
        }
        half = now;
    }

    /** How much of the last minute has passed since {@code sinceNanos}, which is what {@link #addLastMinuteTo} covers. */
    static long coveredNanos(long sinceNanos, long nowNanos) {
        return Math.max(1, Math.min(HALF_NANOS + Math.floorMod(nowNanos, HALF_NANOS), nowNanos - sinceNanos));
    }

    void addLastMinuteTo(Percentiles sums, long nowNanos) {
        turnTo(nowNanos);
        for (int index = 0; index < recent.size(); index++) {
            sums.add(recent.bucketAt(index), recent.countAt(index));
        }
    }

    /** As {@link Percentiles#nanosAt}, of this one alone. */
    long lastMinuteNanosAt(int permille, long nowNanos) {
        turnTo(nowNanos);
        long total = 0;
        for (int index = 0; index < recent.size(); index++) {
            total += recent.countAt(index);
        }
        return total == 0 ? 0 : Scale.nanosOf(recent.bucketAt(Percentiles.indexAt(permille, total, recent::countAt)));
    }

    Histogram histogram() {
        long[] counts = earlier.clone();
        for (int index = 0; index < recent.size(); index++) {
            counts[Bounds.rangeOf(recent.bucketAt(index))] += recent.countAt(index);
        }
        return new Histogram(counts, sumNanos);
    }
}
