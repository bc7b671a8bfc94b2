package io.millrace.proxy.feature.kubernetes.model;

import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.RouteConfig;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The routes that the configuration file gives an Ingress listener. */
@NullMarked
public final class FileRoutes {
    private FileRoutes() {}

    /** Whether its last route has no match, and so serves what the cluster's routes leave. */
    public static boolean hasFallback(ListenerConfig listener) {
        List<RouteConfig> all = listener.routes();
        return !all.isEmpty() && all.get(all.size() - 1).match().label().isEmpty();
    }

    public static List<RouteConfig> beforeCluster(ListenerConfig listener) {
        return listener.routes().subList(0, listener.routes().size() - (hasFallback(listener) ? 1 : 0));
    }
}
