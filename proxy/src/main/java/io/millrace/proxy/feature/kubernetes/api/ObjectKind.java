package io.millrace.proxy.feature.kubernetes.api;

import java.util.List;
import org.jspecify.annotations.NullMarked;
import tools.jackson.databind.JsonNode;

/** The kinds of objects that are watched. */
@NullMarked
public enum ObjectKind {
    NAMESPACE("Namespace", "", "v1", "namespaces"),
    SERVICE("Service", "", "v1", "services"),
    SECRET("Secret", "", "v1", "secrets"),
    /** Only the one in which the controller records hosts. */
    CONFIG_MAP("ConfigMap", "", "v1", "configmaps"),
    /** Those of all namespaces that have the key {@code ca.crt}. They are watched once the first is needed. */
    CA_CONFIG_MAP("ConfigMap", "", "v1", "configmaps"),
    ENDPOINT_SLICE("EndpointSlice", "discovery.k8s.io", "v1", "endpointslices"),
    INGRESS_CLASS("IngressClass", "networking.k8s.io", "v1", "ingressclasses"),
    INGRESS("Ingress", "networking.k8s.io", "v1", "ingresses"),
    GATEWAY_CLASS("GatewayClass", ObjectKind.GATEWAY_GROUP, "v1", "gatewayclasses"),
    GATEWAY("Gateway", ObjectKind.GATEWAY_GROUP, "v1", "gateways"),
    HTTP_ROUTE("HTTPRoute", ObjectKind.GATEWAY_GROUP, "v1", "httproutes"),
    GRPC_ROUTE("GRPCRoute", ObjectKind.GATEWAY_GROUP, "v1", "grpcroutes"),
    TLS_ROUTE("TLSRoute", ObjectKind.GATEWAY_GROUP, "v1", "tlsroutes"),
    TCP_ROUTE("TCPRoute", ObjectKind.GATEWAY_GROUP, "v1", "tcproutes"),
    UDP_ROUTE("UDPRoute", ObjectKind.GATEWAY_GROUP, "v1", "udproutes"),
    BACKEND_TLS_POLICY("BackendTLSPolicy", ObjectKind.GATEWAY_GROUP, "v1", "backendtlspolicies"),
    /** Older CRDs serve only this version, and current ones serve it beside v1. */
    REFERENCE_GRANT("ReferenceGrant", ObjectKind.GATEWAY_GROUP, "v1beta1", "referencegrants");

    public static final String GATEWAY_GROUP = "gateway.networking.k8s.io";

    private final String title;
    private final String group;
    private final String version;
    private final String resource;

    ObjectKind(String title, String group, String version, String resource) {
        this.title = title;
        this.group = group;
        this.version = version;
        this.resource = resource;
    }

    /** As in the {@code kind} of an object. */
    public String title() {
        return title;
    }

    public String apiVersion() {
        return group.isEmpty() ? version : group + "/" + version;
    }

    /** Whether a reference names this kind. Its group and kind default to these. */
    public boolean isNamedBy(JsonNode reference) {
        return reference.path("group").asString(group).equals(group)
                && reference.path("kind").asString(title).equals(title);
    }

    public boolean isRoute() {
        return this == HTTP_ROUTE || this == GRPC_ROUTE || this == TLS_ROUTE || takesWholePort();
    }

    /** Whether it is a route without a match, so that a listener can serve only one. */
    public boolean takesWholePort() {
        return this == TCP_ROUTE || this == UDP_ROUTE;
    }

    /** Whether a node can start without the right to list it, which the roles of release 0.5.0 lack. */
    boolean mayBeForbidden() {
        return takesWholePort() || this == BACKEND_TLS_POLICY || this == CA_CONFIG_MAP;
    }

    /** The values of {@code apiVersion} that can be read, the preferred one first. */
    List<String> apiVersions() {
        return switch (this) {
            case TCP_ROUTE, UDP_ROUTE -> List.of(apiVersion(), group + "/v1alpha2");
            case BACKEND_TLS_POLICY -> List.of(apiVersion(), group + "/v1alpha3", group + "/v1alpha2");
            default -> List.of(apiVersion());
        };
    }

    String resource() {
        return resource;
    }

    /** Whether a cluster may lack its CRD. */
    boolean isOptional() {
        return group.equals(GATEWAY_GROUP);
    }

    /** The path of its objects in one namespace, or with an empty name in all. */
    public String path(String namespace) {
        return path(namespace, apiVersion());
    }

    public String path(String namespace, String apiVersion) {
        return (group.isEmpty() ? "/api/" : "/apis/") + apiVersion
                + (namespace.isEmpty() ? "" : "/namespaces/" + namespace) + "/" + resource;
    }
}
