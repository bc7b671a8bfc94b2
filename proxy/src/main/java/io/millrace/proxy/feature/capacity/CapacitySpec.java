package io.millrace.proxy.feature.capacity;

import io.millrace.healthcheck.AdminState;
import io.millrace.proxy.config.Resolve;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.spec.ConfigSpec;
import io.millrace.proxy.config.spec.PoolSpec;
import io.millrace.proxy.config.value.Workload;
import io.millrace.proxy.config.value.WorkloadType;
import io.millrace.proxy.feature.gtm.GtmSpec;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** The {@code capacity} and {@code demand} keys, and the warning about a backup that is too small. */
@NullMarked
final class CapacitySpec {
    private static final WorkloadType CAPACITY = new WorkloadType(false);

    static final Key<Workload> OF_ENDPOINT = Key.optional(
            "capacity", CAPACITY, "none", "The load that this endpoint can carry. It is checked, not enforced");
    static final Key<Workload> OF_ZONE = Key.optional(
            "capacity", CAPACITY, "the sum of its endpoints", "The load of this pool that the whole zone can carry");

    static final Key<Workload> OF_EACH_ENDPOINT = Key.optional(
            "endpoint-capacity",
            CAPACITY,
            "none",
            "The capacity of each endpoint that has none of its own, such as a discovered one");

    private CapacitySpec() {}

    static CapacityConfig build(Values root) {
        Map<String, Workload> backends = new HashMap<>();
        for (Located<Values> pool : root.items(ConfigSpec.POOLS)) {
            String name = pool.value().of(PoolSpec.NAME);
            if (pool.value().says(OF_EACH_ENDPOINT)) {
                backends.put(name, pool.value().of(OF_EACH_ENDPOINT));
            }
            if (PoolSpec.hasZones(pool.value())) {
                for (Located<Values> zone : PoolSpec.zones(pool.value())) {
                    Values keys = zone.value();
                    if (keys.says(OF_ZONE)) {
                        backends.put(CapacityConfig.zoneKey(name, keys.of(PoolSpec.ZONE_NAME)), keys.of(OF_ZONE));
                    }
                }
            }
            for (Located<Values> endpoint : PoolSpec.endpoints(pool.value())) {
                Values keys = endpoint.value();
                if (keys.says(OF_ENDPOINT)) {
                    backends.put(CapacityConfig.endpointKey(name, keys.of(PoolSpec.ADDRESS)), keys.of(OF_ENDPOINT));
                }
            }
        }
        GtmSpec.Parsed gtm = root.of(GtmSpec.GTM);
        return new CapacityConfig(
                backends,
                gtm == null ? Map.of() : gtm.capacities(),
                gtm == null ? Map.of() : gtm.demands(),
                DemandReportSpec.build(root));
    }

    /**
     * Warns of each backup tier that has less capacity than the primary zones, in a measure that all declare. Tiers do
     * not add up: a healthy tier takes all the traffic, however full it is.
     */
    static void check(Values pool, Reading reading) {
        if (!reading.clean() || !PoolSpec.hasZones(pool)) {
            return;
        }
        NavigableMap<Integer, List<Located<Values>>> byTier = PoolSpec.zones(pool).stream()
                .collect(Collectors.groupingBy(zone -> PoolSpec.tier(zone.value()), TreeMap::new, Collectors.toList()));
        List<Located<Values>> primaries = byTier.getOrDefault(0, List.of());
        byTier.tailMap(0, false).values().forEach(backups -> checkTier(pool, primaries, backups, reading));
    }

    private static void checkTier(
            Values pool, List<Located<Values>> primaries, List<Located<Values>> backups, Reading reading) {
        Workload needed = total(primaries);
        Workload offered = total(backups);
        for (Workload.Measure measure : Workload.Measure.values()) {
            if (offered.amount(measure) != null && offered.amountOrZero(measure) < needed.amountOrZero(measure)) {
                Located<Values> first = backups.get(0);
                Located<Workload> declared = first.value().located(OF_ZONE);
                reading.warn(
                        declared == null ? first.spot() : declared.spot(),
                        "backup %s could not carry primary %s of pool %s: a capacity of %s against %s"
                                .formatted(
                                        names(backups),
                                        names(primaries),
                                        pool.of(PoolSpec.NAME),
                                        measure.format(offered.amountOrZero(measure)),
                                        measure.format(needed.amountOrZero(measure))));
                return;
            }
        }
    }

    private static String names(List<Located<Values>> zones) {
        return zones.stream()
                .map(zone -> zone.value().of(PoolSpec.ZONE_NAME))
                .collect(Collectors.joining(", ", zones.size() == 1 ? "zone " : "zones ", ""));
    }

    private static Workload total(List<Located<Values>> zones) {
        return Workload.sumOfAll(
                zones.stream().map(zone -> capacity(zone.value())).toList());
    }

    private static Workload capacity(Values zone) {
        List<Workload> endpoints = zone.items(PoolSpec.ENDPOINTS).stream()
                .map(Located::value)
                .filter(endpoint -> endpoint.of(PoolSpec.WEIGHT) > 0 && endpoint.of(PoolSpec.STATE) == AdminState.READY)
                .map(CapacitySpec::ofEndpoint)
                .toList();
        return Workload.sumOfAll(endpoints).min(Objects.requireNonNullElse(zone.of(OF_ZONE), Workload.UNKNOWN));
    }

    /** How many endpoints a host name stands for is known only at run time. */
    private static Workload ofEndpoint(Values endpoint) {
        boolean several = endpoint.of(PoolSpec.ADDRESS).isUnresolved() && endpoint.of(PoolSpec.RESOLVE) == Resolve.ALL;
        return several || !endpoint.says(OF_ENDPOINT) ? Workload.UNKNOWN : endpoint.of(OF_ENDPOINT);
    }
}
