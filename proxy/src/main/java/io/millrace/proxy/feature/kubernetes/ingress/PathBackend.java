package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.config.spec.Fragments.InvalidException;
import io.millrace.proxy.feature.kubernetes.model.ServiceUrl;
import io.millrace.proxy.feature.kubernetes.model.UnresolvedException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** Where the admitted requests of one path go: to its Service, its canary or its default-backend, and to a mirror. */
@NullMarked
record PathBackend(Backends backends, HostShare.Claim claim, List<String> warnings) {

    List<Canary.Choice> choices(Map<String, Object> poolKeys) throws InvalidException {
        String pool;
        try {
            pool = pool(poolKeys);
        } catch (UnresolvedException e) {
            warnings.add(claim.main().path().describe() + " responds 503: " + e.getMessage());
            return Canary.Choice.always(PathRoutes.error(503));
        }
        if (claim.canary() != null) {
            try {
                return new Canary(claim, backends, poolKeys).choices(pool);
            } catch (InvalidException | UnresolvedException e) {
                // The canary reports this itself, and the main Ingress goes on without it.
            }
        }
        return Canary.Choice.always(Map.of("pool", pool));
    }

    private String pool(Map<String, Object> keys) throws InvalidException, UnresolvedException {
        String fallback = claim.annotations().text("default-backend");
        try {
            String pool = backends.pool(claim.main().path(), keys);
            if (fallback.isEmpty() || backends.hasPods(pool)) {
                return pool;
            }
        } catch (UnresolvedException e) {
            if (fallback.isEmpty()) {
                throw e;
            }
            warnings.add(claim.main().path().describe() + " goes to its default-backend: " + e.getMessage());
        }
        return backends.firstPort(fallback, keys);
    }

    /** The keys of a route. */
    Map<String, Object> mirror() {
        String target = claim.annotations().text("mirror-target");
        if (target.isEmpty()) {
            return Map.of();
        }
        ServiceUrl service = ServiceUrl.of(target);
        if (service == null
                || !target.matches("https?://[^/?$]+/?\\$request_uri")
                || claim.annotations().text("mirror-request-body").equals("off")) {
            warnings.add(
                    "the annotation mirror-target is ignored (expected: http://SERVICE.NAMESPACE.svc$request_uri, with the request's body)");
            return Map.of();
        }
        try {
            return Map.of("mirror", Map.of("pool", backends.pool(service)));
        } catch (InvalidException | UnresolvedException e) {
            warnings.add("the annotation mirror-target is ignored: " + e.getMessage());
            return Map.of();
        }
    }
}
