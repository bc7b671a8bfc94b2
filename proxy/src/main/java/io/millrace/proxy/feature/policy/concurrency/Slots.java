package io.millrace.proxy.feature.policy.concurrency;

import io.millrace.proxy.backend.balance.HashKey;
import io.millrace.proxy.traffic.policy.LimitKey;
import io.netty.util.collection.LongObjectHashMap;
import java.util.Arrays;
import java.util.Random;
import org.jspecify.annotations.NullMarked;

/**
 * The exact number of requests in progress for each key.
 *
 * <p>Threading: any thread. Limits: a key has an entry only while it has a request in progress, so the limits on
 * connections and streams bound the table.
 */
@NullMarked
final class Slots {
    private static final int SHARD_BITS = 4;

    private final long[] seeds;
    private final Shard[] shards = new Shard[1 << SHARD_BITS];

    Slots(Random random) {
        seeds = random.longs(LimitKey.KINDS).toArray();
        Arrays.setAll(shards, unused -> new Shard());
    }

    /** The ID of a key in this table. It is seeded, so that clients cannot choose keys that collide. */
    long id(int kind, long key) {
        return HashKey.ofIpv6(key ^ seeds[kind]);
    }

    /** Takes a slot unless {@code max} or more are taken. */
    boolean tryAcquire(long id, int max) {
        return shard(id).tryAcquire(id, max);
    }

    void release(long id) {
        shard(id).release(id);
    }

    /** The number of keys that have an entry. */
    int size() {
        return Arrays.stream(shards).mapToInt(Shard::size).sum();
    }

    private Shard shard(long id) {
        return shards[(int) (id >>> (Long.SIZE - SHARD_BITS))];
    }

    private static final class Shard {
        private final LongObjectHashMap<Integer> counts = new LongObjectHashMap<>();

        synchronized boolean tryAcquire(long id, int max) {
            int count = count(id);
            if (count >= max) {
                return false;
            }
            counts.put(id, Integer.valueOf(count + 1));
            return true;
        }

        synchronized void release(long id) {
            int count = count(id);
            if (count > 1) {
                counts.put(id, Integer.valueOf(count - 1));
            } else {
                counts.remove(id);
            }
        }

        synchronized int size() {
            return counts.size();
        }

        private int count(long id) {
            Integer count = counts.get(id);
            return count == null ? 0 : count;
        }
    }
}
