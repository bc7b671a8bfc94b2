package io.millrace.proxy.config.spec;

import io.millrace.healthcheck.name.NamePolicy;
import io.millrace.proxy.config.ClusterConfig;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.NodeConfig;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.schema.Extensions;
import io.millrace.proxy.config.schema.FeatureSpec;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.value.NamedNetworks;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.snakeyaml.engine.v2.nodes.Node;

/**
 * The specification of a configuration file: every key with its type, range, default and one line of explanation.
 *
 * <p>The reader, the JSON Schema and the reference table of the documentation are all made from it. What holds between
 * keys (names that must exist, addresses that must differ) is in {@link CrossChecks}.
 */
public final class ConfigSpec {
    static final int MAX_LISTENERS = 1000;
    public static final int MAX_POOLS = 20_000;

    /** Of pools that say so: with those that flows have by themselves, no more than nodes can compare. */
    static final int MAX_TABLES = 500;

    static final int MAX_ROUTES = 100_000;
    public static final int MAX_ENDPOINTS = 50_000;
    static final int MAX_CONNECTIONS = 10_000_000;

    private static final List<FeatureSpec> FEATURES = Extensions.of(FeatureSpec.class);
    private static final List<Key<?>> STANDALONE = FEATURES.stream()
            .<Key<?>>map(FeatureSpec::standaloneKey)
            .filter(Objects::nonNull)
            .toList();

    static final Key<Values> NODE = Key.section("node", NodeSpec.SECTION, "Settings of this process");
    public static final Key<Values> LOG = Key.section("log", LogSpec.SECTION, "The process log on standard error");
    static final Key<Values> LIMITS = Key.section("limits", NodeSpec.LIMITS, "Process-wide limits");
    static final Key<Values> DNS = Key.section("dns", DnsSpec.SECTION, "DNS resolution of endpoint host names");
    public static final Key<List<Located<Values>>> LISTENERS = Key.optional(
            "listeners",
            ListType.of("listeners", ListenerSpec.SECTION, 1, MAX_LISTENERS),
            STANDALONE.stream()
                    .map(key -> "`" + key.name() + "`")
                    .collect(Collectors.joining(" or ", "**required** without ", "")),
            "Addresses that accept clients, and where their traffic goes");
    public static final Key<List<Located<Values>>> POOLS = Key.optional(
            "pools",
            ListType.of("pools", PoolSpec.SECTION, 1, MAX_POOLS),
            "**required** if a listener names a pool",
            "Groups of backend servers");
    static final Key<List<Located<Values>>> ALARMS = Key.optional(
            "alarms",
            ListType.of("alarms", AlarmSpec.SECTION, 0, AlarmSpec.MAX_ALARMS),
            "none",
            "Commands and webhooks to call on health events");

    public static final Key<Values> CLUSTER =
            Key.optional("cluster", ClusterSpec.SECTION, "none", "Session replication between nodes");

    public static final Key<Values> ADMIN =
            Key.optional("admin", AdminSpec.SECTION, "none", "HTTP admin API, for monitoring and control");

    static final Key<Values> RELOAD = Key.section("reload", ReloadSpec.SECTION, "How a changed file is applied");

    public static final Section ROOT = new Section(
            Section.join(
                    List.of(NODE, LOG, ADMIN, LIMITS, DNS, LISTENERS, POOLS, ALARMS, CLUSTER, RELOAD),
                    FeatureSpec.Place.TOP_LEVEL,
                    List.of(NamedNetworks.KEY, BandwidthGroupSpec.GROUPS, IncludeSpec.KEY)),
            Map.of(
                    "$schema",
                    "https://json-schema.org/draft/2020-12/schema",
                    "title",
                    "Millrace configuration",
                    "if",
                    Map.of(
                            "anyOf",
                            Stream.concat(
                                            Stream.of(IncludeSpec.KEY),
                                            FEATURES.stream()
                                                    .<Key<?>>map(FeatureSpec::routingKey)
                                                    .filter(Objects::nonNull))
                                    .map(ConfigSpec::required)
                                    .toList()),
                    "else",
                    Map.of("properties", Map.of(LISTENERS.name(), Map.of("items", ListenerSpec.completeSchema()))),
                    "anyOf",
                    Stream.concat(Stream.of(LISTENERS, IncludeSpec.KEY), STANDALONE.stream())
                            .map(ConfigSpec::required)
                            .toList()));

    private ConfigSpec() {}

    private static Map<String, Object> required(Key<?> key) {
        return Map.of("required", List.of(key.name()));
    }

    /** Reads a document; null if it is not a mapping. */
    public static Values read(Node root, Reading reading) {
        NamedNetworks.of(reading).declare(root, reading);
        Values values = ROOT.read(root, "", reading);
        return values == null ? null : IncludeSpec.allowingNoRoutes(RoutedListeners.complete(values, reading), reading);
    }

    /** A node that only runs the traffic manager needs neither listeners nor pools. */
    public static void checkRequired(Values root, Spot spot, Reading reading) {
        IncludeSpec.hintAtMainFile(root, reading);
        if (root.says(IncludeSpec.KEY) && root.says(LISTENERS) && !root.says(POOLS)) {
            CrossChecks.present(root.items(LISTENERS)).stream()
                    .flatMap(listener -> poolsOf(listener.value()))
                    .filter(pool -> pool.value() != null)
                    .forEach(pool -> reading.refuse(
                            pool.spot(), new Refused("unknown pool", "one in pools, which no file has"), pool.value()));
        } else if (root.says(LISTENERS) || STANDALONE.stream().noneMatch(root::says)) {
            Stream.of(LISTENERS, POOLS)
                    .filter(key -> !root.says(key) && (key == LISTENERS || needsPools(root)))
                    .forEach(key -> reading.refuse(spot, Section.missing(key)));
        }
    }

    /** False only for listeners that all respond by themselves. */
    private static boolean needsPools(Values root) {
        List<Located<Values>> listeners = CrossChecks.present(root.items(LISTENERS));
        return listeners.isEmpty()
                || listeners.stream()
                        .flatMap(listener -> poolsOf(listener.value()))
                        .findAny()
                        .isPresent();
    }

    /** The pools that a listener and its routes name. */
    public static Stream<Located<String>> poolsOf(Values listener) {
        return Stream.concat(
                PolicySpec.listenerPools(listener),
                CrossChecks.present(listener.items(ListenerSpec.ROUTES)).stream()
                        .flatMap(route -> PolicySpec.routePools(route.value())));
    }

    /** The routes of a listener that have a policy, or another action than a pool. */
    public static List<Located<Values>> routesWithPolicies(Values root, Values listener, Reading reading) {
        return Edits.of(root, reading).routesOf(listener).withPolicies();
    }

    /** Whether the file or the environment rules out a state directory. Otherwise only the start shows it. */
    public static boolean stateDirOff(Values root) {
        Values node = root.of(NODE);
        return node != null
                && NodeSpec.stateDirOrNull(node) == null
                && (NodeSpec.stateDirOff(node) || System.getenv(NodeConfig.STATE_DIR_VARIABLE) != null);
    }

    /** The state directory that the file or the environment names, even if other values have problems. */
    public static Path stateDirOrNull(Values root) {
        return root.of(NODE) == null ? null : NodeSpec.stateDirOrNull(root.of(NODE));
    }

    /** Whether there is a cluster without TLS. */
    public static boolean hasPlainCluster(Values root) {
        return root.of(CLUSTER) != null && root.of(CLUSTER).of(ClusterSpec.TLS) == null;
    }

    /** How host names are resolved. */
    public static NamePolicy names(Values root) {
        return DnsSpec.build(root.of(DNS));
    }

    /** The names of the pools, as far as they were not refused. */
    public static List<String> poolNames(Values root) {
        return CrossChecks.said(CrossChecks.present(root.items(POOLS)), PoolSpec.NAME).stream()
                .map(Located::value)
                .toList();
    }

    /** The configuration of values without a problem. */
    public static Config build(Values root, Reading reading) {
        Edits edits = Edits.of(root, reading);
        List<Values> written =
                root.items(LISTENERS).stream().map(Located::value).toList();
        List<ListenerConfig> listeners = written.stream()
                .map(listener -> ListenerSpec.build(root, listener, edits.routesOf(listener), false))
                .toList();
        edits.finish(written, reading);
        Set<String> fastCgi = FastCgiPools.names(written, edits);
        Set<String> forRequests = poolsOf(listeners, Protocol::speaksHttp);
        OverloadSpec.warn(root, listeners, forRequests, reading);
        Set<String> layer4 = poolsOf(listeners, protocol -> !protocol.speaksHttp());
        Set<String> udp = poolsOf(listeners, Protocol.UDP::equals);
        ClusterConfig cluster = ClusterSpec.buildOrNull(root.of(CLUSTER));
        Map<String, Duration> sharedFlows = cluster == null ? Map.of() : flows(listeners);
        NodeConfig node = NodeSpec.node(root.of(NODE));
        if (node.stateDir() != null) {
            reading.notePrivate(node.stateDir());
        }
        return new Config(
                node,
                AdminSpec.buildOrNull(root.of(ADMIN)),
                NodeSpec.limits(root.of(LIMITS)),
                names(root),
                listeners,
                root.items(POOLS).stream()
                        .map(Located::value)
                        .map(pool -> udp.contains(pool.of(PoolSpec.NAME)) ? HealthCheckSpec.overUdp(pool) : pool)
                        .map(pool -> PoolSpec.build(
                                pool,
                                forRequests.contains(pool.of(PoolSpec.NAME)),
                                layer4.contains(pool.of(PoolSpec.NAME)),
                                sharedFlows.get(pool.of(PoolSpec.NAME)),
                                fastCgi.contains(pool.of(PoolSpec.NAME))))
                        .toList(),
                root.items(ALARMS).stream()
                        .map(a -> AlarmSpec.build(a.value(), node.name()))
                        .toList(),
                cluster,
                LogSpec.build(root.of(LOG)),
                ReloadSpec.guard(root.of(RELOAD)),
                FEATURES.stream()
                        .map(feature -> feature.build(root, reading))
                        .filter(Objects::nonNull)
                        .toList());
    }

    /** The pools of the listeners with some protocols. */
    static Set<String> poolsOf(List<ListenerConfig> listeners, Predicate<Protocol> wanted) {
        return listeners.stream()
                .filter(listener -> wanted.test(listener.protocol()))
                .map(ListenerConfig::pools)
                .reduce((all, more) -> {
                    all.addAll(more);
                    return all;
                })
                .orElse(Set.of());
    }

    /** How long flows are silent at most, by the name of their pool: the longest where several listeners use it. */
    private static Map<String, Duration> flows(List<ListenerConfig> listeners) {
        return listeners.stream()
                .filter(listener -> listener.protocol() == Protocol.UDP)
                .collect(Collectors.toMap(
                        ListenerConfig::pool,
                        listener -> listener.udp().idleTimeout(),
                        (one, other) -> one.compareTo(other) > 0 ? one : other));
    }
}
