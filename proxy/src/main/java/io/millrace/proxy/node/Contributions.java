package io.millrace.proxy.node;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.RouteConfig;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The listeners, routes and pools that extensions have added to a file's configuration. */
@NullMarked
record Contributions(Config file, Config running) {

    /** Another file's configuration with the same additions. For forecasts only: it is not validated. */
    Config addTo(Config next) {
        List<ListenerConfig> listeners = next.listeners().stream()
                .map(each -> each.with(plusRoutes(each), each.tls()))
                .toList();
        return next.with(
                plusAdded(listeners, file.listeners(), running.listeners(), ListenerConfig::name),
                plusAdded(next.pools(), file.pools(), running.pools(), PoolConfig::name));
    }

    /** A final route without a match stays the last. */
    private List<RouteConfig> plusRoutes(ListenerConfig next) {
        List<RouteConfig> all = new ArrayList<>(
                plusAdded(next.routes(), routes(file, next), routes(running, next), RouteConfig::label));
        int last = next.routes().size() - 1;
        if (last >= 0 && all.get(last).match().label().isEmpty()) {
            all.add(all.remove(last));
        }
        return all;
    }

    private static List<RouteConfig> routes(Config config, ListenerConfig listener) {
        return config.listeners().stream()
                .filter(each -> each.name().equals(listener.name()) && each.protocol() == listener.protocol())
                .flatMap(each -> each.routes().stream())
                .toList();
    }

    private static <T> List<T> plusAdded(List<T> next, List<T> written, List<T> active, Function<T, String> name) {
        Set<String> ofFiles = new HashSet<>();
        Stream.concat(next.stream(), written.stream()).map(name).forEach(ofFiles::add);
        return Stream.concat(next.stream(), active.stream().filter(each -> !ofFiles.contains(name.apply(each))))
                .toList();
    }
}
