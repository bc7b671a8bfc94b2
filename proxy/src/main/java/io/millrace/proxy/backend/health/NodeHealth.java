package io.millrace.proxy.backend.health;

import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.ListDiff;
import io.millrace.healthcheck.alarm.Alarm;
import io.millrace.healthcheck.alarm.AlarmCounts;
import io.millrace.healthcheck.alarm.Alarms;
import io.millrace.healthcheck.alarm.TestOutcome;
import io.millrace.healthcheck.event.Change;
import io.millrace.healthcheck.event.Journal;
import io.millrace.healthcheck.event.Transition;
import io.millrace.healthcheck.outlier.Traffic;
import io.millrace.healthcheck.outlier.UrgentNews;
import io.millrace.healthcheck.pool.AdminOverride;
import io.millrace.healthcheck.pool.FailbackHold;
import io.millrace.healthcheck.pool.InjectedFailure;
import io.millrace.healthcheck.pool.MemberStatus;
import io.millrace.healthcheck.pool.Monitor;
import io.millrace.healthcheck.pool.PoolPlan;
import io.millrace.healthcheck.pool.PoolStatus;
import io.millrace.healthcheck.pool.WatchedPool;
import io.millrace.healthcheck.probe.Attempt;
import io.millrace.healthcheck.probe.Prober;
import io.millrace.healthcheck.probe.Wire;
import io.millrace.healthcheck.schedule.Check;
import io.millrace.healthcheck.schedule.CheckerCounts;
import io.millrace.healthcheck.tier.FailbackProgress;
import io.millrace.healthcheck.verdict.ProbeResult;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.net.loop.Clocks;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.tls.FromFiles;
import io.millrace.proxy.net.tls.FromFiles.Owner;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * The health of all endpoints of a node: who is probed, what is decided, and how it stands.
 *
 * <p>Threading: any thread but a worker and its own, since most methods wait for the latter.
 * <br>Ownership: of one thread, {@code millrace-health}, and of all probes under way, until {@link #close}.
 */
public final class NodeHealth implements AutoCloseable {

    /** How old a standing may be that is shown: meters are read in bursts of one read per endpoint. */
    private static final long SHOWN_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final List<Worker> workers;
    private final HealthNetwork network;
    private final Wire wire;
    private final Reachability reachability;
    private final Monitor monitor;
    private final Alarms alarms;
    private final List<Predicate<Transition>> openProblems = new CopyOnWriteArrayList<>();
    private final Consumer<Path> forgetting = this::forgetTrust;
    private List<Pool> followed = List.of();
    private List<WatchedPool> watched = List.of();
    /** Null for none. */
    private volatile Standing shown;

    private BiConsumer<Collection<Pool>, List<WatchedPool>> applying;
    private boolean alarmsStopped;
    private volatile boolean alarmsHeld;
    private boolean closed;

    /**
     * Starts the thread; nothing is watched yet.
     *
     * @param workers whose connections to an endpoint that is gone are given up
     * @param seed of all chance: start times of probes, jitter
     * @param mostInFlight probes that may be under way at a time, each of which may take a descriptor
     */
    public NodeHealth(List<Worker> workers, Transport transport, long seed, int mostInFlight) {
        this(workers, HealthNetwork.start(transport), Clocks.SYSTEM, seed, mostInFlight);
    }

    /** The same on a given network and clocks. */
    public NodeHealth(List<Worker> workers, HealthNetwork network, Clocks clocks, long seed, int mostInFlight) {
        this.workers = List.copyOf(workers);
        this.network = network;
        wire = network.wire();
        reachability = new Reachability(network, clocks.monotonic());
        monitor = new Monitor(wire, reachability, clocks.monotonic(), clocks.wall(), seed, mostInFlight);
        alarms = new Alarms(clocks.monotonic(), seed, clocks.wall(), this::pools);
        monitor.journal().listen(event -> {
            if (!alarmsHeld) {
                alarms.onTransition(event);
            }
        });
        applying = (pools, plans) -> monitor.apply(plans);
        openProblems.add(event ->
                event.kind() == Transition.Kind.CHECK_BLOCKED && blockedChecks().containsKey(event.pool()));
        trackProblems(event -> false);
    }

    /**
     * Watches these pools and no others from here on; each has its routing before this returns. What is known of an endpoint
     * that was watched before, by pool, zone and address, stays. Files of trusted certificates are read anew.
     *
     * @param called who is called when something changes
     */
    public synchronized void apply(Collection<Pool> pools, List<Alarm> called) {
        applyAlarms(called);
        network.forgetTrust(null);
        follow(ListDiff.whole(followed.size(), pools.size()), List.copyOf(pools));
    }

    /** As {@link #apply}, without reading files again. */
    public synchronized void follow(Collection<Pool> pools) {
        List<Pool> next = List.copyOf(pools);
        follow(ListDiff.byIdentity(followed, next), next);
    }

    private void follow(ListDiff diff, List<Pool> next) {
        // A pool with links has another plan, so it is never found here: its links may have changed.
        Map<PoolPlan, WatchedPool> known = new IdentityHashMap<>();
        diff.removed(watched).forEach(each -> known.put(each.plan(), each));
        watched = diff.carry(
                watched, index -> known.computeIfAbsent(next.get(index).plan(), added -> watch(next.get(index))));
        followed = next;
        applying.accept(followed, watched);
        forgetShown();
        alarms.refreshProblems();
    }

    private WatchedPool watch(Pool pool) {
        return new WatchedPool(
                LinkPlans.of(pool),
                new RoutingUpdates(pool, workers, () -> monitor.probeDownMembers(pool.name())),
                pool::picksByTier,
                member -> abandon(pool.endpoints(), member),
                pool.samplerOrNull());
    }

    /** Replaces only the alarms. */
    public synchronized void applyAlarms(List<Alarm> called) {
        alarms.apply(alarmsStopped ? List.of() : called);
    }

    /** Keeps events from the alarms until {@link #raiseHeldAlarms}. Call it before the first event. */
    public void holdAlarms() {
        alarmsHeld = true;
    }

    /** Raises the alarms of the events so far, as far as the journal has them. It does not wait. */
    public void raiseHeldAlarms() {
        wire.loop().execute(() -> {
            alarmsHeld = false;
            transitions().forEach(alarms::onTransition);
        });
    }

    /** Raises no more alarms. The checks go on. */
    public synchronized void stopAlarms() {
        alarmsStopped = true;
        alarms.apply(List.of());
    }

    private synchronized void forgetTrust(Path caFile) {
        if (!closed) {
            network.forgetTrust(caFile);
        }
    }

    /** The CA files that the health checks of a configuration trust, to be watched for changes. */
    public List<FromFiles> fromFiles(Config config) {
        List<FromFiles> all = new ArrayList<>();
        for (PoolConfig pool : config.pools()) {
            if (pool.healthCheck() != null && pool.healthCheck().caFile() != null) {
                Owner owner = new Owner("health check of pool", pool.name());
                all.add(trusted(owner, pool.healthCheck().caFile()));
            }
        }
        return all;
    }

    /** A CA file that health checks trust, to be watched for changes. */
    public FromFiles trusted(Owner owner, FileRef caFile) {
        return new ProbeTrust(owner, caFile, forgetting);
    }

    private void abandon(List<Endpoint> endpoints, int member) {
        Endpoint gone = endpoints.get(member);
        workers.forEach(worker -> worker.execute(() -> gone.abandon(worker)));
    }

    /** Where work for the health thread runs and its channels come from. */
    public Wire wire() {
        return wire;
    }

    /** How all pools and their members stand now, in the order of the configuration; none once it is closed. */
    public synchronized List<PoolStatus> pools() {
        return closed ? List.of() : monitor.status();
    }

    /** As {@link #pools()}, for those of these names that are watched. */
    public synchronized List<PoolStatus> pools(Collection<String> names) {
        return closed ? List.of() : monitor.status(names);
    }

    /** What changed lately, oldest first, at most {@link Journal#KEPT} transitions. */
    public List<Transition> transitions() {
        return monitor.journal().latest();
    }

    /** Where all transitions are noted, for listening and counting. */
    public Journal journal() {
        return monitor.journal();
    }

    /** What the probes have done so far. */
    public CheckerCounts checks() {
        return monitor.checks();
    }

    /** As {@link Monitor#blockedChecks}. */
    public Map<String, String> blockedChecks() {
        return monitor.blockedChecks();
    }

    /** What became of the alarms, by name. */
    public Map<String, AlarmCounts> alarms() {
        return alarms.counts();
    }

    /** As {@link Alarms#test}. */
    public CompletableFuture<TestOutcome> testAlarm(Alarm alarm) {
        return alarms.test(alarm);
    }

    /** As {@link Alarms#retainHostNames}. */
    public void retainHostNames(BiPredicate<String, String> used) {
        alarms.retainHostNames(used);
    }

    /** As {@link Alarms#trackProblems}, beside the tests of {@link #alsoTrackProblems}. */
    public void trackProblems(Predicate<Transition> isOpen) {
        alarms.trackProblems(
                event -> isOpen.test(event) || openProblems.stream().anyMatch(each -> each.test(event)));
    }

    /** Adds a test for open problems that stays for the life of the node. */
    public void alsoTrackProblems(Predicate<Transition> isOpen) {
        openProblems.add(isOpen);
    }

    /** For a part that watches more than pools with the same monitor. */
    public Monitor monitor() {
        return monitor;
    }

    /** From the next {@link #apply} on, {@code next} hands the pools to the monitor, with what it adds to them. For one part only. */
    public synchronized void applyThrough(BiConsumer<Collection<Pool>, List<WatchedPool>> next) {
        applying = next;
    }

    /** Records an event that begins or ends one of the {@link #alsoTrackProblems tracked problems}. It does not wait. */
    public void record(Change event) {
        wire.loop().execute(() -> {
            journal().record(event, NanoClock.now());
            refreshProblems();
        });
    }

    /** As {@link Alarms#refreshProblems}. */
    public void refreshProblems() {
        alarms.refreshProblems();
    }

    /** Runs probes on the loop of {@link #wire}. */
    public Prober prober() {
        return reachability;
    }

    /**
     * Runs one probe whose result nobody else sees, and gives it its check's timeout or {@code most}, whichever is less.
     * The result does not come after {@link #close}.
     */
    public CompletableFuture<ProbeResult> probeOnce(Check check, Duration most) {
        CompletableFuture<ProbeResult> result = new CompletableFuture<>();
        long timeoutNanos = Math.min(check.timing().timeout().toNanos(), most.toNanos());
        wire.loop().execute(() -> {
            Attempt attempt = network.start(check.probe(), check.target(), result::complete);
            wire.loop().schedule(attempt::expire, timeoutNanos, TimeUnit.NANOSECONDS);
        });
        return result;
    }

    public Reachability reachability() {
        return reachability;
    }

    /** The inbox in which live traffic leaves its urgent news. */
    public UrgentNews news() {
        return monitor.news();
    }

    /**
     * The operator's word that traffic may return to the tiers of {@code pool} that are well and wait for it.
     *
     * @return whether there was such a tier
     */
    public synchronized boolean failBack(String pool, AdminOverride.Origin origin) {
        boolean any = !closed && monitor.failBack(pool, origin);
        forgetShown();
        return any;
    }

    /** As {@link Monitor#setOverrides}; what is shown from here on knows of it. */
    public synchronized void setOverrides(List<AdminOverride> all, String why) {
        monitor.setOverrides(all, why);
        forgetShown();
    }

    /** As {@link Monitor#setDrill}; null ends the drill. */
    public synchronized void setDrill(InjectedFailure failure) {
        monitor.setDrill(failure);
        forgetShown();
    }

    /** As {@link Monitor#preview}. */
    public synchronized Optional<List<AdminOverride>> preview(List<AdminOverride> next) {
        return monitor.preview(next);
    }

    /** As {@link Monitor#settledHealth}; what is shown from here on is no older. */
    public synchronized Map<Traffic, Health> settledHealth(List<Traffic> members) {
        forgetShown();
        return monitor.settledHealth(members);
    }

    /** As {@link Monitor#changeHolds}; what is shown from here on knows of it. */
    public synchronized void changeHolds(List<FailbackHold> set, List<FailbackHold> removed, String why) {
        monitor.changeHolds(set, removed, why);
        forgetShown();
    }

    /** As {@link Monitor#pause}. */
    public synchronized Set<String> pause(Set<String> paused, Set<String> onRecovery) {
        return monitor.pause(paused, onRecovery);
    }

    /** As {@link Monitor#restart}. */
    public synchronized void restart(Map<String, List<FailbackProgress>> pools) {
        monitor.restart(pools);
    }

    /** As {@link Monitor#confirm}. */
    public synchronized Set<String> confirm(Set<String> pools) {
        return monitor.confirm(pools);
    }

    /** As {@link Monitor#failbacks}. */
    public synchronized Map<String, List<FailbackProgress>> failbacks() {
        return monitor.failbacks();
    }

    /** What operators said at run time and what has not ended. */
    public synchronized List<AdminOverride> overrides() {
        return closed ? List.of() : monitor.overrides();
    }

    /** How an endpoint stood within the last half second; null for one that is not watched. */
    public MemberStatus shownOrNull(Endpoint endpoint) {
        return recent(endpoint.identity().pool()).memberOrNull(endpoint.identity());
    }

    /** How a pool stood within the last half second; null for one that is not watched. */
    public PoolStatus shownOrNull(String pool) {
        return recent(pool).poolOrNull(pool);
    }

    /**
     * Reads only these pools for the next calls of {@code shownOrNull}. A scrape goes through thousands of pools in small
     * steps, and reading all at once would take a core from the workers for a tenth of a second.
     */
    public synchronized void prepareToShow(Set<String> pools) {
        if (!pools.stream().allMatch(pool -> freshOrNull(pool) != null)) {
            shown = Standing.of(pools(pools), pools::contains, NanoClock.now());
        }
    }

    private void forgetShown() {
        shown = null;
    }

    private Standing recent(String pool) {
        Standing standing = freshOrNull(pool);
        return standing != null ? standing : readAgain(pool);
    }

    private Standing freshOrNull(String pool) {
        Standing standing = shown;
        return standing != null && standing.covers().test(pool) && NanoClock.now() - standing.readNanos() < SHOWN_NANOS
                ? standing
                : null;
    }

    private synchronized Standing readAgain(String pool) {
        Standing standing = freshOrNull(pool);
        if (standing == null) {
            standing = Standing.of(pools(), any -> true, NanoClock.now());
            shown = standing;
        }
        return standing;
    }

    /** Ends all probes and the thread. Routings stay as they are. */
    @Override
    public synchronized void close() {
        closed = true;
        monitor.stop();
        alarms.stop();
        network.close();
    }
}
