package io.millrace.proxy.backend.health;

import io.millrace.healthcheck.probe.Prober;
import io.millrace.healthcheck.probe.Wire;
import io.millrace.proxy.net.loop.Transport;
import java.net.InetAddress;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The event loop of health checks and their way to the network. A simulation replaces it. */
@NullMarked
public interface HealthNetwork extends Prober {

    /** Starts the thread {@code millrace-health}. */
    static HealthNetwork start(Transport transport) {
        return new SystemNetwork(transport);
    }

    Wire wire();

    /** Whether an address belongs to this machine. Threading: any thread. */
    boolean isLocal(InetAddress address);

    /** Has later probes read a CA file again; null for all files. Threading: any thread. */
    void forgetTrust(@Nullable Path caFile);

    /** Ends all probes and the loop. */
    void close();
}
