package io.millrace.proxy.node;

import io.millrace.proxy.backend.pool.Pools;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.node.metrics.RouteTallies;
import io.millrace.proxy.traffic.listener.ServerNames;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** The compiled routes of all listeners, by listener name. Threading: the thread that applies a configuration. */
@NullMarked
final class RouteCompilers {

    private final Map<String, PlanCompiler> http = new HashMap<>();
    private final Map<String, CompiledRoutes<ServerNames.Target>> tls = new HashMap<>();

    void retain(Config next) {
        http.keySet().retainAll(names(next, Protocol::speaksHttp));
        tls.keySet().retainAll(names(next, each -> each == Protocol.TLS || each == Protocol.TLS_PASSTHROUGH));
    }

    private static Set<String> names(Config config, Predicate<Protocol> wanted) {
        return config.listeners().stream()
                .filter(listener -> wanted.test(listener.protocol()))
                .map(ListenerConfig::name)
                .collect(Collectors.toSet());
    }

    PlanCompiler http(ListenerConfig listener, Pools pools, Told told) {
        return http.computeIfAbsent(listener.name(), added -> new PlanCompiler(listener, pools, told));
    }

    CompiledRoutes<ServerNames.Target> tls(ListenerConfig listener, Told told) {
        return tls.computeIfAbsent(listener.name(), added -> new CompiledRoutes<>(told.files()));
    }

    List<RouteTallies.PolicyCounters> counters() {
        List<RouteTallies.PolicyCounters> all = new ArrayList<>();
        http.forEach((listener, plans) -> plans.forEachCounters(
                (route, counters) -> all.add(new RouteTallies.PolicyCounters(listener, route, counters))));
        tls.forEach((listener, routes) -> routes.forEachCounters(
                (route, counters) -> all.add(new RouteTallies.PolicyCounters(listener, route, counters))));
        return all;
    }
}
