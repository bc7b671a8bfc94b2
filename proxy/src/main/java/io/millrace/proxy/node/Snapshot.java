package io.millrace.proxy.node;

import io.millrace.proxy.backend.pool.Pools;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.traffic.listener.ListenerSettings;
import java.util.Map;

/** One configuration in the form in which it runs. Threading: immutable. */
record Snapshot(
        Config config, Pools pools, TlsSetup tls, Told told, Map<String, ListenerSettings> settingsByListener) {}
