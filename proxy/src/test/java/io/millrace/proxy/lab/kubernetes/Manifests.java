package io.millrace.proxy.lab.kubernetes;

import io.netty.pkitesting.X509Bundle;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.StringNode;
import tools.jackson.dataformat.yaml.YAMLMapper;

/** Kubernetes objects as JSON trees, and their paths in the API. */
final class Manifests {
    private static final YAMLMapper YAML = new YAMLMapper();
    private static final Set<String> CLUSTER_SCOPED =
            Set.of("Namespace", "Node", "CustomResourceDefinition", "GatewayClass", "IngressClass", "ClusterRole");

    private Manifests() {}

    /** The documents of a YAML stream. */
    static List<JsonNode> parse(String yaml) {
        try (JsonParser parser = YAML.createParser(yaml)) {
            return YAML.readValues(parser, JsonNode.class).readAll().stream()
                    .filter(JsonNode::isContainer)
                    .toList();
        }
    }

    static String kind(JsonNode object) {
        return object.path("kind").asString();
    }

    static String name(JsonNode object) {
        return object.at("/metadata/name").asString();
    }

    static String namespace(JsonNode object) {
        return object.at("/metadata/namespace").asString();
    }

    static String path(JsonNode object, String defaultNamespace) {
        String version = object.get("apiVersion").asString();
        String kind = kind(object);
        String namespace = object.at("/metadata/namespace").asString(defaultNamespace);
        return (version.contains("/") ? "/apis/" : "/api/")
                + version
                + (CLUSTER_SCOPED.contains(kind) ? "/" : "/namespaces/" + namespace + "/")
                + kind.toLowerCase(Locale.ROOT).replace("policy", "policie")
                + (kind.endsWith("s") ? "es/" : "s/")
                + name(object);
    }

    /** The first item of a list that has this value at the JSON pointer. */
    static JsonNode find(JsonNode list, String pointer, String value) {
        return list.valueStream()
                .filter(each -> each.at(pointer).asString().equals(value))
                .findFirst()
                .orElseThrow(() -> new AssertionError("no item with " + pointer + " " + value + " in " + list));
    }

    static String caConfigMap(String name, X509Bundle authority) {
        return "{ apiVersion: v1, kind: ConfigMap, metadata: { name: %s }, data: { ca.crt: %s } }"
                .formatted(name, new StringNode(authority.getCertificatePEM()));
    }

    static String tlsSecret(String name, X509Bundle certificate) {
        return """
                { apiVersion: v1, kind: Secret, metadata: { name: %s }, type: kubernetes.io/tls,
                  stringData: { tls.crt: %s, tls.key: %s } }
                """.formatted(
                        name,
                        new StringNode(certificate.getCertificatePathPEM()),
                        new StringNode(certificate.getPrivateKeyPEM()));
    }
}
