package io.millrace.proxy.traffic.listener;

import io.millrace.proxy.backend.pool.SourceKey;
import io.millrace.proxy.config.ConnectionLimitConfig;
import io.millrace.proxy.config.value.Rate;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The open connections and connection rates of clients, for all listeners of a node.
 *
 * <p>Threading: any thread. Limits: a count exists only while its client has a connection. Beyond {@link #MAX_RATES},
 * the rates that were used least recently are forgotten.
 */
@NullMarked
final class ClientCounts {
    static final int MAX_RATES = 65_536;
    private static final int SHARDS = 16;

    /** Comparable, so that addresses chosen to collide stay cheap to find. The rate is null for open connections. */
    private record Counted(
            String group, SourceKey client, @Nullable Rate rate) implements Comparable<Counted> {
        @Override
        public int compareTo(Counted other) {
            return client.compareTo(other.client);
        }
    }

    private static final class Shard {
        final Map<Counted, Integer> open = new HashMap<>();

        /** When each token bucket is full again, in the order of use. */
        final Map<Counted, Long> fullAtNanos = new LinkedHashMap<>(16, 0.75f, true);

        boolean takeToken(Counted key, Rate rate, long nowNanos) {
            long periodNanos = rate.period().toNanos();
            long missingNanos =
                    Math.max(0, fullAtNanos.getOrDefault(key, nowNanos) - nowNanos) + periodNanos / rate.count();
            if (missingNanos > periodNanos) {
                return false;
            }
            fullAtNanos.put(key, nowNanos + missingNanos);
            if (fullAtNanos.size() > MAX_RATES / SHARDS) {
                fullAtNanos.remove(fullAtNanos.keySet().iterator().next());
            }
            return true;
        }
    }

    private final List<Shard> shards = Stream.generate(Shard::new).limit(SHARDS).toList();

    /** Counts a new connection if the limit allows it. The clock is read under the lock, so it never runs backwards. */
    boolean tryEnter(ConnectionLimitConfig limit, SourceKey client, LongSupplier clockNanos) {
        Shard shard = shard(client);
        Integer max = limit.max();
        Rate rate = limit.rate();
        synchronized (shard) {
            if ((max != null && shard.open.getOrDefault(new Counted(limit.group(), client, null), 0) >= max)
                    || (rate != null
                            && !shard.takeToken(
                                    new Counted(limit.group(), client, rate), rate, clockNanos.getAsLong()))) {
                return false;
            }
            add(limit.group(), client, 1);
            return true;
        }
    }

    /** Changes the count of open connections, regardless of any limit. */
    void add(String group, SourceKey client, int change) {
        Shard shard = shard(client);
        synchronized (shard) {
            shard.open.merge(
                    new Counted(group, client, null), change, (old, more) -> old + more == 0 ? null : old + more);
        }
    }

    private Shard shard(SourceKey client) {
        return shards.get(Math.floorMod(client.hash(), SHARDS));
    }
}
