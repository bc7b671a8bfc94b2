package io.millrace.healthcheck.pool;

import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.pool.AdminOverride.Scope;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * What operators said at run time, laid over the plans of a configuration.
 *
 * <p>Threading: the health loop. Limits: {@value #MOST} words.
 */
final class Overrides {

    static final int MOST = 1_000;
    /*
     * Words on the state are heard from the widest to the narrowest: the zone in all pools, the zone in this pool, the member. Of two
     * that close, the stronger holds, so that a machine under repair stays out while its zone is drained and comes back. A narrower
     * READY is an exception: of a zone, from what was said of it in all pools; of a member, from everything.
     *
     * Whoever closes a zone means all of it, so that earlier exceptions end; and whoever opens it again means that nothing said of it
     * holds any more. An exception from nothing is not kept, or it would one day defy a configuration.
     *
     * What was said of an endpoint outlives its absence, since it may come back and still be under repair. But who drains each endpoint
     * before a new one takes its place leaves a word for each of them: when there is no room, such words go, the oldest first.
     */
    private final Map<Key, AdminOverride> words = new LinkedHashMap<>();

    private record Key(Scope scope, boolean onState) {
        static Key of(AdminOverride override) {
            return new Key(override.scope(), override.state() != null);
        }
    }

    /**
     * Takes words over, each in place of an earlier one on the same: all of them or none.
     *
     * @param plans as the configuration has them
     * @return false when there are too many already on those who are there
     */
    boolean trySay(List<AdminOverride> next, Collection<PoolPlan> plans) {
        Set<Key> keys = next.stream().map(Key::of).collect(Collectors.toSet());
        long added = keys.stream().filter(key -> !words.containsKey(key)).count();
        if (added > 0 && !tryMakeRoom(words.size() + added - MOST, keys, plans)) {
            return false;
        }
        next.forEach(each -> say(each, plans));
        return true;
    }

    /** Replaces all overrides by these, which hold until the next call. Their order does not affect any plan. */
    void replace(List<AdminOverride> all) {
        words.clear();
        all.forEach(override -> words.put(Key.of(override), override));
    }

    /** What {@link #all} would return after {@link #trySay}; empty if that would fail. Changes nothing. */
    Optional<List<AdminOverride>> preview(List<AdminOverride> next, Collection<PoolPlan> plans) {
        Overrides copy = new Overrides();
        copy.words.putAll(words);
        return copy.trySay(next, plans) ? Optional.of(copy.all()) : Optional.empty();
    }

    /** Forgets {@code count} words on nobody, or none when there are not so many. */
    private boolean tryMakeRoom(long count, Set<Key> kept, Collection<PoolPlan> plans) {
        if (count <= 0) {
            return true;
        }
        Set<Scope> present = new HashSet<>();
        for (PoolPlan plan : plans) {
            for (MemberPlan member : plan.members()) {
                present.add(Scope.ofMember(plan.name(), member.name()));
                present.add(Scope.ofZone(plan.name(), member.zone()));
                present.add(Scope.ofZoneInAllPools(member.zone()));
            }
        }
        List<Key> onNobody = words.keySet().stream()
                .filter(key -> !present.contains(key.scope()) && !kept.contains(key))
                .limit(count)
                .toList();
        if (onNobody.size() < count) {
            return false;
        }
        onNobody.forEach(words::remove);
        return true;
    }

    private void say(AdminOverride next, Collection<PoolPlan> plans) {
        Key key = Key.of(next);
        words.remove(key);
        if (next.state() != null && next.scope().member() == null) {
            words.keySet().removeIf(known -> known.onState() && isSupersededBy(next, known, plans));
        }
        List<PoolPlan> without = plans.stream().map(this::planned).toList();
        words.put(key, next);
        if (!next.closes() && plans.stream().map(this::planned).toList().equals(without)) {
            words.remove(key);
        }
    }

    private boolean isSupersededBy(AdminOverride next, Key known, Collection<PoolPlan> plans) {
        Scope scope = known.scope();
        if (scope.member() == null) {
            return next.scope().pool() == null
                    && scope.zone().equals(next.scope().zone());
        }
        return words.get(known).state() == AdminState.READY
                && plans.stream()
                        .filter(plan -> plan.name().equals(scope.pool()))
                        .flatMap(plan -> plan.members().stream())
                        .anyMatch(member -> scope.covers(scope.pool(), member)
                                && next.scope().covers(scope.pool(), member));
    }

    /** In the order in which they were said. */
    List<AdminOverride> all() {
        return List.copyOf(words.values());
    }

    /** A plan with what was said of its members. */
    PoolPlan planned(PoolPlan plan) {
        return words.isEmpty()
                ? plan
                : plan.with(plan.members().stream()
                        .map(member -> planned(plan.name(), member))
                        .toList());
    }

    private MemberPlan planned(String pool, MemberPlan member) {
        AdminOverride weight = words.get(new Key(Scope.ofMember(pool, member.name()), false));
        return member.with(state(pool, member), weight == null ? member.weight() : weight.weight());
    }

    private AdminState state(String pool, MemberPlan member) {
        AdminState configured = member.admin();
        AdminState everywhere = saidOrNull(Scope.ofZoneInAllPools(member.zone()));
        AdminState inPool = saidOrNull(Scope.ofZone(pool, member.zone()));
        AdminState own = saidOrNull(Scope.ofMember(pool, member.name()));
        if (own == AdminState.READY) {
            return own;
        }
        AdminState ofZone = inPool == AdminState.READY ? inPool : stronger(everywhere, inPool);
        return stronger(configured, stronger(ofZone, own));
    }

    private AdminState saidOrNull(Scope scope) {
        AdminOverride word = words.get(new Key(scope, true));
        return word == null ? null : word.state();
    }

    private static AdminState stronger(AdminState one, AdminState other) {
        if (one == null || other == null) {
            return one == null ? other : one;
        }
        return one.compareTo(other) >= 0 ? one : other;
    }
}
