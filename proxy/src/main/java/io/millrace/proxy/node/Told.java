package io.millrace.proxy.node;

import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.node.metrics.RouteTallies;
import io.millrace.proxy.traffic.accesslog.AccessLog;
import io.millrace.proxy.traffic.policy.FilePresence;
import java.util.List;
import java.util.Map;

/**
 * Where it is told what comes of exchanges and connections. Threading: immutable.
 *
 * @param logs by the name of their listener
 */
record Told(Map<String, AccessLog> logs, RouteTallies tallies, List<FeaturePart> parts, FilePresence files) {

    AccessLog logOrNull(ListenerConfig listener) {
        return logs.get(listener.name());
    }
}
