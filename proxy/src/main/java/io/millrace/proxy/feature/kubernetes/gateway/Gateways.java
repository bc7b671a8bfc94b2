package io.millrace.proxy.feature.kubernetes.gateway;

import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.feature.kubernetes.api.ApiObject;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.feature.kubernetes.model.Contribution;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.KubernetesConfig;
import io.millrace.proxy.feature.kubernetes.model.Port;
import io.millrace.proxy.feature.kubernetes.model.ServicePlan;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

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
        List<String> portLines,
        @Nullable ServicePlan services) {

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
                    .filter(each -> each.json()
                            .at("/spec/gatewayClassName")
                            .asString("")
                            .equals(name))
                    .toList();
            OwnServices services = new OwnServices(inputs, ours);
            PortOwners ports = new PortOwners(
                    inputs,
                    ours.stream().filter(each -> services.of(each) == null).toList());
            ApiObject gatewayClass = inputs.object(new ObjectKey(ObjectKind.GATEWAY_CLASS, "", name));
            if (gatewayClass == null
                    || !gatewayClass
                            .json()
                            .at("/spec/controllerName")
                            .asString("")
                            .equals(KubernetesConfig.CONTROLLER)) {
                return new Gateways(null, Map.of(), List.of(), ports.lines(), services.plan());
            }
            StatusCondition accepted = checkParameters(gatewayClass.json().path("spec"));
            GatewaySockets sockets = new GatewaySockets(inputs, ours, ports);
            Map<ObjectKey, Placed> byKey = new LinkedHashMap<>();
            GatewayExposure exposure = new GatewayExposure(inputs, services, sockets, ports);
            Map<Boolean, List<ApiObject>> bySharing =
                    ours.stream().collect(Collectors.partitioningBy(exposure::isSharing));
            Stream.of(true, false)
                    .flatMap(isSharing -> bySharing.getOrDefault(isSharing, List.of()).stream())
                    .forEach(gateway -> byKey.put(gateway.key(), place(inputs, gateway, accepted, exposure)));
            var status = new GatewayStatus.OfClass(
                    gatewayClass.generation(), accepted, SupportedFeatures.of(inputs.settings()));
            return new Gateways(
                    Contribution.report(
                            gatewayClass,
                            status,
                            StatusCondition.warnings(List.of(accepted)).toList()),
                    byKey,
                    sockets.opened(),
                    ports.lines(),
                    services.plan());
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
                        .containsAll(spec.path("addresses").findValuesAsString("type"))
                ? checkParameters(spec.path("infrastructure"))
                : StatusCondition.failed(
                        StatusCondition.ACCEPTED,
                        "UnsupportedAddress",
                        "unsupported type of address (expected: IPAddress or Hostname)");
    }

    /** The accepted listeners. Those that disagree on the protocol of their port are refused. */
    private static Map<Port, List<GatewayListener>> byPort(List<GatewayListener> listeners) {
        Map<Port, List<GatewayListener>> byPort = listeners.stream()
                .filter(GatewayListener::isAccepted)
                .collect(Collectors.groupingBy(GatewayListener::port, TreeMap::new, Collectors.toList()));
        for (List<GatewayListener> onPort : List.copyOf(byPort.values())) {
            if (onPort.stream().map(GatewayListener::protocol).distinct().count() > 1) {
                onPort.forEach(GatewayListener::refuseProtocolConflict);
                byPort.remove(onPort.get(0).port());
            }
        }
        return byPort;
    }

    /** A Gateway is programmed if clients can connect to one of its listeners. */
    private static StatusCondition programmed(List<GatewayListener> listeners, @Nullable String noService) {
        StatusCondition best = listeners.stream()
                .filter(GatewayListener::isUsable)
                .map(GatewayListener::programmed)
                .max(Comparator.comparing(StatusCondition::holds))
                .orElse(StatusCondition.failed(StatusCondition.PROGRAMMED, "Invalid", ""));
        return noService == null
                ? best
                : new StatusCondition(
                        StatusCondition.PROGRAMMED,
                        best.holds(),
                        best.holds() ? best.reason() : "NoResources",
                        noService);
    }

    private static Placed place(Inputs inputs, ApiObject gateway, StatusCondition ofClass, GatewayExposure exposure) {
        JsonNode spec = gateway.json().path("spec");
        List<GatewayListener> listeners = spec.path("listeners")
                .valueStream()
                .map(each -> new GatewayListener(inputs, gateway.key(), spec, each))
                .toList();
        StatusCondition accepted = ofClass.holds() ? checkSpec(spec) : ofClass;
        StatusCondition programmed = exposure.checkAddress(gateway);
        String noService = accepted.holds() ? exposure.expose(gateway, byPort(listeners)) : null;
        if (accepted.holds() && !listeners.stream().allMatch(GatewayListener::isAccepted)) {
            accepted = new StatusCondition(
                    StatusCondition.ACCEPTED,
                    listeners.stream().anyMatch(GatewayListener::isAccepted),
                    "ListenersNotValid",
                    "");
        }
        boolean served = listeners.stream().anyMatch(GatewayListener::isServed);
        if (programmed.holds() || noService != null) {
            programmed = programmed(listeners, noService);
        }
        Map<AttachmentPoint, List<StatusCondition>> points = new LinkedHashMap<>();
        listeners.forEach(listener -> points.put(listener.attachmentPoint(listeners), listener.conditions()));

        return new Placed(
                gateway,
                List.of(accepted, programmed),
                exposure.addressesOf(gateway, served),
                points,
                listeners.stream().flatMap(GatewayListener::certificates).toList());
    }
}
