package io.millrace.proxy.feature.policy.ratelimit;

import io.millrace.bench.Contention;
import io.millrace.proxy.traffic.policy.LimitKey;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;
import org.openjdk.jmh.annotations.Param;

/** Takes a token of a rate limit that is never reached: for one key of all threads, or for many keys of each. */
@NullMarked
public class RateLimitContentionBenchmark extends Contention {

    @Param({"1", "1024"})
    public int keys;

    private final TokenBuckets buckets = new TokenBuckets(new RateLimitConfig(
            LimitKey.By.SOURCE,
            null,
            1_000_000_000,
            Duration.ofSeconds(1),
            1_000_000,
            100_000,
            RateLimitConfig.Scope.NODE,
            null,
            1_000_000));

    @Override
    protected long operate(int thread, long count) {
        return buckets.take(0, keys == 1 ? 0 : (long) thread * keys + count % keys);
    }
}
