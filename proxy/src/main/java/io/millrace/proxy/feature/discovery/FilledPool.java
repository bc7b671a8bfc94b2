package io.millrace.proxy.feature.discovery;

import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.ListDiff;
import io.millrace.proxy.config.EndpointConfig;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.Resolve;
import io.millrace.proxy.config.Role;
import io.millrace.proxy.config.ViaConfig;
import io.millrace.proxy.config.ZoneConfig;
import io.millrace.proxy.config.spec.PoolSpec;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A pool with a set of endpoints beside its listed ones, which win. Its listed zones come first. An endpoint that stays
 * in the next set keeps its object, and so does a pool whose set is the same.
 *
 * <p>Threading: one thread at a time.
 */
@NullMarked
final class FilledPool {

    private final PoolConfig written;
    private final Map<String, DiscoveryConfig.ListedZone> listedZones;
    private final ViaConfig via;
    private final Set<InetSocketAddress> listed;
    private List<Instance> set = List.of();
    private List<Found> found = List.of();
    private @Nullable PoolConfig filled;

    /** An instance as an endpoint of its zone; {@code endpoint} is null if the pool lists its address. */
    private record Found(String zone, int tier, @Nullable EndpointConfig endpoint) {}

    /** The discovered endpoints of a zone, and the tier of the first. */
    private record Zone(int tier, List<EndpointConfig> endpoints) {}

    /** A pool whose zones that are not listed are reached {@code via} these links. */
    FilledPool(PoolConfig written, Map<String, DiscoveryConfig.ListedZone> listedZones, ViaConfig via) {
        this.written = written;
        this.listedZones = listedZones;
        this.via = via;
        this.listed = written.zones().stream()
                .flatMap(zone -> zone.endpoints().stream())
                .map(EndpointConfig::address)
                .collect(Collectors.toSet());
    }

    boolean isOf(PoolConfig pool, DiscoveryConfig.PoolDiscovery settings) {
        return written.equals(pool) && listedZones.equals(settings.zones()) && via.equals(settings.via());
    }

    /** The pool with this set. */
    PoolConfig with(List<Instance> next) {
        if (filled == null || !next.equals(set)) {
            found = ListDiff.of(set, next).carry(found, index -> found(next.get(index)));
            set = next;
            filled = written.with(zones());
        }
        return filled;
    }

    private Found found(Instance each) {
        if (listed.contains(each.address())) {
            return new Found(each.zone(), each.tier(), null);
        }
        DiscoveryConfig.ListedZone zone = listedZones.get(each.zone());
        AdminState state = zone == null ? AdminState.READY : zone.state();
        AdminState own = each.state().admin();
        EndpointConfig endpoint = new EndpointConfig(
                each.address(),
                each.hostName(),
                Resolve.ALL,
                each.weight(),
                own.compareTo(state) > 0 ? own : state,
                own,
                null,
                each.fallback(),
                each.state() == Instance.State.FAILING,
                null,
                null);
        return new Found(each.zone(), each.tier(), endpoint);
    }

    private List<ZoneConfig> zones() {
        Map<String, Zone> byName = new HashMap<>();
        for (Found each : found) {
            if (each.endpoint() != null) {
                Zone zone = byName.get(each.zone());
                if (zone == null) {
                    zone = new Zone(each.tier(), new ArrayList<>());
                    byName.put(each.zone(), zone);
                }
                zone.endpoints().add(each.endpoint());
            }
        }
        List<ZoneConfig> zones = new ArrayList<>();
        for (ZoneConfig zone : written.zones()) {
            Zone discovered = byName.remove(zone.name());
            List<EndpointConfig> endpoints = new ArrayList<>(zone.endpoints());
            int tier = zone.tier();
            if (discovered != null) {
                endpoints.addAll(discovered.endpoints());
                tier = Objects.requireNonNull(listedZones.get(zone.name())).setsTier() ? tier : discovered.tier();
            }
            zones.add(zone(zone.name(), tier, endpoints, zone.via()));
        }
        new TreeMap<>(byName).forEach((name, zone) -> zones.add(zone(name, zone.tier(), zone.endpoints(), via)));
        if (zones.size() > 1) {
            zones.removeIf(zone -> zone.name().equals(PoolSpec.DEFAULT_ZONE)
                    && zone.endpoints().isEmpty());
        }
        return zones;
    }

    private static ZoneConfig zone(String name, int tier, List<EndpointConfig> endpoints, ViaConfig via) {
        return new ZoneConfig(name, tier == 0 ? Role.PRIMARY : Role.BACKUP, tier, endpoints, via);
    }
}
