package io.millrace.proxy.feature.kubernetes.model;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.spec.Fragments;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.feature.discovery.ServiceEndpoints;
import io.millrace.proxy.feature.kubernetes.api.ApiObject;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.feature.kubernetes.api.PortRenames;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The pool for one port of a Service. A route holds only this, so a change of the endpoints does not touch the route.
 *
 * @param keys those of a pool in the file, which replace {@code pool-defaults}
 */
@NullMarked
public record ServicePool(String name, ObjectKey service, String portName, Map<String, Object> keys, boolean layer4)
        implements Inputs.Query<ServicePool.Built> {

    public static final Map<String, Object> HTTP2 = Map.of("upstream-protocol", "h2");

    private static final int VARIANT_LENGTH = 8;
    private static final long POOL_BYTES = 8 << 10;
    private static final long ENDPOINT_BYTES = 4 << 10;

    /** The pool with its endpoints, and the warnings for its Service. */
    public record Built(PoolConfig pool, int endpoints, List<String> warnings) implements Budget.Sized {
        @Override
        public long bytes() {
            return POOL_BYTES + ENDPOINT_BYTES * endpoints;
        }
    }

    /** Many pools have the same settings, and share them. */
    private record Settings(Map<String, Object> keys, boolean layer4) implements Inputs.Query<Checked> {
        @Override
        public Checked compute(Inputs inputs) {
            Map<String, Object> named = new HashMap<>(keys);
            named.put("name", "unnamed");
            try {
                return new Checked(
                        Fragments.pool(
                                named,
                                inputs.file()
                                        .find(KubernetesConfig.class)
                                        .poolDefaults()
                                        .values(),
                                layer4),
                        "");
            } catch (Fragments.InvalidException e) {
                return new Checked(null, String.valueOf(e.getMessage()));
            }
        }
    }

    private record FilePools() implements Inputs.Query<Set<String>> {
        @Override
        public Set<String> compute(Inputs inputs) {
            return inputs.file().pools().stream().map(PoolConfig::name).collect(Collectors.toSet());
        }
    }

    private record Checked(@Nullable PoolConfig pool, String problem) {
        PoolConfig orThrow() throws Fragments.InvalidException {
            if (pool == null) {
                throw new Fragments.InvalidException(problem);
            }
            return pool;
        }
    }

    /**
     * Finds the pool for a backend of the object {@code from}.
     *
     * @param port the number of the Service's port, or its name as text
     * @throws Fragments.InvalidException if the keys are not valid
     */
    public static ServicePool resolve(
            Inputs inputs, ObjectKey from, ObjectKey service, JsonNode port, Map<String, Object> keys)
            throws UnresolvedException, Fragments.InvalidException {
        JsonNode spec = References.follow(inputs, from, service).json().path("spec");
        if (spec.path("type").asText().equals("ExternalName")) {
            throw new UnresolvedException(
                    "InvalidKind", service + " has the type ExternalName, which is not supported");
        }
        JsonNode found = spec.path("ports")
                .valueStream()
                .filter(each -> each.path("protocol").asText("TCP").equals("TCP")
                        && each.path(port.isTextual() ? "name" : "port").equals(port))
                .findFirst()
                .orElseThrow(() -> new UnresolvedException("BackendNotFound", service + " has no TCP port " + port));
        boolean layer4 = from.kind() == ObjectKind.TLS_ROUTE;
        String appProtocol = layer4 ? "" : found.path("appProtocol").asText();
        if (appProtocol.equals("kubernetes.io/wss") && !keys.containsKey("tls")) {
            throw new UnresolvedException(
                    "UnsupportedProtocol", service + " needs TLS for its appProtocol " + appProtocol);
        }
        Map<String, Object> all = new HashMap<>(appProtocol.equals("kubernetes.io/h2c") ? HTTP2 : Map.of());
        all.putAll(keys);
        inputs.get(new Settings(all, layer4)).orThrow();
        String name = ObjectNames.shortened(service.namespace() + "." + service.name() + "."
                + found.path("port").asInt() + (layer4 ? ".tls" : variant(all)));
        if (inputs.get(new FilePools()).contains(name)) {
            throw new UnresolvedException("BackendNotFound", "the configuration file already has a pool named " + name);
        }
        return new ServicePool(name, service, found.path("name").asText(), Map.copyOf(all), layer4);
    }

    private static String variant(Map<String, Object> keys) {
        return keys.isEmpty()
                ? ""
                : keys.equals(HTTP2)
                        ? ".h2"
                        : "." + ObjectNames.hash(sorted(keys).toString()).substring(0, VARIANT_LENGTH);
    }

    private static Object sorted(Object value) {
        if (!(value instanceof Map<?, ?> map)) {
            return value;
        }
        Map<Object, Object> copy = new TreeMap<>();
        map.forEach((key, member) -> copy.put(key, sorted(member)));
        return copy;
    }

    static List<JsonNode> slices(Inputs inputs, ObjectKey service) {
        return inputs.in(ObjectKind.ENDPOINT_SLICE, service.namespace() + "/" + service.name()).stream()
                .map(ApiObject::json)
                .toList();
    }

    @Override
    public Built compute(Inputs inputs) {
        JsonNode json = Objects.requireNonNull(inputs.object(service)).json();
        var annotations = new ServiceAnnotations(json.at("/metadata/annotations"));
        List<String> warnings = new ArrayList<>(annotations.unknown());
        PoolConfig pool = settings(inputs, annotations, warnings).named(name);
        OwnSockets own = inputs.get(new OwnSockets.Find());
        int checkPort = pool.healthCheck() == null ? 0 : pool.healthCheck().port();
        Predicate<InetSocketAddress> allowed = address -> {
            boolean isOwn = own.contains(address.getAddress(), address.getPort())
                    || (checkPort != 0 && own.contains(address.getAddress(), checkPort));
            if (isOwn) {
                warnings.add("the endpoint " + IpLiteral.textWithPort(address)
                        + " is ignored, because it is Millrace itself");
            }
            return !isOwn;
        };
        try {
            List<JsonNode> slices = slices(inputs, service);
            PortRenames.align(json.at("/spec/ports"), portName, slices);
            pool = ServiceEndpoints.addTo(
                    pool, slices, portName, inputs.file().names().families(), annotations.backupZones(), allowed);
        } catch (IOException e) {
            warnings.add("its EndpointSlices cannot be used: " + e.getMessage());
        }
        return new Built(
                pool,
                pool.zones().stream().mapToInt(zone -> zone.endpoints().size()).sum(),
                List.copyOf(warnings));
    }

    /** A mistake in the health check takes no Service out of use. */
    private PoolConfig settings(Inputs inputs, ServiceAnnotations annotations, List<String> warnings) {
        try {
            Map<String, Object> all = new HashMap<>(keys);
            all.putAll(annotations.poolKeys(layer4 || keys.containsKey("tls")));
            return inputs.get(new Settings(all, layer4)).orThrow();
        } catch (Fragments.InvalidException e) {
            warnings.add("its health check annotations are ignored: " + e.getMessage());
            return Objects.requireNonNull(inputs.get(new Settings(keys, layer4)).pool());
        }
    }
}
