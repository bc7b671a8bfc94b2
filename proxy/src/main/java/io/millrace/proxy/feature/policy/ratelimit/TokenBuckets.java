package io.millrace.proxy.feature.policy.ratelimit;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.Ticker;
import io.millrace.proxy.net.loop.NanoClock;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;

/**
 * The token buckets of one rate limit, shared by all workers.
 *
 * <p>A bucket is one number: the time at which it is full again (the generic cell rate algorithm). Taking a token is
 * a compare-and-set, so the limit is exact. Nothing is allocated for a known key.
 *
 * <p>At {@code max-keys} the cache forgets the keys that it has seen least often, and their buckets start full.
 */
@NullMarked
final class TokenBuckets {
    private static final ThreadLocal<Key> LOOKUP = ThreadLocal.withInitial(Key::new);

    private final Ticker clock;
    private final long intervalNanos;
    private final long burstNanos;
    private final Cache<Key, AtomicLong> buckets;

    TokenBuckets(RateLimitConfig config) {
        this(config, NanoClock::now);
    }

    TokenBuckets(RateLimitConfig config, Ticker clock) {
        this.clock = clock;
        intervalNanos = Math.max(1, config.period().toNanos() / config.requests());
        burstNanos = intervalNanos * config.burst();
        buckets = Caffeine.newBuilder()
                .maximumSize(config.maxKeys())
                // The bucket is full by then. The margin saves creating it again for a steady client.
                .expireAfterAccess(Duration.ofNanos(burstNanos).plusSeconds(10))
                .ticker(clock)
                .executor(Runnable::run)
                .build();
    }

    /**
     * Takes a token from the bucket of a key.
     *
     * @param kind keeps keys of different origin apart
     * @return 0 if there was one, else the nanoseconds until the next
     */
    long take(int kind, long key) {
        AtomicLong bucket = buckets.getIfPresent(LOOKUP.get().set(kind, key));
        if (bucket == null) {
            bucket = buckets.get(new Key().set(kind, key), unseen -> new AtomicLong(clock.read()));
        }
        while (true) {
            long fullAt = bucket.get();
            // Read after the bucket, so that it is never older than the time that another worker has put there.
            long nowNanos = clock.read();
            long missingNanos = Math.max(0, fullAt - nowNanos) + intervalNanos;
            if (missingNanos > burstNanos) {
                return missingNanos - burstNanos;
            }
            if (bucket.compareAndSet(fullAt, nowNanos + missingNanos)) {
                return 0;
            }
        }
    }

    long size() {
        buckets.cleanUp();
        return buckets.estimatedSize();
    }

    /** Only the lookup key of a thread changes. Comparable, so that keys chosen to collide stay cheap to find. */
    private static final class Key implements Comparable<Key> {
        private int kind;
        private long number;

        Key set(int newKind, long newNumber) {
            kind = newKind;
            number = newNumber;
            return this;
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Key key && number == key.number && kind == key.kind;
        }

        @Override
        public int hashCode() {
            return Long.hashCode(number) + kind;
        }

        @Override
        public int compareTo(Key other) {
            return number == other.number ? Integer.compare(kind, other.kind) : Long.compare(number, other.number);
        }
    }
}
