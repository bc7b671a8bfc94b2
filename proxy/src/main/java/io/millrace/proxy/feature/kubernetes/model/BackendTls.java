package io.millrace.proxy.feature.kubernetes.model;

import io.millrace.proxy.config.tls.BackendTrust;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.feature.kubernetes.api.ObjectStore;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/**
 * The TLS that a BackendTLSPolicy requires for one port of a Service. A port gets plain text only if it is known that no policy
 * is meant for it.
 *
 * @param hostname the SNI name, and the name in the certificate unless {@code trust} has names
 */
@NullMarked
public record BackendTls(String hostname, BackendTrust trust) {

    private enum Knowledge {
        CURRENT,
        STALE,
        LOST
    }

    /** Other changes of the store's shortage stop at this step. */
    private record KnowledgeOf(String namespace) implements Inputs.Query<Knowledge> {
        @Override
        public Knowledge compute(Inputs inputs) {
            ObjectStore.Shortage shortage = inputs.shortage();
            return shortage.lacks(ObjectKind.BACKEND_TLS_POLICY, namespace)
                    ? Knowledge.LOST
                    : shortage.policiesUnknown() ? Knowledge.STALE : Knowledge.CURRENT;
        }
    }

    /** Whether a route has used this port while the policies were current. It lasts while one uses it. */
    private record WasKnown(ObjectKey service, String portName) implements Inputs.Memory<AtomicBoolean> {
        @Override
        public AtomicBoolean compute(Inputs inputs) {
            return new AtomicBoolean();
        }
    }

    /** An Ingress has its annotations, and a TLSRoute passes on the client's own TLS. */
    public static boolean appliesTo(ObjectKind kind) {
        return kind.isRoute() && kind != ObjectKind.TLS_ROUTE;
    }

    /** Null for plain text. */
    static @Nullable BackendTls of(Inputs inputs, ObjectKey service, String portName, boolean isUdp)
            throws UnresolvedException {
        requireKnown(inputs, service, portName);
        List<TlsPolicy.Target> targets = inputs.get(new TlsPolicy.TargetsOn(service));
        TlsPolicy.Target target =
                winner(targets, portName).or(() -> winner(targets, "")).orElse(null);
        if (target == null) {
            // A misspelt or renamed port could be this one.
            for (TlsPolicy.Target each : targets) {
                if (portOf(inputs, each).isMissingNode()) {
                    throw unusable(service, each.policy() + " names the port " + each.section() + ", which it lacks");
                }
            }
            return null;
        }
        if (isUdp) {
            throw unusable(service, target.policy() + " covers its UDP port (expected: a sectionName of a TCP port)");
        }
        TlsPolicy policy = inputs.get(new TlsPolicy.Read(target.policy()));
        if (policy.rejection() != null) {
            throw unusable(
                    service,
                    target.policy() + " cannot be applied: "
                            + policy.rejection().message());
        }
        return policy.tls();
    }

    /** While the watch of policies fails, a port that is in use keeps its last known policy, as all objects do. */
    private static void requireKnown(Inputs inputs, ObjectKey service, String portName) throws UnresolvedException {
        Knowledge knowledge = inputs.get(new KnowledgeOf(service.namespace()));
        AtomicBoolean wasKnown = inputs.get(new WasKnown(service, portName));
        if (knowledge == Knowledge.CURRENT) {
            wasKnown.set(true);
        } else if (knowledge == Knowledge.LOST) {
            throw unusable(service, "a BackendTLSPolicy of its namespace does not fit into the memory");
        } else if (!wasKnown.get()) {
            throw unusable(service, "the BackendTLSPolicies cannot be listed");
        }
    }

    /** The target that wins among those with this section. */
    public static Optional<TlsPolicy.Target> winner(List<TlsPolicy.Target> targets, String section) {
        return targets.stream().filter(each -> each.section().equals(section)).findFirst();
    }

    /** The entry of the Service's ports that a target's section names; missing if there is none. */
    public static JsonNode portOf(Inputs inputs, TlsPolicy.Target target) {
        return Stream.ofNullable(inputs.object(target.service()))
                .flatMap(service -> service.json().at("/spec/ports").valueStream())
                .filter(port -> port.path("name").asString("").equals(target.section()))
                .findFirst()
                .orElse(MissingNode.getInstance());
    }

    private static UnresolvedException unusable(ObjectKey service, String why) {
        return new UnresolvedException(
                UnresolvedException.UNUSABLE_POLICY, service + " gets no traffic, because " + why);
    }
}
