package io.millrace.proxy.feature.kubernetes.model;

import io.millrace.proxy.feature.kubernetes.api.ApiObject;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/** The IP addresses and host names at which clients reach {@code publish-service}; none while it has none. */
@NullMarked
public record PublishedAddresses() implements Inputs.Query<List<String>> {

    /** Of a Gateway's status. */
    private static final int MAX_ADDRESSES = 16;

    @Override
    public List<String> compute(Inputs inputs) {
        ObjectKey key = inputs.settings().publishService();
        ApiObject object = key == null ? null : inputs.object(key);
        return object == null ? List.of() : of(object.json());
    }

    /** A load balancer that is still pending has none: its cluster IP must not get into public DNS. */
    public static List<String> of(JsonNode service) {
        boolean isLoadBalancer = service.at("/spec/type").asString("").equals("LoadBalancer");
        JsonNode addresses = Stream.of("/status/loadBalancer/ingress", "/spec/externalIPs")
                .map(service::at)
                .filter(list -> !list.isEmpty())
                .findFirst()
                .orElse(isLoadBalancer ? MissingNode.getInstance() : service.at("/spec/clusterIPs"));
        return addresses
                .valueStream()
                .map(each -> each.isObject()
                        ? each.path("ip").asString(each.path("hostname").asString(""))
                        : each.asString(""))
                .filter(address -> !address.isEmpty() && !address.equals("None"))
                .limit(MAX_ADDRESSES)
                .toList();
    }

    /** The addresses of a Service within the cluster. */
    public static List<String> clusterIps(Inputs inputs, @Nullable ObjectKey service) {
        return Stream.ofNullable(service == null ? null : inputs.object(service))
                .flatMap(object -> object.json().at("/spec/clusterIPs").valueStream())
                .map(value -> value.asString(""))
                .toList();
    }
}
