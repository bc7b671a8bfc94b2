package io.millrace.proxy.control.report;

import io.millrace.proxy.backend.pool.DepartedEndpoints;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.traffic.listener.Listener;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.function.Predicate;

/**
 * What runs now, for those who show it.
 *
 * <p>Threading: immutable, but for what its members count.
 *
 * @param listeners in the order of the configuration
 * @param pools in the order of the configuration, with addresses in place of host names
 */
public record InForce(Config config, List<BoundListener> listeners, List<Pool> pools, DepartedEndpoints departed) {

    /** A listener with the addresses it is bound to. */
    public record BoundListener(ListenerConfig config, Listener listener, List<InetSocketAddress> addresses) {
        public BoundListener {
            addresses = List.copyOf(addresses);
        }
    }

    public InForce {
        listeners = List.copyOf(listeners);
        pools = List.copyOf(pools);
    }

    public InForce(Config config, List<BoundListener> listeners, List<Pool> pools) {
        this(config, listeners, pools, DepartedEndpoints.NONE);
    }

    /** A note for output that covers only relayed clients; null if none of the chosen listeners forwards. */
    public String forwardingNoteOrNull(Predicate<ListenerConfig> chosen) {
        List<String> names = listeners.stream()
                .filter(bound -> bound.listener().forwards() && chosen.test(bound.config()))
                .map(bound -> bound.config().name())
                .toList();
        return names.isEmpty()
                ? null
                : "clients that the kernel forwards (" + String.join(", ", names)
                        + ") are not shown; ctl status counts them";
    }
}
