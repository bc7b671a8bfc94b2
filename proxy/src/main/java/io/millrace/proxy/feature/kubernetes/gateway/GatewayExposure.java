package io.millrace.proxy.feature.kubernetes.gateway;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.millrace.proxy.feature.kubernetes.api.ApiObject;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.feature.kubernetes.model.GatewayService;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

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
        List<String> shown = GatewaySockets.values(gateway.json().at("/status/addresses"));
        return services.isEnabled()
                && (owners.hasPort(gateway.key()) || !Collections.disjoint(shown, sockets.sharedAddresses()));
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
                        "cannot use spec.addresses (expected: those of " + own.key() + ")");
    }

    /** An address of its own stays reserved. The shared one would lead to another Gateway. */
    List<String> addressesOf(ApiObject gateway, boolean isServed) {
        GatewayService own = services.of(gateway);
        if (own != null) {
            return own.addresses();
        }
        return isServed || !inputs.settings().addresses().isEmpty() ? sockets.addressesOf(gateway.key()) : List.of();
    }

    /** Serves or refuses the accepted listeners. Returns why a Service that they need cannot be had, or else null. */
    @Nullable
    String expose(ApiObject gateway, Map<Integer, List<GatewayListener>> byPort) {
        GatewayService own = services.of(gateway);
        if (own != null) {
            String refusal = services.request(gateway, byPort.keySet());
            byPort.forEach((port, listeners) -> bindPrivate(own, port, listeners));
            return refusal;
        }
        String refusal = null;
        if (needsService(gateway, byPort)) {
            List<GatewayListener> usable = byPort.values().stream()
                    .flatMap(List::stream)
                    .filter(GatewayListener::isUsable)
                    .toList();
            refusal = usable.isEmpty() ? null : services.request(gateway, byPort.keySet());
            if (refusal == null) {
                usable.forEach(each -> each.setReachable(StatusCondition.waitingFor("a Service of its own")));
                return null;
            }
        }
        byPort.forEach((port, listeners) -> share(gateway.key(), port, listeners));
        return refusal;
    }

    private boolean needsService(ApiObject gateway, Map<Integer, List<GatewayListener>> byPort) {
        if (!services.mayCreate() || !GatewaySockets.requested(gateway).isEmpty()) {
            return false;
        }
        long shareable = byPort.values().stream()
                .map(listeners -> listeners.get(0))
                .filter(each -> isPublished(gateway.key(), each.port())
                        && sockets.conflict(gateway.key(), each.port(), each.protocol()) == null)
                .count();
        return isSharing(gateway) ? shareable == 0 : shareable < byPort.size();
    }

    private boolean isPublished(ObjectKey gateway, int port) {
        return publishedPorts.isMissingNode()
                || hasPublishedPort(port)
                || sockets.ingressListener(gateway, port) != null;
    }

    private boolean hasPublishedPort(int port) {
        return publishedPorts
                .valueStream()
                .filter(each -> each.path("protocol").asText("TCP").equals("TCP"))
                .anyMatch(
                        each -> each.path("targetPort").asInt(each.path("port").asInt()) == port);
    }

    private void share(ObjectKey gateway, int port, List<GatewayListener> listeners) {
        if (services.countTargeting(port) > 0
                || (services.mayCreate() && port >= GatewayService.FIRST_PORT && !hasPublishedPort(port))) {
            GatewaySockets.refuse(listeners, "it is reserved for the Services of Gateways");
            return;
        }
        sockets.bind(gateway, port, listeners);
        ObjectKey published = inputs.settings().publishService();
        for (GatewayListener listener : listeners) {
            if (!isPublished(gateway, port)) {
                listener.setReachable(StatusCondition.failed(
                        StatusCondition.PROGRAMMED,
                        "Invalid",
                        published + " has no port " + port + " (add it; in the chart, to service.extraPorts)"));
            } else if (!publishedPorts.isMissingNode()
                    && sockets.addressesOf(gateway).isEmpty()) {
                listener.setReachable(StatusCondition.waitingFor("an address of " + published));
            }
        }
    }

    private void bindPrivate(GatewayService service, int port, List<GatewayListener> listeners) {
        int target = service.privatePorts().getOrDefault(port, 0);
        // Until the holder of the Lease has corrected a collision, the port could get another Gateway's clients.
        boolean isMapped = services.isExclusive(target) && !hasPublishedPort(target);
        if (isMapped) {
            sockets.bindPrivate(
                    service.owner().key(),
                    target,
                    listeners,
                    services.listenerDefaults(listeners.get(0).protocol()));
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
                        .anyMatch(each -> each.path("port").asInt() == target))
                .flatMap(slice -> slice.path("endpoints").valueStream())
                .anyMatch(endpoint -> endpoint.at("/conditions/ready").asBoolean(true));
    }
}
