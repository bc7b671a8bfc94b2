package io.millrace.proxy.feature.kubernetes.gateway;

import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.feature.kubernetes.model.DesiredStatus;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/** The status of a Gateway. */
@NullMarked
record GatewayStatus(
        long generation, List<StatusCondition> conditions, List<String> addresses, List<OfListener> listeners)
        implements DesiredStatus {

    /** The status of a GatewayClass. */
    record OfClass(long generation, StatusCondition accepted, List<String> features) implements DesiredStatus {
        @Override
        public Map<String, Object> over(JsonNode current, String now) {
            return Map.of(
                    "conditions",
                    StatusCondition.merge(List.of(accepted), current.path("conditions"), generation, now),
                    "supportedFeatures",
                    features.stream().map(name -> Map.of("name", name)).toList());
        }
    }

    record OfListener(String name, List<ObjectKind> kinds, int attachedRoutes, List<StatusCondition> conditions) {}

    @Override
    public Map<String, Object> over(JsonNode current, String now) {
        return Map.of(
                "conditions", StatusCondition.merge(conditions, current.path("conditions"), generation, now),
                "addresses",
                        addresses.stream()
                                .map(each -> Map.of(
                                        "type",
                                        IpLiteral.parseOrNull(each) == null ? "Hostname" : "IPAddress",
                                        "value",
                                        each))
                                .toList(),
                "listeners",
                        listeners.stream()
                                .map(each -> entry(each, current.path("listeners"), now))
                                .toList());
    }

    private Map<String, Object> entry(OfListener listener, JsonNode current, String now) {
        JsonNode before = current.valueStream()
                .filter(each -> each.path("name").asString("").equals(listener.name()))
                .findFirst()
                .orElse(MissingNode.getInstance());
        return Map.of(
                "name",
                listener.name(),
                "attachedRoutes",
                listener.attachedRoutes(),
                "supportedKinds",
                listener.kinds().stream()
                        .map(kind -> Map.of("group", ObjectKind.GATEWAY_GROUP, "kind", kind.title()))
                        .toList(),
                "conditions",
                StatusCondition.merge(listener.conditions(), before.path("conditions"), generation, now));
    }
}
