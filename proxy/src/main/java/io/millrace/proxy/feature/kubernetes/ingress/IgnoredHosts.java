package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.feature.kubernetes.model.Inputs;
import java.util.ArrayList;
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

    private static final int MAX_HOSTS_IN_MATCH = 1000;

    /** A backend may read a host with an empty label or a delimiter, such as {@code example.com..}, as an ignored one. */
    private static final String IRREGULAR_HOST = "^\\.|\\.\\.|\\.$|[^\\w.~:\\[\\]-]";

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
                    .filter(host -> !claims.isGranted(new HostClaims.Claim(host, ingress.namespace())))
                    .filter(host -> !isOnlySolver(ingress.paths(host)));
            return ingress.isCanary
                    ? List.of()
                    : Stream.concat(ingress.forbiddenHosts.stream(), taken).toList();
        }

        /** A solver has no guards, and cert-manager keeps it for as long as its challenge is not reachable. */
        private static boolean isOnlySolver(List<IngressPath> paths) {
            return !paths.isEmpty() && paths.stream().allMatch(IngressPath::isSolver);
        }
    }

    /** Returns the match of a rule, without the ignored hosts that it covers. */
    static Map<String, Object> matchOf(HostShare.Entry rule, Inputs inputs) {
        Map<String, Object> match = rule.path().match();
        String host = rule.path().host();
        boolean isWide = host.isEmpty() || host.startsWith("*");
        List<String> ignored =
                isWide ? inputs.get(new IgnoredHosts(rule.ingress().namespace(), host)) : List.of();
        return ignored.isEmpty() ? match : PathRoutes.merged(match, Map.of("not", exclusions(ignored)));
    }

    private static List<Map<String, Object>> exclusions(List<String> hosts) {
        List<Map<String, Object>> matches = new ArrayList<>();
        for (int from = 0; from < hosts.size(); from += MAX_HOSTS_IN_MATCH) {
            matches.add(Map.of("host", hosts.subList(from, Math.min(hosts.size(), from + MAX_HOSTS_IN_MATCH))));
        }
        matches.add(Map.of("host-regex", IRREGULAR_HOST));
        return matches;
    }

    @Override
    public List<String> compute(Inputs inputs) {
        return List.copyOf(inputs.get(new FindAll()).getOrDefault(this, Set.of()));
    }
}
