package io.millrace.proxy.control.decision;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/** Which tiers of the pools with manual failback have accepted clients lately. Threading: one thread at a time. */
@NullMarked
final class TierUse {

    /** The client that causes a failover reaches the backup before the hold is reported. */
    private static final long LATELY_NANOS = TimeUnit.SECONDS.toNanos(2);

    private static final int MAX_TIERS = 16;

    private record Tier(String pool, int tier) {}

    private record Use(long clients, long untilNanos) {}

    private Map<Tier, Use> uses = Map.of();
    private long nowNanos;

    /** UDP endpoints need not reply, so a flow of {@code udpPools} counts when its endpoint is picked. */
    void sample(Collection<Pool> pools, Set<String> udpPools, long atNanos) {
        nowNanos = atNanos;
        Map<Tier, Long> clients = new HashMap<>();
        for (Pool pool : pools) {
            if (!pool.plan().tiers().manualFailback()) {
                continue;
            }
            if (udpPools.contains(pool.name())) {
                long[] picks = pool.picksByTier();
                for (int tier = 0; tier < picks.length; tier++) {
                    clients.put(new Tier(pool.name(), tier), picks[tier]);
                }
            } else {
                for (Endpoint endpoint : pool.endpoints()) {
                    clients.merge(
                            new Tier(pool.name(), pool.tierOf(endpoint)),
                            endpoint.ok() + endpoint.traffic().appFailures(),
                            Long::sum);
                }
            }
        }
        Map<Tier, Use> next = new HashMap<>();
        clients.forEach((tier, count) -> {
            Use before = uses.getOrDefault(tier, new Use(0, nowNanos));
            next.put(tier, new Use(count, count > before.clients() ? nowNanos + LATELY_NANOS : before.untilNanos()));
        });
        uses = next;
    }

    /** Whether one of these tiers of a pool has accepted a client, as of the last sample. */
    boolean any(String pool, IntPredicate tiers) {
        return IntStream.range(0, MAX_TIERS).filter(tiers).anyMatch(tier -> {
            Use use = uses.get(new Tier(pool, tier));
            return use != null && use.untilNanos() - nowNanos > 0;
        });
    }
}
