package io.millrace.proxy.feature.kubernetes.api;

import io.millrace.proxy.feature.discovery.RegistryClients;
import io.millrace.proxy.feature.discovery.RegistryServer;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The Gateway API kinds whose CRDs are installed, but too old to be watched. Threading: one thread for each kind. */
@NullMarked
final class OutdatedCrds {
    private static final Logger LOG = LoggerFactory.getLogger(OutdatedCrds.class);
    private static final long RECHECK_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final Map<ObjectKind, Long> checkedNanos = new ConcurrentHashMap<>();
    private final Map<ObjectKind, String> warnings = new ConcurrentHashMap<>();
    private final RegistryClients clients;
    private final RegistryServer server;

    OutdatedCrds(RegistryClients clients, RegistryServer server) {
        this.clients = clients;
        this.server = server;
    }

    /** Looks for the older version of a kind that the server did not find. */
    void onMissing(ObjectKind kind, long nowNanos) {
        Long lastNanos = checkedNanos.get(kind);
        if (lastNanos != null && nowNanos - lastNanos < RECHECK_NANOS) {
            return;
        }
        checkedNanos.put(kind, nowNanos);
        String older = ObjectKind.GATEWAY_GROUP
                + switch (kind) {
                    case GATEWAY_CLASS, GATEWAY, HTTP_ROUTE -> "/v1beta1";
                    default -> "/v1alpha2";
                };
        try {
            clients.callKubernetes(server, "GET", kind.path("").replace(kind.apiVersion(), older) + "?limit=1", null);
            String warning = kind.title() + " objects are ignored: their CRD serves " + older + " (expected: "
                    + kind.apiVersion() + "); install the CRDs of Gateway API 1.5 or later";
            if (warnings.put(kind, warning) == null) {
                LOG.warn("kubernetes: {}", warning);
            }
        } catch (IOException | RuntimeException notServed) {
            warnings.remove(kind);
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        }
    }

    void onWatched(ObjectKind kind) {
        warnings.remove(kind);
    }

    Stream<String> warnings() {
        return warnings.values().stream().sorted();
    }
}
