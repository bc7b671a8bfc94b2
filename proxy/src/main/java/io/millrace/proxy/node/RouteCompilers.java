package io.millrace.proxy.node;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.traffic.listener.ServerNames;
import io.millrace.proxy.traffic.policy.PolicyCounter;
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
        http.keySet().retainAll(names(next, listener -> listener.protocol().speaksHttp()));
        tls.keySet().retainAll(names(next, RouteCompilers::routesByName));
    }

    static boolean routesByName(ListenerConfig listener) {
        return listener.protocol() == Protocol.TLS
                || listener.protocol() == Protocol.TLS_PASSTHROUGH
                || listener.lacksPool()
                || !listener.passthrough().isEmpty();
    }

    private static Set<String> names(Config config, Predicate<ListenerConfig> wanted) {
        return config.listeners().stream()
                .filter(wanted)
                .map(ListenerConfig::name)
                .collect(Collectors.toSet());
    }

    PlanCompiler http(ListenerConfig listener, Told told) {
        return http.computeIfAbsent(listener.name(), added -> new PlanCompiler(listener, told));
    }

    CompiledRoutes<ServerNames.Target> tls(ListenerConfig listener, Told told) {
        return tls.computeIfAbsent(listener.name(), added -> new CompiledRoutes<>(told.files()));
    }

    /** By listener name and route label. */
    Map<String, Map<String, List<PolicyCounter>>> counters() {
        Map<String, Map<String, List<PolicyCounter>>> all = new HashMap<>();
        http.forEach((listener, plans) -> all.put(listener, plans.counters()));
        tls.forEach((listener, routes) -> all.putIfAbsent(listener, routes.counters));
        return all;
    }
}
