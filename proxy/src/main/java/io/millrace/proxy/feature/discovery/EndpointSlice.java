package io.millrace.proxy.feature.discovery;

import io.millrace.healthcheck.ListDiff;
import io.millrace.healthcheck.name.NamePolicy;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * What a pool needs of one Kubernetes EndpointSlice.
 *
 * @param missingPort why its endpoints cannot be used; null if they can, or if it has none
 */
@NullMarked
record EndpointSlice(
        String addressType,
        List<Instance> instances,
        @Nullable String missingPort) {

    /** @param wantedPort a name or a number; null for the only port */
    static EndpointSlice of(JsonNode slice, @Nullable String wantedPort) {
        return of(slice, wantedPort, port(slice.path("ports"), wantedPort));
    }

    /** For a name that may be empty or look like a number. */
    static EndpointSlice ofNamedPort(JsonNode slice, String name) {
        return of(slice, name, namedPort(slice.path("ports"), name));
    }

    private static EndpointSlice of(JsonNode slice, @Nullable String wantedPort, int port) {
        String type = slice.path("addressType").asString("");
        if (port == 0 && !slice.path("endpoints").isEmpty()) {
            List<String> ports = slice.path("ports")
                    .valueStream()
                    .map(each -> each.path("name").asString("").isEmpty()
                            ? each.path("port").asString("")
                            : each.path("name").asString(""))
                    .toList();
            return new EndpointSlice(
                    type,
                    List.of(),
                    (wantedPort == null ? "no single port" : "no port " + wantedPort) + " (expected: "
                            + (ports.isEmpty() ? "a number as port" : "one of " + String.join(", ", ports) + " as port")
                            + ")");
        }
        List<Instance> instances = new ArrayList<>();
        for (JsonNode endpoint : slice.path("endpoints")) {
            // The further addresses of an endpoint are the same pod.
            InetSocketAddress address =
                    Instance.address(endpoint.path("addresses").path(0).asString(""), port);
            Instance.State state = state(endpoint.path("conditions"));
            if (address != null) {
                instances.add(Instance.of(address, 1, endpoint.path("zone").asString(""), state));
            }
        }
        return new EndpointSlice(type, instances, null);
    }

    /** This slice with the objects of its earlier version for the unchanged endpoints, so that later steps skip them. */
    EndpointSlice after(EndpointSlice earlier) {
        List<Instance> kept = ListDiff.of(earlier.instances, instances).carry(earlier.instances, instances::get);
        return new EndpointSlice(addressType, kept, missingPort);
    }

    /** 0 if there is none. A name may stand for another number in each slice. */
    private static int port(JsonNode ports, @Nullable String wanted) {
        if (wanted == null) {
            return ports.size() == 1 ? ports.path(0).path("port").asInt(0) : 0;
        }
        if (wanted.matches("[0-9]+")) {
            return Integer.parseInt(wanted);
        }
        return namedPort(ports, wanted);
    }

    private static int namedPort(JsonNode ports, String wanted) {
        return ports.valueStream()
                .filter(each -> each.path("name").asString("").equals(wanted))
                .mapToInt(each -> each.path("port").asInt(0))
                .findFirst()
                .orElse(0);
    }

    /** Without conditions, an endpoint is ready. */
    private static Instance.State state(JsonNode conditions) {
        if (conditions.path("terminating").asBoolean(false)) {
            return conditions.path("serving").asBoolean(true) ? Instance.State.TERMINATING : Instance.State.STOPPED;
        }
        return conditions.path("ready").asBoolean(true) ? Instance.State.READY : Instance.State.FAILING;
    }

    /** The endpoints of a Service. With dual stack, each pod is in a slice of each family. */
    static List<Instance> merge(Collection<EndpointSlice> slices, NamePolicy.Families families) throws IOException {
        Set<String> types = slices.stream()
                .filter(slice -> slice.instances.stream().anyMatch(each -> each.state() != Instance.State.STOPPED))
                .map(EndpointSlice::addressType)
                .collect(Collectors.toSet());
        for (EndpointSlice slice : slices) {
            // While a port is being added, only the new pods have it.
            if (types.isEmpty() && slice.missingPort != null) {
                throw new IOException(slice.missingPort);
            }
        }
        String leftOut = switch (families) {
            case IPV4_FIRST -> types.contains("IPv4") ? "IPv6" : null;
            case IPV6_FIRST -> types.contains("IPv6") ? "IPv4" : null;
            case BOTH -> null;
        };
        List<Instance> all = new ArrayList<>(
                slices.stream().mapToInt(slice -> slice.instances.size()).sum());
        slices.stream()
                .filter(slice -> !slice.addressType.equals(leftOut))
                .forEach(slice -> all.addAll(slice.instances));
        return all;
    }
}
