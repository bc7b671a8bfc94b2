package io.millrace.proxy.stats.tally;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class ScaleTest {
    private static final long SHORTEST = 7_813;
    private static final long LONGEST = 8_388_608_000_000L;
    private static final int LAST = Scale.BUCKETS - 1;

    @Test
    void theMiddleOfABucketIsWithinOnePercentOfWhatIsInIt() {
        SplittableRandom random = new SplittableRandom(7);
        for (int i = 0; i < 100_000; i++) {
            long nanos = (long) (SHORTEST * Math.pow((double) LONGEST / SHORTEST, random.nextDouble()));
            double error = Math.abs((double) Scale.nanosOf(Scale.bucketOf(nanos)) / nanos - 1);
            assertThat(error).as("%d ns", nanos).isLessThan(0.008);
        }
    }

    @Test
    void bucketsAreInOrderWithoutAGap() {
        for (int bucket = 0; bucket < Scale.BUCKETS; bucket++) {
            assertThat(Scale.bucketOf(Scale.nanosOf(bucket))).isEqualTo(bucket);
            assertThat(Scale.bucketOf(Scale.longestNanosOf(bucket))).isEqualTo(bucket);
            assertThat(Scale.bucketOf(Scale.longestNanosOf(bucket) + 1)).isEqualTo(Math.min(bucket + 1, LAST));
        }
        assertThat(Scale.bucketOf(SHORTEST)).isZero();
        assertThat(Scale.longestNanosOf(LAST)).isEqualTo(LONGEST);
    }

    @Test
    void whatIsBeyondTheScaleCountsAtItsEnd() {
        assertThat(Scale.bucketOf(-1)).isZero();
        assertThat(Scale.bucketOf(0)).isZero();
        assertThat(Scale.bucketOf(LONGEST + 1)).isEqualTo(LAST);
        assertThat(Scale.bucketOf(Long.MAX_VALUE)).isEqualTo(LAST);
    }
}
