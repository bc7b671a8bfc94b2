package io.millrace.proxy.feature.kubernetes.gateway;

import io.millrace.healthcheck.probe.UnixAddress;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.spec.Fragments;
import io.millrace.proxy.config.spec.ListenerSpec;
import io.millrace.proxy.config.spec.RouteSpec;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.feature.kubernetes.api.ApiObject;
import io.millrace.proxy.feature.kubernetes.api.NamespaceQuota;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.Machine;
import io.millrace.proxy.feature.kubernetes.model.ObjectNames;
import io.millrace.proxy.feature.kubernetes.model.OwnSockets;
import io.millrace.proxy.feature.kubernetes.model.Port;
import io.millrace.proxy.feature.kubernetes.model.PublishedAddresses;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** Gives free addresses and ports to Gateways, oldest first. Two Gateways never share a socket. */
@NullMarked
final class GatewaySockets {

    private static final int MAX_LISTENERS = 1000;

    /** This many routes that a listener inherits from the file count as one more listener. */
    private static final int ROUTES_PER_LISTENER = 8;

    private final Inputs inputs;
    private final PortOwners ports;
    private final Map<ObjectKey, InetAddress> addresses = new HashMap<>();
    private final Set<InetAddress> free;

    private final NamespaceQuota quota = new NamespaceQuota(MAX_LISTENERS);
    private final List<ListenerConfig> opened = new ArrayList<>();

    /** A Gateway keeps the address in its status, so all nodes agree on it, also after a restart. */
    GatewaySockets(Inputs inputs, List<ApiObject> gateways, PortOwners ports) {
        this.inputs = inputs;
        this.ports = ports;
        this.free = new LinkedHashSet<>(inputs.settings().addresses());
        gateways.forEach(gateway -> assign(gateway, parsed(values(gateway.json().at("/status/addresses")))));
        gateways.forEach(gateway -> assign(gateway, parsed(requested(gateway))));
        gateways.forEach(gateway -> assign(gateway, free));
    }

    private void assign(ApiObject gateway, Collection<InetAddress> candidates) {
        List<String> requested = requested(gateway);
        List<InetAddress> wanted = parsed(requested);
        if (!addresses.containsKey(gateway.key())) {
            candidates.stream()
                    .filter(address ->
                            free.contains(address) && (requested.isEmpty() || wanted.equals(List.of(address))))
                    .findFirst()
                    .ifPresent(address -> {
                        free.remove(address);
                        addresses.put(gateway.key(), address);
                    });
        }
    }

    static List<String> requested(ApiObject gateway) {
        return values(gateway.json().at("/spec/addresses"));
    }

    static List<String> values(JsonNode list) {
        return list.findValuesAsString("value").stream()
                .filter(value -> !value.isEmpty())
                .toList();
    }

    private static List<InetAddress> parsed(List<String> texts) {
        return texts.stream()
                .map(IpLiteral::parseOrNull)
                .filter(Objects::nonNull)
                .toList();
    }

    /** Where clients reach a Gateway. */
    List<String> addressesOf(ObjectKey gateway) {
        return inputs.settings().addresses().isEmpty()
                ? inputs.get(new PublishedAddresses())
                : Stream.ofNullable(addresses.get(gateway)).map(IpLiteral::text).toList();
    }

    /** The condition Programmed, as far as the address decides it. */
    StatusCondition checkAddress(ApiObject gateway) {
        List<String> requested = requested(gateway);
        if (inputs.settings().addresses().isEmpty()
                ? sharedAddresses().containsAll(requested)
                : addresses.containsKey(gateway.key())) {
            return StatusCondition.met(StatusCondition.PROGRAMMED);
        }
        return requested.isEmpty()
                ? StatusCondition.failed(
                        StatusCondition.PROGRAMMED, "AddressNotAssigned", "all of kubernetes.addresses are in use")
                : StatusCondition.failed(
                        StatusCondition.PROGRAMMED,
                        "AddressNotUsable",
                        "cannot use spec.addresses (expected: one free address of kubernetes.addresses, or without that key those of publish-service)");
    }

    /** Those of {@code publish-service}, or its cluster IPs while it has no others. */
    List<String> sharedAddresses() {
        List<String> published = inputs.get(new PublishedAddresses());
        return published.isEmpty()
                ? PublishedAddresses.clusterIps(inputs, inputs.settings().publishService())
                : published;
    }

    /** Serves or refuses the accepted listeners that a Gateway has on one port. They have one protocol. */
    void bind(ObjectKey gateway, Port port, List<GatewayListener> listeners) {
        refuse(listeners, tryBind(gateway, port, listeners));
    }

    /** The same behind the Gateway's own Service. */
    void bindPrivate(
            ObjectKey gateway, Port privatePort, List<GatewayListener> listeners, Fragments.Defaults defaults) {
        refuse(listeners, open(gateway, privatePort, listeners, defaults));
    }

    static void refuse(List<GatewayListener> listeners, @Nullable String problem) {
        if (problem != null) {
            listeners.forEach(listener ->
                    listener.refuse("PortUnavailable", "cannot use port " + listener.port() + ": " + problem));
        }
    }

    /** The Ingress listener that has this port of a Gateway. */
    @Nullable
    ListenerConfig ingressListener(ObjectKey gateway, Port port) {
        InetAddress own = addresses.get(gateway);
        return inputs.ingressListeners().stream()
                .filter(each -> !port.isUdp()
                        && each.binds().stream()
                                .anyMatch(bind -> bind.getPort() == port.number()
                                        && (own == null || own.equals(bind.getAddress()))))
                .findFirst()
                .orElse(null);
    }

    /** Returns who else has the port; null if the Gateway can have it. */
    @Nullable
    String conflict(ObjectKey gateway, Port port, Protocol protocol) {
        InetAddress own = addresses.get(gateway);
        ListenerConfig shared = ingressListener(gateway, port);
        if (shared == null ? isReserved(own, port) : shared.protocol() != protocol) {
            return "the configuration file uses it";
        }
        if (own == null && !ports.isFreeFor(port, gateway)) {
            return "another Gateway has it (expected: another port, or kubernetes.addresses)";
        }
        return null;
    }

    /** Returns why the port cannot be had; null on success. */
    private @Nullable String tryBind(ObjectKey gateway, Port port, List<GatewayListener> listeners) {
        String conflict = conflict(gateway, port, listeners.get(0).protocol());
        if (conflict != null) {
            return conflict;
        }
        if (!addresses.containsKey(gateway)) {
            ports.claim(port, gateway);
        }
        ListenerConfig shared = ingressListener(gateway, port);
        if (shared != null) {
            listeners.forEach(
                    listener -> listener.share(shared.name(), inputs.settings().ingress()));
            return null;
        }
        return open(gateway, port, listeners, inputs.settings().listenerDefaults());
    }

    private @Nullable String open(
            ObjectKey gateway, Port port, List<GatewayListener> listeners, Fragments.Defaults defaults) {
        InetAddress own = addresses.get(gateway);
        List<InetSocketAddress> binds = (own == null ? nodeAddresses() : List.of(own))
                .stream()
                        .map(address -> new InetSocketAddress(address, port.number()))
                        .toList();
        String problem = inputs.machine().bindProblems().get(new Machine.Binds(binds, port.isUdp()));
        if (problem != null || listeners.stream().noneMatch(GatewayListener::isUsable)) {
            return problem;
        }
        int inheritedRoutes = defaults.values().items(ListenerSpec.ROUTES).size();
        if (!quota.take(gateway.namespace(), 1L + inheritedRoutes / ROUTES_PER_LISTENER)) {
            return "Gateways have opened too many ports";
        }
        String name = ObjectNames.of(gateway, listeners.get(0).port().toString());
        opened.add(Fragments.listener(name, binds, listeners.get(0).protocol(), defaults.values()));
        listeners.forEach(listener -> listener.serveOn(name, defaults.values().of(RouteSpec.PATH_FORM)));
        return null;
    }

    private boolean isReserved(@Nullable InetAddress own, Port port) {
        Set<String> sharable = port.isUdp()
                ? Set.of()
                : inputs.settings().ingress().listeners().keySet();
        return OwnSockets.ofFile(inputs.file(), sharable, port.isUdp()).stream()
                .anyMatch(bind -> bind.getPort() == port.number()
                        && (own == null || bind.getAddress().isAnyLocalAddress() || own.equals(bind.getAddress())));
    }

    /** Those of the first Ingress listener, or else all IPv4 addresses. */
    private List<InetAddress> nodeAddresses() {
        List<InetAddress> ofIngress = inputs.ingressListeners().stream()
                .limit(1)
                .flatMap(listener -> listener.binds().stream())
                .filter(bind -> !UnixAddress.isUnix(bind))
                .map(InetSocketAddress::getAddress)
                .distinct()
                .toList();
        return ofIngress.isEmpty() ? List.of(IpLiteral.ofBytes(new byte[4])) : ofIngress;
    }

    /** The listeners that the Gateways add to the node. */
    List<ListenerConfig> opened() {
        return List.copyOf(opened);
    }
}
