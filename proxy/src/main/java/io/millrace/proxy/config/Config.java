package io.millrace.proxy.config;

import io.millrace.healthcheck.alarm.Alarm;
import io.millrace.healthcheck.name.NamePolicy;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A whole configuration that has passed every check: names are unique, every pool that is named exists.
 *
 * <p>Limits: all lists are unmodifiable and bounded by {@link ConfigReader}.
 *
 * @param admin null for a node that nobody asks
 * @param names how host names are resolved
 * @param listeners in the order of the file; none only with {@code gtm}
 * @param pools in the order of the file; none only with {@code gtm}
 * @param alarms in the order of the file
 * @param cluster null for a node that shares its sessions with no other
 * @param metersTo who is told all meters, besides those who ask; null for nobody
 * @param tracing null where traces are passed on as they come
 * @param gtm null for a node without the traffic manager
 */
public record Config(
        NodeConfig node,
        AdminConfig admin,
        LimitsConfig limits,
        NamePolicy names,
        List<ListenerConfig> listeners,
        List<PoolConfig> pools,
        List<Alarm> alarms,
        ClusterConfig cluster,
        OtlpConfig metersTo,
        TracingConfig tracing,
        HaConfig ha,
        GtmConfig gtm,
        LogConfig log,
        CapacityConfig capacity,
        List<LinkConfig> links) {
    public Config {
        listeners = List.copyOf(listeners);
        pools = List.copyOf(pools);
        alarms = List.copyOf(alarms);
        links = List.copyOf(links);
    }

    /** The names of the pools that UDP listeners use. */
    public Set<String> udpPools() {
        return listeners.stream()
                .filter(listener -> listener.protocol() == Protocol.UDP)
                .map(ListenerConfig::pool)
                .collect(Collectors.toSet());
    }
}
