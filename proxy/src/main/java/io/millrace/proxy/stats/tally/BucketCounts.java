package io.millrace.proxy.stats.tally;

import java.util.Arrays;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Counts by the buckets of {@link Scale}, for the present half minute and the one before it.
 *
 * <p>While few buckets are in use, only those are stored, so a quiet endpoint takes little memory however far apart its
 * latencies are. Otherwise all buckets in a range are stored, and a count needs no search.
 *
 * <p>Threading: guarded as the {@link Tally} that has it. Limits: 0.7 KiB while sparse, else 15 KiB.
 */
@NullMarked
final class BucketCounts {
    private static final int MAX_SPARSE = 64;
    private static final int MIN_CAPACITY = 4;

    /** The bucket of each entry, in ascending order; null while they are consecutive from {@link #firstBucket}. */
    private short @Nullable [] buckets = new short[MIN_CAPACITY];

    private int[] present = new int[MIN_CAPACITY];
    private int[] past = new int[MIN_CAPACITY];
    private int firstBucket;
    private int size;

    int size() {
        return size;
    }

    int bucketAt(int index) {
        return buckets == null ? firstBucket + index : buckets[index];
    }

    /** The count of both half minutes. */
    long countAt(int index) {
        return (long) present[index] + past[index];
    }

    void add(int bucket) {
        int index = buckets == null ? bucket - firstBucket : Arrays.binarySearch(buckets, 0, size, (short) bucket);
        if (index < 0 || index >= size) {
            index = buckets != null && size < MAX_SPARSE ? insert(buckets, -index - 1, bucket) : widenTo(bucket);
        }
        present[index]++;
    }

    private int insert(short[] known, int index, int bucket) {
        if (size == known.length) {
            buckets = Arrays.copyOf(known, 2 * size);
            present = Arrays.copyOf(present, 2 * size);
            past = Arrays.copyOf(past, 2 * size);
            return insert(buckets, index, bucket);
        }
        System.arraycopy(known, index, known, index + 1, size - index);
        System.arraycopy(present, index, present, index + 1, size - index);
        System.arraycopy(past, index, past, index + 1, size - index);
        known[index] = (short) bucket;
        present[index] = 0;
        past[index] = 0;
        size++;
        return index;
    }

    /** Stores every bucket of the doublings that the entries and {@code bucket} span, and returns its index. */
    private int widenTo(int bucket) {
        int first = Math.min(bucketAt(0), bucket) / Scale.SUBS * Scale.SUBS;
        int length = (Math.max(bucketAt(size - 1), bucket) / Scale.SUBS + 1) * Scale.SUBS - first;
        present = spread(present, first, length);
        past = spread(past, first, length);
        buckets = null;
        firstBucket = first;
        size = length;
        return bucket - first;
    }

    private int[] spread(int[] counts, int first, int length) {
        int[] wider = new int[length];
        for (int index = 0; index < size; index++) {
            wider[bucketAt(index) - first] = counts[index];
        }
        return wider;
    }

    /** Begins a half minute. The oldest counts move to {@code ranges}, which are those of {@link Bounds}. */
    void rotate(long[] ranges) {
        int used = 0;
        for (int index = 0; index < size; index++) {
            ranges[Bounds.rangeOf(bucketAt(index))] += past[index];
            past[index] = present[index];
            present[index] = 0;
            used += past[index] == 0 ? 0 : 1;
        }
        if (buckets != null) {
            compactInto(buckets, past);
        } else if (used <= MAX_SPARSE / 4) {
            compactInto(new short[MAX_SPARSE], new int[MAX_SPARSE]);
            present = new int[MAX_SPARSE];
        }
    }

    private void compactInto(short[] keptBuckets, int[] keptPast) {
        int kept = 0;
        for (int index = 0; index < size; index++) {
            if (past[index] != 0) {
                keptBuckets[kept] = (short) bucketAt(index);
                keptPast[kept++] = past[index];
            }
        }
        buckets = keptBuckets;
        past = keptPast;
        size = kept;
    }
}
