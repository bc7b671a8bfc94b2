package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** For each of these Services, the hosts on which an Ingress names it, even a refused one. */
@NullMarked
public record ServiceHosts(Set<ObjectKey> services) implements Inputs.Query<Map<ObjectKey, Set<String>>> {

    @Override
    public Map<ObjectKey, Set<String>> compute(Inputs inputs) {
        Map<ObjectKey, Set<String>> hosts = new HashMap<>();
        services.forEach(service -> hosts.put(service, new TreeSet<>()));
        var byNamespace = hosts.entrySet().stream()
                .collect(Collectors.groupingBy(each -> each.getKey().namespace()));
        for (Ingress ingress : inputs.get(new ServedIngresses.Find()).all()) {
            var own = byNamespace.get(ingress.namespace());
            if (own == null) {
                continue;
            }
            ingress.paths()
                    .forEach(path -> Stream.of(path.service(), ingress.annotations.text("default-backend"))
                            .flatMap(name -> Stream.ofNullable(
                                    hosts.get(new ObjectKey(ObjectKind.SERVICE, ingress.namespace(), name))))
                            .forEach(ofService -> ofService.add(path.host())));
            // Its paths on such a host are not known, and one such host ends passthrough.
            List<String> unknown = ingress.isTooLarge
                    ? ingress.claimedHosts
                    : hasIgnoredGuard(ingress) ? ingress.forbiddenHosts : List.of();
            if (!unknown.isEmpty()) {
                own.forEach(each -> each.getValue().add(unknown.get(0)));
            }
        }
        return hosts;
    }

    private static boolean hasIgnoredGuard(Ingress ingress) {
        return !ingress.forbiddenHosts.isEmpty()
                && (ingress.annotations.mayGuard()
                        || ingress.annotations.snippet(Snippet.OF_HOST).mayGuard());
    }
}
