package io.millrace.proxy.feature.kubernetes.gateway;

import io.millrace.proxy.feature.kubernetes.model.DesiredStatus;
import io.millrace.proxy.feature.kubernetes.model.KubernetesConfig;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/**
 * The status of a route or a policy. Entries keep their order, so that two controllers do not rewrite it in turns.
 *
 * @param parents the conditions for each parentRef that names one of our Gateways
 * @param foreign the parentRefs that name Gateways of other classes. Another Millrace may serve those, under the same controller name
 */
@NullMarked
record RouteStatus(
        long generation, Map<JsonNode, List<StatusCondition>> parents, Set<JsonNode> foreign, Members members)
        implements DesiredStatus {

    /** The name of the list, that of the reference in an entry, and the most entries that the CRD allows. */
    enum Members {
        PARENTS("parents", "parentRef", 32),
        ANCESTORS("ancestors", "ancestorRef", 16);

        final String list;
        final String reference;
        final int max;

        Members(String list, String reference, int max) {
            this.list = list;
            this.reference = reference;
            this.max = max;
        }
    }

    @Override
    public Map<String, Object> over(JsonNode current, String now) {
        Map<JsonNode, List<StatusCondition>> left = new LinkedHashMap<>(parents);
        List<Object> entries = new ArrayList<>();
        for (JsonNode entry : current.path(members.list)) {
            JsonNode reference = entry.path(members.reference);
            if (!entry.path("controllerName").asString("").equals(KubernetesConfig.CONTROLLER)
                    || foreign.contains(reference)) {
                entries.add(entry);
            } else if (left.containsKey(reference)) {
                entries.add(entry(reference, Objects.requireNonNull(left.remove(reference)), entry, now));
            }
        }
        left.forEach(
                (reference, conditions) -> entries.add(entry(reference, conditions, MissingNode.getInstance(), now)));
        return Map.of(members.list, entries.subList(0, Math.min(entries.size(), members.max)));
    }

    private Map<String, Object> entry(
            JsonNode reference, List<StatusCondition> conditions, JsonNode before, String now) {
        return Map.of(
                members.reference,
                reference,
                "controllerName",
                KubernetesConfig.CONTROLLER,
                "conditions",
                StatusCondition.merge(conditions, before.path("conditions"), generation, now));
    }
}
