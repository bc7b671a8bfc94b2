package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Finds what else leads to the pods of these Services.
 *
 * @param ofGateways the Services of HTTP and gRPC routes in their namespaces
 */
@NullMarked
public record ServiceHosts(Set<ObjectKey> services, Set<ObjectKey> ofGateways)
        implements Inputs.Query<Map<ObjectKey, ServiceHosts.Group>> {

    /**
     * One of the {@link ServiceGroups}.
     *
     * @param hosts on which an Ingress names a member, even a refused Ingress
     */
    public record Group(ObjectKey first, Set<String> hosts, boolean servesGateway) {}

    @Override
    public Map<ObjectKey, Group> compute(Inputs inputs) {
        var wanted = services.stream().collect(Collectors.groupingBy(ObjectKey::namespace, Collectors.toSet()));
        var routed = ofGateways.stream().collect(Collectors.groupingBy(ObjectKey::namespace));
        var ingresses = inputs.get(new ServedIngresses.Find()).all().stream()
                .filter(ingress -> wanted.containsKey(ingress.namespace()))
                .collect(Collectors.groupingBy(Ingress::namespace));
        Map<ObjectKey, Group> groups = new HashMap<>();
        wanted.forEach((namespace, own) -> groups.putAll(inNamespace(
                inputs, own, routed.getOrDefault(namespace, List.of()), ingresses.getOrDefault(namespace, List.of()))));
        return groups;
    }

    private Map<ObjectKey, Group> inNamespace(
            Inputs inputs, Set<ObjectKey> wanted, List<ObjectKey> routed, List<Ingress> ingresses) {
        Map<ObjectKey, Set<String>> hosts = new HashMap<>();
        routed.forEach(service -> hosts.put(service, new TreeSet<>()));
        Set<String> unknown = new TreeSet<>();
        for (Ingress ingress : ingresses) {
            ingress.paths()
                    .forEach(path -> Stream.of(path.service(), ingress.annotations.text("default-backend"))
                            .filter(name -> !name.isEmpty())
                            .map(name -> new ObjectKey(ObjectKind.SERVICE, ingress.namespace(), name))
                            .forEach(service -> hosts.computeIfAbsent(service, unused -> new TreeSet<>())
                                    .add(path.host())));
            // Its paths on such a host are not known, and one such host ends passthrough.
            if (ingress.isTooLarge || hasIgnoredGuard(ingress)) {
                (ingress.isTooLarge ? ingress.claimedHosts : ingress.forbiddenHosts)
                        .stream().limit(1).forEach(unknown::add);
            }
        }
        Map<ObjectKey, List<ObjectKey>> byFirst = new HashMap<>();
        inputs.get(new ServiceGroups(wanted, new HashSet<>(hosts.keySet())))
                .forEach((service, first) -> byFirst.computeIfAbsent(first, unused -> new ArrayList<>())
                        .add(service));
        Map<ObjectKey, Group> groups = new HashMap<>();
        byFirst.forEach((first, members) -> {
            var group =
                    new Group(first, new TreeSet<>(unknown), members.stream().anyMatch(ofGateways::contains));
            for (ObjectKey member : members) {
                group.hosts().addAll(hosts.getOrDefault(member, Set.of()));
                if (wanted.contains(member)) {
                    groups.put(member, group);
                }
            }
        });
        return groups;
    }

    private static boolean hasIgnoredGuard(Ingress ingress) {
        return !ingress.forbiddenHosts.isEmpty()
                && (ingress.annotations.mayGuard()
                        || ingress.annotations.snippet(Snippet.OF_HOST).mayGuard());
    }
}
