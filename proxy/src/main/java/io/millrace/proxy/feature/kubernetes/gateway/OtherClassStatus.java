package io.millrace.proxy.feature.kubernetes.gateway;

import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.feature.kubernetes.model.Contribution;
import io.millrace.proxy.feature.kubernetes.model.DesiredStatus;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.KubernetesConfig;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import tools.jackson.databind.JsonNode;

/**
 * The status of a GatewayClass that names our controller, but is not this node's class. The specification requires a
 * verdict on it. Another Millrace may serve it, so a verdict on the current generation is never replaced.
 */
@NullMarked
record OtherClassStatus(long generation) implements DesiredStatus {
    private static final StatusCondition UNSERVED = StatusCondition.failed(
            StatusCondition.ACCEPTED,
            "Unsupported",
            "no Millrace has accepted this class (expected: one with this name in kubernetes.class)");

    static List<Contribution> reports(Inputs inputs) {
        return inputs.all(ObjectKind.GATEWAY_CLASS).stream()
                .filter(each -> !each.key().name().equals(inputs.settings().className()))
                .filter(each ->
                        each.json().at("/spec/controllerName").asString("").equals(KubernetesConfig.CONTROLLER))
                .map(each -> Contribution.report(each, new OtherClassStatus(each.generation()), List.of()))
                .toList();
    }

    @Override
    public Map<String, Object> over(JsonNode current, String now) {
        boolean judged = current.path("conditions")
                .valueStream()
                .anyMatch(each -> each.path("type").asString("").equals(StatusCondition.ACCEPTED)
                        && each.path("observedGeneration").asLong(0) >= generation);
        return judged ? Map.of() : new GatewayStatus.OfClass(generation, UNSERVED, List.of()).over(current, now);
    }
}
