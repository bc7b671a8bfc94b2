package io.millrace.proxy.feature.kubernetes.status;

import io.millrace.proxy.config.value.JsonMappers;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.feature.kubernetes.model.GatewayService;
import io.millrace.proxy.feature.kubernetes.model.Port;
import io.millrace.proxy.feature.kubernetes.model.PublishedAddresses;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** Builds the Service of a Gateway from {@code publish-service}. The Gateway supplies only its name, ports and address. */
@NullMarked
record ServiceTemplate(JsonNode published, InheritedAnnotations annotations) {

    /** The label of the Services, and of the pods that listen on private ports. Pods of older releases lack it. */
    private static final String LABEL = "millrace.io/gateway-services";

    private static final String VERSION = "v1";

    private static final String CLASS = "loadBalancerClass";
    private static final String RANGES = "loadBalancerSourceRanges";

    private static final List<String> FIELDS = List.of(
            "type",
            CLASS,
            RANGES,
            "allocateLoadBalancerNodePorts",
            "ipFamilies",
            "ipFamilyPolicy",
            "externalTrafficPolicy",
            "internalTrafficPolicy",
            "selector");

    /** Returns the Service as it should be. It keeps what others have set in {@code current}, such as node ports. */
    ObjectNode over(
            JsonNode current, GatewayService.Owner owner, Map<Port, Integer> privatePorts, @Nullable String address) {
        ObjectKey parent = ObjectKey.of(ObjectKind.SERVICE, published);
        ObjectNode service = current.isObject()
                ? (ObjectNode) current.deepCopy()
                : JsonMappers.SHARED.createObjectNode().put("apiVersion", "v1").put("kind", "Service");
        ObjectNode metadata = service.withObject("/metadata")
                .put("name", owner.serviceName(parent))
                .put("namespace", parent.namespace());
        metadata.withObject("/labels").put(LABEL, VERSION);
        metadata.putArray("ownerReferences")
                .addObject()
                .put("apiVersion", "v1")
                .put("kind", "Service")
                .put("name", parent.name())
                .put("uid", published.at("/metadata/uid").asString(""));
        annotations.copyTo(metadata.withObject("/annotations").put(GatewayService.OWNER, owner.text()));

        ObjectNode spec = service.withObject("/spec").remove(FIELDS);
        spec.setAll(inheritedFields(current.path("spec")));
        if (address != null) {
            spec.put("loadBalancerIP", address);
        } else if (!PublishedAddresses.of(current)
                .contains(spec.path("loadBalancerIP").asString(""))) {
            spec.remove("loadBalancerIP");
        }
        spec.withObject("/selector").put(LABEL, VERSION);
        Map<Port, ObjectNode> before = new HashMap<>();
        spec.path("ports").forEach(each -> before.put(Port.of(each), (ObjectNode) each));
        ArrayNode ports = spec.putArray("ports");
        privatePorts.forEach((port, target) -> ports.add(before.getOrDefault(port, ports.objectNode())
                .put("name", portName(port))
                .put("protocol", port.protocol())
                .put("port", port.number())
                .put("targetPort", target)));
        return service;
    }

    private ObjectNode inheritedFields(JsonNode current) {
        ObjectNode fields = ((ObjectNode) published.path("spec").deepCopy()).retain(FIELDS);
        // An unknown annotation may be all that keeps the published load balancer private.
        boolean mayLackGuard = annotations.problem() != null;
        if (fields.path("type").asString("").equals("ClusterIP")) {
            // It is valid there only with externalIPs.
            fields.remove("externalTrafficPolicy");
        } else if (isLoadBalancer(fields) && isLoadBalancer(current)) {
            // The class of a load balancer cannot change, and a webhook may have set it.
            fields.remove(CLASS);
            if (current.has(CLASS)) {
                fields.set(CLASS, current.path(CLASS));
            }
            if (mayLackGuard && fields.path(RANGES).isEmpty() && current.has(RANGES)) {
                fields.set(RANGES, current.path(RANGES));
            }
        } else if (isLoadBalancer(fields) && mayLackGuard) {
            return ((ObjectNode) current.deepCopy()).retain(FIELDS);
        }
        return fields;
    }

    private static boolean isLoadBalancer(JsonNode spec) {
        return spec.path("type").asString("").equals("LoadBalancer");
    }

    /** Annotations can refer to a port by its name. */
    private String portName(Port port) {
        return published
                .at("/spec/ports")
                .valueStream()
                .filter(each -> Port.of(each).equals(port) && each.has("name"))
                .map(each -> each.path("name").asString(""))
                .findFirst()
                .orElse("gateway-" + port);
    }
}
