package io.millrace.proxy.feature.kubernetes.gateway;

import io.millrace.proxy.feature.kubernetes.api.ApiObject;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** For each name or wildcard, the namespaces whose routes have it on an Ingress listener. */
@NullMarked
public record RouteHosts() implements Inputs.Query<Map<String, Set<String>>> {
    @Override
    public Map<String, Set<String>> compute(Inputs inputs) {
        Map<String, Set<String>> namespaces = new HashMap<>();
        for (ObjectKind kind : List.of(ObjectKind.HTTP_ROUTE, ObjectKind.GRPC_ROUTE)) {
            for (ApiObject route : inputs.all(kind)) {
                for (String host : inputs.get(new RouteTranslator.SharedHosts(route))) {
                    namespaces
                            .computeIfAbsent(host, unused -> new HashSet<>(2))
                            .add(route.key().namespace());
                }
            }
        }
        return namespaces;
    }
}
