package io.millrace.healthcheck.pool;

import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.pool.AdminOverride.Scope;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * What operators said at run time, laid over the plans of a configuration.
 *
 * <p>Threading: the health loop. Limits: {@value #MOST} words.
 */
final class Overrides {

    static final int MOST = 1_000;
    /*
     * Overrides stack: none ends another of a different scope. The strongest state applies, out of the configuration,
     * the zone in all pools, the zone in this pool and the member. READY is an exception from the configuration and
     * from the wider overrides that were set before it. An exception from nothing is not kept, or it would one day defy
     * a configuration.
     *
     * An override outlives the absence of its endpoint, which may come back and still be under repair. When there is no
     * room, such overrides go, the oldest first.
     */
    private final Map<Key, AdminOverride> words = new LinkedHashMap<>();

    /** Rises with each override that is set. */
    private final Map<Key, Integer> order = new HashMap<>();

    private final Function<AgentPlan, AgentReport> reports;
    private int sequence;

    /** The {@code reports} of agents apply on top of the configuration, and below the overrides. */
    Overrides(Function<AgentPlan, AgentReport> reports) {
        this.reports = reports;
    }

    private record Key(Scope scope, boolean onState) {
        static Key of(AdminOverride override) {
            return new Key(override.scope().target(), override.state() != null);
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

    /** Replaces all overrides by these, oldest first. They hold until the next call. */
    void replace(List<AdminOverride> all) {
        words.clear();
        order.clear();
        sequence = 0;
        all.forEach(this::put);
    }

    private void put(AdminOverride override) {
        words.put(Key.of(override), override);
        order.put(Key.of(override), sequence++);
    }

    /** What {@link #all} would return after {@link #trySay}; empty if that would fail. Changes nothing. */
    Optional<List<AdminOverride>> preview(List<AdminOverride> next, Collection<PoolPlan> plans) {
        Overrides copy = new Overrides(reports);
        copy.replace(all());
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
                present.add(Scope.ofMember(plan.name(), member.name()).target());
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
        String pool = next.scope().pool();
        List<PoolPlan> affected = plans.stream()
                .filter(plan -> !next.closes() && (pool == null || pool.equals(plan.name())))
                .toList();
        List<PoolPlan> without = affected.stream().map(this::planned).toList();
        put(next);
        if (!next.closes() && affected.stream().map(this::planned).toList().equals(without)) {
            words.remove(key);
        }
    }

    /** In the order in which they were said. */
    List<AdminOverride> all() {
        return List.copyOf(words.values());
    }

    /** A plan with what was said of its members. */
    PoolPlan planned(PoolPlan plan) {
        return leavesAlone(plan)
                ? plan
                : plan.with(plan.members().stream()
                        .map(member -> planned(plan.name(), member))
                        .toList());
    }

    /** The same for the next plan of a pool, if no override has changed since {@code before} became {@code planned}. */
    PoolPlan planned(PoolPlan next, PoolPlan before, PoolPlan planned) {
        return leavesAlone(next)
                ? next
                : next.with(before.changeTo(next)
                        .carry(
                                planned.members(),
                                index -> planned(next.name(), next.members().get(index))));
    }

    private boolean leavesAlone(PoolPlan plan) {
        return words.isEmpty() && plan.members().stream().allMatch(member -> member.agent() == null);
    }

    MemberPlan planned(String pool, MemberPlan configured) {
        Scope scope = Scope.ofMember(pool, configured.name()).target();
        AdminOverride weight = words.get(new Key(scope, false));
        MemberPlan member = configured;
        if (configured.agent() != null) {
            AdminOverride own = words.get(new Key(scope, true));
            AgentReport report = own != null && !own.closes() ? AgentReport.INITIAL : reports.apply(configured.agent());
            member = configured.reporting(report, weight != null);
        }
        return member.with(state(pool, member), weight == null ? member.weight() : weight.weight());
    }

    private AdminState state(String pool, MemberPlan member) {
        List<Scope> narrowestFirst = List.of(
                Scope.ofMember(pool, member.name()).target(),
                Scope.ofZone(pool, member.zone()),
                Scope.ofZoneInAllPools(member.zone()));
        AdminState configured = member.admin();
        AdminState overridden = AdminState.READY;
        int latestException = -1;
        for (Scope scope : narrowestFirst) {
            Key key = new Key(scope, true);
            AdminOverride override = words.get(key);
            if (override == null) {
                continue;
            }
            if (override.state() == AdminState.READY) {
                // An exception for a zone leaves out the members that are closed one by one.
                configured = scope.member() != null || configured == AdminState.READY ? AdminState.READY : member.own();
                latestException = Math.max(latestException, order.get(key));
            } else if (order.get(key) > latestException) {
                overridden = stronger(overridden, override.state());
            }
        }
        return stronger(configured, overridden);
    }

    static AdminState stronger(AdminState one, AdminState other) {
        return one.compareTo(other) >= 0 ? one : other;
    }
}
