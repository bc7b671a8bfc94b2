package io.millrace.proxy.feature.discovery;

import io.millrace.healthcheck.AdminState;
import io.millrace.proxy.config.EndpointConfig;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.Resolve;
import io.millrace.proxy.config.Role;
import io.millrace.proxy.config.ViaConfig;
import io.millrace.proxy.config.ZoneConfig;
import io.millrace.proxy.config.spec.PoolSpec;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** Turns what a source reports into the endpoints and zones of a pool. Pure. */
@NullMarked
final class EndpointSets {
    private static final int MAX_WEIGHT = 256;

    /** Holds the host's bytes, which would otherwise be copied for each comparison. */
    @SuppressWarnings("ArrayRecordComponent")
    private record SortKey(byte[] host, Instance instance) {}

    private static final Comparator<SortKey> BY_ADDRESS = Comparator.comparing(SortKey::host, Arrays::compareUnsigned)
            .thenComparingInt(each -> each.instance().address().getPort());

    private EndpointSets() {}

    private static byte[] host(Instance instance) {
        InetSocketAddress address = instance.address();
        return address.isUnresolved()
                ? address.getHostString().getBytes(StandardCharsets.US_ASCII)
                : address.getAddress().getAddress();
    }

    /**
     * The set that follows {@code before}. Each address is in it once. A failing endpoint stays only if it was there
     * before: one that is still starting must not weaken its tier.
     *
     * @param sorted whether to sort by address, so that all nodes have one order
     */
    static List<Instance> next(List<Instance> before, List<Instance> reported, boolean sorted) {
        Set<InetSocketAddress> known = addresses(before);
        Map<InetSocketAddress, Instance> byAddress = new LinkedHashMap<>();
        for (Instance each : reported) {
            if (each.state() != Instance.State.STOPPED
                    && (each.state() != Instance.State.FAILING || known.contains(each.address()))) {
                byAddress.merge(
                        each.address(),
                        each,
                        (first, second) -> second.state().compareTo(first.state()) < 0 ? second : first);
            }
        }
        List<Instance> next = new ArrayList<>(byAddress.values());
        int heaviest = next.stream().mapToInt(Instance::weight).max().orElse(0);
        if (heaviest > MAX_WEIGHT) {
            next.replaceAll(each -> each.withWeight((int) Math.ceil((double) each.weight() * MAX_WEIGHT / heaviest)));
        }
        return sorted
                ? next.stream()
                        .map(each -> new SortKey(host(each), each))
                        .sorted(BY_ADDRESS)
                        .map(SortKey::instance)
                        .toList()
                : List.copyOf(next);
    }

    /**
     * Turns the ranks of SRV priorities into tiers. A priority never moves to an earlier tier than it has in {@code
     * before}, so the loss of a better one is a failover, and its return a failback.
     */
    static List<Instance> keepTiers(List<Instance> before, List<Instance> ranked) {
        Map<String, Integer> known =
                before.stream().collect(Collectors.toMap(Instance::zone, Instance::tier, Math::max));
        int[] tiers = new int[PoolSpec.MAX_TIER + 1];
        ranked.forEach(each -> tiers[each.tier()] = known.getOrDefault(each.zone(), 0));
        for (int rank = 1; rank < tiers.length; rank++) {
            tiers[rank] = Math.max(tiers[rank], tiers[rank - 1] + 1);
        }
        return ranked.stream().anyMatch(each -> tiers[each.tier()] > PoolSpec.MAX_TIER)
                ? ranked
                : ranked.stream().map(each -> each.withTier(tiers[each.tier()])).toList();
    }

    static Set<InetSocketAddress> addresses(List<Instance> set) {
        return set.stream().map(Instance::address).collect(Collectors.toSet());
    }

    /** Whether nothing in it is ready, without an operator having said so. */
    static boolean isEmpty(List<Instance> set) {
        return set.stream().allMatch(each -> each.state().gone());
    }

    /** The pool with these endpoints beside its listed ones, which win. Its listed zones come first. */
    static PoolConfig addTo(PoolConfig pool, DiscoveryConfig.PoolDiscovery settings, List<Instance> set) {
        return addTo(pool, settings.zones(), settings.via(), set);
    }

    static PoolConfig addTo(
            PoolConfig pool, Map<String, DiscoveryConfig.ListedZone> listedZones, ViaConfig via, List<Instance> set) {
        Set<InetSocketAddress> listed = pool.zones().stream()
                .flatMap(zone -> zone.endpoints().stream())
                .map(EndpointConfig::address)
                .collect(Collectors.toSet());
        Map<String, List<Instance>> byZone = set.stream()
                .filter(each -> !listed.contains(each.address()))
                .collect(Collectors.groupingBy(Instance::zone, TreeMap::new, Collectors.toList()));
        List<ZoneConfig> zones = new ArrayList<>();
        for (ZoneConfig zone : pool.zones()) {
            List<Instance> found = Objects.requireNonNullElse(byZone.remove(zone.name()), List.of());
            DiscoveryConfig.ListedZone said = Objects.requireNonNull(listedZones.get(zone.name()));
            int tier = said.setsTier() || found.isEmpty()
                    ? zone.tier()
                    : found.get(0).tier();
            zones.add(zone(zone.name(), tier, zone.endpoints(), found, said.state(), zone.via()));
        }
        byZone.forEach(
                (name, found) -> zones.add(zone(name, found.get(0).tier(), List.of(), found, AdminState.READY, via)));
        if (zones.size() > 1) {
            zones.removeIf(zone -> zone.name().equals(PoolSpec.DEFAULT_ZONE)
                    && zone.endpoints().isEmpty());
        }
        return pool.with(zones);
    }

    private static ZoneConfig zone(
            String name, int tier, List<EndpointConfig> listed, List<Instance> found, AdminState state, ViaConfig via) {
        List<EndpointConfig> endpoints = new ArrayList<>(listed);
        for (Instance each : found) {
            AdminState own = each.state().admin();
            endpoints.add(new EndpointConfig(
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
                    null));
        }
        return new ZoneConfig(name, tier == 0 ? Role.PRIMARY : Role.BACKUP, tier, endpoints, via);
    }
}
