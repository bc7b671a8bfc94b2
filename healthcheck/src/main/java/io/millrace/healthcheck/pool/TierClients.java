package io.millrace.healthcheck.pool;

import io.millrace.healthcheck.tier.TierEvent;
import io.millrace.healthcheck.tier.TierSelection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import org.jspecify.annotations.NullMarked;

/** Turns the counters of a pool's members into {@link TierEvent.Served}. Threading: the health loop. */
@NullMarked
final class TierClients {

    /** The client that causes a failover reaches the idle backup before the pool has noticed the failure. */
    private static final long LATELY_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** When each tier last served a client without having a share. */
    private final Map<Integer, Long> servedIdleNanos = new HashMap<>();

    /** Reports the clients since the last call, and returns whether a state has changed. */
    boolean report(List<List<Member>> tiers, IntPredicate idle, TierSelection states, long nowNanos) {
        servedIdleNanos.values().removeIf(atNanos -> nowNanos - atNanos > LATELY_NANOS);
        boolean later = false;
        boolean changed = false;
        for (int tier = tiers.size() - 1; tier >= 0; tier--) {
            boolean here = false;
            for (Member member : tiers.get(tier)) {
                here |= member.hasNewClients();
            }
            if (here && idle.test(tier)) {
                servedIdleNanos.put(tier, nowNanos);
            }
            changed |= states.on(tier, new TierEvent.Served(here, later), nowNanos);
            later |= here || servedIdleNanos.containsKey(tier);
        }
        return changed;
    }
}
