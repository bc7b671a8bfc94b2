package io.millrace.proxy.feature.kubernetes.model;

import io.millrace.proxy.config.tls.BackendTrust;
import io.millrace.proxy.feature.kubernetes.api.ApiObject;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.net.tls.keys.MaterialException;
import io.millrace.proxy.net.tls.keys.UntrustedPem;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * One BackendTLSPolicy, with its CAs resolved.
 *
 * @param tls null if it cannot be applied
 * @param rejection why it cannot be applied, with the reason of the condition Accepted; null if it can
 * @param unresolved its invalid CA references
 */
@NullMarked
public record TlsPolicy(@Nullable BackendTls tls, @Nullable Problem rejection, List<Problem> unresolved) {

    /** The reason and the message of a condition. */
    public record Problem(String reason, String message) {}

    /** A Service that a policy names, with the name of one port, or else an empty text. */
    public record Target(ApiObject policy, ObjectKey service, String section) {}

    /** The targets of a namespace's policies by their Services, in the order in which conflicts are won. */
    private record ByService(String namespace) implements Inputs.Query<Map<ObjectKey, List<Target>>> {
        @Override
        public Map<ObjectKey, List<Target>> compute(Inputs inputs) {
            return inputs.in(ObjectKind.BACKEND_TLS_POLICY, namespace).stream()
                    .flatMap(policy -> targetsOf(policy).stream())
                    .collect(Collectors.groupingBy(Target::service));
        }
    }

    /** The targets that name one Service, oldest policy first. */
    public record TargetsOn(ObjectKey service) implements Inputs.Query<List<Target>> {
        @Override
        public List<Target> compute(Inputs inputs) {
            return inputs.get(new ByService(service.namespace())).getOrDefault(service, List.of());
        }
    }

    private record Bundle(List<X509Certificate> authorities, String problem) {}

    /** Many policies can name one CA. */
    private record BundleOf(ObjectKey source) implements Inputs.Query<Bundle> {
        @Override
        public Bundle compute(Inputs inputs) {
            ApiObject object = inputs.object(source);
            if (object == null) {
                return new Bundle(
                        List.of(),
                        source
                                + (inputs.shortage().ignored().contains(source)
                                        ? " is ignored, because the objects of its namespace take too much memory"
                                        : " does not exist, has no key ca.crt, or may not be listed"));
            }
            try {
                byte[] pem = source.kind() == ObjectKind.SECRET
                        ? References.data(object, "ca.crt")
                        : object.json().at("/data/ca.crt").asString("").getBytes(StandardCharsets.UTF_8);
                return new Bundle(UntrustedPem.authorities(pem), "");
            } catch (MaterialException e) {
                return new Bundle(List.of(), source + " has no usable ca.crt: " + e.getMessage());
            }
        }
    }

    public record Read(ApiObject policy) implements Inputs.Query<TlsPolicy> {
        @Override
        public TlsPolicy compute(Inputs inputs) {
            JsonNode spec = policy.json().path("spec");
            JsonNode validation = spec.path("validation");
            if (validation.isMissingNode()) {
                return invalid(
                        spec.has("outline")
                                ? "the objects of its namespace take too much memory"
                                : "it has no spec.validation (expected: API version v1alpha3 or later)");
            }
            JsonNode references = validation.path("caCertificateRefs");
            if (references.isEmpty()
                    && !validation.path("wellKnownCACertificates").asString("").equals("System")) {
                return invalid("unsupported wellKnownCACertificates (expected: System)");
            }
            List<Problem> unresolved = new ArrayList<>();
            List<X509Certificate> authorities = references
                    .valueStream()
                    .flatMap(each -> authorities(inputs, each, unresolved).stream())
                    .distinct()
                    .toList();
            if (!references.isEmpty() && authorities.isEmpty()) {
                return new TlsPolicy(
                        null,
                        new Problem(
                                "NoValidCACertificate", unresolved.getFirst().message()),
                        unresolved);
            }
            JsonNode names = validation.path("subjectAltNames");
            var trust = new BackendTrust(
                    authorities,
                    Set.copyOf(names.findValuesAsString("hostname")),
                    Set.copyOf(names.findValuesAsString("uri")));
            return new TlsPolicy(new BackendTls(validation.path("hostname").asString(""), trust), null, unresolved);
        }

        private List<X509Certificate> authorities(Inputs inputs, JsonNode reference, List<Problem> unresolved) {
            ObjectKind kind = ObjectKind.SECRET.isNamedBy(reference) ? ObjectKind.SECRET : ObjectKind.CA_CONFIG_MAP;
            if (!kind.isNamedBy(reference)) {
                unresolved.add(new Problem(
                        "InvalidKind",
                        "unsupported kind of CA " + reference.path("kind") + " (expected: ConfigMap or Secret)"));
                return List.of();
            }
            Bundle bundle = inputs.get(new BundleOf(local(policy, kind, reference)));
            if (bundle.authorities().isEmpty()) {
                unresolved.add(new Problem("InvalidCACertificateRef", bundle.problem()));
            }
            return bundle.authorities();
        }
    }

    private static TlsPolicy invalid(String message) {
        return new TlsPolicy(null, new Problem("Invalid", message), List.of());
    }

    /** A policy never reaches into another namespace. */
    private static ObjectKey local(ApiObject policy, ObjectKind kind, JsonNode reference) {
        return new ObjectKey(
                kind, policy.key().namespace(), reference.path("name").asString(""));
    }

    /** Also those of API version v1alpha2, so that they are closed and do not get plain text. */
    public static List<Target> targetsOf(ApiObject policy) {
        JsonNode spec = policy.json().path("spec");
        return (spec.has("targetRef")
                        ? Stream.of(spec.get("targetRef"))
                        : spec.path("targetRefs").valueStream())
                // The core group is often written as "core" or "v1". Every other one has a dot.
                .filter(each -> each.path("kind").asString("").equals("Service")
                        && !each.path("group").asString("").contains("."))
                .map(each -> new Target(
                        policy,
                        local(policy, ObjectKind.SERVICE, each),
                        each.path("sectionName").asString("")))
                .toList();
    }
}
