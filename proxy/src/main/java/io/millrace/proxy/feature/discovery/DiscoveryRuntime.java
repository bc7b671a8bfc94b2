package io.millrace.proxy.feature.discovery;

import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.Ejection;
import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.pool.MemberStatus;
import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.EndpointConfig;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.ZoneConfig;
import io.millrace.proxy.config.spec.ConfigSpec;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.NodePart;
import io.millrace.proxy.control.store.StateDirectory;
import io.millrace.proxy.feature.plugin.NodePlugins;
import io.millrace.proxy.net.loop.NanoClock;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the sources of a node and applies their changes, on {@code millrace-discovery}. Applying copies the arrays
 * of each changed pool, so changes that come close together are applied as one.
 *
 * <p>Threading: any thread but a worker.
 */
@NullMarked
final class DiscoveryRuntime {
    private static final Logger LOG = LoggerFactory.getLogger(DiscoveryRuntime.class);

    /** How long a start or a reload waits for new sources. */
    private static final long FIRST_REPORT_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** Lets an endpoint that moves between two slices arrive as no change. */
    private static final long GATHER_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** How many endpoints have changed, and how many their pools have. */
    private record Batch(int changes, int endpoints) {}

    /** A pool's set with its source and its counters, which outlive a change of the source. */
    record Running(DiscoveredSet set, SourceThread thread, LongAdder changes, LongAdder failures) {}

    /** @param listed the endpoints that the configuration lists */
    private record Active(DiscoveryConfig config, Map<String, Running> pools, int listed) {
        List<DiscoveredSet> sets() {
            return pools.values().stream().map(Running::set).toList();
        }
    }

    private final NodeContext node;
    private final @Nullable SetFiles files;
    private final ReplacedSets replaced;
    private final StaleAlarms alarms;
    private final DepartedOverrides departed;
    private final RegistryClients clients;
    private final ScheduledExecutorService thread = OnDemandThread.named("millrace-discovery");
    private final AtomicBoolean queued = new AtomicBoolean();
    private final LongAdder applyNanos = new LongAdder();
    private final LongAdder applies = new LongAdder();
    private volatile Active active = new Active(new DiscoveryConfig(Map.of()), Map.of(), 0);
    private volatile long restUntilNanos = NanoClock.now();
    private boolean ticking;

    DiscoveryRuntime(NodeContext node, StaleAlarms alarms, ReplacedSets replaced) {
        StateDirectory directory = node.store();
        this.node = node;
        this.clients = new RegistryClients(node.http());
        this.files = directory == null ? null : new SetFiles(directory);
        this.replaced = replaced;
        this.alarms = alarms;
        this.departed = new DepartedOverrides(node);
    }

    /**
     * Starts the new sources and waits briefly for them. From here on, {@link #withEndpoints} follows {@code next}.
     *
     * @param inherited the sets of a predecessor process, by pool
     */
    NodePart.Prepared<Void> prepare(Config next, DiscoveryConfig config, Map<String, StoredSet> inherited) {
        Active before = active;
        List<StoredSet> unsaved = new ArrayList<>();
        Map<String, Running> pools = new LinkedHashMap<>();
        config.pools().forEach((name, settings) -> {
            Running known = before.pools().get(name);
            pools.put(
                    name,
                    known != null && known.set().suits(settings)
                            ? known
                            : start(name, settings, known, inherited.get(name), unsaved));
        });
        int listed = next.pools().stream()
                .flatMap(pool -> pool.zones().stream())
                .mapToInt(zone -> zone.endpoints().size())
                .sum();
        Active prepared = new Active(config, pools, listed);
        awaitSources(missingIn(prepared, before));
        settle(prepared);
        active = prepared;
        return new NodePart.Prepared<>(null, () -> commit(before, unsaved), () -> {
            active = before;
            missingIn(prepared, before).forEach(added -> added.thread().stop());
            // What was settled for the pools that stay has yet to be applied.
            thread.execute(node::refreshEndpoints);
        });
    }

    private static List<Running> missingIn(Active from, Active other) {
        return from.pools().values().stream()
                .filter(each -> !each.equals(other.pools().get(each.set().pool())))
                .toList();
    }

    private Running start(
            String pool,
            DiscoveryConfig.PoolDiscovery settings,
            @Nullable Running before,
            @Nullable StoredSet inherited,
            List<StoredSet> unsaved) {
        List<Instance> initial =
                initial(pool, settings.source(), before == null ? inherited : StoredSet.of(before.set()), unsaved);
        DiscoveredSet set = new DiscoveredSet(pool, settings, initial, NanoClock.now());
        LongAdder failures = before == null ? new LongAdder() : before.failures();
        SourceThread source =
                new SourceThread(set, settings, clients, node.part(NodePlugins.class), this::wake, failures);
        source.start();
        return new Running(set, source, before == null ? new LongAdder() : before.changes(), failures);
    }

    /**
     * What a pool uses until its source reports: the endpoints that it last had with these settings, or else its
     * present ones.
     *
     * @param present those of the active configuration or of the predecessor
     * @param unsaved gets the set if the pool's file should have it
     */
    private List<Instance> initial(
            String pool, SourceConfig source, @Nullable StoredSet present, List<StoredSet> unsaved) {
        // Also in an upgrade, so that a file of another version is not overwritten.
        StoredSet onDisk = files == null ? null : files.read(pool);
        StoredSet chosen = present == null ? onDisk : present;
        if (chosen == null || !source.identity().equals(chosen.identity())) {
            if (present == null && onDisk != null) {
                replaced.add(onDisk);
            }
            StoredSet earlier = replaced.find(pool, source.identity());
            chosen = earlier == null ? chosen : earlier;
        }
        if (chosen == null || (present == null && !source.canStartWith(chosen))) {
            return List.of();
        }
        try {
            List<Instance> endpoints = chosen.instances();
            if (source.canStartWith(chosen) && !chosen.equals(onDisk)) {
                unsaved.add(chosen);
            }
            return endpoints;
        } catch (IOException e) {
            LOG.warn("discovery of pool {}: cannot use the endpoints of the old process: {}", pool, e.getMessage());
            return present == null ? List.of() : initial(pool, source, null, unsaved);
        }
    }

    private static void awaitSources(List<Running> started) {
        long endNanos = NanoClock.now() + FIRST_REPORT_NANOS;
        try {
            for (Running each : started) {
                DiscoveredSet set = each.set();
                if (!set.awaitSource(endNanos - NanoClock.now())) {
                    LOG.warn(
                            "discovery of pool {}: no response from {} yet; it begins with {} endpoints",
                            set.pool(),
                            set.source(),
                            set.endpoints().size());
                }
            }
        } catch (InterruptedException hurried) {
            Thread.currentThread().interrupt();
        }
    }

    private void commit(Active before, List<StoredSet> unsaved) {
        List<Running> removed = missingIn(before, active);
        for (Running each : removed) {
            each.thread().stop();
            replaced.add(StoredSet.of(each.set()));
        }
        if (files != null) {
            if (!removed.isEmpty()) {
                files.saveNow();
            }
            unsaved.forEach(files::saveInitial);
            files.save(active.sets());
            files.prune(active.pools().keySet());
        }
        if (!ticking) {
            ticking = true;
            var unused = thread.scheduleWithFixedDelay(this::wake, 0, 500, TimeUnit.MILLISECONDS);
        }
    }

    List<PoolConfig> withEndpoints(List<PoolConfig> pools) {
        Active now = active;
        return pools.stream()
                .map(pool -> {
                    Running running = now.pools().get(pool.name());
                    DiscoveryConfig.PoolDiscovery settings =
                            now.config().pools().get(pool.name());
                    return running == null || settings == null || !pool.discovered()
                            ? pool
                            : running.set().addTo(pool, settings);
                })
                .toList();
    }

    private void wake() {
        if (queued.compareAndSet(false, true)) {
            var unused = thread.schedule(
                    this::turn, Math.max(GATHER_NANOS, restUntilNanos - NanoClock.now()), TimeUnit.NANOSECONDS);
        }
    }

    private void turn() {
        queued.set(false);
        try {
            // Between reloads, the sets are those of the active configuration.
            node.betweenReloads(() -> {
                long beganNanos = NanoClock.now();
                Batch batch = settle(active);
                if (batch.changes() > 0) {
                    node.refreshEndpoints();
                    long tookNanos = NanoClock.now() - beganNanos;
                    applies.increment();
                    applyNanos.add(tookNanos);
                    restUntilNanos = NanoClock.now() + UpdateRest.nanos(tookNanos, batch.changes(), batch.endpoints());
                }
                if (files != null) {
                    files.save(active.sets());
                }
                return active;
            });
            if (node.serving()) {
                List<DiscoveryStatus> statuses = statuses();
                alarms.follow(statuses);
                departed.sweep(statuses, NanoClock.now());
            }

        } catch (RuntimeException | VirtualMachineError | LinkageError bug) {
            LOG.error("discovery: cannot apply a change", bug);
        }
    }

    private Batch settle(Active of) {
        int room = ConfigSpec.MAX_ENDPOINTS
                - of.listed()
                - of.pools().values().stream()
                        .mapToInt(each -> each.set().endpoints().size())
                        .sum();
        int all = 0;
        int endpoints = 0;
        for (Running each : of.pools().values()) {
            DiscoveredSet set = each.set();
            room += set.endpoints().size();
            set.noteFailed(() -> failed(set.pool()));
            int changes = set.settle(room, known -> anyServes(set.pool(), known), NanoClock.now());
            room -= set.endpoints().size();
            each.changes().add(changes);
            all += changes;
            endpoints += changes > 0 ? set.endpoints().size() : 0;
        }
        return new Batch(all, endpoints);
    }

    /**
     * Whether one of the ready endpoints may work. Without a health check, live traffic decides. A pool that has yet to
     * start may.
     */
    private boolean anyServes(String name, List<Instance> known) {
        Pool pool = node.active().pools().stream()
                .filter(each -> each.name().equals(name))
                .findFirst()
                .orElse(null);
        if (pool == null || !pool.config().discovered()) {
            return true;
        }
        Set<InetSocketAddress> ready = EndpointSets.addresses(known.stream()
                .filter(each -> each.state() == Instance.State.READY)
                .toList());
        Iterator<Endpoint> endpoints = pool.endpoints().iterator();
        for (ZoneConfig zone : pool.config().zones()) {
            for (EndpointConfig config : zone.endpoints()) {
                MemberStatus status = node.health().shownOrNull(endpoints.next());
                boolean discovered = ready.contains(config.address())
                        || (config.hostName() != null
                                && ready.contains(InetSocketAddress.createUnresolved(
                                        config.hostName(), config.address().getPort())));
                if (discovered && (status == null || serves(status))) {
                    return true;
                }
            }
        }
        return false;
    }

    /** The endpoints that are DOWN or, without a health check, cannot be connected to. */
    private Set<InetSocketAddress> failed(String name) {
        return node.active().pools().stream()
                .filter(pool -> pool.name().equals(name))
                .flatMap(pool -> pool.endpoints().stream()
                        .filter(endpoint -> pool.config().healthCheck() == null
                                ? endpoint.connectsFail()
                                : endpoint.outage().down()))
                .map(Endpoint::address)
                .collect(Collectors.toSet());
    }

    private static boolean serves(MemberStatus status) {
        return status.plan().admin() != AdminState.MAINTENANCE
                && status.health() != Health.DOWN
                && (status.plan().check() != null || status.ejection() == Ejection.NONE);
    }

    Map<String, Running> pools() {
        return active.pools();
    }

    List<DiscoveryStatus> statuses() {
        long nowNanos = NanoClock.now();
        return active.pools().values().stream()
                .map(each -> each.set().status(nowNanos))
                .toList();
    }

    @Nullable
    String storeProblem() {
        return files == null ? null : files.problem();
    }

    LongAdder applies() {
        return applies;
    }

    double applySeconds() {
        return applyNanos.sum() / 1e9;
    }

    /** Does not wait for its thread, which may be waiting for the stop that calls this. */
    void close() {
        thread.shutdown();
        active.pools().values().forEach(each -> each.thread().stop());
        saveNow();
    }

    /** Call it before the state directory is released. */
    void saveNow() {
        if (files != null) {
            files.saveNow();
        }
    }
}
