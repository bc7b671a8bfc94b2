package io.millrace.proxy.config;

import io.millrace.healthcheck.alarm.Alarm;
import io.millrace.healthcheck.name.NamePolicy;
import java.util.List;
import java.util.Objects;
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
 * @param guard null unless every reload is guarded
 * @param features the settings of the features that have any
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
        LogConfig log,
        GuardConfig guard,
        List<Record> features) {
    public Config {
        listeners = List.copyOf(listeners);
        pools = List.copyOf(pools);
        alarms = List.copyOf(alarms);
        features = List.copyOf(features);
    }

    public Config with(List<ListenerConfig> listeners, List<PoolConfig> pools) {
        return new Config(node, admin, limits, names, listeners, pools, alarms, cluster, log, guard, features);
    }

    /** The settings of a feature, by their class or an interface of it; null if there are none. */
    public <T> T find(Class<T> type) {
        return features.stream()
                .filter(type::isInstance)
                .map(type::cast)
                .findFirst()
                .orElse(null);
    }

    public VirtualAddresses virtualAddresses() {
        return Objects.requireNonNullElse(find(VirtualAddresses.class), VirtualAddresses.NONE);
    }

    /** The names of the pools that UDP listeners use. */
    public Set<String> udpPools() {
        return listeners.stream()
                .filter(listener -> listener.protocol() == Protocol.UDP)
                .flatMap(listener -> listener.pools().stream())
                .collect(Collectors.toSet());
    }
}
