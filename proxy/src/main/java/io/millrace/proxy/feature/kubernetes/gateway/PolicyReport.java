package io.millrace.proxy.feature.kubernetes.gateway;

import io.millrace.proxy.config.value.JsonMappers;
import io.millrace.proxy.feature.kubernetes.api.ApiObject;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.feature.kubernetes.model.BackendTls;
import io.millrace.proxy.feature.kubernetes.model.Contribution;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.Port;
import io.millrace.proxy.feature.kubernetes.model.TlsPolicy;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * The status and warnings of one BackendTLSPolicy.
 *
 * @param ancestors for each of our Gateways, the policy's Services that its routes use
 */
@NullMarked
record PolicyReport(ApiObject policy, Map<ObjectKey, Set<ObjectKey>> ancestors) implements Inputs.Query<Contribution> {

    /** The Gateways of other classes, as ancestors. */
    private record Foreign() implements Inputs.Query<Set<JsonNode>> {
        @Override
        public Set<JsonNode> compute(Inputs inputs) {
            Set<ObjectKey> ours = inputs.get(new Gateways.FindAll()).byKey().keySet();
            return inputs.all(ObjectKind.GATEWAY).stream()
                    .map(ApiObject::key)
                    .filter(key -> !ours.contains(key))
                    .map(PolicyReport::reference)
                    .collect(Collectors.toSet());
        }
    }

    static List<Contribution> ofAll(Inputs inputs, List<RouteTranslator.Translated> routes) {
        Map<ObjectKey, Set<ObjectKey>> gatewaysByService = new HashMap<>();
        for (RouteTranslator.Translated route : routes) {
            for (ObjectKey service : route.withPolicies()) {
                route.attached()
                        .forEach(point -> gatewaysByService
                                .computeIfAbsent(service, _ -> new HashSet<>())
                                .add(point.gateway()));
            }
        }
        Map<ApiObject, Map<ObjectKey, Set<ObjectKey>>> byPolicy = new HashMap<>();
        gatewaysByService.forEach((service, gateways) -> {
            for (TlsPolicy.Target target : inputs.get(new TlsPolicy.TargetsOn(service))) {
                var ancestors = byPolicy.computeIfAbsent(target.policy(), _ -> new HashMap<>());
                gateways.forEach(gateway ->
                        ancestors.computeIfAbsent(gateway, _ -> new HashSet<>()).add(service));
            }
        });
        return inputs.all(ObjectKind.BACKEND_TLS_POLICY).stream()
                .map(policy -> inputs.get(new PolicyReport(policy, byPolicy.getOrDefault(policy, Map.of()))))
                .toList();
    }

    private static JsonNode reference(ObjectKey gateway) {
        return JsonMappers.SHARED
                .createObjectNode()
                .put("group", ObjectKind.GATEWAY_GROUP)
                .put("kind", gateway.kind().title())
                .put("namespace", gateway.namespace())
                .put("name", gateway.name());
    }

    @Override
    public Contribution compute(Inputs inputs) {
        Map<JsonNode, List<StatusCondition>> entries = new LinkedHashMap<>();
        ancestors.entrySet().stream()
                .sorted(Comparator.comparing(each -> each.getKey().toString()))
                .forEach(each -> entries.put(reference(each.getKey()), conditions(inputs, each.getValue())));
        List<String> warnings = new ArrayList<>(
                entries.values().stream().flatMap(StatusCondition::warnings).toList());
        if (entries.size() > RouteStatus.Members.ANCESTORS.max) {
            warnings.add("it applies to " + entries.size() + " Gateways, but its status has no room for all");
        }
        if (!entries.isEmpty() && !policy.json().at("/spec/options").isEmpty()) {
            warnings.add("spec.options is ignored");
        }
        return Contribution.report(
                policy,
                new RouteStatus(policy.generation(), entries, inputs.get(new Foreign()), RouteStatus.Members.ANCESTORS),
                warnings);
    }

    private List<StatusCondition> conditions(Inputs inputs, Set<ObjectKey> services) {
        TlsPolicy read = inputs.get(new TlsPolicy.Read(policy));
        List<TlsPolicy.Problem> ofTargets = TlsPolicy.targetsOf(policy).stream()
                .filter(target -> services.contains(target.service()))
                .flatMap(target -> Stream.ofNullable(problem(inputs, target)))
                .toList();
        return List.of(
                condition(
                        StatusCondition.ACCEPTED,
                        Stream.concat(ofTargets.stream(), Stream.ofNullable(read.rejection()))),
                condition(
                        StatusCondition.RESOLVED_REFS,
                        Stream.concat(
                                read.unresolved().stream(),
                                ofTargets.stream().filter(each -> each.reason().equals("TargetNotFound")))));
    }

    private static StatusCondition condition(String type, Stream<TlsPolicy.Problem> problems) {
        return problems.findFirst()
                .map(each -> StatusCondition.failed(type, each.reason(), each.message()))
                .orElse(StatusCondition.met(type));
    }

    private TlsPolicy.@Nullable Problem problem(Inputs inputs, TlsPolicy.Target target) {
        ObjectKey service = target.service();
        if (!target.section().isEmpty()) {
            JsonNode port = BackendTls.portOf(inputs, target);
            if (port.isMissingNode()) {
                return new TlsPolicy.Problem("TargetNotFound", service + " has no port named " + target.section());
            } else if (Port.of(port).isUdp()) {
                return new TlsPolicy.Problem(
                        "Invalid", "the port " + target.section() + " of " + service + " is for UDP");
            }
        }
        ApiObject winner = BackendTls.winner(inputs.get(new TlsPolicy.TargetsOn(service)), target.section())
                .orElse(target)
                .policy();
        return winner.equals(policy)
                ? null
                : new TlsPolicy.Problem("Conflicted", winner + " has the same target, and goes first");
    }
}
