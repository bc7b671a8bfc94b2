package io.millrace.proxy.feature.policy.ratelimit;

import com.github.benmanes.caffeine.cache.Ticker;
import io.millrace.sessionsync.key.KeyedHash;
import org.jspecify.annotations.NullMarked;

/** This node's copy of the buckets of a rate limit with {@code scope: cluster}. Threading: any thread. */
@NullMarked
final class SharedBuckets implements Buckets {
    /** The requests of other nodes are charged in lumps, which a smaller bucket would take for an excess. */
    private static final long MIN_BURST_NANOS = 3 * DemandExchange.ROUND_NANOS;

    /** So many nodes can each admit a whole burst at once, and the key still pays for all of it. */
    private static final int MAX_BURSTS_OWED = 16;

    /** The same on all nodes that have this limit. */
    final long id;

    final long intervalNanos;
    final long burstNanos;
    /** The furthest that a bucket can be from full. */
    final long maxMissingNanos;

    final Ticker clock;

    private final DemandExchange exchange;
    private final BucketTable<SharedBucket> buckets;

    SharedBuckets(long id, RateLimitConfig config, DemandExchange exchange, Ticker clock) {
        this.id = id;

        this.exchange = exchange;
        this.clock = clock;
        intervalNanos = config.intervalNanos();
        burstNanos = Math.max(MIN_BURST_NANOS, intervalNanos * config.burst());
        maxMissingNanos = MAX_BURSTS_OWED * (burstNanos + MIN_BURST_NANOS);
        buckets = new BucketTable<>(
                config.maxKeys(),
                maxMissingNanos,
                clock,
                hash -> new SharedBucket(this, hash),
                SharedBucket::fullAtNanos);
    }

    @Override
    public long take(int kind, long key) {
        KeyedHash keyed = exchange.keyedHash();
        SharedBucket bucket = bucket(keyed.hash64(keyed.hash64(key) + id + kind));
        long waitNanos = bucket.take();
        exchange.onUsed(bucket);
        return waitNanos;
    }

    SharedBucket bucket(long hash) {
        return buckets.get(0, hash);
    }

    @Override
    public BucketTable<?> table() {
        return buckets;
    }

    long size() {
        return buckets.size();
    }
}
