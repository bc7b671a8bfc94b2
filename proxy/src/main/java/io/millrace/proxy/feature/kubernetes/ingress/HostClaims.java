package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.feature.kubernetes.api.NamespaceQuota;
import io.millrace.proxy.feature.kubernetes.gateway.RouteHosts;
import io.millrace.proxy.feature.kubernetes.model.HostRecord;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.KubernetesConfig;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * The order in which namespaces came to hosts: first as in the {@link HostRecord}, then by the age of their Ingresses.
 * A new claim is refused if it would take the requests of another namespace's wildcard or Gateway route.
 */
@NullMarked
final class HostClaims {

    record Claim(String host, String namespace) {
        String line() {
            return namespace + "/" + host + "\n";
        }
    }

    record IsOlder(Claim one, Claim other) implements Inputs.Query<Boolean> {
        @Override
        public Boolean compute(Inputs inputs) {
            HostClaims claims = inputs.get(new ServedIngresses.Find()).claims();
            return claims.position(one) < claims.position(other);
        }
    }

    /** A ConfigMap holds 1 MiB. */
    private static final int MAX_CHARACTERS = 1_000_000;

    private final Map<Claim, Integer> positions = new HashMap<>();
    private final Map<String, String> wildcardOwners = new HashMap<>();
    private final HostRecord record;

    /** The Ingresses come oldest first. With none, the record stays, so that it outlives a reinstalled IngressClass. */
    HostClaims(Inputs inputs, List<Ingress> ingresses) {
        record = ingresses.isEmpty() ? HostRecord.UNCHANGED : grantAll(inputs, ingresses);
    }

    private HostRecord grantAll(Inputs inputs, List<Ingress> ingresses) {
        Set<Claim> open = new LinkedHashSet<>();
        ingresses.stream()
                .filter(each -> !each.isCanary)
                .forEach(each ->
                        each.pathsByHost.keySet().forEach(host -> open.add(new Claim(host, each.namespace()))));
        String stored = HostRecord.text(inputs.object(HostRecord.key(inputs.settings())));
        List<Claim> granted = new ArrayList<>();
        for (String line : stored.lines().toList()) {
            int slash = line.indexOf('/');
            Claim claim = new Claim(line.substring(slash + 1), line.substring(0, Math.max(0, slash)));
            if (open.remove(claim)) {
                grant(claim, granted);
            }
        }
        Map<String, Set<String>> routeHosts = inputs.get(new RouteHosts());
        for (Claim claim : open) {
            if (inputs.settings().ingress().namespacesOf(claim.host()) != null || isFree(claim, routeHosts)) {
                grant(claim, granted);
            }
        }
        NamespaceQuota room = new NamespaceQuota(MAX_CHARACTERS);
        List<String> lines = new ArrayList<>();
        for (Claim claim : granted) {
            String line = claim.line();
            if (room.take(claim.namespace(), line.length())) {
                lines.add(line);
            }
        }
        return new HostRecord(stored, String.join("", lines), lines.size() < granted.size());
    }

    private void grant(Claim claim, List<Claim> granted) {
        positions.put(claim, granted.size());
        granted.add(claim);
        if (claim.host().startsWith("*")) {
            wildcardOwners.putIfAbsent(claim.host(), claim.namespace());
        }
    }

    /** The most specific pattern decides. The wildcard of an Ingress covers one label, and that of a route any number. */
    private boolean isFree(Claim claim, Map<String, Set<String>> routeHosts) {
        List<String> patterns = new ArrayList<>(List.of(claim.host()));
        patterns.addAll(KubernetesConfig.wildcardsOver(claim.host()));
        for (int labels = 0; labels < patterns.size(); labels++) {
            Set<String> ofRoutes = routeHosts.getOrDefault(patterns.get(labels), Set.of());
            String owner =
                    labels == 1 && !claim.host().startsWith("*") ? wildcardOwners.get(patterns.get(labels)) : null;
            if (owner != null || !ofRoutes.isEmpty()) {
                return claim.namespace().equals(owner) || ofRoutes.contains(claim.namespace());
            }
        }
        return true;
    }

    boolean isGranted(Claim claim) {
        return positions.containsKey(claim);
    }

    /** Lower for older claims, and last for one that is not granted. */
    int position(Claim claim) {
        return positions.getOrDefault(claim, Integer.MAX_VALUE);
    }

    HostRecord record() {
        return record;
    }
}
