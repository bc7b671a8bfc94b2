package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.feature.kubernetes.model.Inputs;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** For each of these namespaces, the hosts on which an Ingress names a Service, even a refused Ingress. */
@NullMarked
public record NamespaceHosts(Set<String> namespaces) implements Inputs.Query<Map<String, Set<String>>> {
    @Override
    public Map<String, Set<String>> compute(Inputs inputs) {
        Map<String, Set<String>> byNamespace = new HashMap<>();
        namespaces.forEach(namespace -> byNamespace.put(namespace, new LinkedHashSet<>()));
        for (Ingress ingress : inputs.get(new ServedIngresses.Find()).all()) {
            Set<String> hosts = byNamespace.get(ingress.namespace());
            if (hosts == null) {
                continue;
            }
            ingress.paths()
                    .filter(path -> !path.service().isEmpty() || ingress.annotations.has("default-backend"))
                    .forEach(path -> hosts.add(path.host()));
            // Its paths on such a host are not known, and one such host ends passthrough.
            if (ingress.isTooLarge || hasIgnoredGuard(ingress)) {
                (ingress.isTooLarge ? ingress.claimedHosts : ingress.forbiddenHosts)
                        .stream().limit(1).forEach(hosts::add);
            }
        }
        return byNamespace;
    }

    private static boolean hasIgnoredGuard(Ingress ingress) {
        return !ingress.forbiddenHosts.isEmpty()
                && (ingress.annotations.mayGuard()
                        || ingress.annotations.snippet(Snippet.OF_HOST).mayGuard());
    }
}
