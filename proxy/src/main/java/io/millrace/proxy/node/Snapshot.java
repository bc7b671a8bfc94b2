package io.millrace.proxy.node;

import io.millrace.proxy.backend.pool.Pools;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.traffic.listener.ListenerSettings;
import java.util.Map;
import java.util.stream.Collectors;

/** One configuration in the form in which it runs. Threading: immutable. */
record Snapshot(Config config, Pools pools, TlsSetup tls, Told told, Map<String, ListenerSettings> settingsByListener) {

    static Snapshot of(Config config, Pools pools, TlsSetup tls, Told told) {
        ListenerSetup setup = new ListenerSetup(config, pools, tls, told);
        return new Snapshot(
                config,
                pools,
                tls,
                told,
                config.listeners().stream().collect(Collectors.toUnmodifiableMap(ListenerConfig::name, setup::of)));
    }
}
