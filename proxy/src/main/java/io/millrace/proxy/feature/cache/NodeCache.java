package io.millrace.proxy.feature.cache;

import org.slf4j.LoggerFactory;
import io.millrace.proxy.config.PoolConfig;
import java.util.concurrent.ScheduledExecutorService;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import io.millrace.proxy.control.decision.OnDemandThread;
import java.util.Set;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.net.loop.BufferMemory;
import io.millrace.proxy.config.Config;

/** The cache of a running node. Its store is made when a route first needs it. */
@NullMarked
final class NodeCache implements FeaturePart {

    private static final Logger LOG = LoggerFactory.getLogger(NodeCache.class);
    private static final long MIB = 1024 * 1024;
    private static final long DEFAULT_BYTES = 256 * MIB;

    private @Nullable ScheduledExecutorService thread;
    private volatile @Nullable CacheStore store;
    /** The IDs of the routes that have a cache. */
    private volatile Set<String> routes = Set.of();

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
        Set<String> pools = next.pools().stream().map(PoolConfig::name).collect(Collectors.toSet());
        current.fills.breakers().keySet().retainAll(pools);
        if (!nextRoutes.containsAll(routes)) {
            current.removeAll((url, response) -> !nextRoutes.contains(response.variant.scope().route()));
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
    public void onStopped() {
        if (thread != null) {
            OnDemandThread.finish(thread);
            store().purge(url -> true);
        }
    }
}
