package io.millrace.proxy.feature.kubernetes.status;

import com.google.re2j.Pattern;
import io.millrace.proxy.config.value.JsonMappers;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.feature.kubernetes.model.GatewayService;
import io.millrace.proxy.feature.kubernetes.model.ObjectNames;
import io.millrace.proxy.feature.kubernetes.model.PublishedAddresses;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** Builds the Service of a Gateway from {@code publish-service}. The Gateway supplies only its name, ports and address. */
@NullMarked
record ServiceTemplate(JsonNode published, List<String> skipAnnotations) {

    /** The label of the Services, and of the pods that listen on private ports. Pods of older releases lack it. */
    private static final String LABEL = "millrace.io/gateway-services";

    private static final String VERSION = "v1";

    /** The copied annotations, as words {@code NAME=HASH}. All others belong to the cloud or the operator. */
    private static final String COPIED = "millrace.io/copied.v1";

    private static final List<String> FIELDS = List.of(
            "type",
            "loadBalancerClass",
            "loadBalancerSourceRanges",
            "allocateLoadBalancerNodePorts",
            "ipFamilies",
            "ipFamilyPolicy",
            "externalTrafficPolicy",
            "internalTrafficPolicy",
            "selector");

    /** Annotations of deployment tools, and results that controllers record. */
    private static final Pattern BOOKKEEPING = Pattern.compile(
            "external-dns|helm\\.sh/|^kubectl\\.|argoproj\\.io/|fluxcd\\.io/|k14s\\.io/|cattle\\.io/|^millrace\\.io/"
                    + "|[/.]status$|neg-status|allocated-from|forwarding-rule|/(firewall-rule|backend-service|healthcheck$|neg$)");

    /** Clouds have no common names, but end those for one address, DNS name or load balancer alike. */
    private static final Pattern IDENTITY = Pattern.compile(
            "(?i)((^|[-./_]|balancer)([ev]?ips?|ipv[46]|(uu)?ids?|address(es)?|(host)?names?|domains?|fqdn|rdns)|eip-allocations|sharing-key|viphost)(-ipv6)?$");

    /** These end like an identity, but say who can connect or where the load balancer is. */
    private static final Pattern GUARD = Pattern.compile(
            "(?i)subnet|network|vpc|vswitch|security|firewall|acl|source|allowed|list|internal|cert|policy|pool|disable|use-private");

    static boolean isInherited(String annotation) {
        return !BOOKKEEPING.matcher(annotation).find()
                && (!IDENTITY.matcher(annotation).find()
                        || GUARD.matcher(annotation.substring(annotation.indexOf('/') + 1))
                                .find());
    }

    /** Returns the Service as it should be. It keeps what others have set in {@code current}, such as node ports. */
    ObjectNode over(
            JsonNode current,
            GatewayService.Owner owner,
            Map<Integer, Integer> privatePorts,
            @Nullable String address) {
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
        copyAnnotations(metadata.withObject("/annotations").put(GatewayService.OWNER, owner.text()));

        ObjectNode spec = service.withObject("/spec").remove(FIELDS);
        spec.setAll(((ObjectNode) published.path("spec").deepCopy()).retain(FIELDS));
        if (spec.path("type").asString("").equals("ClusterIP")) {
            // It is valid there only with externalIPs.
            spec.remove("externalTrafficPolicy");
        }
        if (address != null) {
            spec.put("loadBalancerIP", address);
        } else if (!PublishedAddresses.of(current)
                .contains(spec.path("loadBalancerIP").asString(""))) {
            spec.remove("loadBalancerIP");
        }
        spec.withObject("/selector").put(LABEL, VERSION);
        Map<Integer, ObjectNode> before = new HashMap<>();
        spec.path("ports").forEach(each -> before.put(each.path("port").asInt(0), (ObjectNode) each));
        ArrayNode ports = spec.putArray("ports");
        privatePorts.forEach((port, target) -> ports.add(before.getOrDefault(port, ports.objectNode())
                .put("name", portName(port))
                .put("protocol", "TCP")
                .put("port", port)
                .put("targetPort", target)));
        return service;
    }

    /** Annotations can refer to a port by its name. */
    private String portName(int port) {
        return published
                .at("/spec/ports")
                .valueStream()
                .filter(each -> each.path("port").asInt(0) == port && each.has("name"))
                .map(each -> each.path("name").asString(""))
                .findFirst()
                .orElse("gateway-" + port);
    }

    /** A value is copied again only when it changes, so that two controllers never take turns to overwrite it. */
    private void copyAnnotations(ObjectNode annotations) {
        Map<String, Map.Entry<String, JsonNode>> byWord = new TreeMap<>();
        published
                .at("/metadata/annotations")
                .propertyStream()
                .filter(each -> isInherited(each.getKey()) && !skipAnnotations.contains(each.getKey()))
                .forEach(each -> byWord.put(
                        each.getKey() + "=" + ObjectNames.hash(each.getValue().asString("")), each));
        List<String> before = List.of(annotations.path(COPIED).asString("").split(" ", -1));
        before.stream()
                .filter(word -> !byWord.containsKey(word))
                .forEach(word -> annotations.remove(word.split("=", -1)[0]));
        byWord.forEach((word, each) -> {
            if (!before.contains(word) || !annotations.has(each.getKey())) {
                annotations.set(each.getKey(), each.getValue());
            }
        });
        annotations.put(COPIED, String.join(" ", byWord.keySet()));
    }
}
