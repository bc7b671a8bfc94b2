package io.millrace.proxy.backend.name;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.KernelListeners;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.PoolConfig;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * The pools whose traffic keeps the client's address, and so its family: transparent ones, and those that the kernel
 * forwards to. Their health checks must not pass at a fallback address that no client can reach.
 */
@NullMarked
public final class SingleFamilyPools {
    private SingleFamilyPools() {}

    /** Returns {@code pools} itself if none of them changes. */
    public static List<PoolConfig> withoutFallback(Config config, List<PoolConfig> pools) {
        KernelListeners kernel = config.find(KernelListeners.class);
        Set<String> forwarded = kernel == null
                ? Set.of()
                : config.listeners().stream()
                        .filter(listener -> kernel.names().contains(listener.name()))
                        .map(ListenerConfig::pool)
                        .collect(Collectors.toSet());
        if (pools.stream().noneMatch(pool -> changes(pool, forwarded))) {
            return pools;
        }
        return pools.stream()
                .map(pool -> changes(pool, forwarded) ? withoutFallback(pool) : pool)
                .toList();
    }

    private static boolean changes(PoolConfig pool, Set<String> forwarded) {
        return (pool.upstream().transparent() || forwarded.contains(pool.name()))
                && pool.zones().stream()
                        .flatMap(zone -> zone.endpoints().stream())
                        .anyMatch(endpoint -> endpoint.fallback() != null);
    }

    private static PoolConfig withoutFallback(PoolConfig pool) {
        return pool.with(pool.zones().stream()
                .map(zone -> zone.with(zone.endpoints().stream()
                        .map(endpoint -> endpoint.with(null))
                        .toList()))
                .toList());
    }
}
