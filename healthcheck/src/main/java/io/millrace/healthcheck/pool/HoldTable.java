package io.millrace.healthcheck.pool;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * All {@link FailbackHold}s of a monitor, and the pool that each belongs to. A hold follows its servers into a pool of
 * another name. It outlives a configuration that has no place for it, so that a rollback finds it.
 *
 * <p>Threading: the health loop.
 */
@NullMarked
final class HoldTable {

    /** Of each kind in one hold, so that its record stays within 1,024 characters. */
    static final int MAX_HASHES = 32;

    private final Map<Map.Entry<String, Integer>, FailbackHold> holds = new LinkedHashMap<>();
    private final Map<String, TierHolds> pools = new HashMap<>();
    private final Set<TierHolds> holders = new HashSet<>();
    private Runnable listener = () -> {};

    /** The pools with manual failback by server; null after one has changed. */
    private @Nullable Map<String, List<TierHolds>> byServer;

    static String hash(String text) {
        return Integer.toHexString(text.hashCode());
    }

    private static Map.Entry<String, Integer> key(FailbackHold hold) {
        return Map.entry(hold.pool(), hold.tier());
    }

    void listen(Runnable next) {
        listener = next;
    }

    List<FailbackHold> all() {
        return List.copyOf(holds.values());
    }

    List<FailbackHold.Applied> applied() {
        return holders.stream().flatMap(TierHolds::applied).toList();
    }

    boolean has(String pool, int tier) {
        return holds.containsKey(Map.entry(pool, tier));
    }

    /** Takes changes from outside. Follow it with {@link #distribute}. */
    void change(List<FailbackHold> set, List<FailbackHold> removed) {
        removed.forEach(hold -> holds.remove(key(hold)));
        set.forEach(hold -> holds.put(key(hold), hold));
    }

    /** Takes a change that a pool has made. */
    void replace(TierHolds pool, List<FailbackHold> ended, @Nullable FailbackHold next) {
        ended.forEach(hold -> holds.remove(key(hold), hold));
        if (next != null) {
            holds.put(key(next), next);
            holders.add(pool);
        }
        listener.run();
    }

    void removeIf(Predicate<FailbackHold> ended) {
        if (holds.values().removeIf(ended)) {
            listener.run();
        }
    }

    /** A pool is new or has a new plan. Follow it with {@link #distribute}. */
    void put(TierHolds pool) {
        TierHolds before = pools.put(pool.name(), pool);
        if (!pool.equals(before)) {
            holders.remove(before);
        }
        byServer = null;
    }

    void remove(TierHolds pool) {
        pools.remove(pool.name());
        holders.remove(pool);
        byServer = null;
    }

    /** Gives each pool its holds, and returns the names of those whose holds have changed. */
    List<String> distribute() {
        Map<TierHolds, Set<FailbackHold>> next = new HashMap<>();
        holders.forEach(pool -> next.put(pool, new HashSet<>()));
        for (FailbackHold hold : holds.values()) {
            owners(hold)
                    .forEach(pool ->
                            next.computeIfAbsent(pool, _ -> new HashSet<>()).add(hold));
        }
        List<String> changed = new ArrayList<>();
        holders.clear();
        next.forEach((pool, own) -> {
            if (!own.isEmpty()) {
                holders.add(pool);
            }
            if (pool.take(own)) {
                changed.add(pool.name());
            }
        });
        return changed;
    }

    private List<TierHolds> owners(FailbackHold hold) {
        TierHolds named = pools.get(hold.pool());
        if (named != null && named.hasServersOf(hold)) {
            return List.of(named);
        }
        List<TierHolds> heirs = poolsWith(hold.servers(), hold.successors())
                .filter(pool -> !hold.neighbors().contains(hash(pool.name())))
                .toList();
        return heirs.isEmpty() && named != null ? List.of(named) : heirs;
    }

    /** The pools with manual failback that have any of these servers. */
    Stream<TierHolds> poolsWith(List<String> servers, List<String> successors) {
        Map<String, List<TierHolds>> index = byServer == null ? index() : byServer;
        byServer = index;
        return Stream.concat(servers.stream(), successors.stream())
                .flatMap(server -> index.getOrDefault(server, List.of()).stream())
                .distinct();
    }

    private Map<String, List<TierHolds>> index() {
        Map<String, List<TierHolds>> index = new HashMap<>();
        pools.values().stream()
                .filter(TierHolds::manual)
                .forEach(pool -> pool.servers(0, Integer.MAX_VALUE)
                        .forEach(server -> index.computeIfAbsent(server, _ -> new ArrayList<>())
                                .add(pool)));
        return index;
    }
}
