package io.millrace.proxy.feature.kubernetes.ingress;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.proxy.feature.kubernetes.api.ApiObject;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Groups Services of one namespace that may lead to the same port of a pod, and maps each to the first of its group.
 *
 * @param wanted those whose groups are needed
 * @param others further ones that can be members
 */
@NullMarked
record ServiceGroups(Set<ObjectKey> wanted, Set<ObjectKey> others) implements Inputs.Query<Map<ObjectKey, ObjectKey>> {

    /** Beyond this, the remaining Services count as one group, which can only end passthrough. */
    private static final int MAX_COMPARISONS = 2_000_000;

    private record Target(
            ObjectKey service, Set<String> labels, Set<String> ports, boolean hasNames, boolean hasNumbers) {

        static Target of(ApiObject service) {
            List<JsonNode> ports = service.json()
                    .at("/spec/ports")
                    .valueStream()
                    .map(port -> port.path(port.has("targetPort") ? "targetPort" : "port"))
                    .toList();
            return new Target(
                    service.key(),
                    service.json()
                            .at("/spec/selector")
                            .propertyStream()
                            .map(Object::toString)
                            .collect(Collectors.toSet()),
                    ports.stream().map(JsonNode::asText).collect(Collectors.toSet()),
                    ports.stream().anyMatch(JsonNode::isTextual),
                    ports.stream().anyMatch(JsonNode::isNumber));
        }

        /** The name of a port can stand for any number. */
        boolean overlaps(Target other) {
            return (labels.containsAll(other.labels) || other.labels.containsAll(labels))
                    && ((hasNames && other.hasNumbers)
                            || (hasNumbers && other.hasNames)
                            || !Collections.disjoint(ports, other.ports));
        }
    }

    @Override
    public Map<ObjectKey, ObjectKey> compute(Inputs inputs) {
        Map<ObjectKey, ObjectKey> firsts = new HashMap<>();
        wanted.forEach(service -> firsts.put(service, service));
        List<Target> left = Stream.concat(wanted.stream(), others.stream())
                .distinct()
                .sorted(Comparator.comparing((ObjectKey key) -> !wanted.contains(key))
                        .thenComparing(ObjectKey::name))
                .flatMap(key -> Stream.ofNullable(inputs.object(key)))
                .map(Target::of)
                .filter(target -> !target.labels().isEmpty())
                .collect(Collectors.toCollection(ArrayList::new));
        long comparisons = 0;
        while (!left.isEmpty() && wanted.contains(left.get(0).service())) {
            List<Target> group = new ArrayList<>(List.of(left.remove(0)));
            for (int i = 0; i < group.size(); i++) {
                Target member = group.get(i);
                firsts.put(member.service(), group.get(0).service());
                comparisons += left.size();
                boolean takesAll = comparisons > MAX_COMPARISONS;
                left.removeIf(other -> (takesAll || member.overlaps(other)) && group.add(other));
            }
        }
        return firsts;
    }
}
