package io.millrace.proxy.feature.kubernetes.gateway;

import io.millrace.proxy.config.spec.Fragments;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.feature.kubernetes.model.BackendTls;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.References;
import io.millrace.proxy.feature.kubernetes.model.ServicePool;
import io.millrace.proxy.feature.kubernetes.model.TlsPolicy;
import io.millrace.proxy.feature.kubernetes.model.UnresolvedException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** Resolves the backendRefs of one route, and collects its pools and what could not be resolved. */
@NullMarked
final class RuleBackends {

    /** The keys of a route, and the pools that get its requests. */
    record Action(Map<String, Object> keys, List<String> pools) {}

    private static final int MAX_WEIGHT = 1_000_000;

    final List<ServicePool> pools = new ArrayList<>();
    final List<UnresolvedException> unresolved = new ArrayList<>();
    final Set<String> warnings = new LinkedHashSet<>();

    /** The Services that it may use, and that a BackendTLSPolicy names. */
    final Set<ObjectKey> withPolicies = new HashSet<>();

    private final Inputs inputs;
    private final ObjectKey route;

    RuleBackends(Inputs inputs, ObjectKey route) {
        this.inputs = inputs;
        this.route = route;
    }

    /** The name of the pool; null if the reference is not valid. */
    @Nullable
    String pool(JsonNode reference) throws Fragments.InvalidException {
        if (!reference.path("filters").isEmpty()) {
            throw new Fragments.InvalidException(
                    "filters of a backendRef are not supported (expected: filters of the rule)");
        }
        try {
            if (!ObjectKind.SERVICE.isNamedBy(reference)) {
                throw new UnresolvedException(
                        "InvalidKind",
                        "unsupported kind of backend " + reference.path("kind") + " (expected: Service)");
            }
            ObjectKey service = References.follow(inputs, route, route.resolve(ObjectKind.SERVICE, reference))
                    .key();
            if (BackendTls.appliesTo(route.kind())
                    && !inputs.get(new TlsPolicy.TargetsOn(service)).isEmpty()) {
                withPolicies.add(service);
            }
            ServicePool pool = ServicePool.resolve(
                    inputs,
                    route,
                    service,
                    reference.path("port"),
                    route.kind() == ObjectKind.GRPC_ROUTE ? ServicePool.HTTP2 : Map.of());
            pools.add(pool);
            return pool.name();
        } catch (UnresolvedException e) {
            if (e.reason().equals(UnresolvedException.UNUSABLE_POLICY)) {
                // The reference is valid. The policy's status has the condition.
                warnings.add(e.getMessage());
            } else {
                unresolved.add(e);
            }
            return null;
        }
    }

    /** The action of a rule. The share of an invalid backend gets an error, and so does a rule without backends. */
    Action action(JsonNode references) throws Fragments.InvalidException {
        Map<Map.Entry<String, Object>, Integer> weights = new LinkedHashMap<>();
        for (JsonNode reference : references) {
            String pool = pool(reference);
            // For TCP and UDP, the specification also rejects the share of a Service without endpoints.
            boolean isEmpty = pool != null
                    && route.kind().takesWholePort()
                    && references.size() > 1
                    && !inputs.get(new ServicePool.HasPods(pools.getLast()));
            weights.merge(
                    pool == null || isEmpty ? error() : Map.entry("pool", pool),
                    reference.path("weight").asInt(1),
                    Integer::sum);
        }
        weights.values().removeIf(weight -> weight == 0);
        if (weights.isEmpty()) {
            weights.put(error(), 1);
        }
        List<String> targets = weights.keySet().stream()
                .filter(target -> !target.equals(error()))
                .map(target -> target.getValue().toString())
                .toList();
        if (weights.size() == 1 && !weights.containsKey(error())) {
            return new Action(Map.of("pool", targets.get(0)), targets);
        }
        double scale = Math.min(1, (double) MAX_WEIGHT / Collections.max(weights.values()));
        List<Object> shares = new ArrayList<>();
        weights.forEach((target, weight) ->
                shares.add(Map.ofEntries(target, Map.entry("weight", Math.max(1, Math.round(weight * scale))))));
        return new Action(Map.of("split", shares), targets);
    }

    /** The action of a rule that cannot be served. Its requests must not reach another rule, which may lack its filters. */
    Map<String, Object> refusal() {
        return route.kind() == ObjectKind.TLS_ROUTE || route.kind().takesWholePort()
                ? Map.of("split", List.of(Map.ofEntries(error())))
                : Map.of("respond", Map.ofEntries(error()));
    }

    /** gRPC clients read 503 as UNAVAILABLE. */
    private Map.Entry<String, Object> error() {
        return Map.entry("status", route.kind() == ObjectKind.GRPC_ROUTE ? 503 : 500);
    }
}
