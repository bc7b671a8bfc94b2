package io.millrace.gtm.manager;

import io.millrace.gtm.answer.AddressPoolStatus;
import io.millrace.gtm.answer.AnswerTable;
import io.millrace.gtm.answer.Catalog;
import io.millrace.gtm.answer.Conditions;
import io.millrace.gtm.answer.PolicyStatus;
import io.millrace.gtm.model.OverrideTarget;
import io.millrace.gtm.model.PolicyId;
import io.millrace.gtm.model.PoolAddress;
import io.millrace.gtm.model.PoolRole;
import io.millrace.gtm.model.TrafficConfig;
import io.millrace.gtm.model.TrafficOverride;
import io.millrace.gtm.source.GeoData;
import io.millrace.gtm.source.GeoHeap;
import io.millrace.gtm.zone.ServiceResolver;
import io.millrace.healthcheck.name.AddressStore;
import io.millrace.healthcheck.name.NamePolicy;
import io.millrace.healthcheck.name.Names;
import io.millrace.healthcheck.pool.AdminOverride;
import io.millrace.healthcheck.probe.Prober;
import io.millrace.healthcheck.probe.Wire;
import io.millrace.healthcheck.schedule.Check;
import io.millrace.healthcheck.thread.ThreadScope;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the addresses of all pools and keeps the answers of all services up to date. Health results, overrides and
 * failback holds survive a change of the configuration.
 *
 * <p>Any thread may call it. Methods that change something wait for the event loop of the {@link Wire}, and their effect
 * is in {@link #status} and in the answers when they return. It owns one thread, which watches files, once a
 * configuration has GeoIP files or checks host names.
 */
@NullMarked
public final class TrafficManager implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(TrafficManager.class);
    private static final long WATCH_INTERVAL_MILLIS = 1000;

    private static final TrafficConfig EMPTY = new TrafficConfig(
            List.of(),
            List.of(),
            List.of(),
            new NamePolicy(
                    List.of(), NamePolicy.Families.BOTH, Duration.ZERO, Duration.ZERO, Duration.ZERO, Duration.ZERO));

    private final EventLoop loop;
    private final LongSupplier nanoClock;
    private final InstantSource wallClock;
    private final long watchIntervalMillis;
    private final Names names;
    private final ResolvingProber resolvingProber;
    private final AddressChecks checks;
    private final DrillLayer drill = new DrillLayer();
    private final Decider decider;
    private final QueryWatch queries;
    private final List<Consumer<List<TrafficEvent>>> listeners = new CopyOnWriteArrayList<>();

    /** Keeps a reload and the watcher from reading a changed file at once, which would take twice the memory. */
    private final Object geoReading = new Object();

    private @Nullable ScheduledExecutorService watcher;
    private volatile boolean closed;

    /** Waits for the first configuration. Belongs to the event loop, as does {@link #configured}. */
    private @Nullable SavedTraffic inherited;

    private boolean configured;

    /**
     * Creates a manager without pools or services.
     *
     * @param prober works on the loop of {@code wire}
     * @param nanoClock monotonic, as {@code System.nanoTime}
     * @param seed of the jitter of health checks
     * @param maxProbesInFlight at least 1; each probe may take a file descriptor
     */
    public TrafficManager(
            Wire wire,
            Prober prober,
            LongSupplier nanoClock,
            InstantSource wallClock,
            long seed,
            int maxProbesInFlight) {
        this(wire, prober, nanoClock, wallClock, seed, maxProbesInFlight, WATCH_INTERVAL_MILLIS);
    }

    TrafficManager(
            Wire wire,
            Prober prober,
            LongSupplier nanoClock,
            InstantSource wallClock,
            long seed,
            int maxProbesInFlight,
            long watchIntervalMillis) {
        this.watchIntervalMillis = watchIntervalMillis;
        this.loop = wire.loop();
        this.nanoClock = nanoClock;
        this.wallClock = wallClock;
        queries = new QueryWatch(nanoClock);
        names = new Names(wire, nanoClock, seed, new HostNameLog(this::onNameLost));
        resolvingProber = new ResolvingProber(loop, prober, names::known, names::forget);
        checks = new AddressChecks(
                loop,
                resolvingProber,
                nanoClock,
                seed,
                maxProbesInFlight,
                drill,
                this::onCheckResult,
                event -> publish(List.of(event)));
        Generation empty =
                new Generation(AnswerTable.of(new Catalog(EMPTY), GeoData.NONE, Conditions.NONE), List.of(), Map.of());
        decider = new Decider(loop, nanoClock, empty, checks::results, drill, this::publish);
    }

    private void publish(List<TrafficEvent> events) {
        listeners.forEach(each -> each.accept(events));
    }

    private void onNameLost() {
        resolvingProber.forgetFailed();
    }

    private void onCheckResult() {
        decider.updateSoon();
    }

    /** A configuration that is ready to take effect. It holds only memory, so to abort, drop it. */
    public final class Prepared {
        private final Generation generation;

        private Prepared(Generation generation) {
            this.generation = generation;
        }

        /** The resolver of each service, by name, for {@code Zones}. They work before the commit too. */
        public Map<String, ServiceResolver> resolvers() {
            return generation.resolvers(queries);
        }

        /** Makes this the active configuration. Not to be called on the event loop, since it reads system files. */
        public void commit() {
            activate(generation);
        }
    }

    /**
     * Reads the GeoIP files that are new or have changed, and builds the lookup tables. Changes nothing.
     *
     * @throws IOException if a new GeoIP file cannot be used; the message is for the operator
     * @throws IllegalArgumentException if the configuration contradicts itself
     */
    public Prepared prepare(TrafficConfig config) throws IOException {
        synchronized (geoReading) {
            List<GeoFile> files = new ArrayList<>();
            for (Path path : config.geoFiles()) {
                files.add(load(path));
            }
            try {
                AnswerTable table = AnswerTable.of(
                        new Catalog(config),
                        GeoFile.merge(files),
                        status().table().conditions());
                return new Prepared(new Generation(table, List.copyOf(files), decider.generation().answers));
            } catch (GeoHeap.FullException e) {
                throw new IOException(e.getMessage(), e);
            }
        }
    }

    private GeoFile load(Path path) throws IOException {
        for (GeoFile known : decider.generation().geoFiles) {
            if (known.path().equals(path)) {
                return known.refreshed(wallClock.instant());
            }
        }
        try {
            return GeoFile.load(path, wallClock.instant());
        } catch (IOException e) {
            throw new IOException("GeoIP file " + path + ": " + e.getMessage(), e);
        }
    }

    private synchronized void activate(Generation generation) {
        if (closed) {
            return;
        }
        TrafficConfig config = generation.table.catalog().config();
        Set<String> hostNames = ResolvingProber.hostNames(config.pools());
        var unused = names.apply(config.names(), hostNames);
        onLoop(() -> {
            resolvingProber.retain(hostNames);
            checks.apply(config.pools());
            configured = true;
            restoreInherited();
            decider.activate(generation);
            return true;
        });
        if (watcher == null && !(hostNames.isEmpty() && config.geoFiles().isEmpty())) {
            watcher = Executors.newSingleThreadScheduledExecutor(
                    ThreadScope.current().track(new DefaultThreadFactory("millrace-gtm-files", true)));
            var unusedTask = watcher.scheduleWithFixedDelay(
                    this::checkFiles, watchIntervalMillis, watchIntervalMillis, TimeUnit.MILLISECONDS);
        }
    }

    /** Keeps the addresses of checked host names for a restart. Call it before the first configuration. */
    public void useStore(AddressStore store) {
        names.useStore(store);
    }

    /**
     * Saves addresses, and reloads the GeoIP and resolver files that have changed. The watcher thread calls it every
     * second.
     */
    void checkFiles() {
        try {
            names.save();
            names.checkSystemFiles();
            synchronized (geoReading) {
                reloadGeoFiles();
            }
        } catch (RuntimeException | OutOfMemoryError e) {
            LOG.error("reloading the files of the traffic manager failed", e);
        }
    }

    private void reloadGeoFiles() {
        Generation active = decider.generation();
        List<GeoFile> before = active.geoFiles;
        List<GeoFile> after =
                before.stream().map(file -> file.refreshed(wallClock.instant())).toList();
        if (after.equals(before)) {
            return;
        }
        try {
            replaceGeo(active, after, active.table.with(GeoFile.merge(after)));
        } catch (GeoHeap.FullException e) {
            List<GeoFile> kept = new ArrayList<>();
            for (int i = 0; i < before.size(); i++) {
                GeoFile old = before.get(i);
                kept.add(after.get(i).equals(old) ? old : after.get(i).refused(old, String.valueOf(e.getMessage())));
            }
            replaceGeo(active, List.copyOf(kept), active.table);
        }
    }

    private void replaceGeo(Generation owner, List<GeoFile> files, AnswerTable table) {
        onLoop(() -> {
            decider.replaceGeo(owner, files, table);
            return true;
        });
    }

    /** The address pools with a check that this process cannot run, each with the reason. */
    public Map<String, String> blockedChecks() {
        return checks.blocked();
    }

    /** The latest snapshot. It costs one volatile read. */
    public TrafficStatus status() {
        return decider.status();
    }

    /** For each address pool, how many answers have begun with one of its addresses. It takes no lock. */
    public Map<String, Long> answersByPool() {
        return decider.generation().answers.entrySet().stream()
                .collect(Collectors.toMap(
                        Map.Entry::getKey, entry -> entry.getValue().sum()));
    }

    /**
     * Adds a listener, which is called on the event loop after each new {@link #status}. It gets the events of that
     * update, causes before effects. The list may be empty, or have an event for every policy.
     */
    public void listen(Consumer<List<TrafficEvent>> listener) {
        listeners.add(listener);
    }

    /**
     * Sets overrides, each in place of any earlier one with the same target. A target need not exist in the active
     * configuration.
     *
     * @return false if any was left out because 10,000 overrides are active
     */
    public boolean setOverrides(List<TrafficOverride> overrides) {
        return change(() -> {
            boolean all = true;
            for (TrafficOverride override : overrides) {
                all &= decider.overrides.set(override, wallClock.instant(), nanoClock.getAsLong());
            }
            return all;
        });
    }

    /** Ends the override of exactly this target. Returns whether there was one. */
    public boolean clearOverride(OverrideTarget target, AdminOverride.Origin origin) {
        return change(() -> decider.overrides.end(target, "cleared by " + origin));
    }

    /**
     * Ends the holds of those of these policies whose default pools are available again, without waiting for the
     * hold-down. Returns whether there was one.
     */
    public boolean failBack(OverrideTarget.Policies target, AdminOverride.Origin origin) {
        return change(() -> {
            List<PolicyId> waiting = status().table().policies(target.service()).stream()
                    .filter(policy -> policy.available(PoolRole.DEFAULT))
                    .map(PolicyStatus::id)
                    .filter(id -> target.policy() == null || id.policy().equals(target.policy()))
                    .filter(decider.holds.all()::containsKey)
                    .toList();
            decider.holds.release(waiting, "failback by " + origin);
            return !waiting.isEmpty();
        });
    }

    /** Holds policies on their backup pools as if they had failed over, to restore holds or take over another node's. */
    public void hold(Collection<PolicyId> policies) {
        change(() -> {
            decider.holds.add(policies);
            return true;
        });
    }

    /** Takes over the hold-downs of another node, each with what is left of it. Policies that are held stay as they are. */
    public void holdDown(Map<PolicyId, Duration> remaining) {
        change(() -> {
            decider.holds.add(remaining, status().table(), nanoClock.getAsLong());
            return true;
        });
    }

    /** The check results and failback holds of this moment; none after {@link #close}. */
    public SavedTraffic save() {
        SavedTraffic saved = new SavedTraffic(new ArrayList<>(), new ArrayList<>());
        onLoop(() -> {
            saved.addresses().addAll(checks.save());
            saved.holds().addAll(decider.holds.save());
            return true;
        });
        return saved;
    }

    /**
     * Replaces the check results and failback holds with those of another manager. Before the first commit, they take
     * effect with it, so that the first answers are already those of the other manager.
     */
    public void inherit(SavedTraffic saved) {
        change(() -> {
            inherited = saved;
            restoreInherited();
            return true;
        });
    }

    private void restoreInherited() {
        if (configured && inherited != null) {
            checks.restore(inherited.addresses());
            decider.holds.restore(inherited.holds());
            inherited = null;
        }
    }

    /** Shows whether policies get queries. */
    public QueryWatch queries() {
        return queries;
    }

    /**
     * Whether the DOWN addresses of these pools have each failed a probe that began after an instant. It brings the probes
     * of the others forward, so ask again.
     */
    public boolean failedSince(List<AddressPoolStatus> pools, long sinceNanos) {
        List<Check> all = pools.stream()
                .flatMap(pool -> pool.pool().addresses().stream())
                .map(PoolAddress::check)
                .filter(Objects::nonNull)
                .toList();
        return onLoop(() -> checks.failedSince(all, sinceNanos));
    }

    /** Brings the next probes of all DOWN addresses forward. It does not wait. */
    public void probeDownAddresses() {
        if (!closed) {
            loop.execute(checks::hurryDown);
        }
    }

    /** Ends holds that were ended elsewhere, each with its cause. One whose default pools are unavailable begins anew. */
    public void release(Map<PolicyId, String> causes) {
        change(() -> {
            causes.keySet().stream()
                    .collect(Collectors.groupingBy(causes::get))
                    .forEach((cause, policies) -> decider.holds.release(policies, cause));
            return true;
        });
    }

    /**
     * Starts a drill, or ends it with null. Check results, votes and failback holds stay what they would be without it,
     * so the answers return at once when it ends, unless a real failure holds them.
     */
    public void setDrill(@Nullable AddressPoolDrill next) {
        onLoop(() -> {
            drill.set(next);
            decider.update();
            checks.hurryWatched();
            return true;
        });
    }

    /** Sets how local check results become verdicts. Call it again whenever the rule would decide differently. */
    public void useVerdictRule(VerdictRule rule) {
        if (!closed) {
            loop.execute(() -> {
                decider.rule = rule;
                decider.updateSoon();
            });
        }
    }

    private boolean change(BooleanSupplier step) {
        return onLoop(() -> {
            boolean result = step.getAsBoolean();
            decider.update();
            return result;
        });
    }

    private boolean onLoop(BooleanSupplier work) {
        if (closed) {
            return false;
        }
        return loop.inEventLoop()
                ? work.getAsBoolean()
                : loop.submit(work::getAsBoolean).syncUninterruptibly().getNow();
    }

    /** Stops the health checks and the watcher thread. Resolvers go on answering as they last did. */
    @Override
    public synchronized void close() {
        onLoop(() -> {
            decider.stop();
            checks.apply(List.of());
            names.stop();
            return true;
        });
        closed = true;
        if (watcher != null) {
            watcher.shutdownNow();
        }
    }
}
