package io.millrace.proxy.feature.capacity;

import io.millrace.proxy.config.EndpointConfig;
import io.millrace.proxy.config.value.Workload;
import java.net.InetSocketAddress;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The capacities and demands that a configuration declares.
 *
 * @param backends of zones and endpoints, by {@link #zoneKey} and {@link #endpointKey}; by a pool's name, of its
 *     other endpoints
 * @param addressPools capacities by the name of the address pool
 * @param demands declared demands by the name of the address pool
 * @param report null unless this node reports its load as the demand of an address pool
 */
@NullMarked
public record CapacityConfig(
        Map<String, Workload> backends,
        Map<String, Workload> addressPools,
        Map<String, Workload> demands,
        @Nullable DemandReportConfig report) {
    public CapacityConfig {
        backends = Map.copyOf(backends);
        addressPools = Map.copyOf(addressPools);
        demands = Map.copyOf(demands);
    }

    /** Whether anything has a capacity. */
    public boolean declared() {
        return !backends.isEmpty() || !addressPools.isEmpty();
    }

    public Workload ofZone(String pool, String zone) {
        return backends.getOrDefault(zoneKey(pool, zone), Workload.UNKNOWN);
    }

    /** Each address of a host name has the capacity that is declared for the name. */
    public Workload ofEndpoint(String pool, EndpointConfig endpoint) {
        InetSocketAddress written = endpoint.hostName() == null
                ? endpoint.address()
                : InetSocketAddress.createUnresolved(
                        endpoint.hostName(), endpoint.address().getPort());
        return backends.getOrDefault(endpointKey(pool, written), backends.getOrDefault(pool, Workload.UNKNOWN));
    }

    public Workload ofAddressPool(String name) {
        return addressPools.getOrDefault(name, Workload.UNKNOWN);
    }

    static String zoneKey(String pool, String zone) {
        return pool + " zone " + zone;
    }

    static String endpointKey(String pool, InetSocketAddress written) {
        String host = written.isUnresolved()
                ? written.getHostString()
                : written.getAddress().getHostAddress();
        return pool + " endpoint " + host + " " + written.getPort();
    }
}
