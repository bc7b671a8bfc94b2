package io.millrace.proxy.node;

import io.millrace.healthcheck.ListDiff;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.EndpointConfig;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.ZoneConfig;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The pools with as many of their discovered and resolved endpoints as the heap has room for. A refusal would leave a
 * pool with stale endpoints, so the largest zones are cut to one size instead. Each keeps at least one endpoint, and as
 * many as the file lists.
 *
 * @param configBytes the estimate for the whole configuration with these pools
 * @param problem null unless endpoints were left out
 */
@NullMarked
record FittedPools(
        List<PoolConfig> pools, long configBytes, @Nullable String problem, Sums sums) {

    static final FittedPools NONE =
            new FittedPools(List.of(), 0, null, new Sums(Sum.none(), Sum.none(), Sum.none(), Sum.none(), Sum.none()));

    /** The estimates for the whole lists, so that the next change need measure only what differs. */
    private record Sums(
            Sum<ListenerConfig> listeners,
            Sum<PoolConfig> written,
            Sum<PoolConfig> resolved,
            Sum<PoolConfig> writtenAsFound,
            Sum<PoolConfig> resolvedAsFound) {}

    private record Sum<T>(List<T> list, long bytes) {

        static <T> Sum<T> none() {
            return new Sum<>(List.of(), 0);
        }

        Sum<T> next(List<T> next, ToLongFunction<List<T>> size) {
            ListDiff diff = ListDiff.byIdentity(list, next);
            return new Sum<>(next, bytes + size.applyAsLong(diff.added(next)) - size.applyAsLong(diff.removed(list)));
        }
    }

    /** The pools that follow these. Endpoints that are in use stay before others are added. */
    FittedPools next(Config config, List<PoolConfig> resolved, ConfigMemory memory) {
        ConfigSize size = memory.size();
        ToLongFunction<List<PoolConfig>> asFound = some -> ConfigSize.ofFound(List.of(), some);
        Sums now = new Sums(
                sums.listeners.next(config.listeners(), size::ofListeners),
                sums.written.next(config.pools(), size::ofPools),
                sums.resolved.next(resolved, size::ofPools),
                sums.writtenAsFound.next(config.pools(), asFound),
                sums.resolvedAsFound.next(resolved, asFound));
        long fixedBytes = now.listeners.bytes + Math.max(0, now.resolvedAsFound.bytes - now.writtenAsFound.bytes);
        long wantedBytes = fixedBytes + now.resolved.bytes;
        long limitBytes = memory.resolvedLimitBytes(now.listeners.bytes + now.written.bytes);
        if (wantedBytes <= limitBytes) {
            return new FittedPools(resolved, wantedBytes, null, now);
        }
        Map<String, PoolConfig> written = ConfigSize.byName(config.pools());
        List<Excess> excesses = new ArrayList<>();
        for (PoolConfig pool : resolved) {
            for (ZoneConfig zone : pool.zones()) {
                int count = zone.endpoints().size();
                int floor = floor(written.get(pool.name()), zone);
                if (count > floor) {
                    excesses.add(new Excess(count, floor, size.ofEndpoint(pool)));
                }
            }
        }
        if (excesses.isEmpty()) {
            return new FittedPools(resolved, wantedBytes, null, now);
        }
        int most = largestZone(excesses, wantedBytes - limitBytes);
        Map<String, PoolConfig> active = ConfigSize.byName(pools);
        List<PoolConfig> fitted = resolved.stream()
                .map(pool -> cut(pool, most, written.get(pool.name()), active.get(pool.name())))
                .toList();
        int leftOut = excesses.stream().mapToInt(each -> each.above(most)).sum();
        return new FittedPools(
                fitted,
                fixedBytes + size.ofPools(fitted),
                leftOut + " endpoints from discovery or DNS are left out; all of them need "
                        + memory.shortage(wantedBytes),
                now);
    }

    /** A zone that may be cut. */
    private record Excess(int count, int floor, long endpointBytes) {
        int above(int most) {
            return Math.max(0, count - Math.max(floor, most));
        }
    }

    /** The most endpoints that a zone may keep if this much must be saved. */
    private static int largestZone(List<Excess> excesses, long missingBytes) {
        int fits = 0;
        int tooMany = excesses.stream().mapToInt(Excess::count).max().orElseThrow();
        while (tooMany - fits > 1) {
            int middle = (fits + tooMany) >>> 1;
            long savedBytes = excesses.stream()
                    .mapToLong(each -> each.above(middle) * each.endpointBytes())
                    .sum();
            if (savedBytes >= missingBytes) {
                fits = middle;
            } else {
                tooMany = middle;
            }
        }
        return fits;
    }

    private static PoolConfig cut(
            PoolConfig pool, int most, @Nullable PoolConfig written, @Nullable PoolConfig active) {
        List<ZoneConfig> zones = pool.zones().stream()
                .map(zone -> cut(zone, Math.max(most, floor(written, zone)), same(written, zone), same(active, zone)))
                .toList();
        return zones.equals(pool.zones()) ? pool : pool.with(zones);
    }

    private static ZoneConfig cut(ZoneConfig zone, int most, ZoneConfig written, ZoneConfig active) {
        if (zone.endpoints().size() <= most) {
            return zone;
        }
        Set<InetSocketAddress> listed = ConfigSize.addresses(written);
        Set<InetSocketAddress> inUse = ConfigSize.addresses(active);
        Set<EndpointConfig> kept = zone.endpoints().stream()
                .sorted(Comparator.comparing((EndpointConfig each) -> !listed.contains(each.address()))
                        .thenComparing(EndpointConfig::reportedDown)
                        .thenComparing(each -> !inUse.contains(each.address())))
                .limit(most)
                .collect(Collectors.toCollection(HashSet::new));
        return zone.with(zone.endpoints().stream().filter(kept::remove).toList());
    }

    private static int floor(@Nullable PoolConfig written, ZoneConfig zone) {
        return Math.max(1, same(written, zone).endpoints().size());
    }

    /** The zone of that name in another version of the pool; an empty one if it has none. */
    private static ZoneConfig same(@Nullable PoolConfig other, ZoneConfig zone) {
        List<ZoneConfig> zones = other == null ? List.of() : other.zones();
        return zones.stream()
                .filter(each -> each.name().equals(zone.name()))
                .findFirst()
                .orElseGet(() -> zone.with(List.of()));
    }
}
