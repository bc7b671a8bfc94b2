package io.millrace.proxy.stats.tally;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class BucketCountsTest {
    @Test
    void agreesWithPlainArraysAndShrinksWhenQuiet() {
        Random random = new Random(5);
        BucketCounts counts = new BucketCounts();
        long[] ranges = new long[Bounds.count()];
        long[] expectedRanges = new long[Bounds.count()];
        int[] past = {};
        for (int half = 0; half < 200; half++) {
            int[] present = random.ints(random.nextInt(1 << random.nextInt(10)), 0, Scale.BUCKETS >> random.nextInt(8))
                    .toArray();
            Arrays.stream(present).forEach(counts::add);

            int[] held = IntStream.range(0, counts.size())
                    .flatMap(index ->
                            IntStream.generate(() -> counts.bucketAt(index)).limit(counts.countAt(index)))
                    .toArray();
            assertThat(held)
                    .as("seed 5, half minute %d", half)
                    .isEqualTo(IntStream.concat(Arrays.stream(past), Arrays.stream(present))
                            .sorted()
                            .toArray());
            if (held.length <= 16) {
                assertThat(counts.size()).isLessThanOrEqualTo(held.length);
            }

            counts.rotate(ranges);
            Arrays.stream(past).forEach(bucket -> expectedRanges[Bounds.rangeOf(bucket)]++);
            assertThat(ranges).isEqualTo(expectedRanges);
            past = present;
        }
    }
}
