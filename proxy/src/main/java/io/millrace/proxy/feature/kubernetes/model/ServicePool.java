package io.millrace.proxy.feature.kubernetes.model;

import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.spec.Fragments;
import io.millrace.proxy.config.tls.BackendTrust;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.config.value.JsonMappers;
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
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * The pool for one port of a Service. A route holds only this, so a change of the endpoints does not touch the route.
 *
 * @param keys those of a pool in the file, which replace {@code pool-defaults}
 * @param external null for a Service with pods
 * @param trust null without a BackendTLSPolicy
 */
@NullMarked
public record ServicePool(
        String name,
        ObjectKey service,
        String portName,
        Map<String, Object> keys,
        Traffic traffic,
        List<String> signedAs,
        @Nullable ExternalName external,
        @Nullable BackendTrust trust)
        implements Inputs.Query<ServicePool.Built> {

    public static final Map<String, Object> HTTP2 = Map.of("upstream-protocol", "h2");

    /** What a pool gets. */
    public enum Traffic {
        REQUESTS(""),
        PASSTHROUGH(".tls"),
        TCP(".tcp"),
        UDP(".udp");

        private final String suffix;

        Traffic(String suffix) {
            this.suffix = suffix;
        }

        /** A check that suits the HTTP servers of {@code pool-defaults} would fail any other. */
        private Map<String, Object> keys() {
            return this == TCP || this == UDP ? Map.of("health-check", "off") : Map.of();
        }
    }

    private static final long TLS_BYTES = 20 << 10;
    private static final long CA_BYTES = 256;
    private static final long POOL_BYTES = 8 << 10;
    private static final long ENDPOINT_BYTES = 4 << 10;

    /** The pool with its endpoints, and the warnings for its Service. */
    public record Built(PoolConfig pool, int endpoints, List<String> warnings) implements Budget.Sized {
        @Override
        public long bytes() {
            BackendTrust trust =
                    pool.upstream().tls() == null ? null : pool.upstream().tls().trust();
            return POOL_BYTES
                    + ENDPOINT_BYTES * endpoints
                    + (trust == null
                            ? 0
                            : TLS_BYTES + CA_BYTES * trust.authorities().size());
        }
    }

    /** Whether a pool has an endpoint that takes requests. Other changes of its endpoints stop at this step. */
    public record HasPods(ServicePool pool) implements Inputs.Query<Boolean> {
        @Override
        public Boolean compute(Inputs inputs) {
            return pool.compute(inputs).pool().zones().stream()
                    .flatMap(zone -> zone.endpoints().stream())
                    .anyMatch(endpoint -> !endpoint.reportedDown());
        }
    }

    /** Many pools have the same settings, and share them. */
    private record Settings(
            Map<String, Object> keys,
            Traffic traffic,
            @Nullable BackendTrust trust) implements Inputs.Query<Checked> {
        @Override
        public Checked compute(Inputs inputs) {
            Map<String, Object> named = new HashMap<>(traffic.keys());
            named.putAll(keys);
            named.put("name", "unnamed");
            try {
                return new Checked(
                        Fragments.pool(
                                named,
                                inputs.file()
                                        .find(KubernetesConfig.class)
                                        .poolDefaults()
                                        .values(),
                                traffic != Traffic.REQUESTS,
                                trust),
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
        Traffic traffic = switch (from.kind()) {
            case TLS_ROUTE -> Traffic.PASSTHROUGH;
            case TCP_ROUTE -> Traffic.TCP;
            case UDP_ROUTE -> Traffic.UDP;
            default -> Traffic.REQUESTS;
        };
        return resolve(inputs, from, service, port, keys, traffic);
    }

    /** The same for a pool that gets this traffic. */
    public static ServicePool resolve(
            Inputs inputs, ObjectKey from, ObjectKey service, JsonNode port, Map<String, Object> keys, Traffic traffic)
            throws UnresolvedException, Fragments.InvalidException {
        JsonNode spec = References.follow(inputs, from, service).json().path("spec");
        boolean isExternal = spec.path("type").asString("").equals("ExternalName");
        String protocol = traffic == Traffic.UDP ? "UDP" : "TCP";
        JsonNode found = findPort(spec, protocol, port.isString() ? "name" : "port", port)
                .or(() ->
                        findPort(spec, protocol, "targetPort", port).filter(each -> from.kind() == ObjectKind.INGRESS))
                .or(() -> isExternal && port.isInt()
                        ? Optional.of(JsonMappers.SHARED.createObjectNode().put("port", port.asInt(0)))
                        : Optional.empty())
                .orElseThrow(() ->
                        new UnresolvedException("BackendNotFound", service + " has no " + protocol + " port " + port));
        ExternalName external =
                isExternal ? ExternalName.of(inputs.settings().externalNames(), service, spec, found) : null;

        String portName = found.path("name").asString("");
        BackendTls tls = BackendTls.appliesTo(from.kind())
                ? BackendTls.of(inputs, service, portName, traffic == Traffic.UDP)
                : null;
        String appProtocol =
                traffic != Traffic.REQUESTS ? "" : found.path("appProtocol").asString("");
        if (appProtocol.equals("kubernetes.io/wss") && !keys.containsKey("tls") && tls == null) {
            throw new UnresolvedException(
                    "UnsupportedProtocol", service + " needs TLS for its appProtocol " + appProtocol);
        }
        Map<String, Object> all = new HashMap<>(appProtocol.equals("kubernetes.io/h2c") ? HTTP2 : Map.of());
        all.putAll(keys);
        var names = new PoolNames(service, found.path("port").asInt(0));
        // A pool of its own, so that it shares no connection with the clients that use plain text.
        String name = names.of(all, traffic.suffix + (tls == null ? "" : ".verified"));
        BackendTrust trust = tls == null ? null : tls.trust();
        if (tls != null) {
            all.put(
                    "tls",
                    Map.of(
                            "server-name",
                            tls.hostname(),
                            "verify-name",
                            !tls.trust().hasNames()));
        }
        inputs.get(new Settings(all, traffic, trust)).orThrow();
        if (inputs.get(new FilePools()).contains(name)) {
            throw new UnresolvedException("BackendNotFound", "the configuration file already has a pool named " + name);
        }
        return new ServicePool(
                name, service, portName, Map.copyOf(all), traffic, names.forCookies(all), external, trust);
    }

    public boolean layer4() {
        return traffic != Traffic.REQUESTS;
    }

    private static Optional<JsonNode> findPort(JsonNode spec, String protocol, String field, JsonNode value) {
        return spec.path("ports")
                .valueStream()
                .filter(each -> each.path("protocol").asString("TCP").equals(protocol)
                        && each.has(field)
                        && each.path(field).equals(value))
                .findFirst();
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
        pool = signedAs.isEmpty() ? pool : pool.signedAs(PoolNames.accepted(inputs, name, signedAs), signedAs.get(0));
        OwnSockets own = inputs.get(new OwnSockets.Find(traffic == Traffic.UDP));
        int checkPort = pool.healthCheck() == null ? 0 : pool.healthCheck().port();
        if (external != null) {
            return external.addTo(pool, checkPort, own, warnings);
        }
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
            all.putAll(
                    annotations.poolKeys(traffic == Traffic.PASSTHROUGH || (trust == null && keys.containsKey("tls"))));
            return inputs.get(new Settings(all, traffic, trust)).orThrow();
        } catch (Fragments.InvalidException e) {
            warnings.add("its health check annotations are ignored: " + e.getMessage());
            return Objects.requireNonNull(
                    inputs.get(new Settings(keys, traffic, trust)).pool());
        }
    }
}
