package io.millrace.proxy.feature.kubernetes.gateway;

import io.millrace.proxy.config.spec.Fragments;
import io.millrace.proxy.feature.kubernetes.api.ApiObject;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.feature.kubernetes.model.GatewayService;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.Port;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/**
 * Decides how clients reach each Gateway. A Gateway stays on the Service that it has. A new one shares {@code publish-service}
 * if all its ports are there and free, and otherwise gets a Service of its own.
 */
@NullMarked
final class GatewayExposure {

    private final Inputs inputs;
    private final OwnServices services;
    private final GatewaySockets sockets;
    private final PortOwners owners;

    /** The ports of {@code publish-service}; missing if there is no such Service, or Gateways do not use it. */
    private final JsonNode publishedPorts;

    GatewayExposure(Inputs inputs, OwnServices services, GatewaySockets sockets, PortOwners owners) {
        this.inputs = inputs;
        this.services = services;
        this.sockets = sockets;
        this.owners = owners;
        ObjectKey key = inputs.settings().publishService();
        ApiObject published = key == null || !inputs.settings().addresses().isEmpty() ? null : inputs.object(key);
        publishedPorts =
                published == null ? MissingNode.getInstance() : published.json().at("/spec/ports");
    }

    /** Whether it is on {@code publish-service} already, and could lose that address to another Gateway. */
    boolean isSharing(ApiObject gateway) {
        return services.isEnabled()
                && !(owners.portsOf(gateway.key()).isEmpty()
                        && sharedInStatus(gateway).isEmpty());
    }

    /** For a Gateway that 0.4.0 served, these are the only record. */
    private List<String> sharedInStatus(ApiObject gateway) {
        return GatewaySockets.values(gateway.json().at("/status/addresses")).stream()
                .filter(sockets.sharedAddresses()::contains)
                .toList();
    }

    /** The condition Programmed, as far as {@code spec.addresses} and {@code kubernetes.addresses} decide it. */
    StatusCondition checkAddress(ApiObject gateway) {
        GatewayService own = services.of(gateway);
        if (own == null) {
            return sockets.checkAddress(gateway);
        }
        return own.addresses().containsAll(GatewaySockets.requested(gateway))
                ? StatusCondition.met(StatusCondition.PROGRAMMED)
                : StatusCondition.failed(
                        StatusCondition.PROGRAMMED,
                        "AddressNotUsable",
                        own.key() + " has not been assigned spec.addresses (see its Events)");
    }

    /** An address of its own stays reserved. The shared one would lead to another Gateway. */
    List<String> addressesOf(ApiObject gateway, boolean isServed) {
        GatewayService own = services.of(gateway);
        if (own != null) {
            return own.addresses();
        }
        List<String> addresses = sockets.addressesOf(gateway.key());
        if (isServed) {
            return addresses.isEmpty() ? sharedInStatus(gateway) : addresses;
        }
        return inputs.settings().addresses().isEmpty() ? List.of() : addresses;
    }

    /** Serves or refuses the accepted listeners. Returns why a Service that they need cannot be had, or else null. */
    @Nullable
    String expose(ApiObject gateway, Map<Port, List<GatewayListener>> byPort) {
        GatewayService own = services.of(gateway);
        boolean hasAddress = checkAddress(gateway).holds();
        String refusal = null;
        if (own != null || needsService(gateway, byPort)) {
            refusal = exposeOnOwnService(gateway, own, byPort, hasAddress);
            if (own != null || refusal == null) {
                return refusal;
            }
        }
        if (hasAddress) {
            Set<Port> recorded = owners.portsOf(gateway.key());
            Set<Port> kept = recorded.isEmpty() && isSharing(gateway) ? byPort.keySet() : recorded;
            for (var each : byPort.entrySet()) {
                Port port = each.getKey();
                if (refusal == null || isPublished(gateway.key(), port)) {
                    share(gateway.key(), port, each.getValue(), kept.contains(port));
                } else {
                    // With an open port it would count as sharing, and never get its Service.
                    each.getValue().forEach(listener -> listener.setReachable(unpublished(port)));
                }
            }
        }
        return refusal;
    }

    private @Nullable String exposeOnOwnService(
            ApiObject gateway,
            @Nullable GatewayService own,
            Map<Port, List<GatewayListener>> byPort,
            boolean hasAddress) {
        Set<Port> ports = new HashSet<>();
        byPort.forEach((port, listeners) -> {
            Fragments.Defaults defaults =
                    services.listenerDefaults(listeners.get(0).protocol());
            if (defaults == null) {
                GatewaySockets.refuse(
                        listeners,
                        listeners.get(0).protocol().word() + " would bypass the checks of the Ingress listeners"
                                + " (expected: a Gateway on a port of publish-service; in the chart, of service.extraPorts)");
                return;
            }
            ports.add(port);
            if (own != null && hasAddress) {
                bindPrivate(own, port, listeners, defaults);
            }
        });
        List<GatewayListener> usable = byPort.values().stream()
                .flatMap(List::stream)
                .filter(GatewayListener::isUsable)
                .toList();
        String refusal = own == null && usable.isEmpty() ? null : services.request(gateway, ports);
        if (own == null && refusal == null) {
            usable.forEach(each -> each.setReachable(StatusCondition.waitingFor("a Service of its own")));
        }
        return refusal;
    }

    private boolean needsService(ApiObject gateway, Map<Port, List<GatewayListener>> byPort) {
        if (!services.mayCreate()) {
            return false;
        }
        if (!GatewaySockets.requested(gateway).isEmpty()) {
            return !isSharing(gateway) && services.addressToRequest(gateway).isPresent();
        }
        List<Port> free = byPort.values().stream()
                .map(listeners -> listeners.get(0))
                .filter(each -> sockets.conflict(gateway.key(), each.port(), each.protocol()) == null)
                .map(GatewayListener::port)
                .toList();
        // The operator may bring clients to an open port by other means than publish-service.
        return isSharing(gateway)
                ? free.isEmpty()
                : free.size() < byPort.size() || !free.stream().allMatch(port -> isPublished(gateway.key(), port));
    }

    private StatusCondition unpublished(Port port) {
        return StatusCondition.failed(
                StatusCondition.PROGRAMMED,
                "Invalid",
                inputs.settings().publishService() + " has no port " + port
                        + " (add it; in the chart, to service.extraPorts)");
    }

    private boolean isPublished(ObjectKey gateway, Port port) {
        return publishedPorts.isMissingNode()
                || hasPublishedPort(port)
                || sockets.ingressListener(gateway, port) != null;
    }

    private boolean hasPublishedPort(Port port) {
        return publishedPorts
                .valueStream()
                .filter(each -> Port.of(each).isUdp() == port.isUdp())
                .anyMatch(
                        each -> each.path("targetPort").asInt(each.path("port").asInt(0)) == port.number());
    }

    private void share(ObjectKey gateway, Port port, List<GatewayListener> listeners, boolean hadPort) {
        if (services.countTargeting(port.number()) > 0
                || (services.mayCreate()
                        && !hadPort
                        && port.number() >= GatewayService.FIRST_PORT
                        && !hasPublishedPort(port))) {
            GatewaySockets.refuse(listeners, "it is reserved for the Services of Gateways");
            return;
        }
        services.reserve(port.number());
        sockets.bind(gateway, port, listeners);
        ObjectKey published = inputs.settings().publishService();
        for (GatewayListener listener : listeners) {
            if (!isPublished(gateway, port)) {
                listener.setReachable(unpublished(port));
            } else if (!publishedPorts.isMissingNode()
                    && sockets.addressesOf(gateway).isEmpty()) {
                listener.setReachable(StatusCondition.waitingFor("an address of " + published));
            }
        }
    }

    private void bindPrivate(
            GatewayService service, Port port, List<GatewayListener> listeners, Fragments.Defaults defaults) {
        int target = service.privatePorts().getOrDefault(port, 0);
        // Until the holder of the Lease has corrected a collision, the port could get another Gateway's clients.
        boolean isMapped = services.isExclusive(target) && !hasPublishedPort(port.withNumber(target));
        if (isMapped) {
            sockets.bindPrivate(service.owner().key(), port.withNumber(target), listeners, defaults);
        }
        for (GatewayListener listener : listeners) {
            if (service.addresses().isEmpty()) {
                listener.setReachable(StatusCondition.waitingFor("an address of " + service.key()));
            } else if (!isMapped || !hasReadyPod(service, target)) {
                listener.setReachable(
                        StatusCondition.waitingFor("a ready pod on port " + port + " of " + service.key()));
            }
        }
    }

    private boolean hasReadyPod(GatewayService service, int target) {
        return inputs
                .in(
                        ObjectKind.ENDPOINT_SLICE,
                        service.key().namespace() + "/" + service.key().name())
                .stream()
                .map(ApiObject::json)
                .filter(slice -> slice.path("ports")
                        .valueStream()
                        .anyMatch(each -> each.path("port").asInt(0) == target))
                .flatMap(slice -> slice.path("endpoints").valueStream())
                .anyMatch(endpoint -> endpoint.at("/conditions/ready").asBoolean(true));
    }
}
