package io.millrace.healthcheck.schedule;

import io.millrace.healthcheck.verdict.ProbeResult;
import io.millrace.healthcheck.verdict.ProbeResult.Outcome;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The pools with a check that this process cannot run, for example because its program is missing. Such a check changes
 * no verdict, so a failed target would keep its traffic unnoticed.
 *
 * <p>Threading: the checker's loop, except {@link #reasons}. Limits: one entry for each check of each pool.
 */
@NullMarked
public final class BlockedChecks {

    /** A check is blocked after this many inconclusive results in a row, which span {@link #MIN_NANOS}. */
    private static final int MIN_RESULTS = 3;

    private static final long MIN_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** Receives the changes. */
    public interface Listener {
        /** The first check of a pool is blocked for {@code reason}, or all run again if that is null. */
        void onChange(String pool, @Nullable String reason);
    }

    private record Streak(long sinceNanos, int results) {}

    private static final class PoolChecks {
        final Map<Check, Streak> inconclusive = new HashMap<>();
        final Set<Check> blocked = new HashSet<>();
    }

    private final Map<String, PoolChecks> pools = new HashMap<>();
    private final Map<String, String> reasons = new ConcurrentSkipListMap<>();
    private final Listener listener;

    public BlockedChecks(Listener listener) {
        this.listener = listener;
    }

    public void onResult(String pool, Check check, ProbeResult result, long nowNanos) {
        if (result.outcome() == Outcome.INCONCLUSIVE) {
            PoolChecks checks = pools.computeIfAbsent(pool, name -> new PoolChecks());
            Streak before = checks.inconclusive.getOrDefault(check, new Streak(nowNanos, 0));
            Streak streak = new Streak(before.sinceNanos(), Math.min(MIN_RESULTS, before.results() + 1));
            checks.inconclusive.put(check, streak);
            if (streak.results() == MIN_RESULTS && nowNanos - streak.sinceNanos() >= MIN_NANOS) {
                checks.blocked.add(check);
                if (reasons.put(pool, result.toString()) == null) {
                    listener.onChange(pool, result.toString());
                }
            }
            return;
        }
        PoolChecks checks = pools.get(pool);
        if (checks != null) {
            checks.inconclusive.remove(check);
            checks.blocked.remove(check);
            if (checks.blocked.isEmpty() && reasons.remove(pool) != null) {
                listener.onChange(pool, null);
            }
        }
    }

    /** Forgets, without reporting it, the checks that a pool no longer has. */
    public void retain(BiPredicate<String, Check> used) {
        pools.forEach((pool, checks) -> {
            checks.inconclusive.keySet().removeIf(check -> !used.test(pool, check));
            checks.blocked.retainAll(checks.inconclusive.keySet());
            if (checks.blocked.isEmpty()) {
                reasons.remove(pool);
            }
        });
        pools.values().removeIf(checks -> checks.inconclusive.isEmpty());
    }

    /** A live view of the pools with a blocked check, each with the latest reason. */
    public Map<String, String> reasons() {
        return Collections.unmodifiableMap(reasons);
    }
}
