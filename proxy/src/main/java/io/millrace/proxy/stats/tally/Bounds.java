package io.millrace.proxy.stats.tally;

import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * The bounds by which latencies are shown to others, from 0.25 ms to 10 s in steps of 2 to 2.5.
 *
 * <p>Limits: a bound of up to 1 s is exact, since a bucket of {@link Scale} ends there. Those above are 0.2 % lower than they say.
 *
 * <p>Why so few: each is a line for each endpoint and phase in each scrape. For exact percentiles there is {@link Percentiles}.
 */
public final class Bounds {

    private static final long[] MICROS = {
        250,
        500,
        1_000,
        2_500,
        5_000,
        10_000,
        25_000,
        50_000,
        100_000,
        250_000,
        500_000,
        1_000_000,
        2_500_000,
        5_000_000,
        10_000_000
    };

    /** The range of each bucket. */
    private static final int[] RANGES =
            IntStream.range(0, Scale.BUCKETS).map(Bounds::rangeUpTo).toArray();

    private Bounds() {}

    /** How many ranges there are, the last of which has no upper bound. */
    public static int count() {
        return MICROS.length + 1;
    }

    /** The greatest latency that counts to the range at {@code index}. */
    public static double seconds(int index) {
        return index == MICROS.length ? Double.POSITIVE_INFINITY : MICROS[index] / 1e6;
    }

    /** @param bucket of {@link Scale} */
    static int rangeOf(int bucket) {
        return RANGES[bucket];
    }

    private static int rangeUpTo(int bucket) {
        int range = 0;
        while (range < MICROS.length && Scale.longestNanosOf(bucket) > TimeUnit.MICROSECONDS.toNanos(MICROS[range])) {
            range++;
        }
        return range;
    }
}
