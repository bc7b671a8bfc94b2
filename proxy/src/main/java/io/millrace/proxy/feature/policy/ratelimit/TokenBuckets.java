package io.millrace.proxy.feature.policy.ratelimit;

import com.github.benmanes.caffeine.cache.Ticker;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.traffic.policy.LimitKey;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;

/**
 * The token buckets of a rate limit that one node counts alone, shared by all workers.
 *
 * <p>A bucket is one number: the time at which it is full again (the generic cell rate algorithm). Taking a token is
 * a compare-and-set, so the limit is exact.
 */
@NullMarked
final class TokenBuckets implements Buckets {
    private final Ticker clock;
    private final long intervalNanos;
    private final long burstNanos;
    private final BucketTable<AtomicLong> buckets;

    TokenBuckets(RateLimitConfig config) {
        this(config, NanoClock::now);
    }

    TokenBuckets(RateLimitConfig config, Ticker clock) {
        this.clock = clock;
        intervalNanos = config.intervalNanos();
        burstNanos = intervalNanos * config.burst();
        buckets = new BucketTable<>(
                config.maxKeys(), burstNanos, clock, unseen -> new AtomicLong(clock.read()), bucket -> bucket);
    }

    @Override
    public long take(int kind, long key) {
        return take(buckets.get(kind, key), intervalNanos, burstNanos, clock);
    }

    /** Takes a token from one bucket. Returns 0 if there was one, else the nanoseconds until the next. */
    static long take(AtomicLong bucket, long intervalNanos, long burstNanos, Ticker clock) {
        return take(bucket, intervalNanos, burstNanos, burstNanos, clock);
    }

    private static long take(
            AtomicLong bucket, long intervalNanos, long burstNanos, long undelayedNanos, Ticker clock) {
        while (true) {
            long fullAt = bucket.get();
            // Read after the bucket, so that it is never older than the time that another worker has put there.
            long nowNanos = clock.read();
            long missingNanos = Math.max(0, fullAt - nowNanos) + intervalNanos;
            if (missingNanos > burstNanos) {
                return missingNanos - burstNanos;
            }
            if (bucket.compareAndSet(fullAt, nowNanos + missingNanos)) {
                return Math.min(0, undelayedNanos - missingNanos);
            }
        }
    }

    @Override
    public LimitKey.Lookup takerFor(RateLimitConfig limit) {
        long ownBurstNanos = intervalNanos * limit.burst();
        long undelayedNanos = intervalNanos * limit.delayAfter();
        return (kind, key) -> take(buckets.get(kind, key), intervalNanos, ownBurstNanos, undelayedNanos, clock);
    }

    /** The limits of a group may differ in their burst and their number of keys. */
    void makeRoomFor(RateLimitConfig limit) {
        buckets.grow(limit.maxKeys(), intervalNanos * limit.burst());
    }

    @Override
    public BucketTable<?> table() {
        return buckets;
    }

    long size() {
        return buckets.size();
    }
}
