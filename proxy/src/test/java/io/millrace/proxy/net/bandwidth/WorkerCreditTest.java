package io.millrace.proxy.net.bandwidth;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class WorkerCreditTest {
    private static final int BURST_BYTES = 25_000_000;

    private final Shaper shaper = new Shaper(8_000_000_000L, 0);

    private static final class IdleFlow extends Shaper.Flow {
        @Override
        void onGranted(int bytes) {
            throw new AssertionError("nothing ticks");
        }

        @Override
        void startTicking(Shaper shaper) {
            // Flows stay queued.
        }
    }

    private int takeInParallel(int reads, long nowNanos) {
        return IntStream.range(0, reads)
                .parallel()
                .map(read -> shaper.take(new IdleFlow(), 5000, nowNanos))
                .sum();
    }

    @Test
    void threadsTogetherGetExactlyTheBucket() {
        assertThat(takeInParallel(6000, 0)).isEqualTo(BURST_BYTES);
        assertThat(shaper.passedBytes()).isEqualTo(BURST_BYTES);
    }

    @Test
    void unspentCreditNeitherCountsAsPassedNorEnlargesALaterBurst() {
        takeInParallel(10, 0);
        assertThat(shaper.passedBytes()).isEqualTo(50_000);
        assertThat(takeInParallel(6000, 1_000_000_000)).isBetween(BURST_BYTES - 50_000, BURST_BYTES);
    }

    @Test
    void aLowerRateEndsTheCredit() {
        takeInParallel(10, 0);
        shaper.rate(8_000_000);
        assertThat(takeInParallel(100, 0)).isEqualTo(25_000);
    }
}
