package io.millrace.proxy.node;

import io.millrace.proxy.config.AccessConfig;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.ProxyProtocolConfig;
import io.millrace.proxy.net.loop.DownstreamConnection;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.net.tls.ServerTls;
import io.millrace.proxy.net.tls.keys.Trust;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The check of open HTTP connections after a listener's rules on who may connect have changed.
 *
 * <p>Threading: any thread but a worker.
 */
@NullMarked
final class AdmissionWatch {

    private record Rules(
            @Nullable AccessConfig access,
            @Nullable ProxyProtocolConfig proxyProtocol,
            @Nullable Trust clientTrust) {}

    private final Workers workers;
    private final Supplier<Snapshot> active;
    private Map<String, Rules> checked = Map.of();

    AdmissionWatch(Workers workers, Supplier<Snapshot> active) {
        this.workers = workers;
        this.active = active;
    }

    /** Follows a new configuration or reread files. It visits the connections only if the rules have changed. */
    synchronized void check() {
        Snapshot snapshot = active.get();
        Map<String, Rules> current = new HashMap<>();
        for (ListenerConfig listener : snapshot.config().listeners()) {
            if (listener.protocol().speaksHttp()) {
                ServerTls tls = snapshot.tls().listeners().get(listener.name());
                Trust trust = tls == null ? null : tls.clientTrustOrNull();
                current.put(listener.name(), new Rules(listener.access(), listener.proxyProtocol(), trust));
            }
        }
        if (!current.equals(checked)) {
            workers.onEach(worker -> worker.connections().forEach(DownstreamConnection::recheckAdmission));
        }
        checked = current;
    }
}
