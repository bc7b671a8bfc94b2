package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.feature.kubernetes.api.ApiObject;
import io.millrace.proxy.feature.kubernetes.api.NamespaceQuota;
import io.millrace.proxy.feature.kubernetes.gateway.RouteHosts;
import io.millrace.proxy.feature.kubernetes.model.HostRecord;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.KubernetesConfig;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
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

    /** Tells a record without hosts from one that is missing or overwritten. */
    private static final String HEADER = "# Namespaces and their hosts, earliest first\n";

    private final Map<Claim, Integer> positions = new HashMap<>();
    private final Map<String, String> owners = new HashMap<>();
    private final HostRecord record;

    /**
     * @param served oldest first
     * @param others those of other classes
     */
    HostClaims(Inputs inputs, List<Ingress> served, List<Ingress> others) {
        Map<Claim, Ingress> open = new LinkedHashMap<>();
        // Rules that are not served keep their recorded place, so that a change of class or reservations can be undone.
        Set<Claim> unserved = new HashSet<>();
        for (Ingress each : served) {
            claims(each, each.pathsByHost.keySet()).forEach(claim -> open.putIfAbsent(claim, each));
            claims(each, each.forbiddenHosts).forEach(unserved::add);
        }
        others.forEach(each -> claims(each, each.pathsByHost.keySet()).forEach(unserved::add));

        String stored = HostRecord.text(inputs.object(HostRecord.key(inputs.settings())));
        Set<Claim> kept = new LinkedHashSet<>();
        for (String line : stored.lines().toList()) {
            int slash = line.indexOf('/');
            Claim claim = new Claim(line.substring(slash + 1), line.substring(0, Math.max(0, slash)));
            if (open.remove(claim) != null) {
                grant(claim, kept);
            } else if (unserved.contains(claim)) {
                kept.add(claim);
            }
        }
        open.forEach((claim, ingress) -> {
            Predicate<ApiObject> cameFirst =
                    route -> stored.startsWith(HEADER) || ApiObject.OLDEST_FIRST.compare(route, ingress.object) < 0;
            if (owners.containsKey(claim.host())
                    || inputs.settings().ingress().namespacesOf(claim.host()) != null
                    || isFree(claim, inputs, cameFirst)) {
                grant(claim, kept);
            }
        });
        record = recordOf(stored, kept);
    }

    private static Stream<Claim> claims(Ingress ingress, Collection<String> hosts) {
        return ingress.isCanary ? Stream.empty() : hosts.stream().map(host -> new Claim(host, ingress.namespace()));
    }

    private static HostRecord recordOf(String stored, Set<Claim> kept) {
        NamespaceQuota room = new NamespaceQuota(MAX_CHARACTERS);
        List<String> lines = new ArrayList<>();
        for (Claim claim : kept) {
            String line = claim.line();
            if (room.take(claim.namespace(), line.length())) {
                lines.add(line);
            }
        }
        return new HostRecord(stored, HEADER + String.join("", lines), lines.size() < kept.size());
    }

    private void grant(Claim claim, Set<Claim> kept) {
        positions.put(claim, kept.size());
        kept.add(claim);
        owners.putIfAbsent(claim.host(), claim.namespace());
    }

    /** The most specific pattern decides. The wildcard of an Ingress covers one label, and that of a route any number. */
    private boolean isFree(Claim claim, Inputs inputs, Predicate<ApiObject> cameFirst) {
        // Read only for a new claim, because each change of a route then repeats the work for all routes and Ingresses.
        Map<String, Map<String, ApiObject>> routeHosts = inputs.get(new RouteHosts());
        List<String> patterns = new ArrayList<>(List.of(claim.host()));
        patterns.addAll(KubernetesConfig.wildcardsOver(claim.host()));
        for (int labels = 0; labels < patterns.size(); labels++) {
            Map<String, ApiObject> routes = routeHosts.getOrDefault(patterns.get(labels), Map.of());
            String owner = labels == 1 && !claim.host().startsWith("*") ? owners.get(patterns.get(labels)) : null;
            if (claim.namespace().equals(owner) || routes.containsKey(claim.namespace())) {
                return true;
            }
            if (owner != null || routes.values().stream().anyMatch(cameFirst)) {
                return false;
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
