package io.millrace.proxy.feature.policy.ratelimit;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.traffic.policy.LimitKey;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class TokenBucketsTest {
    private static final long MILLI = 1_000_000;

    private long nowNanos = Long.MAX_VALUE - 1000 * MILLI;

    private TokenBuckets buckets(int perSecond, int burst) {
        return new TokenBuckets(
                new RateLimitConfig(
                        LimitKey.By.SOURCE,
                        null,
                        perSecond,
                        Duration.ofSeconds(1),
                        burst,
                        100,
                        RateLimitConfig.Scope.NODE,
                        null,
                        burst),
                () -> nowNanos);
    }

    @Test
    void agreesWithACounterOfTokens() {
        TokenBuckets buckets = buckets(10, 5);
        Random random = new Random(23);
        long hundredths = 500;
        for (int request = 0; request < 5000; request++) {
            long millis = random.nextInt(50) == 0 ? random.nextInt(20_000) : random.nextInt(60);
            nowNanos += millis * MILLI;
            hundredths = Math.min(500, hundredths + millis);

            assertThat(buckets.take(0, 7)).isEqualTo(Math.max(0, 100 - hundredths) * MILLI);
            hundredths -= hundredths >= 100 ? 100 : 0;
        }
    }

    @Test
    void isExactAcrossThreads() throws Exception {
        TokenBuckets buckets = buckets(1, 10_000);
        Callable<Long> worker = () ->
                IntStream.range(0, 5000).filter(i -> buckets.take(0, 7) == 0).count();
        ExecutorService threads = Executors.newFixedThreadPool(4);
        long allowed = 0;
        for (Future<Long> result : threads.invokeAll(List.of(worker, worker, worker, worker))) {
            allowed += result.get();
        }
        threads.shutdown();

        assertThat(allowed).isEqualTo(10_000);
    }

    @Test
    void aFloodOfKeysStaysBoundedAndDoesNotFreeAnActiveOne() {
        TokenBuckets buckets = buckets(1, 1);
        assertThat(buckets.take(1, 7)).isZero();
        for (int key = 0; key < 5000; key++) {
            assertThat(buckets.take(0, key)).isZero();
            assertThat(buckets.take(1, 7)).isPositive();
        }

        assertThat(buckets.size()).isLessThanOrEqualTo(100);
    }

    @Test
    void aLimitOfAGroupHasItsOwnBurstAndDelay() {
        TokenBuckets buckets = buckets(10, 1);
        RateLimitConfig wide = new RateLimitConfig(
                LimitKey.By.SOURCE, null, 10, Duration.ofSeconds(1), 1000, 100, RateLimitConfig.Scope.NODE, "g", 2);
        buckets.makeRoomFor(wide);
        LimitKey.Lookup taker = buckets.takerFor(wide);
        for (int taken = 1; taken <= 1000; taken++) {
            assertThat(taker.apply(0, 7)).isEqualTo(Math.min(0, 2 - taken) * 100L * MILLI);
        }
        assertThat(taker.apply(0, 7)).isEqualTo(100 * MILLI);
        nowNanos += 60_000 * MILLI;
        assertThat(buckets.take(0, 7)).isEqualTo(40_000 * MILLI);
    }
}
