package io.millrace.proxy.feature.kubernetes.api;

import io.millrace.proxy.config.value.JsonMappers;
import java.util.HashSet;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonPointer;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** Drops the fields of an object that cannot affect traffic. They then cost no memory, and their changes no work. */
@NullMarked
final class RelevantFields {

    /** A bcrypt, MD5 or SHA-2 crypt hash in Base64. */
    private static final Pattern PASSWORD_HASH = Pattern.compile("(?:JDJ[hi5]|JGFwcjEk|JD[EUY]k).{28,170}");

    private RelevantFields() {}

    static JsonNode of(ObjectKind kind, JsonNode whole, @Nullable ApiObject before) {
        return switch (kind) {
            case NAMESPACE -> copy(whole, "/metadata/labels");
            case SECRET -> secret(whole);
            case SERVICE -> service(whole, before);
            case CONFIG_MAP -> copy(whole, "/data");
            case CA_CONFIG_MAP -> copy(whole, "/data/ca.crt");
            case ENDPOINT_SLICE -> slice(whole, before);
            case INGRESS, INGRESS_CLASS -> withAnnotations(whole, "ingress", copy(whole, "/spec"));
            case GATEWAY -> copy(whole, "/spec", "/status/addresses");
            case GATEWAY_CLASS,
                    HTTP_ROUTE,
                    GRPC_ROUTE,
                    TLS_ROUTE,
                    TCP_ROUTE,
                    UDP_ROUTE,
                    BACKEND_TLS_POLICY,
                    REFERENCE_GRANT -> copy(whole, "/spec");
        };
    }

    private static ObjectNode service(JsonNode whole, @Nullable ApiObject before) {
        ObjectNode kept = copy(
                whole,
                "/spec/type",
                "/spec/externalName",
                "/spec/ports",
                "/spec/clusterIPs",
                "/spec/externalIPs",
                "/status/loadBalancer/ingress");
        PortRenames.remember(kept, "/spec/ports", before);
        return withAnnotations(whole, "millrace.io/", kept);
    }

    /** An Ingress, route or policy with only its class, parents, hosts and targets, and the mark {@code spec.outline}. */
    static JsonNode outline(JsonNode whole) {
        ObjectNode kept = copy(
                whole,
                "/metadata/uid",
                "/metadata/generation",
                "/metadata/creationTimestamp",
                "/metadata/resourceVersion",
                "/metadata/annotations/kubernetes.io~1ingress.class",
                "/metadata/annotations/nginx.ingress.kubernetes.io~1canary",
                "/metadata/annotations/nginx.ingress.kubernetes.io~1auth-tls-secret",
                "/metadata/annotations/nginx.ingress.kubernetes.io~1server-alias",
                "/metadata/annotations/nginx.ingress.kubernetes.io~1from-to-www-redirect",
                "/spec/ingressClassName",
                "/spec/defaultBackend",
                "/spec/parentRefs",
                "/spec/hostnames",
                "/spec/targetRefs",
                "/spec/targetRef",
                "/status");
        ArrayNode rules = kept.withObject("/spec").put("outline", true).putArray("rules");
        whole.at("/spec/rules").forEach(rule -> rules.add(copy(rule, "/host")));
        return kept;
    }

    /** With {@code auth-secret-type: auth-map}, any key can be a user. */
    private static ObjectNode secret(JsonNode whole) {
        ObjectNode kept = copy(whole, "/data/tls.crt", "/data/tls.key", "/data/auth", "/data/ca.crt", "/data/ca.crl");
        whole.path("data").forEachEntry((name, value) -> {
            if (PASSWORD_HASH.matcher(value.asString("")).matches()) {
                kept.withObject("/data").set(name, value);
            }
        });
        return kept;
    }

    private static ObjectNode copy(JsonNode whole, String... pointers) {
        ObjectNode kept = JsonMappers.SHARED.createObjectNode();
        for (String text : pointers) {
            JsonPointer pointer = JsonPointer.compile(text);
            JsonNode value = whole.at(pointer);
            if (!value.isMissingNode()) {
                kept.withObject(pointer.head()).set(pointer.last().getMatchingProperty(), value);
            }
        }
        return kept;
    }

    private static ObjectNode withAnnotations(JsonNode whole, String partOfName, ObjectNode kept) {
        whole.at("/metadata/annotations").forEachEntry((name, value) -> {
            if (name.contains(partOfName)) {
                kept.withObject("/metadata/annotations").set(name, value);
            }
        });
        return kept;
    }

    /** A pod that is not ready stays only if it was there before: one that is still starting must not weaken its zone. */
    private static ObjectNode slice(JsonNode whole, @Nullable ApiObject before) {
        Set<JsonNode> known =
                before == null ? Set.of() : new HashSet<>(before.json().findValues("addresses"));
        ObjectNode kept = copy(whole, "/addressType", "/ports");
        PortRenames.remember(kept, "/ports", before);
        ArrayNode endpoints = kept.putArray("endpoints");
        for (JsonNode endpoint : whole.path("endpoints")) {
            JsonNode conditions = endpoint.path("conditions");
            if (conditions.path("ready").asBoolean(true)
                    || conditions.path("serving").asBoolean(false)
                    || known.contains(endpoint.path("addresses"))) {
                endpoints.add(copy(endpoint, "/addresses", "/conditions", "/zone"));
            }
        }
        return kept;
    }
}
