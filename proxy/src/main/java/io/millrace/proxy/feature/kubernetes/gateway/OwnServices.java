package io.millrace.proxy.feature.kubernetes.gateway;

import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.spec.Fragments;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.feature.kubernetes.api.ApiObject;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.model.GatewayService;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.KubernetesConfig;
import io.millrace.proxy.feature.kubernetes.model.OwnSockets;
import io.millrace.proxy.feature.kubernetes.model.Port;
import io.millrace.proxy.feature.kubernetes.model.PublishedAddresses;
import io.millrace.proxy.feature.kubernetes.model.ServicePlan;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The Services that Gateways have and ask for in one translation, within the limit on their number. */
@NullMarked
final class OwnServices {

    private final Inputs inputs;
    private final KubernetesConfig.@Nullable GatewayServices settings;
    private final Map<GatewayService.Owner, GatewayService> existing = new LinkedHashMap<>();
    private final Map<GatewayService.Owner, Set<Port>> wanted = new LinkedHashMap<>();
    private final Map<GatewayService.Owner, String> addresses = new HashMap<>();
    private final Map<Integer, Integer> usesByTarget = new HashMap<>();
    private final Set<Integer> reservedPorts;

    /** The namespace of the Gateway for each Service that exists or is granted. One that is being deleted still counts. */
    private final List<String> counted = new ArrayList<>();

    OwnServices(Inputs inputs, List<ApiObject> gateways) {
        this.inputs = inputs;
        settings = inputs.settings().gatewayServices();
        reservedPorts = OwnSockets.ofFile(inputs.file(), Set.of(), true).stream()
                .map(InetSocketAddress::getPort)
                .collect(Collectors.toCollection(HashSet::new));
        for (GatewayService service : inputs.get(new GatewayService.FindAll())) {
            existing.put(service.owner(), service);
            counted.add(service.owner().key().namespace());
            service.privatePorts().values().forEach(target -> usesByTarget.merge(target, 1, Integer::sum));
        }
        // A Gateway keeps its Service, and so its address, while it is invalid.
        gateways.stream()
                .map(GatewayService.Owner::of)
                .filter(existing::containsKey)
                .forEach(owner -> wanted.put(owner, Set.of()));
    }

    boolean isEnabled() {
        return settings != null && inputs.settings().addresses().isEmpty();
    }

    boolean mayCreate() {
        return isEnabled() && max() > 0;
    }

    private int max() {
        return settings == null ? 0 : settings.max();
    }

    @Nullable
    GatewayService of(ApiObject gateway) {
        return isEnabled() ? existing.get(GatewayService.Owner.of(gateway)) : null;
    }

    /** Asks for a Service with these ports. Returns why the Gateway cannot have it; null if nothing is known against it. */
    @Nullable
    String request(ApiObject gateway, Set<Port> ports) {
        GatewayService.Owner owner = GatewayService.Owner.of(gateway);
        if (!existing.containsKey(owner)) {
            int own = Collections.frequency(counted, gateway.key().namespace());
            int left = max() - counted.size() - 1;
            if (left < 0 || (own > 0 && own + 1 > 3 * left)) {
                return "it needs a Service of its own, but "
                        + (left < 0 ? "Gateways have reached" : "its namespace has its share of") + " the limit of "
                        + max() + " (raise kubernetes.gateway-services.max; in the chart, gatewayServices.max)";
            }
            counted.add(gateway.key().namespace());
        }
        wanted.put(owner, Set.copyOf(ports));
        addressToRequest(gateway).ifPresent(address -> addresses.put(owner, address));
        return inputs.machine().serviceRefusals().get(owner);
    }

    /** Never an address of our Services, because some load balancers would give it to both. */
    Optional<String> addressToRequest(ApiObject gateway) {
        List<String> requested = GatewaySockets.requested(gateway);
        ObjectKey key = inputs.settings().publishService();
        ApiObject published = key == null ? null : inputs.object(key);
        if (requested.size() != 1
                || settings == null
                || !settings.requestAddresses()
                || published == null
                || published.json().at("/status/loadBalancer/ingress").isEmpty()) {
            return Optional.empty();
        }
        return Optional.ofNullable(IpLiteral.parseOrNull(requested.get(0)))
                .filter(address -> Stream.concat(
                                Stream.of(published.key()),
                                existing.values().stream().map(GatewayService::key))
                        .flatMap(this::allAddresses)
                        .map(IpLiteral::parseOrNull)
                        .noneMatch(address::equals))
                .map(IpLiteral::text);
    }

    private Stream<String> allAddresses(ObjectKey service) {
        return Stream.concat(
                Stream.ofNullable(inputs.object(service)).flatMap(each -> PublishedAddresses.of(each.json()).stream()),
                PublishedAddresses.clusterIps(inputs, service).stream());
    }

    /** Keeps a port of the pods from becoming a private one. */
    void reserve(int port) {
        reservedPorts.add(port);
    }

    /** How many ports of these Services lead to a port of the pods. */
    int countTargeting(int port) {
        return usesByTarget.getOrDefault(port, 0);
    }

    boolean isExclusive(int port) {
        return port >= GatewayService.FIRST_PORT && countTargeting(port) == 1 && !reservedPorts.contains(port);
    }

    /** Null if these Services may not carry the protocol. */
    Fragments.@Nullable Defaults listenerDefaults(Protocol protocol) {
        return Objects.requireNonNull(settings).listeners().get(protocol);
    }

    /** Null if there is no Service to write or to delete. */
    @Nullable
    ServicePlan plan() {
        ObjectKey published = inputs.settings().publishService();
        return settings == null || published == null || counted.isEmpty()
                ? null
                : new ServicePlan(
                        published, settings, wanted, addresses, List.copyOf(existing.values()), reservedPorts);
    }
}
