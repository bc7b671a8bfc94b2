package io.millrace.proxy.feature.kubernetes.model;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.proxy.feature.kubernetes.api.ApiObject;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The IP addresses and host names at which clients reach {@code publish-service}; none while it has none. */
@NullMarked
public record PublishedAddresses() implements Inputs.Query<List<String>> {

    /** Of a Gateway's status. */
    private static final int MAX_ADDRESSES = 16;

    @Override
    public List<String> compute(Inputs inputs) {
        ObjectKey key = inputs.settings().publishService();
        ApiObject object = key == null ? null : inputs.object(key);
        if (object == null) {
            return List.of();
        }
        JsonNode service = object.json();
        JsonNode addresses = Stream.of("/status/loadBalancer/ingress", "/spec/externalIPs")
                .map(service::at)
                .filter(list -> !list.isEmpty())
                .findFirst()
                .orElse(service.at("/spec/clusterIPs"));
        return addresses
                .valueStream()
                .map(each -> each.isObject()
                        ? each.path("ip").asText(each.path("hostname").asText())
                        : each.asText())
                .filter(address -> !address.isEmpty() && !address.equals("None"))
                .limit(MAX_ADDRESSES)
                .toList();
    }
}
