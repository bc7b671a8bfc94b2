package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.feature.kubernetes.model.Inputs;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The hosts that a namespace's rules for a wildcard, or without a host, must not serve. The namespace has rules for them
 * that are ignored, so their requests would reach its Services without the guards of those rules.
 */
@NullMarked
record IgnoredHosts(String namespace, String widerHost) implements Inputs.Query<List<String>> {

    private record FindAll() implements Inputs.Query<Map<IgnoredHosts, Set<String>>> {
        @Override
        public Map<IgnoredHosts, Set<String>> compute(Inputs inputs) {
            ServedIngresses served = inputs.get(new ServedIngresses.Find());
            Map<IgnoredHosts, Set<String>> all = new HashMap<>();
            for (Ingress ingress : served.all()) {
                for (String host : ignoredHostsOf(ingress, served.claims())) {
                    for (String wider : DroppedIngresses.overlapping(host)) {
                        all.computeIfAbsent(new IgnoredHosts(ingress.namespace(), wider), unused -> new TreeSet<>())
                                .add(host);
                    }
                }
            }
            return all;
        }

        private static List<String> ignoredHostsOf(Ingress ingress, HostClaims claims) {
            Stream<String> taken = ingress.pathsByHost.keySet().stream()
                    .filter(host -> !claims.isGranted(new HostClaims.Claim(host, ingress.namespace())));
            return ingress.isCanary
                    ? List.of()
                    : Stream.concat(ingress.forbiddenHosts.stream(), taken).toList();
        }
    }

    /** Returns the match of a rule, without the ignored hosts that it covers. */
    static Map<String, Object> matchOf(HostShare.Entry rule, Inputs inputs) {
        Map<String, Object> match = rule.path().match();
        String host = rule.path().host();
        boolean isWide = host.isEmpty() || host.startsWith("*");
        List<String> ignored =
                isWide ? inputs.get(new IgnoredHosts(rule.ingress().namespace(), host)) : List.of();
        return ignored.isEmpty() ? match : PathRoutes.merged(match, Map.of("not", List.of(Map.of("host", ignored))));
    }

    @Override
    public List<String> compute(Inputs inputs) {
        return List.copyOf(inputs.get(new FindAll()).getOrDefault(this, Set.of()));
    }
}
