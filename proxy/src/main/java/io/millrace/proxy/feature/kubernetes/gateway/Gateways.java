package io.millrace.proxy.feature.kubernetes.gateway;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.feature.kubernetes.api.ApiObject;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.feature.kubernetes.model.Contribution;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.KubernetesConfig;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Our GatewayClass and its Gateways, without their routes.
 *
 * @param ofClass null if the class does not exist, or belongs to another controller
 * @param listeners those that they add to the node
 * @param portLines what {@link PortOwners} records
 */
@NullMarked
record Gateways(
        @Nullable Contribution ofClass,
        Map<ObjectKey, Placed> byKey,
        List<ListenerConfig> listeners,
        List<String> portLines) {

    /** One Gateway, with the conditions of each of its listeners. */
    record Placed(
            ApiObject object,
            List<StatusCondition> conditions,
            List<String> addresses,
            Map<AttachmentPoint, List<StatusCondition>> listeners,
            List<Contribution.ListenerCertificate> certificates) {

        Contribution contribution(ToIntFunction<AttachmentPoint> attachedRoutes) {
            List<GatewayStatus.OfListener> statuses = new ArrayList<>();
            List<String> warnings =
                    new ArrayList<>(StatusCondition.warnings(conditions).toList());
            listeners.forEach((point, own) -> {
                statuses.add(new GatewayStatus.OfListener(
                        point.name(), point.kinds(), attachedRoutes.applyAsInt(point), own));
                StatusCondition.warnings(own).forEach(text -> warnings.add("listener " + point.name() + ": " + text));
            });
            return new Contribution(
                    object,
                    List.of(),
                    certificates,
                    List.of(),
                    new GatewayStatus(object.generation(), conditions, addresses, statuses),
                    warnings);
        }
    }

    /** A Gateway as its routes see it: with its listeners if it is ours. */
    record Parent(boolean exists, List<AttachmentPoint> listeners) {}

    record FindParent(ObjectKey gateway) implements Inputs.Query<Parent> {
        @Override
        public Parent compute(Inputs inputs) {
            Placed placed = inputs.get(new FindAll()).byKey().get(gateway);
            return new Parent(
                    inputs.object(gateway) != null,
                    placed == null ? List.of() : List.copyOf(placed.listeners().keySet()));
        }
    }

    record FindAll() implements Inputs.Query<Gateways> {
        @Override
        public Gateways compute(Inputs inputs) {
            String name = inputs.settings().className();
            List<ApiObject> ours = inputs.all(ObjectKind.GATEWAY).stream()
                    .filter(each ->
                            each.json().at("/spec/gatewayClassName").asText().equals(name))
                    .toList();
            PortOwners ports = new PortOwners(inputs, ours);
            ApiObject gatewayClass = inputs.object(new ObjectKey(ObjectKind.GATEWAY_CLASS, "", name));
            if (gatewayClass == null
                    || !gatewayClass.json().at("/spec/controllerName").asText().equals(KubernetesConfig.CONTROLLER)) {
                return new Gateways(null, Map.of(), List.of(), ports.lines());
            }
            StatusCondition accepted = checkParameters(gatewayClass.json().path("spec"));
            GatewaySockets sockets = new GatewaySockets(inputs, ours, ports);
            Map<ObjectKey, Placed> byKey = new LinkedHashMap<>();
            ours.forEach(gateway -> byKey.put(gateway.key(), place(inputs, gateway, accepted, sockets)));
            var status = new GatewayStatus.OfClass(gatewayClass.generation(), accepted);
            return new Gateways(
                    Contribution.report(
                            gatewayClass,
                            status,
                            StatusCondition.warnings(List.of(accepted)).toList()),
                    byKey,
                    sockets.opened(),
                    ports.lines());
        }
    }

    private static StatusCondition checkParameters(JsonNode owner) {
        return owner.has("parametersRef")
                ? StatusCondition.failed(
                        StatusCondition.ACCEPTED,
                        "InvalidParameters",
                        "a parametersRef of a Gateway or its class is not supported")
                : StatusCondition.met(StatusCondition.ACCEPTED);
    }

    private static StatusCondition checkSpec(JsonNode spec) {
        return Set.of("IPAddress", "Hostname")
                        .containsAll(spec.path("addresses").findValuesAsText("type"))
                ? checkParameters(spec.path("infrastructure"))
                : StatusCondition.failed(
                        StatusCondition.ACCEPTED,
                        "UnsupportedAddress",
                        "unsupported type of address (expected: IPAddress or Hostname)");
    }

    private static Placed place(Inputs inputs, ApiObject gateway, StatusCondition ofClass, GatewaySockets sockets) {
        JsonNode spec = gateway.json().path("spec");
        List<GatewayListener> listeners = spec.path("listeners")
                .valueStream()
                .map(each -> new GatewayListener(inputs, gateway.key(), spec, each))
                .toList();
        StatusCondition accepted = ofClass.holds() ? checkSpec(spec) : ofClass;
        StatusCondition programmed = sockets.checkAddress(gateway);
        if (accepted.holds() && programmed.holds()) {
            listeners.stream()
                    .filter(GatewayListener::isAccepted)
                    .collect(Collectors.groupingBy(GatewayListener::port, TreeMap::new, Collectors.toList()))
                    .forEach((port, onPort) -> sockets.bind(gateway.key(), port, onPort));
        }
        if (accepted.holds() && !listeners.stream().allMatch(GatewayListener::isAccepted)) {
            accepted = new StatusCondition(
                    StatusCondition.ACCEPTED,
                    listeners.stream().anyMatch(GatewayListener::isAccepted),
                    "ListenersNotValid",
                    "");
        }
        boolean served = listeners.stream().anyMatch(GatewayListener::isServed);
        if (programmed.holds() && !served) {
            programmed = StatusCondition.failed(StatusCondition.PROGRAMMED, "Invalid", "");
        }
        Map<AttachmentPoint, List<StatusCondition>> points = new LinkedHashMap<>();
        listeners.forEach(listener -> points.put(listener.attachmentPoint(listeners), listener.conditions()));
        // An address of its own stays reserved. The shared one would lead to another Gateway.
        boolean hasAddress = served || !inputs.settings().addresses().isEmpty();
        return new Placed(
                gateway,
                List.of(accepted, programmed),
                hasAddress ? sockets.addressesOf(gateway.key()) : List.of(),
                points,
                listeners.stream().flatMap(GatewayListener::certificates).toList());
    }
}
