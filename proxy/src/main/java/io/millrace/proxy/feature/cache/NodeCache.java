package io.millrace.proxy.feature.cache;

import io.millrace.healthcheck.pool.AdminOverride;
import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.Pools;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.OverrideScope;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.control.DirectMemoryPart;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.Registration;
import io.millrace.proxy.control.RollbackPart;
import io.millrace.proxy.control.StateMessage;
import io.millrace.proxy.control.decision.DecisionRefusedException;
import io.millrace.proxy.control.store.StateDirectory;
import io.millrace.proxy.net.loop.BufferMemory;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.net.transfer.TransferSink;
import io.millrace.proxy.net.transfer.UpgradePart;
import io.millrace.proxy.traffic.policy.ResponseFilter;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The cache of a running node. Its store is made when a route first needs it.
 *
 * <p>The responses of a route that a reload removes stay in the store while a rollback can bring the route back. No request
 * finds them, but they are evicted, purged and invalidated like any other.
 *
 * <p>Locks, in this order: {@code stopLock}, the decisions, this.
 */
@NullMarked
final class NodeCache implements FeaturePart, UpgradePart, RollbackPart, DirectMemoryPart {

    private static final Logger LOG = LoggerFactory.getLogger(NodeCache.class);
    private static final long MIB = 1024 * 1024;
    private static final long DEFAULT_BYTES = 256 * MIB;

    private static final StateMessage<Retained> RETAINED = new StateMessage<>("cache-rollback/1", Retained.class);

    /** The IDs of the routes that a rollback may return to, and the size of the store. */
    record Retained(List<String> routes, long sizeBytes) {}

    private final NodeContext node;
    private final Purges purges;
    private final @Nullable StoredCache stored;
    private final CacheUpgradeReceiver inherited = new CacheUpgradeReceiver(0);
    private final Object stopLock = new Object();

    /** The route IDs of each checkpoint, and under {@link #RETAINED} those of the predecessor's. Guarded by this. */
    private final Map<Object, Set<String>> checkpoints = new HashMap<>();

    /** Whether the stop has written the responses to disk. Guarded by {@code stopLock}. */
    private boolean saved;

    private @Nullable CacheUpgradeSender copied;
    private Collection<Pool> pools = List.of();
    private @Nullable ScheduledExecutorService thread;
    private volatile @Nullable CacheStore store;
    /** The routes that have a cache, by their IDs. */
    private volatile Map<String, CachedRoute> routes = Map.of();
    /** Those IDs and the checkpoints'. */
    private volatile Set<String> kept = Set.of();

    /** Threading: the thread that applies a configuration. */
    private Set<String> preparedIds = Set.of();

    NodeCache(NodeContext node) {
        this.node = node;
        purges = new Purges(node.decisions().store(), this::remove);
        StateDirectory directory = node.store();
        stored = directory == null ? null : new StoredCache(directory, purges);
    }

    /** An operator's purge. It may leave no record, so no file may have the responses from before it. */
    Purges.Purged purge(UrlPrefix prefix, AdminOverride.Origin origin, @Nullable OverrideScope scope)
            throws DecisionRefusedException {
        synchronized (stopLock) {
            if (saved) {
                throw new DecisionRefusedException(
                        "the node is stopping and has stored its cache; purge after its start");
            }
            if (stored != null) {
                stored.remove();
            }
            return purges.purge(prefix, origin, scope);
        }
    }

    /** Null unless a route of the active configuration has a cache. */
    @Nullable
    CacheStore activeStore() {
        return routes.isEmpty() ? null : store;
    }

    /** The lock keeps an upgrade from looking at a purge that is half done. */
    private synchronized long remove(Predicate<String> urls) {
        return store == null ? 0 : store.purge(urls);
    }

    /** The store of a configuration that has a cache, from its {@link #prepare} on. */
    CacheStore store() {
        return Objects.requireNonNull(store);
    }

    private void createStore(long sizeBytes) {
        if (store == null) {
            thread = OnDemandThread.named("millrace-cache");
            store = new CacheStore(sizeBytes, thread);
        }
    }

    @Override
    public void open() {
        Config config = node.active().config();
        routes = RouteIds.of(config);
        if (!routes.isEmpty()) {
            createStore(sizeBytes(config));
            if (stored != null && !node.inheritance().waiting()) {
                stored.load(store(), routes);
            }
        }
        RETAINED.take(node.inheritance(), this::inherit);
    }

    @Override
    public Prepared<Void> refresh(Config next) {
        return prepare(next, RouteIds.of(next));
    }

    @Override
    public Prepared<Void> prepare(Config next) {
        Map<String, CachedRoute> nextRoutes = RouteIds.of(next);
        if (!nextRoutes.isEmpty()) {
            warnIfLowered(next);
        }
        return prepare(next, nextRoutes);
    }

    /** Whether the configuration that was last prepared has a route with this ID. */
    boolean isPrepared(String routeId) {
        return preparedIds.contains(routeId);
    }

    private Prepared<Void> prepare(Config next, Map<String, CachedRoute> nextRoutes) {
        preparedIds = nextRoutes.keySet();
        if (!nextRoutes.isEmpty()) {
            createStore(sizeBytes(next));
        }
        return Prepared.onCommit(store == null ? () -> {} : () -> commit(next, nextRoutes));
    }

    private synchronized void commit(Config next, Map<String, CachedRoute> nextRoutes) {
        if (!nextRoutes.isEmpty()) {
            store().resize(sizeBytes(next));
        }
        Set<String> poolNames = next.pools().stream().map(PoolConfig::name).collect(Collectors.toSet());
        store().fills.breakers().keySet().retainAll(poolNames);
        if (!nextRoutes.equals(routes)) {
            // This is the inherited rollback, or a change that replaces it.
            checkpoints.remove(RETAINED);
        }
        routes = nextRoutes;
        updateKept();
    }

    /** The store outlives its last route, because a rollback may bring that back. */
    @Override
    public long directBytes(Config config) {
        return store == null ? 0 : sizeBytes(config);
    }

    /** The memory budget for connections may take half of what the process has, so the cache gets less than the rest. */
    private static long sizeBytes(Config config) {
        long configured = config.find(CacheFeature.Size.class).bytes();
        return configured == 0 ? Math.min(DEFAULT_BYTES, processBytes() / 4) : withinProcess(configured);
    }

    private static long withinProcess(long bytes) {
        return Math.min(bytes, processBytes() / 5 * 2);
    }

    private static long processBytes() {
        return Math.min(Runtime.getRuntime().maxMemory(), BufferMemory.limitBytes());
    }

    private static void warnIfLowered(Config config) {
        long configured = config.find(CacheFeature.Size.class).bytes();
        long most = sizeBytes(config);
        if (configured > most) {
            LOG.warn(
                    "cache.size is {} MiB, but the memory limits of this process leave {} MiB for the cache, which it uses;"
                            + " lower the size, or raise the limits (-Xmx in MILLRACE_JVM_OPTS)",
                    configured / MIB,
                    most / MIB);
        }
    }

    @Override
    public void onPools(Config config, Pools next) {
        pools = next.all();
    }

    @Override
    public Map<Object, Consumer<Registration>> metrics() {
        CacheStore active = activeStore();
        return active == null ? Map.of() : CacheMetrics.of(active, pools);
    }

    @Override
    public void onStarted() {
        StoredCache file = stored;
        if (file != null && node.inheritance().waiting()) {
            node.inheritance().onceReleased(file::remove);
        } else if (file != null && !file.remove()) {
            // Earlier processes could not delete it either, and may have purged its responses.
            remove(url -> true);
        }
    }

    // ---- a rollback

    @Override
    public synchronized Saved checkpoint() {
        Saved checkpoint = new Saved() {
            @Override
            public void discard() {
                forget(this);
            }
        };
        checkpoints.put(checkpoint, routes.keySet());
        return checkpoint;
    }

    private synchronized void forget(Object checkpoint) {
        checkpoints.remove(checkpoint);
        updateKept();
    }

    private void updateKept() {
        Set<String> next = new HashSet<>(routes.keySet());
        checkpoints.values().forEach(next::addAll);
        if (!next.containsAll(kept)) {
            store().removeAll((url, response) ->
                    !next.contains(response.variant.scope().route()));
        }
        kept = next;
    }

    /** A POST to a route that has lost its cache still outdates what a rollback would restore. */
    @Override
    public synchronized @Nullable ResponseFilter firstResponseFilter(Config config) {
        if (store == null
                || checkpoints.values().stream().allMatch(RouteIds.of(config).keySet()::containsAll)) {
            return null;
        }
        return (request, response) -> {
            if (kept.size() > routes.size()) {
                RouteCache.invalidate(store(), request, response);
            }
        };
    }

    @Override
    public List<String> losses(Config next) {
        CacheStore active = activeStore();
        return active == null ? List.of() : CacheLosses.of(active, routes, RouteIds.of(next), sizeBytes(next));
    }

    // ---- an upgrade

    @Override
    public void offer(TransferSink successor) throws IOException {
        // The active routes too, since the file may have been edited for the upgrade.
        if (!kept.isEmpty()) {
            successor.send(
                    RETAINED.of(new Retained(List.copyOf(kept), store().memory.limitBytes())));
        }
    }

    private synchronized void inherit(Retained retained) {
        if (routes.keySet().containsAll(retained.routes())) {
            return;
        }
        createStore(withinProcess(retained.sizeBytes()));
        checkpoints.put(RETAINED, Set.copyOf(retained.routes()));
        var unused = Objects.requireNonNull(thread).schedule(() -> forget(RETAINED), KEPT_MINUTES, TimeUnit.MINUTES);
    }

    @Override
    public void copy(TransferSink successor) throws IOException {
        if (!kept.isEmpty()) {
            copied = new CacheUpgradeSender(store(), this);
            copied.copy(successor, NanoClock::now);
        }
    }

    @Override
    public void pause(TransferSink successor) throws IOException {
        whileDraining(successor);
    }

    @Override
    public void resume() {
        copied = null;
    }

    @Override
    public void release(TransferSink successor) throws IOException {
        whileDraining(successor);
    }

    @Override
    public void whileDraining(TransferSink successor) throws IOException {
        if (copied != null) {
            copied.sendRemovals(successor);
        }
    }

    @Override
    public boolean receive(TransferMessage message) throws IOException {
        return !kept.isEmpty() && inherited.receive(message, store(), kept);
    }

    // ---- a stop

    /** A failed start, perhaps with the wrong routes, leaves the file as it is. */
    @Override
    public void close() {
        synchronized (stopLock) {
            CacheStore active = activeStore();
            if (stored != null
                    && node.stopping()
                    && stored.prepareSave()
                    && active != null
                    && active.counters.entries.sum() > 0) {
                saved = true;
                stored.save(new CacheUpgradeSender(active, this), routes);
            }
        }
    }

    @Override
    public void onStopped() {
        if (thread != null) {
            OnDemandThread.finish(thread);
            store().purge(url -> true);
        }
    }
}
