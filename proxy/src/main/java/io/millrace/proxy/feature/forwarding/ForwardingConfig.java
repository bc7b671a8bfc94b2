package io.millrace.proxy.feature.forwarding;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.KernelListeners;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.PoolConfig;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** The services of a file, each with the name of its listener. */
@NullMarked
record ForwardingConfig(Map<Service, String> listeners) implements KernelListeners {
    /** A service with its settings. */
    record Binding(Service service, ListenerConfig listener, PoolConfig pool) {
        Policy policy() {
            return Policy.of(listener, pool);
        }
    }

    @Override
    public Collection<String> names() {
        return listeners.values();
    }

    static List<Binding> bindings(Config config) {
        ForwardingConfig found = config.find(ForwardingConfig.class);
        List<Binding> bindings = new ArrayList<>();
        if (found != null) {
            found.listeners.forEach((service, name) -> {
                ListenerConfig listener = config.listeners().stream()
                        .filter(each -> each.name().equals(name))
                        .findFirst()
                        .orElseThrow();
                PoolConfig pool = config.pools().stream()
                        .filter(each -> each.name().equals(listener.pool()))
                        .findFirst()
                        .orElseThrow();
                bindings.add(new Binding(service, listener, pool));
            });
        }
        return bindings;
    }
}
