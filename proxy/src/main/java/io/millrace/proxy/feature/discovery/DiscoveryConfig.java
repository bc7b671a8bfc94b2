package io.millrace.proxy.feature.discovery;

import io.millrace.healthcheck.AdminState;
import io.millrace.proxy.config.PoolIdentities;
import io.millrace.proxy.config.ViaConfig;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** The pools with {@code discovery}, by name. */
@NullMarked
record DiscoveryConfig(Map<String, PoolDiscovery> pools) implements PoolIdentities.Sources {

    @Override
    public Map<String, String> identities() {
        return pools.entrySet().stream()
                .collect(Collectors.toMap(
                        Map.Entry::getKey, pool -> pool.getValue().source().identity()));
    }

    /**
     * @param zones what the pool says about the zones that it lists
     * @param via the links of the other zones
     */
    record PoolDiscovery(SourceConfig source, Duration staleAfter, Map<String, ListedZone> zones, ViaConfig via) {}

    /** @param setsTier whether it has a role or a tier, which then replaces that of the source */
    record ListedZone(boolean setsTier, AdminState state) {}
}
