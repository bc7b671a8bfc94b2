package io.millrace.proxy.node;

import io.millrace.healthcheck.ListDiff;
import io.millrace.proxy.config.Balance;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.EndpointConfig;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.ZoneConfig;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * An estimate of the heap that a running configuration takes, in bytes. The sizes were measured after a scrape, with 2
 * and 18 workers; {@code LargeConfigIT} tests them against a real limit.
 */
@NullMarked
record ConfigSize(int workers) {
    private static final long KIB = 1024;
    private static final long ROUTE_BYTES = 3600;
    private static final long POLICY_BYTES = 2400;
    private static final long CERTIFICATE_BYTES = 10 * KIB;

    /** More than half of it is native memory. */
    private static final long POOL_TLS_BYTES = 16 * KIB;

    private static final long MAGLEV_TABLE_BYTES = 129 * KIB;

    /** What a new version of a pool adds for an endpoint that stays. */
    private static final long KEPT_ENDPOINT_BYTES = 256;

    /** What discovery or DNS holds for an endpoint, whether or not its pool has room for it. */
    private static final long FOUND_ENDPOINT_BYTES = 400;

    long of(Config config) {
        return ofListeners(config.listeners()) + ofPools(config.pools());
    }

    long ofListeners(List<ListenerConfig> listeners) {
        long bytes = 0;
        for (ListenerConfig listener : listeners) {
            bytes += 16 * KIB + workers * KIB;
            bytes += ofRoutes(listener.routes()) + ofRoutes(listener.passthrough());
            bytes += listener.tls() == null ? 0 : listener.tls().certificates().size() * CERTIFICATE_BYTES;
        }
        return bytes;
    }

    long ofPools(List<PoolConfig> pools) {
        long bytes = 0;
        for (PoolConfig pool : pools) {
            bytes += ofVersion(pool) + ofSessionTable(pool) + endpointCount(pool) * ofEndpoint(pool);
        }
        return bytes;
    }

    static long ofFound(List<PoolConfig> written, List<PoolConfig> resolved) {
        long found = resolved.stream().mapToLong(ConfigSize::endpointCount).sum()
                - written.stream().mapToLong(ConfigSize::endpointCount).sum();
        return Math.max(0, found) * FOUND_ENDPOINT_BYTES;
    }

    long ofEndpoint(PoolConfig pool) {
        return (pool.balance() == Balance.PEAK_EWMA ? 4000 : 3600) + workers * 144L;
    }

    /**
     * What a switch to {@code next} builds once that is read and its files are loaded. The old objects still live.
     *
     * @param resolved the pools of {@code before} with their discovered and resolved endpoints
     */
    long ofSwitch(Config before, Stream<PoolConfig> resolved, Config next) {
        Map<String, List<RouteConfig>> routes =
                before.listeners().stream().collect(Collectors.toMap(ListenerConfig::name, ListenerConfig::routes));
        long bytes = 0;
        for (ListenerConfig listener : next.listeners()) {
            List<RouteConfig> earlier = routes.getOrDefault(listener.name(), List.of());
            ListDiff diff = ListDiff.byIdentity(earlier, listener.routes());
            // The other half of a route is its settings.
            bytes += ofRoutes(different(diff.removed(earlier), diff.added(listener.routes()))) / 2;
        }
        ListDiff diff = ListDiff.byIdentity(before.pools(), next.pools());
        List<PoolConfig> removed = diff.removed(before.pools());
        List<PoolConfig> added = diff.added(next.pools());
        Map<String, PoolConfig> replaced = byName(removed);
        List<PoolConfig> different = different(removed, added);
        for (PoolConfig pool : different) {
            PoolConfig old = replaced.get(pool.name());
            bytes += old == null ? ofPools(List.of(pool)) : ofReplacing(old, pool);
        }
        boolean resolves = different.stream().anyMatch(ConfigSize::resolves);
        return bytes + (resolves ? ofResolvedAgain(resolved, replaced, byName(added)) : 0);
    }

    /** The discovered and resolved endpoints that may return at once as new objects, in this pool or another. */
    private long ofResolvedAgain(
            Stream<PoolConfig> resolved, Map<String, PoolConfig> replaced, Map<String, PoolConfig> successors) {
        Map<String, PoolConfig> lost = new HashMap<>(replaced);
        lost.values()
                .removeIf(old -> successors.containsKey(old.name())
                        && successors.get(old.name()).upstream().equals(old.upstream()));
        return lost.isEmpty()
                ? 0
                : resolved.filter(pool -> lost.containsKey(pool.name()))
                        .mapToLong(pool ->
                                Math.max(0, endpointCount(pool) - endpointCount(lost.getOrDefault(pool.name(), pool)))
                                        * ofEndpoint(pool))
                        .sum();
    }

    private static boolean resolves(PoolConfig pool) {
        return pool.discovered()
                || pool.zones().stream()
                        .flatMap(zone -> zone.endpoints().stream())
                        .anyMatch(endpoint -> endpoint.hostName() != null);
    }

    private long ofReplacing(PoolConfig old, PoolConfig pool) {
        long bytes = ofVersion(pool)
                + (ofSessionTable(pool) == 0 || pool.affinity().equals(old.affinity()) ? 0 : ofSessionTable(pool));
        Map<String, ZoneConfig> zones = old.zones().stream().collect(Collectors.toMap(ZoneConfig::name, zone -> zone));
        for (ZoneConfig zone : pool.zones()) {
            ZoneConfig was = zones.get(zone.name());
            Set<InetSocketAddress> kept =
                    was != null && old.upstream().equals(pool.upstream()) ? addresses(was) : Set.of();
            for (EndpointConfig endpoint : zone.endpoints()) {
                bytes += kept.contains(endpoint.address()) ? KEPT_ENDPOINT_BYTES : ofEndpoint(pool);
            }
        }
        return bytes;
    }

    private static <T> List<T> different(List<T> removed, List<T> added) {
        Set<T> known = new HashSet<>(removed);
        return added.stream().filter(each -> !known.contains(each)).toList();
    }

    private long ofVersion(PoolConfig pool) {
        return 10 * KIB
                + workers * 650L
                + (pool.upstream().tls() == null ? 0 : POOL_TLS_BYTES)
                + (pool.balance() == Balance.MAGLEV ? pool.zones().size() * MAGLEV_TABLE_BYTES : 0);
    }

    private long ofSessionTable(PoolConfig pool) {
        return pool.affinity() == null || pool.affinity().table() == null ? 0 : (232 + workers * 21L) * KIB;
    }

    private static long ofRoutes(List<RouteConfig> routes) {
        long bytes = 0;
        for (RouteConfig route : routes) {
            bytes += ROUTE_BYTES + route.policies().byType().size() * POLICY_BYTES;
        }
        return bytes;
    }

    static Set<InetSocketAddress> addresses(ZoneConfig zone) {
        return zone.endpoints().stream().map(EndpointConfig::address).collect(Collectors.toCollection(HashSet::new));
    }

    static Map<String, PoolConfig> byName(List<PoolConfig> pools) {
        return pools.stream().collect(Collectors.toMap(PoolConfig::name, pool -> pool));
    }

    private static int endpointCount(PoolConfig pool) {
        int count = 0;
        for (ZoneConfig zone : pool.zones()) {
            count += zone.endpoints().size();
        }
        return count;
    }
}
