package io.millrace.proxy.feature.discovery;

import io.millrace.healthcheck.name.NamePolicy;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.ShortForm;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.schema.Variables;
import io.millrace.proxy.config.spec.ConfigSpec;
import io.millrace.proxy.config.spec.CrossChecks;
import io.millrace.proxy.config.spec.PoolSpec;
import io.millrace.proxy.config.spec.ViaSpec;
import io.millrace.proxy.config.value.Addresses;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.config.value.FileType;
import io.millrace.proxy.feature.plugin.PluginSpec;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.nodes.Tag;

/** The pool key {@code discovery}. */
@NullMarked
final class DiscoverySpec {
    /** Each has a thread, and a connection to its registry. */
    private static final int MAX_POOLS = 500;

    /** The default of Consul's limit for one client address. */
    private static final int CONSUL_CONNECTIONS = 200;

    private static final Key<Integer> PORT =
            Key.optional("port", Scalars.whole(1, 65_535), "as registered", "Port of all endpoints");

    private static final Key<FileRef> FILE = Key.optional(
            "file", new FileType(), "none", "YAML or JSON file with endpoints or zones, which is watched for changes");

    private static final Key<String> SRV_NAME = Key.required(
            "name",
            text("a full name such as _http._tcp.api.example.com", 253, Addresses.HOST_NAME + "\\.?"),
            "Name of the SRV records; no search list applies");
    private static final Key<List<Located<InetSocketAddress>>> SRV_SERVERS = Key.optional(
            "servers",
            ListType.of("addresses", Addresses.nameServer(), 1, 8),
            "dns.servers",
            "Name servers, queried in this order");
    private static final Key<Values> SRV = Key.optional(
            "srv",
            new ShortForm<>(new Section(List.of(SRV_NAME, SRV_SERVERS, PORT)), SRV_NAME),
            "none",
            "DNS SRV records. Their priorities become tiers");

    private static final Key<String> CONSUL_SERVICE =
            Key.required("service", consulName("a service"), "Name of the service");
    private static final Key<URI> CONSUL_SERVER = Key.withDefault(
            "server", RegistrySpec.url("a Consul agent"), "http://127.0.0.1:8500", "URL of the HTTP API");
    private static final Key<String> TAG =
            Key.optional("tag", text("a tag", 255, "[ -~]+"), "all instances", "Use only the instances with this tag");
    private static final Key<String> DATACENTER =
            Key.optional("datacenter", consulName("a datacenter"), "the agent's", "Datacenter of the service");
    private static final Key<String> ZONE_KEY = Key.withDefault(
            "zone-key",
            consulName("a metadata key"),
            "zone",
            "Key of the service's or node's metadata that holds the zone");
    private static final Key<Values> CONSUL = Key.optional(
            "consul",
            new ShortForm<>(
                    new Section(List.of(
                            CONSUL_SERVICE,
                            CONSUL_SERVER,
                            TAG,
                            DATACENTER,
                            ZONE_KEY,
                            PORT,
                            RegistrySpec.TOKEN_FILE,
                            RegistrySpec.CA_FILE)),
                    CONSUL_SERVICE),
            "none",
            "The instances of a Consul service");

    private static final Key<String> SERVICE =
            Key.required("service", text("the name of a Service", 63, RegistrySpec.LABEL), "Name of the Service");
    private static final Key<String> NAMESPACE = Key.optional(
            "namespace",
            text("the name of a namespace", 63, RegistrySpec.LABEL),
            "the pod's, else default",
            "Namespace of the Service");
    private static final Key<String> PORT_NAME = Key.optional(
            "port",
            new ScalarType<>(
                            "the name of a Service's port, or a port of its pods",
                            Set.of(Tag.STR),
                            Map.of("type", List.of("string", "integer"), "pattern", "^" + RegistrySpec.LABEL + "$"),
                            DiscoverySpec::port)
                    .expanding(Variables.Scope.ANYWHERE),
            "the only port",
            "Name of the Service's port, or the port number of the pods");
    private static final Key<Values> KUBERNETES = Key.optional(
            "kubernetes",
            new ShortForm<>(
                    new Section(List.of(
                            SERVICE,
                            NAMESPACE,
                            PORT_NAME,
                            RegistrySpec.API_SERVER,
                            RegistrySpec.API_TOKEN_FILE,
                            RegistrySpec.API_CA_FILE)),
                    SERVICE),
            "none",
            "The EndpointSlices of a Kubernetes Service");

    private static final List<Key<?>> SOURCES = List.of(FILE, SRV, CONSUL, KUBERNETES, PluginSpec.SOURCE);
    private static final Key<Duration> STALE_AFTER = Key.withDefault(
            "stale-after",
            Scalars.duration("3s", "15m"),
            "30s",
            "Raise the alarm when the source has not confirmed the endpoints for this long");

    static final Key<Values> DISCOVERY = Key.optional(
            "discovery",
            new Section(
                    List.of(FILE, SRV, CONSUL, KUBERNETES, PluginSpec.SOURCE, STALE_AFTER),
                    Map.of(
                            "oneOf",
                            SOURCES.stream()
                                    .map(key -> Map.of("required", List.of(key.name())))
                                    .toList())),
            "none",
            "One source of endpoints, whose changes apply without a reload");

    private DiscoverySpec() {}

    private static ScalarType<String> text(String expected, int maxLength, String form) {
        return Scalars.text(expected, maxLength, form, text -> text).expanding(Variables.Scope.ANYWHERE);
    }

    private static ScalarType<String> consulName(String what) {
        return text("the name of " + what, 255, "[A-Za-z0-9_][A-Za-z0-9._:-]*");
    }

    private static String port(String text) throws Refused {
        String expected = "a name such as http, or a number 1..65535";
        if (text.matches("[0-9]+")) {
            return Integer.toString(Scalars.whole(text, 1, 65_535, expected));
        }
        if (text.length() > 63 || !text.matches(RegistrySpec.LABEL)) {
            throw new Refused("not a port", expected);
        }
        return text;
    }

    static void check(Values root, Reading reading) {
        List<Located<Values>> all = CrossChecks.said(CrossChecks.present(root.items(ConfigSpec.POOLS)), DISCOVERY);
        if (all.size() > MAX_POOLS) {
            reading.refuse(
                    all.get(MAX_POOLS).spot(), "too many pools with discovery (expected: at most " + MAX_POOLS + ")");
        }
        checkConsulConnections(all, reading);
        for (Located<Values> discovery : all) {
            Values keys = discovery.value();
            long sources = SOURCES.stream().filter(keys::says).count();
            if (sources != 1) {
                reading.refuse(
                        discovery.spot(),
                        (sources == 0 ? "no source" : "several sources")
                                + " (expected: one of file, srv, consul, kubernetes, plugin)");
            }
            checkFile(keys.of(FILE), keys, reading);
            RegistrySpec.checkServer(keys.of(CONSUL), CONSUL_SERVER, reading);
            if (keys.of(KUBERNETES) != null) {
                RegistrySpec.checkApiServer(keys.located(KUBERNETES), reading);
            }
        }
    }

    /** Both processes of an upgrade watch every pool, so half of the limit is safe. */
    private static void checkConsulConnections(List<Located<Values>> all, Reading reading) {
        Map<String, List<Located<Values>>> byServer = new LinkedHashMap<>();
        for (Located<Values> discovery : all) {
            Values consul = discovery.value().of(CONSUL);
            URI server = consul == null ? null : consul.of(CONSUL_SERVER);
            if (server != null) {
                byServer.computeIfAbsent(server.getRawAuthority(), unused -> new ArrayList<>())
                        .add(discovery);
            }
        }
        for (List<Located<Values>> pools : byServer.values()) {
            if (pools.size() > CONSUL_CONNECTIONS / 2) {
                reading.warn(
                        pools.get(CONSUL_CONNECTIONS / 2).spot(),
                        pools.size() + " pools each hold a connection to one Consul agent, and two in an upgrade;"
                                + " by default it accepts " + CONSUL_CONNECTIONS
                                + " (expected: the agent's limits.http_max_conns_per_client above " + 2 * pools.size()
                                + ")");
            }
        }
    }

    /** A broken source stops no start or reload, so its problems are warnings. */
    private static void checkFile(@Nullable FileRef file, Values discovery, Reading reading) {
        try {
            if (file != null) {
                EndpointFile.parse(file.path(), EndpointFile.text(file.path()));
            }
        } catch (IOException e) {
            reading.warn(discovery.located(FILE).spot(), "cannot use the endpoints: " + e.getMessage());
        }
    }

    static @Nullable DiscoveryConfig build(Values root) {
        Map<String, DiscoveryConfig.PoolDiscovery> pools = new LinkedHashMap<>();
        for (Located<Values> located : root.items(ConfigSpec.POOLS)) {
            Values pool = located.value();
            Values discovery = pool.of(DISCOVERY);
            if (discovery != null) {
                Map<String, DiscoveryConfig.ListedZone> zones = PoolSpec.zones(pool).stream()
                        .map(Located::value)
                        .collect(Collectors.toMap(
                                zone -> zone.of(PoolSpec.ZONE_NAME),
                                zone -> new DiscoveryConfig.ListedZone(
                                        zone.says(PoolSpec.ROLE)
                                                || zone.says(PoolSpec.TIER)
                                                || !zone.items(PoolSpec.ENDPOINTS)
                                                        .isEmpty(),
                                        zone.of(PoolSpec.STATE))));
                pools.put(
                        pool.of(PoolSpec.NAME),
                        new DiscoveryConfig.PoolDiscovery(
                                source(pool.of(PoolSpec.NAME), discovery, ConfigSpec.names(root)),
                                discovery.of(STALE_AFTER),
                                zones,
                                ViaSpec.build(pool, Values.NONE)));
            }
        }
        return pools.isEmpty() ? null : new DiscoveryConfig(pools);
    }

    private static SourceConfig source(String pool, Values discovery, NamePolicy dns) {
        if (discovery.says(PluginSpec.SOURCE)) {
            Values plugin = discovery.of(PluginSpec.SOURCE);
            return new SourceConfig.OfPlugin(PluginSpec.source(pool, plugin), plugin.of(PluginSpec.INTERVAL));
        }
        if (discovery.says(FILE)) {
            return new SourceConfig.OfFile(discovery.of(FILE).path().toAbsolutePath());
        }
        if (discovery.says(SRV)) {
            Values srv = discovery.of(SRV);
            return new SourceConfig.OfSrv(
                    srv.of(SRV_NAME),
                    srv.says(SRV_SERVERS)
                            ? srv.items(SRV_SERVERS).stream()
                                    .map(Located::value)
                                    .toList()
                            : dns.servers(),
                    srv.of(PORT),
                    dns);
        }
        if (discovery.says(CONSUL)) {
            Values consul = discovery.of(CONSUL);
            return new SourceConfig.OfConsul(
                    new RegistryServer(
                            consul.of(CONSUL_SERVER),
                            RegistrySpec.path(consul, RegistrySpec.TOKEN_FILE, null),
                            RegistrySpec.path(consul, RegistrySpec.CA_FILE, null)),
                    consul.of(CONSUL_SERVICE),
                    consul.of(TAG),
                    consul.of(DATACENTER),
                    consul.of(ZONE_KEY),
                    consul.of(PORT));
        }
        return kubernetes(discovery.of(KUBERNETES), dns);
    }

    private static SourceConfig kubernetes(Values keys, NamePolicy dns) {
        RegistryServer server = RegistrySpec.apiServer(keys);
        String namespace = keys.says(NAMESPACE) ? keys.of(NAMESPACE) : RegistrySpec.namespaceOfPod(keys, "default");
        return new SourceConfig.OfKubernetes(server, namespace, keys.of(SERVICE), keys.of(PORT_NAME), dns.families());
    }
}
