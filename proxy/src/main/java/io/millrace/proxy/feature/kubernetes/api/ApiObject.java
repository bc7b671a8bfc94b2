package io.millrace.proxy.feature.kubernetes.api;

import io.millrace.proxy.feature.discovery.RegistryJson;
import java.util.Comparator;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * The part of one object that can affect traffic. It keeps its identity until that part changes. It is held as JSON text,
 * which takes far less memory than a tree. Immutable.
 */
@NullMarked
public final class ApiObject {

    /** The order in which conflicts are won. */
    public static final Comparator<ApiObject> OLDEST_FIRST = Comparator.<ApiObject, String>comparing(
                    object -> object.seniority)
            .thenComparing(object -> object.key.kind());

    private static final long PARSED_CA_FACTOR = 4;
    private static final long HOST_BYTES = 2560;
    private static final long ENTRY_BYTES = 1280;
    private static final long REFERENCE_BYTES = 512;

    private final ObjectKey key;
    private final String uid;
    private final long generation;
    private final String seniority;
    private final String group;
    private final String className;
    private final String json;
    private final long derivedBytes;

    ApiObject(ObjectKey key, JsonNode whole, @Nullable ApiObject before) {
        JsonNode metadata = whole.path("metadata");
        this.key = key;
        this.uid = metadata.path("uid").asString("");
        this.generation = metadata.path("generation").asLong(0);
        this.seniority = metadata.path("creationTimestamp").asString("") + key.namespace() + "/" + key.name();
        this.group = key.kind() == ObjectKind.ENDPOINT_SLICE
                ? key.namespace() + "/"
                        + metadata.path("labels")
                                .path("kubernetes.io/service-name")
                                .asString("")
                : key.namespace();
        this.className = key.kind() == ObjectKind.GATEWAY
                ? whole.at("/spec/gatewayClassName").asString("")
                : whole.at("/spec/ingressClassName")
                        .asString(metadata.at("/annotations/kubernetes.io~1ingress.class")
                                .asString(""));
        this.json = RelevantFields.of(key.kind(), whole, before).toString();
        String aliases = metadata.at("/annotations/nginx.ingress.kubernetes.io~1server-alias")
                .asString("");
        boolean redirects = metadata.path("annotations").has("nginx.ingress.kubernetes.io/from-to-www-redirect");
        this.derivedBytes = (redirects ? 2 : 1) * derivedBytes(key.kind(), whole.path("spec"))
                // A parsed CRL takes many times its length.
                + 12L * whole.at("/data/ca.crl").asString("").length()
                + snippetBytes(whole.at("/metadata/annotations"))
                + (key.kind() == ObjectKind.CA_CONFIG_MAP ? PARSED_CA_FACTOR * json.length() : 0)
                + REFERENCE_BYTES
                        * aliases.chars()
                                .filter(each -> each == ',' || each <= ' ')
                                .count();
    }

    public ObjectKey key() {
        return key;
    }

    public String uid() {
        return uid;
    }

    public long generation() {
        return generation;
    }

    /** Parses a new tree, which has the fields that {@link RelevantFields} keeps. */
    public JsonNode json() {
        return parse(json);
    }

    /** Parses what this process has written. */
    public static JsonNode parse(String json) {
        return RegistryJson.MAPPER.readTree(json);
    }

    /** That of an Ingress or a Gateway; empty if it names none. */
    String className() {
        return className;
    }

    /** Whether this IngressClass gets the Ingresses that name none. */
    public boolean isDefaultClass() {
        return json().at("/metadata/annotations/ingressclass.kubernetes.io~1is-default-class")
                .asString("")
                .equals("true");
    }

    /** The Gateways that a route names. */
    Stream<ObjectKey> parents() {
        return key.kind().isRoute()
                ? json().at("/spec/parentRefs")
                        .valueStream()
                        .filter(ObjectKind.GATEWAY::isNamedBy)
                        .map(reference -> key.resolve(ObjectKind.GATEWAY, reference))
                : Stream.empty();
    }

    /** As in {@link ObjectStore#list}. */
    public String group() {
        return group;
    }

    /** An estimate of its memory, with what a translation keeps of it even if it is refused. */
    long size() {
        return json.length() + derivedBytes;
    }

    private static long derivedBytes(ObjectKind kind, JsonNode spec) {
        return switch (kind) {
            case INGRESS ->
                spec.path("rules")
                        .valueStream()
                        .mapToLong(rule -> ruleBytes(rule, spec.has("defaultBackend") || spec.has("outline")))
                        .sum();
            case GATEWAY -> HOST_BYTES * spec.path("listeners").size();
            case BACKEND_TLS_POLICY ->
                ENTRY_BYTES * (1L + spec.path("targetRefs").size());
            case HTTP_ROUTE, GRPC_ROUTE, TLS_ROUTE, TCP_ROUTE, UDP_ROUTE ->
                ENTRY_BYTES
                                * (spec.path("parentRefs").size()
                                        + spec.path("hostnames").size())
                        + REFERENCE_BYTES
                                * spec.findValues("backendRefs").stream()
                                        .mapToInt(JsonNode::size)
                                        .sum();
            default -> 0;
        };
    }

    /** A short directive takes many times its length once it is parsed, and a snippet has at most 256. */
    private static long snippetBytes(JsonNode annotations) {
        return annotations
                .propertyStream()
                .filter(each -> each.getKey().endsWith("-snippet"))
                .mapToLong(each -> Math.min(
                        256 * REFERENCE_BYTES,
                        32L * each.getValue().asString("").length()))
                .sum();
    }

    /** Each route of a wildcard has a regular expression for it. */
    private static long ruleBytes(JsonNode rule, boolean hasCatchAll) {
        String host = rule.path("host").asString("");
        long regexBytes = host.startsWith("*") ? 128L * host.length() : 0;
        return HOST_BYTES
                + regexBytes
                + (ENTRY_BYTES + regexBytes) * (rule.at("/http/paths").size() + (hasCatchAll ? 1 : 0));
    }

    boolean isSameAs(ApiObject other) {
        return uid.equals(other.uid)
                && generation == other.generation
                && group.equals(other.group)
                && json.equals(other.json);
    }

    @Override
    public String toString() {
        return key.toString();
    }
}
