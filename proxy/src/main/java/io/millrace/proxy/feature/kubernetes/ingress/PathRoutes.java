package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.spec.Fragments.InvalidException;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.UnresolvedException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** The routes of one path, as keys of the file. */
@NullMarked
final class PathRoutes {

    private final IngressPath path;
    private final Annotations annotations;
    private Map<String, Object> action = error(503);

    PathRoutes(Inputs inputs, Backends backends, HostShare.Claim claim, List<String> warnings) throws InvalidException {
        path = claim.main().path();
        annotations = claim.main().ingress().annotations;
        try {
            action = Map.of("pool", backends.pool(path, Map.of()));
        } catch (UnresolvedException e) {
            warnings.add(path.describe() + " responds 503: " + e.getMessage());
        }
    }

    List<Map<String, Object>> on(ListenerConfig listener, boolean hasTls) throws InvalidException {
        List<Map<String, Object>> routes = new ArrayList<>();
        boolean forced = annotations.flag("force-ssl-redirect", false);
        if (((annotations.flag("ssl-redirect", true) && hasTls) || forced)
                && listener.tls() == null
                && !path.isChallenge()) {
            routes.add(route(
                    merged(path.match(), Map.of("scheme", "http")),
                    Map.of("redirect", Map.of("scheme", "https", "status", 308))));
        }
        routes.add(route(path.match(), action));
        return routes;
    }

    /** An action that, unlike {@code respond}, does not make its route a protected one. */
    static Map<String, Object> error(int status) {
        return Map.of("split", List.of(Map.of("status", status)));
    }

    static Map<String, Object> route(Map<String, Object> match, Map<String, Object> keys) {
        return merged(keys, Map.of("match", match));
    }

    static Map<String, Object> merged(Map<String, Object> keys, Map<String, Object> more) {
        Map<String, Object> all = new HashMap<>(keys);
        all.putAll(more);
        return all;
    }
}
