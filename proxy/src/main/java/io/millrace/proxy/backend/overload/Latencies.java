package io.millrace.proxy.backend.overload;

import java.util.Arrays;
import org.jspecify.annotations.NullMarked;

/** The latest latencies of one endpoint, in a ring. Threading: its owner's. */
@NullMarked
final class Latencies {

    private final long[] ring;
    private long count;

    Latencies(int capacity) {
        ring = new long[capacity];
    }

    void add(long nanos) {
        ring[(int) (count++ % ring.length)] = nanos;
    }

    void clear() {
        count = 0;
    }

    int size() {
        return (int) Math.min(count, ring.length);
    }

    /** The latest {@code samples}, the quickest first. */
    long[] sorted(int samples) {
        long[] latest = new long[samples];
        Arrays.setAll(latest, back -> ring[(int) ((count - 1 - back) % ring.length)]);
        Arrays.sort(latest);
        return latest;
    }

    /** The tenth percentile. A queue delays every request, so it shows here, while requests that are slow by nature do not. */
    long quickNanos() {
        return sorted(size())[size() / 10];
    }

    long lowerQuartileNanos() {
        return sorted(size())[size() / 4];
    }

    long meanNanos() {
        return Arrays.stream(ring, 0, size()).sum() / size();
    }
}
