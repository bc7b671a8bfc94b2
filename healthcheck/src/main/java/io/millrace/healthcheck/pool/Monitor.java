package io.millrace.healthcheck.pool;

import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.event.Cause;
import io.millrace.healthcheck.event.Change;
import io.millrace.healthcheck.event.Journal;
import io.millrace.healthcheck.event.Times;
import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.healthcheck.link.LinkAwareChecker;
import io.millrace.healthcheck.link.LinkMonitor;
import io.millrace.healthcheck.link.LinkPlan;
import io.millrace.healthcheck.link.ZonePlan;
import io.millrace.healthcheck.outlier.News;
import io.millrace.healthcheck.outlier.Traffic;
import io.millrace.healthcheck.outlier.UrgentNews;
import io.millrace.healthcheck.pool.Watch.Ref;
import io.millrace.healthcheck.probe.Prober;
import io.millrace.healthcheck.probe.Wire;
import io.millrace.healthcheck.schedule.BlockedChecks;
import io.millrace.healthcheck.schedule.Check;
import io.millrace.healthcheck.schedule.Checker;
import io.millrace.healthcheck.schedule.CheckerCounts;
import io.millrace.healthcheck.schedule.VerdictChange;
import io.millrace.healthcheck.tier.FailbackProgress;
import io.millrace.healthcheck.verdict.ProbeResult;
import io.millrace.healthcheck.verdict.ProbeResult.Outcome;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.ScheduledFuture;
import java.time.InstantSource;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The health of all pools of a program: probes them, hears what live traffic says, decides, and hands out routings.
 *
 * <p>Everyday picture: the control room of a railway. Reports come in from everywhere, one person sets all the points.
 *
 * <p>Threading: any thread, unless a method says otherwise; all work is done on the event loop of the {@link Wire}, which ought
 * to carry no traffic. Consumers of routings and listeners to the {@link #journal} are called there.
 * <br>Time: a monotonic clock in nanoseconds, and a wall clock that only dates transitions.
 * <br>Limits: the first news of a pool is acted on at once; what follows waits until {@link PoolHealth#GAP_NANOS} and a little more
 * for each member have passed.
 * <br>Ownership: it owns no thread; {@link #stop} ends its probes and timers.
 */
public final class Monitor {

    /** While something is pending: how finely the movement of traffic is measured. */
    static final long QUICK_TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** While all is quiet: how long news that got lost, or silence, may go unseen. */
    static final long SLOW_TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** Whatever is asked for: the loop is never kept busier by ticks alone than two hundred in a second make it. */
    private static final long SHORTEST_TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    /** A tick that is later than this was late because this process stood still, and so did what it measures. */
    static final long STALL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private static final Logger LOG = LoggerFactory.getLogger(Monitor.class);

    private final EventLoop loop;
    private final LongSupplier nanoClock;
    private final Journal journal;
    private final LinkMonitor links;
    private final LinkAwareChecker checker;
    private final UrgentNews news;
    private final Watch watch;
    private final BlockedChecks blocked = new BlockedChecks(this::recordBlocked);
    private ScheduledFuture<?> ticking;
    private long tickDueNanos;
    private boolean settling;
    private volatile boolean stopped;

    /**
     * A monitor of no pools.
     *
     * @param prober works on the loop of {@code wire}
     * @param nanoClock monotonic, as {@code System.nanoTime}; that of {@code PassOver} and {@code Traffic} too
     * @param seed of all chance: start times, jitter
     * @param mostInFlight probes under way at a time, at least 1; each may take a descriptor. Agents get a quarter more
     */
    public Monitor(
            Wire wire, Prober prober, LongSupplier nanoClock, InstantSource wallClock, long seed, int mostInFlight) {
        this.loop = wire.loop();
        this.nanoClock = nanoClock;
        this.journal = new Journal(wallClock);
        this.news = new UrgentNews(() -> loop.execute(this::hear));
        this.links = new LinkMonitor(
                loop,
                nanoClock,
                journal,
                listener -> new Checker(loop, prober, nanoClock, seed, mostInFlight, listener),
                new Results());
        this.checker = links.checker();
        Agents agents = new Agents(
                loop,
                listener -> new Checker(loop, prober, nanoClock, seed, Math.ceilDiv(mostInFlight, 4), listener),
                this::onAgentReports);
        this.watch = new Watch(journal, checker, agents, news, seed);
    }

    /**
     * Replaces the set of pools. Members keep their state by pool and name. Each pool's consumer has its first routing before
     * this returns, and then one whenever it changes. A pool that is the same object as in the last call is left as it is.
     *
     * <p>Threading: waits for the loop, so not from a loop that the consumers wait for.
     * <br>Errors: {@link IllegalArgumentException} for two pools of one name, {@link IllegalStateException} after
     * {@link #stop}; then nothing changes.
     */
    public void apply(List<WatchedPool> pools) {
        apply(pools, List.of(), List.of());
    }

    /** The same for pools whose zones are reached over links. Each endpoint has its first choice of links on return. */
    public void apply(List<WatchedPool> pools, List<LinkPlan> linkPlans, List<ZonePlan> zones) {
        onLoop(() -> {
            refuseWhenStopped();
            watch.refuseDoubles(pools);
            links.plan(linkPlans, zones);
            long nowNanos = nanoClock.getAsLong();
            watch.apply(pools, !linkPlans.isEmpty() || !zones.isEmpty(), nowNanos);
            forgetUnusedChecks();
            scheduleTick(nowNanos);
            return null;
        });
    }

    /** What it knows of each pool, by name. It waits for the loop. */
    public Map<String, PoolMemory> memories() {
        return stopped ? Map.of() : onLoop(() -> watch.memories(nanoClock.getAsLong()));
    }

    /**
     * Has the next {@link #apply} start from earlier {@link #memories}. A member without a verdict gets the remembered one, which its
     * checks then confirm or change as usual. A new pool also continues its ejections and failbacks.
     */
    public void inherit(Map<String, PoolMemory> memories) {
        change(nowNanos -> watch.inherit(Map.copyOf(memories)));
    }

    /**
     * As {@link #inherit}, for a return to the plans that the memories are of. A pool whose members, checks or tiers change with it
     * counts as new, so it forgets the verdicts, ejections and failovers that the other plan has caused. A check that has run
     * all the time keeps its verdict.
     */
    public void returnTo(Map<String, PoolMemory> memories) {
        change(nowNanos -> watch.returnTo(Map.copyOf(memories)));
    }

    /** Has the pools that get these new names in the next {@link #apply} continue from what is known under the old. */
    public void rename(Map<String, String> newNames) {
        if (!newNames.isEmpty()) {
            change(nowNanos -> watch.rename(newNames, nowNanos));
        }
    }

    /** Runs {@code work} on the loop and waits for it. After {@link #stop} it returns {@code otherwise}. */
    public <T> T withLinks(Function<LinkMonitor, T> work, T otherwise) {
        return stopped ? otherwise : onLoop(() -> work.apply(links));
    }

    /** Probes the DOWN members of a pool sooner, because traffic waits for one of them. Does not wait for the loop. */
    public void probeDownMembers(String pool) {
        if (!stopped) {
            loop.execute(() -> guarded("an early probe", () -> watch.probeDownMembers(pool)));
        }
    }

    /** The inbox for urgent news of live traffic. {@link #apply} makes it known to the traffic of all members. */
    public UrgentNews news() {
        return news;
    }

    /** All transitions, for reading, counting and listening. */
    public Journal journal() {
        return journal;
    }

    /** What the probes have done so far. */
    public CheckerCounts checks() {
        return checker.counts();
    }

    /** The pools with a check that this process cannot run, each with the reason. */
    public Map<String, String> blockedChecks() {
        return blocked.reasons();
    }

    private void recordBlocked(String pool, String reason) {
        Change change = reason == null
                ? new Change(Kind.CHECK_RESUMED, pool, pool, "unchecked", "checked", List.of(), Times.UNKNOWN)
                : new Change(
                        Kind.CHECK_BLOCKED,
                        pool,
                        pool,
                        "checked",
                        "unchecked",
                        List.of(Cause.seen(reason)),
                        Times.UNKNOWN);
        journal.record(change, nanoClock.getAsLong());
    }

    private void forgetUnusedChecks() {
        blocked.retain((pool, check) -> watch.refs(check).stream()
                .anyMatch(ref -> ref.pool().plan().name().equals(pool)));
    }

    private void refuseWhenStopped() {
        if (stopped) {
            throw new IllegalStateException("the monitor has stopped");
        }
    }

    /** How all pools stand. It waits for the loop; none after {@link #stop}. */
    public List<PoolStatus> status() {
        return stopped ? List.of() : onLoop(() -> watch.status(nanoClock.getAsLong()));
    }

    /** How some pools stand now. Those that are not watched are left out. */
    public List<PoolStatus> status(Collection<String> pools) {
        return stopped
                ? List.of()
                : onLoop(() -> pools.stream()
                        .map(pool -> watch.statusOrNull(pool, nanoClock.getAsLong()))
                        .filter(Objects::nonNull)
                        .toList());
    }

    /**
     * The operator's word that traffic may return to the tiers of a pool that are well and wait for it.
     *
     * @return whether there was such a tier
     */
    public boolean failBack(String pool, AdminOverride.Origin origin) {
        return !stopped
                && onLoop(() -> {
                    boolean any = watch.failBack(pool, origin, nanoClock.getAsLong());
                    settleSoon();
                    return any;
                });
    }

    /**
     * Replaces all overrides, for a program that keeps them itself and also ends them itself when they expire. They
     * come oldest first, and earlier calls do not matter. Overrides of unknown pools and members apply once those exist.
     *
     * @param why the cause for events
     */
    public void setOverrides(List<AdminOverride> all, String why) {
        change(nowNanos -> watch.setOverrides(all, why, nowNanos));
    }

    /** What {@link #overrides} would return with these added; empty if there is no room. Changes nothing. */
    public Optional<List<AdminOverride>> preview(List<AdminOverride> next) {
        return stopped ? Optional.empty() : onLoop(() -> watch.preview(next));
    }

    /** The pools that would lose their last usable member if {@code all} replaced the overrides. Changes nothing. */
    public List<String> emptiedBy(List<AdminOverride> all) {
        return stopped ? List.of() : onLoop(() -> watch.emptiedBy(all));
    }

    /** What would happen to some pools if {@code all} replaced the overrides. Changes nothing. */
    public List<OverrideEffect> effectsOf(List<AdminOverride> all, Predicate<String> pools) {
        return stopped ? List.of() : onLoop(() -> watch.effectsOf(all, pools, nanoClock.getAsLong()));
    }

    /**
     * The health of those of these members that are in service. It is UNKNOWN while further checks are about to confirm
     * or change it, as after a return to service. It waits for the loop.
     */
    public Map<Traffic, Health> settledHealth(List<Traffic> members) {
        return stopped ? Map.of() : onLoop(() -> watch.settledHealth(members));
    }

    /**
     * Starts a drill, or ends it with null. It also applies to pools and members that are added later. When it ends,
     * traffic returns by the failback ramp, without a hold-down and also with manual failback, except as far as a real
     * failure holds it.
     */
    public void setDrill(InjectedFailure failure) {
        change(nowNanos -> watch.setDrill(failure, nowNanos));
    }

    /** Sets the listener for changes that pools make to the {@link #holds}. It runs on the loop and must not block. */
    public void onHolds(Runnable listener) {
        change(nowNanos -> watch.holds().listen(listener));
    }

    /** All failback holds, also those of pools and servers that it does not have. It waits for the loop. */
    public List<FailbackHold> holds() {
        return onLoop(watch.holds()::all);
    }

    /** The holds that apply to a tier. It waits for the loop. */
    public List<FailbackHold.Applied> appliedHolds() {
        return stopped ? List.of() : onLoop(watch.holds()::applied);
    }

    /**
     * Takes stored or replicated holds, of pools that need not exist yet. A tier whose hold is removed fails back.
     *
     * @param why the cause of a failover or a failback that follows, for events
     */
    public void changeHolds(List<FailbackHold> set, List<FailbackHold> removed, String why) {
        change(nowNanos -> watch.changeHolds(set, removed, why, nowNanos));
    }

    /**
     * Replaces the pools whose new traffic waits as for first checks, because this process may have lost its own network.
     *
     * @param onRecovery pools that pause by themselves when a DOWN member passes a check, so that the member that is
     *     seen first does not get the traffic of the others
     * @return the pools that have paused by themselves; only {@link #restart} ends that
     */
    public Set<String> pause(Set<String> paused, Set<String> onRecovery) {
        return stopped
                ? Set.of()
                : onLoop(() -> {
                    long nowNanos = nanoClock.getAsLong();
                    Set<String> recovering = watch.pause(paused, onRecovery, nowNanos);
                    scheduleTick(nowNanos);
                    return recovering;
                });
    }

    /**
     * Treats pools as at a start. They forget their check results, ejections and failovers, end their pause, and check
     * all members at once in tier order. Overrides and confirmed holds stay.
     *
     * @param pools each with the failbacks that it continues for another node
     */
    public void restart(Map<String, List<FailbackProgress>> pools) {
        change(nowNanos -> watch.restart(pools, nowNanos));
    }

    /**
     * Replaces the pools whose health another node doubts, and probes those that are new among them at once. Returns those
     * in which a member has passed a check since.
     */
    public Set<String> confirm(Set<String> pools) {
        return stopped ? Set.of() : onLoop(() -> watch.confirm(pools, nanoClock.getAsLong()));
    }

    /** The tiers that have lost traffic, by pool. It waits for the loop. */
    public Map<String, List<FailbackProgress>> failbacks() {
        return stopped ? Map.of() : onLoop(() -> watch.failbacks(nanoClock.getAsLong()));
    }

    private void change(LongConsumer step) {
        if (!stopped) {
            onLoop(() -> {
                long nowNanos = nanoClock.getAsLong();
                step.accept(nowNanos);
                forgetUnusedChecks();
                scheduleTick(nowNanos);
                return null;
            });
        }
    }

    /** What operators said and what has not ended, in the order in which it was said. It waits for the loop. */
    public List<AdminOverride> overrides() {
        return stopped ? List.of() : onLoop(watch::overrides);
    }

    /** Ends all probes, and waits for that. Routings stay as they are. No effect on one that has stopped. */
    public void stop() {
        if (!stopped) {
            onLoop(() -> {
                stopped = true;
                links.plan(List.of(), List.of());
                watch.apply(List.of(), false, nanoClock.getAsLong());
                stopTicking();
                return null;
            });
        }
    }

    private void stopTicking() {
        if (ticking != null) {
            ticking.cancel(false);
            ticking = null;
        }
    }

    private <T> T onLoop(Callable<T> work) {
        try {
            if (loop.inEventLoop()) {
                return work.call();
            }
            Future<T> done = loop.submit(work).syncUninterruptibly();
            return done.getNow();
        } catch (RuntimeException e) {
            throw e;
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    /** What the probes say. */
    private final class Results implements Checker.Listener {
        @Override
        public boolean excuses(Check check, ProbeResult timeout, long startedNanos) {
            long nowNanos = nanoClock.getAsLong();
            return watch.refs(check).stream()
                    .anyMatch(ref -> ref.pool().excuses(ref.member(), timeout, startedNanos, nowNanos));
        }

        @Override
        public void onChange(VerdictChange change) {
            long nowNanos = nanoClock.getAsLong();
            watch.refs(change.check()).forEach(ref -> ref.pool().verdict(ref.member(), change, nowNanos));
            settleSoon();
        }

        @Override
        public void onResult(Check check, ProbeResult result, long startedNanos) {
            long nowNanos = nanoClock.getAsLong();
            for (Ref ref : watch.refs(check)) {
                blocked.onResult(ref.pool().plan().name(), check, result, nowNanos);
                ref.pool().stopAwaiting(ref.member(), result.outcome() == Outcome.FAIL);
                ref.pool()
                        .identify(
                                ref.member(), result.wrongIdentity(ref.member().wrongIdentity()));
                if (result.outcome() != Outcome.INCONCLUSIVE) {
                    boolean passed = result.outcome() != Outcome.FAIL;
                    ref.pool().probed(ref.member(), passed, nowNanos);
                    ref.pool().followOutage(ref.member(), passed, startedNanos, checker::hurry);
                }
                if (result.outcome() == Outcome.PASS || result.outcome() == Outcome.DEGRADED) {
                    ref.pool().confirmation().onPassed(ref.member(), startedNanos);
                } else {
                    ref.pool().notPassed(ref.member(), startedNanos);
                    watch.recheck(ref.member());
                }
                if (ref.pool().drillAwaitsProbe(ref.member(), result, startedNanos, nowNanos)) {
                    checker.repeatAtFastInterval(check);
                }
                if (ref.pool().undecided(nowNanos)) {
                    settleSoon();
                }
            }
        }
    }

    private void onAgentReports(List<Ref> refs) {
        guarded("the reports of agents", () -> {
            watch.onAgentReports(refs, lookAtClock());
            forgetUnusedChecks();
            settle();
        });
    }

    private void hear() {
        guarded("news of live traffic", () -> {
            long nowNanos = lookAtClock();
            news.drain((traffic, kind) -> guarded("news of one endpoint", () -> hear(traffic, kind, nowNanos)));
            settle();
        });
    }

    private void hear(Traffic traffic, News kind, long nowNanos) {
        Ref ref = watch.refOrNull(traffic);
        if (ref != null) {
            switch (kind) {
                case PASSED_OVER -> ref.pool().lookAtPassOver(ref.member(), nowNanos);
                case GATEWAY_FAILURES_IN_A_ROW, APP_FAILURES_IN_A_ROW ->
                    ref.pool().failuresInARow(ref.member(), nowNanos);
            }
        }
    }

    /*
     * News marks pools; settling decides them. After the news of one turn of the loop there is one settling, and what was
     * decided less than a gap ago waits for the rest of it.
     */
    private void settleSoon() {
        if (!settling) {
            settling = true;
            loop.execute(() -> {
                settling = false;
                settle();
            });
        }
    }

    private void settle() {
        guarded("a decision", () -> {
            long nowNanos = lookAtClock();
            watch.decide(nowNanos);
            scheduleTick(nowNanos);
        });
    }

    /** Brings the next tick forward where there is more to do than was known when it was scheduled. */
    private void scheduleTick(long nowNanos) {
        long delayNanos = Math.max(SHORTEST_TICK_NANOS, watch.nextTickInNanos(nowNanos));
        boolean scheduled = ticking != null && !ticking.isDone();
        if (stopped || scheduled && tickDueNanos - nowNanos <= delayNanos) {
            return;
        }
        if (scheduled) {
            ticking.cancel(false);
        }
        tickDueNanos = nowNanos + delayNanos;
        ticking = loop.schedule(this::tick, delayNanos, TimeUnit.NANOSECONDS);
    }

    private void tick() {
        guarded("a tick", () -> {
            long nowNanos = lookAtClock();
            ticking = null;
            watch.tick(nowNanos);
            watch.decide(nowNanos);
        });
        scheduleTick(nanoClock.getAsLong());
    }

    /** Reads the clock, and sees by it whether this process has been standing still. */
    private long lookAtClock() {
        long nowNanos = nanoClock.getAsLong();
        if (ticking != null && nowNanos - tickDueNanos >= STALL_NANOS) {
            tickDueNanos = nowNanos;
            watch.stalled(nowNanos);
        }
        return nowNanos;
    }

    /** Nothing may end the ticks: an error of a moment, such as want of memory, would end all decisions for good. */
    private static void guarded(String what, Runnable work) {
        try {
            work.run();
        } catch (Throwable e) {
            LOG.error("{} on the health of pools failed", what, e);
        }
    }
}
