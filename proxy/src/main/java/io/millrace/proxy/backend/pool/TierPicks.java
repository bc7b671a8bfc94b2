package io.millrace.proxy.backend.pool;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.concurrent.atomic.AtomicReferenceArray;

/**
 * How many picks went to each tier of a pool since the process started, from which it is seen how fast traffic moves.
 *
 * <p>Threading: {@link #count} the given worker; {@link #sums} any thread, which sees counts that never fall and are a moment
 * old at most.
 */
final class TierPicks {

    /** Tiers that a configuration can name. */
    static final int TIERS = 16;

    private static final VarHandle COUNT = MethodHandles.arrayElementVarHandle(long[].class);

    /** A row is made by its first pick. */
    private final AtomicReferenceArray<long[]> countsOfWorker;

    TierPicks(int workers) {
        this.countsOfWorker = new AtomicReferenceArray<>(workers + 1);
    }

    void count(int worker, int tier) {
        long[] counts = row(worker);
        COUNT.setOpaque(counts, tier, counts[tier] + 1);
    }

    /** Adds picks of the kernel, which have the last row. Threading: any thread. */
    void forwarded(int tier, long picks) {
        COUNT.getAndAdd(row(countsOfWorker.length() - 1), tier, picks);
    }

    private long[] row(int index) {
        long[] counts = countsOfWorker.get(index);
        return counts != null
                ? counts
                : countsOfWorker.updateAndGet(index, known -> known == null ? new long[TIERS] : known);
    }

    long[] sums() {
        long[] sums = new long[TIERS];
        for (int row = 0; row < countsOfWorker.length(); row++) {
            long[] counts = countsOfWorker.get(row);
            for (int tier = 0; counts != null && tier < TIERS; tier++) {
                sums[tier] += (long) COUNT.getOpaque(counts, tier);
            }
        }
        return sums;
    }
}
