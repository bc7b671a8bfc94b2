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
import tools.jackson.databind.JsonNode;

/** The kinds that are not watched, because their CRDs are too old or the rights are missing. Threading: one thread for each kind. */
@NullMarked
final class UnwatchedKinds {
    private static final Logger LOG = LoggerFactory.getLogger(UnwatchedKinds.class);
    private static final long RECHECK_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final Map<ObjectKind, Long> checkedNanos = new ConcurrentHashMap<>();
    private final Map<ObjectKind, String> warnings = new ConcurrentHashMap<>();
    private final RegistryClients clients;
    private final RegistryServer server;

    UnwatchedKinds(RegistryClients clients, RegistryServer server) {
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
            clients.callKubernetes(server, "GET", kind.path("", older) + "?limit=1", null);
            String warning = kind.title() + " objects are ignored: their CRD serves " + older + " (expected: "
                    + kind.apiVersion() + "); install the CRDs of Gateway API 1.5 or later";
            warn(kind, warning);
        } catch (IOException | RuntimeException notServed) {
            warnings.remove(kind);
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        }
    }

    /** Whether a kind that may not be listed exists. RBAC refuses a list before the server looks for the CRD. */
    boolean isInstalled(ObjectKind kind) throws IOException, InterruptedException {
        if (!kind.isOptional()) {
            return true;
        }
        for (String version : kind.apiVersions()) {
            try {
                JsonNode discovery = clients.callKubernetes(server, "GET", "/apis/" + version, null);
                if (discovery.required("resources").findValuesAsString("name").contains(kind.resource())) {
                    return true;
                }
            } catch (RegistryClients.StatusException e) {
                if (e.status() != Watches.NOT_FOUND) {
                    throw e;
                }
            }
        }
        return false;
    }

    void onForbidden(ObjectKind kind) {
        String effect = switch (kind) {
            case BACKEND_TLS_POLICY -> "the routes of Gateways reach no Service port that was not in use before";
            case CA_CONFIG_MAP -> "a BackendTLSPolicy finds no CA in them";
            default -> "they are ignored";
        };
        warn(
                kind,
                "no right to list and watch " + kind.resource() + " in all namespaces, so " + effect
                        + " (expected: the ClusterRole of this version's chart)");
    }

    private void warn(ObjectKind kind, String warning) {
        if (warnings.put(kind, warning) == null) {
            LOG.warn("kubernetes: {}", warning);
        }
    }

    void onWatched(ObjectKind kind) {
        warnings.remove(kind);
    }

    Stream<String> warnings() {
        return warnings.values().stream().sorted();
    }
}
