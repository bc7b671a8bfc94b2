package io.millrace.proxy.feature.cache;

import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.Pools;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.Registration;
import io.millrace.proxy.net.loop.BufferMemory;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.net.transfer.TransferSink;
import io.millrace.proxy.net.transfer.UpgradePart;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The cache of a running node. Its store is made when a route first needs it. */
@NullMarked
final class NodeCache implements FeaturePart, UpgradePart {

    private static final Logger LOG = LoggerFactory.getLogger(NodeCache.class);
    private static final long MIB = 1024 * 1024;
    private static final long DEFAULT_BYTES = 256 * MIB;

    private final Purges purges;
    private final CacheUpgradeReceiver inherited = new CacheUpgradeReceiver();

    private @Nullable CacheUpgradeSender copied;
    private Collection<Pool> pools = List.of();
    private @Nullable ScheduledExecutorService thread;
    private volatile @Nullable CacheStore store;
    /** The IDs of the routes that have a cache. */
    private volatile Set<String> routes = Set.of();

    NodeCache(NodeContext node) {
        purges = new Purges(node.decisions().store(), this::purge);
    }

    Purges purges() {
        return purges;
    }

    /** Null unless a route of the active configuration has a cache. */
    @Nullable
    CacheStore activeStore() {
        return routes.isEmpty() ? null : store;
    }

    /** The lock keeps an upgrade from looking at a purge that is half done. */
    private synchronized long purge(Predicate<String> urls) {
        return store == null ? 0 : store.purge(urls);
    }

    /** The store of a configuration that has a cache, from its {@link #prepare} on. */
    CacheStore store() {
        return Objects.requireNonNull(store);
    }

    @Override
    public Prepared<Void> prepare(Config next) {
        Set<String> nextRoutes = RouteIds.of(next);
        if (nextRoutes.isEmpty() && store == null) {
            return Prepared.onCommit(() -> {});
        }
        long sizeBytes = sizeBytes(next.find(CacheFeature.Size.class).bytes());
        if (store == null) {
            thread = OnDemandThread.named("millrace-cache");
            store = new CacheStore(sizeBytes, thread);
        }
        return Prepared.onCommit(() -> commit(next, nextRoutes, sizeBytes));
    }

    private void commit(Config next, Set<String> nextRoutes, long sizeBytes) {
        CacheStore current = store();
        current.resize(sizeBytes);
        Set<String> poolNames = next.pools().stream().map(PoolConfig::name).collect(Collectors.toSet());
        current.fills.breakers().keySet().retainAll(poolNames);
        if (!nextRoutes.containsAll(routes)) {
            current.removeAll((url, response) ->
                    !nextRoutes.contains(response.variant.scope().route()));
        }
        routes = nextRoutes;
    }

    /** The memory budget for connections may take half of what the process has, so the cache gets less than the rest. */
    private static long sizeBytes(long configured) {
        long process = Math.min(Runtime.getRuntime().maxMemory(), BufferMemory.limitBytes());
        if (configured == 0) {
            return Math.min(DEFAULT_BYTES, process / 4);
        }
        long most = process / 5 * 2;
        if (configured > most) {
            LOG.warn(
                    "cache.size is {} MiB, but the memory limits of this process leave {} MiB for the cache, which it uses;"
                            + " lower the size, or raise the limits (-Xmx in MILLRACE_JVM_OPTS)",
                    configured / MIB,
                    most / MIB);
        }
        return Math.min(configured, most);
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

    // ---- an upgrade

    @Override
    public void copy(TransferSink successor) throws IOException {
        CacheStore active = activeStore();
        if (active != null) {
            copied = new CacheUpgradeSender(active, this);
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
        CacheStore active = activeStore();
        return active != null && inherited.receive(message, active, routes);
    }

    @Override
    public void onStopped() {
        if (thread != null) {
            OnDemandThread.finish(thread);
            store().purge(url -> true);
        }
    }
}
