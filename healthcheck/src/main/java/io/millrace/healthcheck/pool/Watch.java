package io.millrace.healthcheck.pool;

import io.millrace.healthcheck.Ejection;
import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.ListDiff;
import io.millrace.healthcheck.event.Cause;
import io.millrace.healthcheck.event.Journal;
import io.millrace.healthcheck.link.LinkAwareChecker;
import io.millrace.healthcheck.outlier.Traffic;
import io.millrace.healthcheck.outlier.UrgentNews;
import io.millrace.healthcheck.schedule.Check;
import io.millrace.healthcheck.schedule.CheckStatus;
import io.millrace.healthcheck.tier.FailbackProgress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The pools under watch, with who is found in them by what. Threading: the health loop. */
final class Watch {

    /** So many members are looked at in one tick without anybody noticing; of more, each tick looks at a part. */
    private static final int FEW = 2_000;

    /** Of more members, so many quick ticks look at all. */
    private static final int TICKS_PER_ROUND = (int) (Monitor.SLOW_TICK_NANOS / Monitor.QUICK_TICK_NANOS);

    /** Of more pools, a tick or a decision goes through the busy ones only. */
    static final int FEW_POOLS = 200;

    /** Of many pools, one without traffic is visited every 4 s. Probe results and urgent news do not wait for that. */
    private static final int DORMANT_TURNS = 16;

    private static final Logger LOG = LoggerFactory.getLogger(Watch.class);

    private final Journal journal;
    private final LinkAwareChecker checker;
    private final UrgentNews news;
    private final SplittableRandom seeds;
    private final Agents agents;
    private final Overrides overrides;
    private final HoldTable holds = new HoldTable();
    private List<AdminOverride> givenOverrides = List.of();
    private InjectedFailure drill;
    private Map<String, PoolMemory> inherited = Map.of();
    private Map<String, PoolMemory> lastMemories = Map.of();
    private boolean returning;
    private boolean hadLinks;
    private List<WatchedPool> applied = List.of();
    private final Map<String, Entry> entries = new LinkedHashMap<>();
    private List<Entry> inOrder = List.of();
    private final Map<Check, List<Ref>> byCheck = new LinkedHashMap<>();
    private final Map<Traffic, Ref> byTraffic = new IdentityHashMap<>();

    /** Of many pools, those with news or with something under way. The others are visited in turn. */
    private final Set<Entry> busy = new LinkedHashSet<>();

    /** Of many pools, those that are not dormant, in the order of their next visits. */
    private final Set<Entry> awake = new LinkedHashSet<>();

    private long visitedNanos;
    private int nextVisited;
    private List<Ref> all = List.of();
    private int nextLookedAt;

    /** A member and its pool. */
    record Ref(PoolHealth pool, Member member) {}

    /** What one change of the pools concerns. */
    private static final class Replanning {

        /** The members that are new or have another plan. */
        final List<Ref> planned = new ArrayList<>();

        /** The checks that have gained or lost a member. */
        final Set<Check> touched = new LinkedHashSet<>();

        /** The checks that had found another service at the address of a member that they have lost. */
        final Set<Check> foreign = new HashSet<>();
    }

    /** A pool and who is told of it. */
    private static final class Entry {
        private WatchedPool watched;
        private PoolHealth pool;
        private Routing told;
        private List<Ref> refs = List.of();

        private long seenPicks;

        /** Whether it has had no traffic since the last call, and has no ejection or slow start to end. */
        boolean isDormant() {
            long before = seenPicks;
            seenPicks = 0;
            for (long ofTier : picks()) {
                seenPicks += ofTier;
            }
            boolean dormant = watched.picksByTier() != null && seenPicks == before && !pool.changesInTime();
            for (Ref ref : refs) {
                dormant &= ref.member().plan().traffic().inFlight() == 0
                        && ref.member().ejection() == Ejection.NONE;
            }
            return dormant;
        }

        long[] picks() {
            Supplier<long[]> picks = watched.picksByTier();
            return picks == null ? new long[0] : picks.get();
        }

        void gone(int member) {
            try {
                watched.onGone().accept(member);
            } catch (RuntimeException e) {
                LOG.error(
                        "the end of a member of pool {} was not taken over",
                        pool.plan().name(),
                        e);
            }
        }

        void tell(Routing routing) {
            if (routing != told) {
                told = routing;
                try {
                    watched.onRouting().accept(routing);
                } catch (Throwable e) {
                    LOG.error(
                            "the routing of pool {} was not taken over",
                            pool.plan().name(),
                            e);
                }
            }
        }
    }

    Watch(Journal journal, LinkAwareChecker checker, Agents agents, UrgentNews news, long seed) {
        this.journal = journal;
        this.checker = checker;
        this.agents = agents;
        this.overrides = new Overrides(agents::report);
        this.news = news;
        this.seeds = new SplittableRandom(seed);
    }

    void apply(List<WatchedPool> pools, boolean links, long nowNanos) {
        apply(pools, List.of(), links || hadLinks || !inherited.isEmpty(), Set.of(), nowNanos);
        hadLinks = links;
        inherit(Map.of());
    }

    void inherit(Map<String, PoolMemory> memories) {
        inherited = memories;
        agents.inherit(memories.values());
        returning = false;
    }

    void returnTo(Map<String, PoolMemory> memories) {
        inherit(memories);
        returning = true;
    }

    void rename(Map<String, String> newNames, long nowNanos) {
        inherited = new HashMap<>(inherited);
        newNames.forEach((name, newName) -> {
            Entry entry = entries.get(name);
            // A hold finds its servers by itself, and inheriting it would confirm it.
            if (entry != null && !entry.pool.plan().tiers().manualFailback()) {
                inherited.putIfAbsent(newName, entry.pool.memory(nowNanos));
            }
        });
    }

    /** What the health of a pool's members depends on. Another {@link Traffic} means that it is spoken to in another way. */
    private static Set<List<Object>> basis(WatchedPool pool) {
        Set<List<Object>> basis = new HashSet<>();
        pool.plan().members().forEach(each -> basis.add(Arrays.asList(each.traffic(), each.check(), each.tier())));
        return basis;
    }

    Map<String, PoolMemory> memories(long nowNanos) {
        Map<String, PoolMemory> memories = HashMap.newHashMap(entries.size());
        entries.forEach((name, entry) -> memories.put(name, entry.pool.memory(nowNanos)));
        // Each reload keeps it for a rollback, and this form takes less than half the room.
        lastMemories = memories.equals(lastMemories) ? lastMemories : Map.copyOf(memories);
        return lastMemories;
    }

    private List<PoolPlan> plans() {
        return inOrder.stream().map(entry -> entry.watched.plan()).toList();
    }

    Optional<List<AdminOverride>> preview(List<AdminOverride> next) {
        return overrides.preview(next, plans());
    }

    List<String> emptiedBy(List<AdminOverride> next) {
        Overrides proposed = new Overrides(agents::report);
        proposed.replace(next);
        return inOrder.stream()
                .filter(entry -> EmptyPool.results(entry.pool, proposed.planned(entry.watched.plan())))
                .map(entry -> entry.watched.plan().name())
                .toList();
    }

    List<OverrideEffect> effectsOf(List<AdminOverride> next, Predicate<String> pools, long nowNanos) {
        Overrides proposed = new Overrides(agents::report);
        proposed.replace(next);
        return inOrder.stream()
                .filter(entry -> pools.test(entry.watched.plan().name()))
                .map(entry -> OverrideEffect.of(entry.pool, proposed.planned(entry.watched.plan()), nowNanos))
                .toList();
    }

    Map<Traffic, Health> settledHealth(List<Traffic> members) {
        Map<Traffic, Health> settled = new HashMap<>();
        for (Traffic traffic : members) {
            Ref ref = byTraffic.get(traffic);
            if (ref != null && ref.member().plan().open()) {
                Check check = ref.member().plan().check();
                boolean unsettled = ref.member().rechecking() || check != null && inQuestion(check);
                settled.put(traffic, unsettled ? Health.UNKNOWN : ref.member().health());
            }
        }
        return settled;
    }

    /** Has a member that has returned to service checked at once, unless it is healthy. */
    void recheck(Member member) {
        if (member.rechecking()) {
            checker.startAtOnce(member.plan().check(), member.plan().tier());
            checker.hurry(member.plan().check());
        }
    }

    void setOverrides(List<AdminOverride> all, String why, long nowNanos) {
        ListDiff diff = ListDiff.of(givenOverrides, all);
        Set<String> pools = new HashSet<>();
        Stream.concat(diff.removed(givenOverrides).stream(), diff.added(all).stream())
                .forEach(each -> pools.add(each.scope().pool()));
        givenOverrides = List.copyOf(all);
        overrides.replace(all);
        // An override without a pool is for a zone in all of them.
        apply(applied, List.of(Cause.seen(why)), hadLinks || pools.contains(null), pools, nowNanos);
    }

    /** The agents of these members have news. Other states need a new plan, but other percentages do not. */
    void onAgentReports(List<Ref> refs, long nowNanos) {
        Set<String> pools = new HashSet<>();
        for (Ref ref : refs) {
            String pool = ref.pool().plan().name();
            MemberPlan configured =
                    entries.get(pool).watched.plan().members().get(ref.member().index());
            if (!overrides.planned(pool, configured).equals(ref.member().plan())) {
                pools.add(pool);
            }
        }
        if (!pools.isEmpty()) {
            apply(applied, List.of(), hadLinks, pools, nowNanos);
        }
        for (Ref ref : refs) {
            wake(ref);
            ref.pool().onAgentReport(ref.member(), nowNanos);
        }
    }

    void setDrill(InjectedFailure next, long nowNanos) {
        drill = next;
        busy.addAll(inOrder);
        for (Entry entry : inOrder) {
            guarded(entry.pool, () -> {
                entry.pool.drill(drill, nowNanos);
                entry.tell(entry.pool.decide(nowNanos));
            });
        }
    }

    HoldTable holds() {
        return holds;
    }

    void changeHolds(List<FailbackHold> set, List<FailbackHold> removed, String why, long nowNanos) {
        holds.change(set, removed);
        for (Entry entry : withHolds(List.of(), why, nowNanos)) {
            entry.tell(entry.pool.decide(nowNanos));
        }
    }

    /** Gives these pools their holds, and all others whose holds have changed. Returns both, for a decision. */
    private Set<Entry> withHolds(List<Entry> planned, String why, long nowNanos) {
        Set<Entry> changed = new LinkedHashSet<>(planned);
        holds.distribute().forEach(pool -> changed.add(entries.get(pool)));
        changed.forEach(entry -> entry.pool.onHolds(why, nowNanos));
        busy.addAll(changed);
        return changed;
    }

    Set<String> pause(Set<String> paused, Set<String> onRecovery, long nowNanos) {
        Set<String> recovering = new HashSet<>();
        entries.forEach((name, entry) -> {
            if (entry.pool.pause(paused.contains(name), onRecovery.contains(name))) {
                recovering.add(name);
            }
            if (entry.pool.undecided(nowNanos)) {
                busy.add(entry);
            }
        });
        decide(nowNanos);
        return recovering;
    }

    void restart(Map<String, List<FailbackProgress>> pools, long nowNanos) {
        Map<Check, Integer> tiers = new LinkedHashMap<>();
        List<Entry> restarted = new ArrayList<>();
        entries.forEach((name, entry) -> {
            if (pools.containsKey(name)) {
                restarted.add(entry);
                entry.pool.restart(pools.get(name), nowNanos);
                entry.pool.members().stream()
                        .filter(member -> PoolHealth.checkOrNull(member) != null)
                        .forEach(member ->
                                tiers.merge(member.plan().check(), member.plan().tier(), Math::min));
            }
        });
        withHolds(restarted, null, nowNanos).forEach(entry -> entry.tell(entry.pool.decide(nowNanos)));
        tiers.forEach(checker::restart);
    }

    Set<String> confirm(Set<String> pools, long nowNanos) {
        Set<String> confirmed = new HashSet<>();
        entries.forEach((name, entry) -> {
            if (entry.pool.confirm(pools.contains(name), nowNanos)) {
                confirmed.add(name);
            }
        });
        return confirmed;
    }

    Map<String, List<FailbackProgress>> failbacks(long nowNanos) {
        Map<String, List<FailbackProgress>> all = new HashMap<>();
        entries.forEach((name, entry) -> all.put(name, entry.pool.failbacks(nowNanos)));
        all.values().removeIf(List::isEmpty);
        return all;
    }

    List<AdminOverride> overrides() {
        return overrides.all();
    }

    /**
     * Plans the pools that are other objects than before.
     *
     * @param whole whether all others are planned again too
     * @param overridden the others that are planned again
     */
    private void apply(List<WatchedPool> pools, List<Cause> why, boolean whole, Set<String> overridden, long nowNanos) {
        ListDiff diff = whole || !overridden.isEmpty()
                ? ListDiff.whole(applied.size(), pools.size())
                : ListDiff.byIdentity(applied, pools);
        applied = List.copyOf(pools);
        List<Entry> before = diff.removed(inOrder);
        List<Entry> changed = new ArrayList<>();
        Replanning work = new Replanning();
        inOrder = diff.carry(inOrder, index -> {
            WatchedPool watched = pools.get(index);
            String name = watched.plan().name();
            Entry known = entries.get(name);
            boolean again = whole || overridden.contains(name);
            if (!again && known != null && known.watched == watched) {
                return known;
            }
            boolean anew = known == null
                    || returning
                            && inherited.containsKey(name)
                            && !basis(known.watched).equals(basis(watched));
            if (known != null) {
                known.pool.countClients(nowNanos);
            }
            PoolPlan plan = again || anew
                    ? overrides.planned(watched.plan())
                    : overrides.planned(watched.plan(), known.watched.plan(), known.pool.plan());
            Entry entry = takenOver(anew ? null : known, watched, plan, why, work, nowNanos);
            entries.put(name, entry);
            changed.add(entry);
            return entry;
        });
        List<Entry> next = diff.added(inOrder);
        if (!next.equals(before)) {
            Set<Entry> staying = new HashSet<>(next);
            before.stream().filter(entry -> !staying.contains(entry)).forEach(gone -> remove(gone, work, nowNanos));
        }
        work.planned.forEach(ref -> index(ref, work));
        work.planned.forEach(ref -> ref.pool().useAgent(ref.member(), agents.add(ref), nowNanos));
        agents.commit();
        all = new ArrayList<>();
        if (!hasManyPools()) {
            inOrder.forEach(entry -> all.addAll(entry.refs));
        }
        awake.addAll(changed);
        probe(work.touched, whole, nowNanos);
        work.planned.forEach(ref -> recheck(ref.member()));
        work.touched.forEach(check -> shareIdentity(check, work.foreign.contains(check)));
        changed.forEach(entry -> entry.pool.drill(drill, nowNanos));
        List<Ref> lookedAt =
                whole ? inOrder.stream().flatMap(entry -> entry.refs.stream()).toList() : work.planned;
        lookedAt.forEach(ref -> ref.pool().lookAtPassOver(ref.member(), nowNanos));
        withHolds(changed, null, nowNanos).forEach(entry -> entry.tell(entry.pool.decide(nowNanos)));
    }

    private void remove(Entry gone, Replanning work, long nowNanos) {
        gone.refs.forEach(ref -> unindex(ref, work));
        boolean replaced = !entries.remove(gone.pool.plan().name(), gone);
        busy.remove(gone);
        awake.remove(gone);
        gone.pool.end(replaced, nowNanos);
    }

    void refuseDoubles(List<WatchedPool> pools) {
        ListDiff diff = ListDiff.byIdentity(applied, pools);
        Set<Entry> replaced = new HashSet<>(diff.removed(inOrder));
        Set<String> names = new HashSet<>();
        for (WatchedPool watched : diff.added(pools)) {
            Entry known = entries.get(watched.plan().name());
            if (!names.add(watched.plan().name()) || known != null && !replaced.contains(known)) {
                throw new IllegalArgumentException("pool: " + watched.plan().name() + " (expected: each name once)");
            }
        }
    }

    private Entry takenOver(
            Entry known, WatchedPool watched, PoolPlan plan, List<Cause> why, Replanning work, long nowNanos) {
        ListDiff diff = known == null
                ? ListDiff.whole(0, plan.members().size())
                : known.pool.plan().changeTo(plan);
        Entry entry = known == null ? new Entry() : known;
        entry.watched = watched;
        entry.told = null;
        if (known == null) {
            Supplier<long[]> picks = watched.picksByTier() == null ? null : entry::picks;
            PoolHealth.Surroundings surroundings =
                    new PoolHealth.Surroundings(journal, picks, checker::suspect, holds, seeds.nextLong());
            entry.pool = new PoolHealth(plan, surroundings, nowNanos);
            Entry replaced = entries.get(plan.name());
            if (replaced != null) {
                entry.pool.replace(replaced.pool);
            }
        } else {
            diff.removed(entry.refs).forEach(ref -> unindex(ref, work));
            entry.pool.apply(plan, why, nowNanos);
        }
        entry.refs = diff.carry(
                entry.refs, index -> new Ref(entry.pool, entry.pool.members().get(index)));
        work.planned.addAll(diff.added(entry.refs));
        entry.pool.sample(watched.sampler(), nowNanos);
        if (inherited.containsKey(plan.name())) {
            entry.pool.inherit(inherited.get(plan.name()), returning, nowNanos);
        }
        return entry;
    }

    private void index(Ref ref, Replanning work) {
        byTraffic.put(ref.member().plan().traffic(), ref);
        ref.member().plan().traffic().tell(news);
        Check check = PoolHealth.checkOrNull(ref.member());
        if (check != null) {
            byCheck.computeIfAbsent(check, unseen -> new ArrayList<>(1)).add(ref);
            work.touched.add(check);
        }
    }

    /** Call it before the member gets another plan. */
    private void unindex(Ref ref, Replanning work) {
        agents.remove(ref);
        if (byTraffic.get(ref.member().plan().traffic()) == ref) {
            byTraffic.remove(ref.member().plan().traffic());
        }
        if (ref.member().wrongIdentity()) {
            work.foreign.add(ref.member().plan().check());
        }
        Check check = PoolHealth.checkOrNull(ref.member());
        if (check != null) {
            byCheck.get(check).remove(ref);
            work.touched.add(check);
        }
    }

    /** Hands the checks over, each with the worst that its members know, and takes over what others know of them. */
    private void probe(Set<Check> touched, boolean whole, long nowNanos) {
        List<Check> removed =
                touched.stream().filter(check -> byCheck.get(check).isEmpty()).toList();
        removed.forEach(byCheck::remove);
        removed.forEach(touched::remove);
        if (whole || !checker.tryUpdate(worstKnown(touched), removed)) {
            touched.addAll(byCheck.keySet());
            checker.apply(worstKnown(touched));
        }
        for (Check check : touched) {
            List<Ref> refs = refs(check);
            refs.stream()
                    .filter(ref -> ref.pool().plan().firstCheck() != FirstCheck.SPREAD)
                    .mapToInt(ref -> ref.member().plan().tier())
                    .min()
                    .ifPresent(tier -> checker.startAtOnce(check, tier));
            refs.forEach(ref -> ref.pool().inherit(ref.member(), checker.health(check), "known already", nowNanos));
        }
    }

    /** A member that joins a running check takes over what that has found, as it takes over the verdict. */
    private void shareIdentity(Check check, boolean wasWrong) {
        List<Ref> refs = refs(check);
        if (wasWrong || refs.stream().anyMatch(ref -> ref.member().wrongIdentity())) {
            refs.forEach(ref -> ref.pool().identify(ref.member(), true));
        }
    }

    private Map<Check, Health> worstKnown(Set<Check> checks) {
        Map<Check, Health> worst = new LinkedHashMap<>();
        checks.forEach(check -> worst.put(
                check,
                byCheck.get(check).stream()
                        .map(ref -> ref.member().checked())
                        .max(Health::compareTo)
                        .orElseThrow()));
        return worst;
    }

    /** The caller may give them news, so their pools count as busy. */
    List<Ref> refs(Check check) {
        List<Ref> refs = byCheck.getOrDefault(check, List.of());
        refs.forEach(this::wake);
        return refs;
    }

    Ref refOrNull(Traffic traffic) {
        Ref ref = byTraffic.get(traffic);
        if (ref != null) {
            wake(ref);
        }
        return ref;
    }

    private void wake(Ref ref) {
        if (hasManyPools()) {
            busy.add(entries.get(ref.pool().plan().name()));
        }
    }

    private boolean hasManyPools() {
        return inOrder.size() > FEW_POOLS;
    }

    private List<Entry> attended() {
        return hasManyPools() ? List.copyOf(busy) : inOrder;
    }

    boolean failBack(String pool, AdminOverride.Origin origin, long nowNanos) {
        Entry entry = entries.get(pool);
        boolean any = entry != null && entry.pool.failBack(origin, nowNanos);
        if (any) {
            entry.tell(entry.pool.decide(nowNanos));
            busy.add(entry);
        }
        return any;
    }

    void probeDownMembers(String pool) {
        Entry entry = entries.get(pool);
        if (entry != null) {
            entry.pool.members().stream()
                    .filter(member -> member.plan().open())
                    .map(PoolHealth::checkOrNull)
                    .filter(Objects::nonNull)
                    .forEach(checker::hurry);
        }
    }

    List<PoolStatus> status(long nowNanos) {
        return inOrder.stream()
                .map(entry -> entry.pool.status(checker::statusOrNull, nowNanos))
                .toList();
    }

    PoolStatus statusOrNull(String pool, long nowNanos) {
        Entry entry = entries.get(pool);
        return entry == null ? null : entry.pool.status(checker::statusOrNull, nowNanos);
    }

    /** Decides pools that have news or are due, save those that were decided a moment ago. */
    void decide(long nowNanos) {
        for (Entry entry : attended()) {
            if (entry.pool.undecided(nowNanos) && entry.pool.mayDecide(nowNanos)) {
                awake.add(entry);
                guarded(entry.pool, () -> entry.tell(entry.pool.decide(nowNanos)));
            }
            if (!entry.pool.undecided(nowNanos)) {
                guarded(entry.pool, () -> entry.pool.tellGone(this::inQuestion, entry::gone, nowNanos));
            }
        }
    }

    /** What one pool gets wrong must not cost the others their decisions. */
    private static void guarded(PoolHealth pool, Runnable work) {
        try {
            work.run();
        } catch (Throwable e) {
            LOG.error("a decision on pool {} failed", pool.plan().name(), e);
        }
    }

    private boolean inQuestion(Check check) {
        CheckStatus status = checker.statusOrNull(check);
        return status != null && status.contrary() > 0;
    }

    void stalled(long nowNanos) {
        inOrder.forEach(entry -> entry.pool.stalled(nowNanos));
    }

    void tick(long nowNanos) {
        journal.tick(nowNanos);
        attended().forEach(entry -> guarded(entry.pool, () -> entry.pool.tick(nowNanos)));
        if (hasManyPools()) {
            // Its next visit makes it busy in time.
            busy.stream().filter(entry -> entry.pool.changesInTime()).forEach(awake::add);
            busy.removeIf(entry -> !entry.pool.busy(nowNanos));
            visitSome(nowNanos);
            return;
        }
        int count = all.size() <= FEW ? all.size() : all.size() / TICKS_PER_ROUND + 1;
        for (int i = 0; i < count; i++) {
            nextLookedAt = nextLookedAt + 1 < all.size() ? nextLookedAt + 1 : 0;
            look(all.get(nextLookedAt), nowNanos);
        }
    }

    /** Gives each pool that is awake a turn within a slow tick, however often this is called. */
    private void visitSome(long nowNanos) {
        long passedNanos = Math.max(0, Math.min(nowNanos - visitedNanos, Monitor.SLOW_TICK_NANOS));
        visitedNanos = nowNanos;
        long awakeTurns = Math.min(awake.size(), awake.size() * passedNanos / Monitor.SLOW_TICK_NANOS + 1);
        awake.stream().limit(awakeTurns).toList().forEach(entry -> visit(entry, nowNanos));
        for (long left = inOrder.size() * passedNanos / Monitor.SLOW_TICK_NANOS / DORMANT_TURNS; left >= 0; left--) {
            nextVisited = (nextVisited + 1) % inOrder.size();
            if (!awake.contains(inOrder.get(nextVisited))) {
                visit(inOrder.get(nextVisited), nowNanos);
            }
        }
    }

    private void visit(Entry entry, long nowNanos) {
        awake.remove(entry);
        if (!entry.isDormant()) {
            awake.add(entry);
        }
        guarded(entry.pool, () -> entry.pool.tick(nowNanos));
        entry.refs.forEach(ref -> look(ref, nowNanos));
        if (entry.pool.busy(nowNanos)) {
            busy.add(entry);
        }
    }

    private static void look(Ref ref, long nowNanos) {
        guarded(ref.pool(), () -> {
            ref.pool().lookAtPassOver(ref.member(), nowNanos);
            ref.pool().lookForSilence(ref.member(), nowNanos);
        });
    }

    /** How long until the next tick has something to do. */
    long nextTickInNanos(long nowNanos) {
        boolean few = all.size() <= FEW && awake.size() <= FEW_POOLS && byTraffic.size() <= FEW * DORMANT_TURNS;
        long delayNanos = few ? Monitor.SLOW_TICK_NANOS : Monitor.QUICK_TICK_NANOS;
        for (Entry entry : attended()) {
            delayNanos = Math.min(delayNanos, entry.pool.nextTickInNanos(nowNanos));
        }
        return delayNanos;
    }
}
