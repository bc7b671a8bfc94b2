package io.millrace.proxy.feature.kubernetes.gateway;

import io.millrace.proxy.feature.kubernetes.api.ApiObject;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BinaryOperator;
import org.jspecify.annotations.NullMarked;

/** For each name or wildcard, the namespaces whose routes have it on an Ingress listener, each with its oldest. */
@NullMarked
public record RouteHosts() implements Inputs.Query<Map<String, Map<String, ApiObject>>> {
    @Override
    public Map<String, Map<String, ApiObject>> compute(Inputs inputs) {
        Map<String, Map<String, ApiObject>> namespaces = new HashMap<>();
        for (ObjectKind kind : List.of(ObjectKind.HTTP_ROUTE, ObjectKind.GRPC_ROUTE)) {
            for (ApiObject route : inputs.all(kind)) {
                for (String host : inputs.get(new RouteTranslator.SharedHosts(route))) {
                    namespaces
                            .computeIfAbsent(host, unused -> new HashMap<>(2))
                            .merge(route.key().namespace(), route, BinaryOperator.minBy(ApiObject.OLDEST_FIRST));
                }
            }
        }
        return namespaces;
    }
}
