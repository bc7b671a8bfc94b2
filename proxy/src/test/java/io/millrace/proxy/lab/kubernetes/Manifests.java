package io.millrace.proxy.lab.kubernetes;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Locale;
import java.util.Set;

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
                    .filter(JsonNode::isContainerNode)
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static String kind(JsonNode object) {
        return object.path("kind").asText();
    }

    static String name(JsonNode object) {
        return object.at("/metadata/name").asText();
    }

    static String namespace(JsonNode object) {
        return object.at("/metadata/namespace").asText();
    }

    static String path(JsonNode object, String defaultNamespace) {
        String version = object.get("apiVersion").asText();
        String kind = kind(object);
        String namespace = object.at("/metadata/namespace").asText(defaultNamespace);
        return (version.contains("/") ? "/apis/" : "/api/")
                + version
                + (CLUSTER_SCOPED.contains(kind) ? "/" : "/namespaces/" + namespace + "/")
                + kind.toLowerCase(Locale.ROOT)
                + (kind.endsWith("s") ? "es/" : "s/")
                + name(object);
    }

    /** The first item of a list that has this value at the JSON pointer. */
    static JsonNode find(JsonNode list, String pointer, String value) {
        return list.valueStream()
                .filter(each -> each.at(pointer).asText().equals(value))
                .findFirst()
                .orElseThrow(() -> new AssertionError("no item with " + pointer + " " + value + " in " + list));
    }

    static String tlsSecret(String name, X509Bundle certificate) {
        return """
                { apiVersion: v1, kind: Secret, metadata: { name: %s }, type: kubernetes.io/tls,
                  stringData: { tls.crt: %s, tls.key: %s } }
                """.formatted(
                name, new TextNode(certificate.getCertificatePathPEM()), new TextNode(certificate.getPrivateKeyPEM()));
    }
}
