package io.millrace.proxy.feature.kubernetes;

import io.millrace.proxy.config.value.JsonMappers;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.netty.pkitesting.X509Bundle;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Locale;
import java.util.stream.Stream;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.node.StringNode;

/** Objects for tests, in YAML. The namespace defaults to {@code shop}. */
public final class Manifests {

    public static final String CLASS =
            "{ kind: GatewayClass, metadata: { name: millrace }, spec: { controllerName: millrace.io/controller } }";

    public static final String INGRESS_CLASS =
            "{ kind: IngressClass, metadata: { name: millrace }, spec: { controller: millrace.io/controller } }";

    private Manifests() {}

    public static ObjectNode parse(String yaml) {
        ObjectNode object =
                JsonMappers.SHARED.valueToTree(new Load(LoadSettings.builder().build()).loadFromString(yaml));
        if (!object.path("kind").asString().matches(".*Class|Namespace")
                && !object.path("metadata").has("namespace")) {
            object.withObject("/metadata").put("namespace", "shop");
        }
        return object;
    }

    public static ObjectKey keyOf(JsonNode object) {
        if (ObjectKind.CONFIG_MAP.isNamedBy(object)
                && !object.at("/metadata/name").asString().endsWith("-hosts")) {
            return ObjectKey.of(ObjectKind.CA_CONFIG_MAP, object);
        }
        return ObjectKey.of(
                Stream.of(ObjectKind.values())
                        .filter(kind -> kind.isNamedBy(object))
                        .findFirst()
                        .orElseThrow(),
                object);
    }

    /** The name may be {@code NAMESPACE/NAME}. */
    public static String object(String kind, String name, String members) {
        return "{ kind: %s, metadata: { %s }, %s }".formatted(kind, names(name), members);
    }

    private static String names(String name) {
        return name.contains("/") ? "namespace: " + name.replace("/", ", name: ") : "name: " + name;
    }

    /** With port 80, named http. */
    public static String service(String name) {
        return service(name, "");
    }

    public static String service(String name, String annotations) {
        return "{ kind: Service, metadata: { %s, annotations: { %s } }, spec: { ports: [ { name: http, port: 80 } ] } }"
                .formatted(names(name), annotations);
    }

    /** With one endpoint on loopback. */
    public static String slice(String service, int port) {
        return slice(service, port, "{ addresses: [ 127.0.0.1 ] }");
    }

    public static String slice(String service, int port, String endpoints) {
        return "{ kind: EndpointSlice, metadata: { %s, labels: { kubernetes.io/service-name: %s } }, addressType: IPv4, ports: [ { name: http, port: %d } ], endpoints: [ %s ] }"
                .formatted(names(service), service.replaceFirst(".*/", ""), port, endpoints);
    }

    public static String secret(String name, X509Bundle bundle) {
        return object(
                "Secret",
                name,
                "data: { tls.crt: '%s', tls.key: '%s' }"
                        .formatted(base64(bundle.getCertificatePathPEM()), base64(bundle.getPrivateKeyPEM())));
    }

    public static String base64(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
    }

    /** With a Secret and a Service of the same name. */
    public static String ingress(String name, String host, String... paths) {
        String entry = "{ path: %s, pathType: Prefix, backend: { service: { name: %s, port: { number: 80 } } } }";
        return object(
                "Ingress",
                name,
                "spec: { ingressClassName: millrace, tls: [ { hosts: [ %s ], secretName: %s } ], rules: [ { host: %s, http: { paths: %s } } ] }"
                        .formatted(
                                host,
                                name,
                                host,
                                Stream.of(paths)
                                        .map(path -> entry.formatted(path, name))
                                        .toList()));
    }

    public static String gateway(String name, String listeners) {
        return object("Gateway", name, "spec: { gatewayClassName: millrace, listeners: [ " + listeners + " ] }");
    }

    /** Attached to the Gateway {@code shop/edge}. */
    public static String httpRoute(String name, String hostnames, String rules) {
        return object(
                "HTTPRoute",
                name,
                "spec: { parentRefs: [ { name: edge, namespace: shop } ], hostnames: [ %s ], rules: [ %s ] }"
                        .formatted(hostnames, rules));
    }

    /** A TCPRoute or UDPRoute for a Gateway, which is {@code NAMESPACE/NAME}. */
    public static String portRoute(String protocol, String name, String gateway, String backends) {
        return object(
                protocol + "Route",
                name,
                "spec: { parentRefs: [ { %s } ], rules: [ { backendRefs: [ %s ] } ] }"
                        .formatted(names(gateway), backends));
    }

    /** A BackendTLSPolicy for a Service, or for {@code SERVICE, sectionName: PORT}. */
    public static String tlsPolicy(String name, String target, String validation) {
        return object(
                "BackendTLSPolicy",
                name,
                "spec: { targetRefs: [ { group: '', kind: Service, name: %s } ], validation: { %s } }"
                        .formatted(target, validation));
    }

    public static String caConfigMap(String name, String pem) {
        return object("ConfigMap", name, "data: { ca.crt: " + new StringNode(pem) + " }");
    }

    /** Allows one kind in {@code shop} to use one kind in the namespace. */
    public static String grant(String namespace, String fromKind, String toKind) {
        return object(
                "ReferenceGrant",
                namespace + "/" + toKind.toLowerCase(Locale.ROOT),
                "spec: { from: [ { kind: %s, namespace: shop } ], to: [ { kind: %s } ] }".formatted(fromKind, toKind));
    }
}
