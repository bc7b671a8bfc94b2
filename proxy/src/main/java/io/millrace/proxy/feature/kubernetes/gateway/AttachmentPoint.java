package io.millrace.proxy.feature.kubernetes.gateway;

import io.millrace.proxy.config.policy.PathForm;
import io.millrace.proxy.feature.kubernetes.api.ApiObject;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.Port;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * A listener of a Gateway, as routes see it. It has no certificates, so that a renewal touches no route.
 *
 * @param hostname {@link #ANY_HOST} if it names none
 * @param narrower the more specific host names of other listeners on its port, whose requests it never gets
 * @param namespaces its {@code allowedRoutes.namespaces}
 * @param served the node's listener that serves it; null if none does
 * @param shared the Ingress listener whose port it has, even while it lacks a certificate; null if there is none
 */
@NullMarked
record AttachmentPoint(
        ObjectKey gateway,
        String name,
        Port port,
        String hostname,
        List<String> narrower,
        List<ObjectKind> kinds,
        JsonNode namespaces,
        @Nullable String served,
        @Nullable String shared,
        PathForm pathForm) {

    static final String ANY_HOST = "*";

    /** Whether {@code pattern} matches every host that {@code other} does. A wildcard stands for one or more labels. */
    static boolean covers(String pattern, String other) {
        return pattern.startsWith("*") ? other.endsWith(pattern.substring(1)) : pattern.equals(other);
    }

    boolean isNamedBy(JsonNode parentRef) {
        return parentRef.path("sectionName").asString(name).equals(name)
                && parentRef.path("port").asInt(port.number()) == port.number();
    }

    boolean allows(ObjectKey route, Inputs inputs) {
        return kinds.contains(route.kind())
                && switch (namespaces.path("from").asString("Same")) {
                    case "All" -> true;
                    case "Same" -> route.namespace().equals(gateway.namespace());
                    case "Selector" ->
                        selects(inputs.object(new ObjectKey(ObjectKind.NAMESPACE, "", route.namespace())));
                    default -> false;
                };
    }

    boolean allowsOtherNamespaces() {
        return !namespaces.path("from").asString("Same").equals("Same");
    }

    private boolean selects(@Nullable ApiObject namespace) {
        JsonNode selector = namespaces.path("selector");
        if (namespace == null || !selector.isObject()) {
            return false;
        }
        JsonNode labels = namespace.json().at("/metadata/labels");
        return selector.path("matchLabels")
                        .propertyStream()
                        .allMatch(label -> label.getValue().equals(labels.path(label.getKey())))
                && selector.path("matchExpressions")
                        .valueStream()
                        .allMatch(each -> meets(labels.path(each.path("key").asString("")), each));
    }

    private static boolean meets(JsonNode label, JsonNode expression) {
        JsonNode values = expression.path("values");
        return switch (expression.path("operator").asString("")) {
            case "In" -> values.valueStream().anyMatch(label::equals);
            case "NotIn" -> !values.isEmpty() && values.valueStream().noneMatch(label::equals);
            case "Exists" -> !label.isMissingNode();
            case "DoesNotExist" -> label.isMissingNode();
            default -> false;
        };
    }

    /** The hosts that both this listener and a route with these host names match. */
    List<String> intersect(JsonNode hostnames) {
        return hostnames.isEmpty()
                ? List.of(hostname)
                : hostnames
                        .valueStream()
                        .map(value -> value.asString(""))
                        .filter(host -> covers(hostname, host) || covers(host, hostname))
                        .map(host -> covers(hostname, host) ? host : hostname)
                        .distinct()
                        .toList();
    }
}
