package io.millrace.proxy.feature.drill;

import io.millrace.gtm.model.AddressPool;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.LinkConfig;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.ZoneConfig;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.feature.capacity.DrillTarget;
import io.millrace.proxy.feature.gtm.GtmConfig;
import io.millrace.proxy.feature.links.LinksFeature;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * What a drill can fail on one node.
 *
 * @param pools those of {@code config}, with the addresses of their host names as far as these are known
 * @param nodes this node and the other known members of its cluster; empty without a cluster
 */
@NullMarked
public record DrillNames(Config config, List<PoolConfig> pools, List<String> nodes) {

    /** Whether the node has this target. */
    public boolean has(DrillTarget target) {
        if (target instanceof DrillTarget.AddressPool pool) {
            return addressPools().anyMatch(each -> each.name().equals(pool.name()));
        }
        if (target instanceof DrillTarget.Link link) {
            return linkNames().contains(link.name());
        }
        if (target instanceof DrillTarget.Node node) {
            return nodes.contains(node.name());
        }
        return Stream.concat(config.pools().stream(), pools.stream()).anyMatch(pool -> covers(target, pool));
    }

    private static boolean covers(DrillTarget target, PoolConfig pool) {
        return pool.zones().stream()
                .anyMatch(zone -> zone.endpoints().stream()
                        .anyMatch(endpoint -> target.covers(pool.name(), zone.name(), endpoint)));
    }

    private Stream<AddressPool> addressPools() {
        return GtmConfig.addressPools(config).stream();
    }

    private List<String> linkNames() {
        return LinksFeature.linksOf(config).stream().map(LinkConfig::name).toList();
    }

    /** Reports a target that does not exist, or that has no health check to fail. */
    void check(DrillTarget target, Located<Values> item, boolean needsCheck, Reading reading) {
        if (!has(target)) {
            refuseUnknown(target, item.value(), reading);
        } else if (needsCheck) {
            withoutCheck(target)
                    .findFirst()
                    .ifPresent(what -> reading.refuse(
                            item.spot(),
                            what + " has no health check that could fail (expected: depth: state, or a health-check)"));
        }
    }

    private Stream<String> withoutCheck(DrillTarget target) {
        if (target instanceof DrillTarget.AddressPool named) {
            return addressPools()
                    .filter(pool -> pool.name().equals(named.name()))
                    .filter(pool -> pool.addresses().stream().anyMatch(address -> address.check() == null))
                    .map(pool -> target.toString());
        }
        return pools.stream()
                .filter(pool -> pool.healthCheck() == null && covers(target, pool))
                .map(pool -> "pool " + pool.name());
    }

    private void refuseUnknown(DrillTarget target, Values keys, Reading reading) {
        String poolName = keys.of(DrillPlanReader.POOL);
        List<ZoneConfig> zones = pools.stream()
                .filter(pool -> poolName == null || pool.name().equals(poolName))
                .flatMap(pool -> pool.zones().stream())
                .toList();
        if (target instanceof DrillTarget.AddressPool pool) {
            refuse(
                    keys,
                    DrillPlanReader.ADDRESS_POOL,
                    pool.name(),
                    addressPools().map(AddressPool::name),
                    reading);
        } else if (target instanceof DrillTarget.Link link) {
            refuse(keys, DrillPlanReader.LINK, link.name(), linkNames().stream(), reading);
        } else if (target instanceof DrillTarget.Node && nodes.isEmpty()) {
            reading.refuse(
                    keys.located(DrillPlanReader.NODE).spot(),
                    "this node has no cluster, so no other node could take over (expected: a cluster section)");
        } else if (target instanceof DrillTarget.Node node) {
            refuse(keys, DrillPlanReader.NODE, node.name(), nodes.stream(), reading);
        } else if (poolName != null && zones.isEmpty()) {
            refuse(keys, DrillPlanReader.POOL, poolName, pools.stream().map(PoolConfig::name), reading);
        } else if (target instanceof DrillTarget.Zone zone) {
            refuse(keys, DrillPlanReader.ZONE, zone.zone(), zones.stream().map(ZoneConfig::name), reading);
        } else if (target instanceof DrillTarget.Endpoint endpoint) {
            Stream<String> known = zones.stream()
                    .flatMap(zone -> zone.endpoints().stream())
                    .map(each -> DrillTarget.Endpoint.text(each.address()));
            refuse(keys, DrillPlanReader.ENDPOINT, DrillTarget.Endpoint.text(endpoint.address()), known, reading);
        }
    }

    private static void refuse(Values keys, Key<?> key, String value, Stream<String> known, Reading reading) {
        String what = key.name().replace('-', ' ');
        List<String> names = known.distinct().toList();
        Refused refused = names.isEmpty()
                ? new Refused("unknown " + what, "one that is configured, but this node has none")
                : Refused.unknown(what, names);
        reading.refuse(keys.located(key).spot(), refused, value);
    }
}
