package io.millrace.proxy.feature.policy.ratelimit;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.Ticker;
import java.time.Duration;
import java.util.function.Function;
import java.util.function.LongFunction;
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

    /** @param refillNanos after which an unused bucket is full */
    BucketTable(int maxKeys, long refillNanos, Ticker clock, LongFunction<B> create) {
        this.create = key -> create.apply(key.number);
        buckets = Caffeine.newBuilder()
                .maximumSize(maxKeys)
                // The margin saves creating a bucket again for a steady client.
                .expireAfterAccess(Duration.ofNanos(refillNanos).plusSeconds(10))
                .ticker(clock)
                .executor(Runnable::run)
                .build();
    }

    B get(int kind, long key) {
        B bucket = buckets.getIfPresent(LOOKUP.get().set(kind, key));
        return bucket != null ? bucket : buckets.get(new Key().set(kind, key), create);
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
