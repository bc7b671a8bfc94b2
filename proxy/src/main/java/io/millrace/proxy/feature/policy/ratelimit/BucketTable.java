package io.millrace.proxy.feature.policy.ratelimit;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.Ticker;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Buckets by key, in bounded memory. Nothing is allocated for a known key.
 *
 * <p>At {@code max-keys} the table forgets the keys that it has seen least often, and their buckets start full.
 */
@NullMarked
final class BucketTable<B> {
    private static final ThreadLocal<Key> LOOKUP = ThreadLocal.withInitial(Key::new);

    private final Cache<Key, B> buckets;
    private final Function<Key, B> create;
    private final Function<B, AtomicLong> fullAt;
    private final Ticker clock;

    /** @param refillNanos after which an unused bucket is full */
    BucketTable(int maxKeys, long refillNanos, Ticker clock, LongFunction<B> create, Function<B, AtomicLong> fullAt) {
        this.fullAt = fullAt;
        this.clock = clock;
        this.create = key -> create.apply(key.number);
        buckets = Caffeine.newBuilder()
                .maximumSize(maxKeys)
                // The margin saves creating a bucket again for a steady client.
                .expireAfterAccess(Duration.ofNanos(refillNanos).plusSeconds(10))
                .ticker(clock)
                .executor(Runnable::run)
                .build();
    }

    void grow(int maxKeys, long refillNanos) {
        var size = buckets.policy().eviction().orElseThrow();
        size.setMaximum(Math.max(size.getMaximum(), maxKeys));
        var expiry = buckets.policy().expireAfterAccess().orElseThrow();
        expiry.setExpiresAfter(
                Duration.ofNanos(Math.max(expiry.getExpiresAfter().toNanos(), refillNanos)));
    }

    B get(int kind, long key) {
        B bucket = buckets.getIfPresent(LOOKUP.get().set(kind, key));
        return bucket != null ? bucket : buckets.get(new Key().set(kind, key), create);
    }

    /** A bucket that is not full, in an upgrade message. Both processes read the same monotonic clock. */
    record UsedBucket(int kind, long key, long fullAtNanos) {}

    Stream<UsedBucket> used() {
        return usedOf(buckets.asMap());
    }

    Stream<UsedBucket> lastUsed(int most) {
        return usedOf(buckets.policy().expireAfterAccess().orElseThrow().youngest(most));
    }

    private Stream<UsedBucket> usedOf(Map<Key, B> some) {
        long nowNanos = clock.read();
        return some.entrySet().stream()
                .map(each -> new UsedBucket(
                        each.getKey().kind,
                        each.getKey().number,
                        fullAt.apply(each.getValue()).get()))
                .filter(bucket -> bucket.fullAtNanos() - nowNanos > 0);
    }

    /** Keeps the emptier of the two buckets, so a repetition changes nothing. */
    void merge(UsedBucket other) {
        fullAt.apply(get(other.kind(), other.key())).updateAndGet(own -> own + Math.max(0, other.fullAtNanos() - own));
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
