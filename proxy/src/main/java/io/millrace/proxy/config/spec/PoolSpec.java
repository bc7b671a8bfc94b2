package io.millrace.proxy.config.spec;

import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.tier.TierPolicy;
import io.millrace.proxy.config.Balance;
import io.millrace.proxy.config.EndpointConfig;
import io.millrace.proxy.config.HealthCheckConfig;
import io.millrace.proxy.config.IdleConnections;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.PoolTimeouts;
import io.millrace.proxy.config.Resolve;
import io.millrace.proxy.config.RetryBudget;
import io.millrace.proxy.config.Role;
import io.millrace.proxy.config.UpstreamProtocol;
import io.millrace.proxy.config.ZoneConfig;
import io.millrace.proxy.config.schema.DependentDefault;
import io.millrace.proxy.config.schema.Extensions;
import io.millrace.proxy.config.schema.FeatureSpec;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.OffOr;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.ShortForm;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.value.Localhost;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/** The keys of a pool. */
public final class PoolSpec {
    private static final String MIN_WAIT = "1ms";
    private static final String MAX_WAIT = "24h";
    public static final int MAX_ZONES = 64;
    public static final int MAX_TIER = 15;
    public static final String DEFAULT_ZONE = "default";
    private static final List<Key<?>> DISCOVERY = Extensions.of(FeatureSpec.class).stream()
            .<Key<?>>map(FeatureSpec::discoveryKey)
            .filter(Objects::nonNull)
            .toList();

    static final Key<Duration> CONNECT =
            Key.withDefault("connect", Scalars.duration(MIN_WAIT, MAX_WAIT), "2s", "Timeout for one connect attempt");
    static final Key<Duration> CONNECT_BUDGET = Key.withDefault(
            "connect-budget",
            Scalars.duration(MIN_WAIT, MAX_WAIT),
            "10s",
            "Timeout for all connect attempts of one request or connection; at least connect");
    private static final Key<Duration> RESPONSE_HEAD = Key.withDefault(
            "response-head",
            Scalars.duration(MIN_WAIT, MAX_WAIT),
            "60s",
            "Timeout from the end of a request to the end of its response headers (http only)");
    private static final Duration HTTP_STREAM_IDLE = Duration.ofMinutes(5);
    private static final Duration LAYER4_STREAM_IDLE = Duration.ofHours(1);
    private static final Key<Duration> STREAM_IDLE = Key.optional(
            "stream-idle",
            Scalars.offOrDuration(MIN_WAIT, MAX_WAIT),
            "5m for HTTP requests, 1h for layer-4 connections",
            "Idle timeout: the longest time without data in either direction");
    private static final Key<Duration> TUNNEL_IDLE = Key.withDefault(
            "tunnel-idle",
            Scalars.offOrDuration(MIN_WAIT, MAX_WAIT),
            "1h",
            "Idle timeout for an upgraded connection such as WebSocket (http only)");

    private static final Key<Integer> IDLE_MAX = Key.withDefault(
            "max", Scalars.whole(0, 100_000), "256", "Maximum idle connections per endpoint, across all workers");
    private static final Key<Duration> IDLE_AGE = Key.withDefault(
            "age", Scalars.duration(MIN_WAIT, MAX_WAIT), "60s", "How long an idle connection is kept for reuse");

    private static final Key<Integer> RETRY_PERCENT = Key.withDefault(
            "percent",
            Scalars.withOptionalPercentSign(Scalars.whole(0, 100)),
            "20",
            "Maximum concurrent retries, as a percentage of active requests");
    private static final Key<Integer> RETRY_MIN =
            Key.withDefault("min", Scalars.whole(0, 1000), "3", "Concurrent retries that are always allowed");

    public static final Key<AdminState> STATE = Key.withDefault(
            "state",
            Scalars.oneOf(AdminState.class),
            "ready",
            "Admin state: draining stops new traffic, and maintenance also stops health checks");
    public static final Key<Resolve> RESOLVE = Key.withDefault(
            "resolve",
            Scalars.oneOf(Resolve.class),
            "all",
            "For a host name: make each address an endpoint (all), or use only the first (first)");
    public static final Key<InetSocketAddress> ADDRESS = Key.required(
            "address",
            new EndpointAddressType(),
            "Address or host name and port of the backend server, or unix:/path. Behind layer-4 listeners with"
                    + " several ports, a host alone gets each client on the port that it connected to");
    public static final Key<Integer> WEIGHT =
            Key.withDefault("weight", Scalars.whole(0, 256), "1", "Relative share of traffic; 0 for no new traffic");
    private static final ShortForm<InetSocketAddress> ENDPOINT = new ShortForm<>(
            new Section(Section.join(
                    List.of(
                            ADDRESS,
                            WEIGHT,
                            STATE,
                            RESOLVE,
                            CheckPortSpec.CHECK_PORT,
                            AgentSpec.OF_ENDPOINT,
                            AffinitySpec.VALUE),
                    FeatureSpec.Place.ENDPOINT,
                    List.of())),
            ADDRESS);

    public static final Key<String> ZONE_NAME =
            Key.required("name", Scalars.name("a zone"), "Zone name, unique in its pool");
    public static final Key<Role> ROLE = Key.withDefault(
            "role",
            Scalars.oneOf(Role.class),
            "primary",
            "A backup zone takes a growing share of traffic as the primary zones lose capacity; see"
                    + " failover.overprovisioning");
    public static final Key<Integer> TIER = Key.optional(
            "tier",
            Scalars.whole(0, MAX_TIER),
            "0 for primary, 1 for backup",
            "Failover priority among the backup zones, lower first");
    public static final Key<List<Located<Values>>> ENDPOINTS = Key.optional(
            "endpoints",
            ListType.of("endpoints", ENDPOINT, 1, ConfigSpec.MAX_ENDPOINTS),
            "**required** without `discovery`",
            "Backend servers, each an address or a mapping of these keys");
    private static final Section ZONE = new Section(Section.join(
                    List.of(ZONE_NAME, ROLE, TIER, STATE),
                    FeatureSpec.Place.ZONE,
                    List.of(ZoneNetworks.NETWORK, ENDPOINTS)))
            .withDefaults(DependentDefault.when(zone -> zone.of(TIER) != null && zone.of(TIER) > 0, ROLE, Role.BACKUP));

    public static final Key<String> NAME =
            Key.required("name", Scalars.name("a pool"), "Unique name, used by listeners, logs and metrics");
    static final Key<Balance> BALANCE = Key.optional(
            "balance",
            Scalars.oneOf(Balance.class),
            "least-request, or least-connections where no http or https listener uses the pool",
            "Load balancing algorithm within a tier");
    static final Key<Values> TIMEOUTS = Key.section(
            "timeouts",
            new Section(List.of(CONNECT, CONNECT_BUDGET, RESPONSE_HEAD, STREAM_IDLE, TUNNEL_IDLE))
                    .withDefaults(DependentDefault.ordered(CONNECT, CONNECT_BUDGET)),
            "Backend timeouts");
    private static final Key<Values> IDLE_CONNECTIONS = Key.section(
            "idle-connections",
            new Section(List.of(IDLE_MAX, IDLE_AGE)),
            "Connection pool of idle keep-alive connections to endpoints (http only)");
    private static final Key<Values> RETRY_BUDGET = Key.section(
            "retry-budget",
            new Section(List.of(RETRY_PERCENT, RETRY_MIN)),
            "Limit on concurrent retries. Further retries wait (http only)");
    public static final Key<Values> HEALTH_CHECK = Key.optional(
            "health-check",
            HealthCheckSpec.SECTION,
            "none",
            "Active health check. Without it, endpoints count as UP and only live traffic detects failures");
    static final Key<Values> EJECTION = new Key<>(
            "ejection",
            new OffOr(EjectionSpec.SECTION),
            false,
            Values.NONE,
            null,
            "Outlier detection (passive health check): temporarily eject endpoints that fail live traffic; off"
                    + " disables it. With close-on: failback, it is off unless set");
    static final Key<Values> FAILOVER =
            Key.section("failover", FailoverSpec.SECTION, "Failover and failback between tiers of zones");
    static final Key<List<Located<Values>>> ZONES = Key.optional(
            "zones",
            ListType.of("zones", ZONE, 1, MAX_ZONES),
            "none",
            "Failure domains with their endpoints; required unless the pool has endpoints or discovery");
    static final Key<List<Located<Values>>> POOL_ENDPOINTS = Key.optional(
            ENDPOINTS.name(),
            ENDPOINTS.type(),
            "none",
            "Instead of zones: the endpoints of one primary zone named " + DEFAULT_ZONE);

    static final Section SECTION = new Section(
                    Section.join(
                            List.of(
                                    NAME,
                                    BALANCE,
                                    HashSpec.HASH,
                                    AffinitySpec.AFFINITY,
                                    TIMEOUTS,
                                    EndpointLimitsSpec.LIMITS,
                                    OverloadSpec.OVERLOAD,
                                    IDLE_CONNECTIONS,
                                    RETRY_BUDGET,
                                    UpstreamSpec.TLS,
                                    UpstreamSpec.PROTOCOL,
                                    UpstreamSpec.HTTP2,
                                    UpstreamSpec.PROXY_PROTOCOL,
                                    HEALTH_CHECK,
                                    EJECTION,
                                    FAILOVER,
                                    ConnectionPolicySpec.CONNECT_RETRY,
                                    ConnectionPolicySpec.CLOSE_ON,
                                    ConnectionPolicySpec.CLOSE_ON_DOWN,
                                    TcpKeepaliveSpec.OF_POOL,
                                    TransparentSpec.TRANSPARENT),
                            FeatureSpec.Place.POOL,
                            List.of(ZONES, POOL_ENDPOINTS)),
                    schemaRules())
            .withDefaults(
                    DependentDefault.when(pool -> pool.says(HashSpec.HASH), BALANCE, Balance.MAGLEV),
                    ConnectionPolicySpec::budgetFollowsWindow)
            .cached();

    private PoolSpec() {}

    /** Zones with their endpoints, endpoints, or discovery; never both zones and endpoints. */
    private static Map<String, Object> schemaRules() {
        Map<String, Object> listedZones = new TreeMap<>(required(ZONES));
        Map<String, Object> eachZone = new TreeMap<>(required(ENDPOINTS));
        eachZone.put("items", required(ENDPOINTS));
        listedZones.put("allOf", List.of(Map.of("properties", Map.of(ZONES.name(), eachZone))));
        List<Object> forms = new ArrayList<>(List.of(listedZones, required(POOL_ENDPOINTS)));
        DISCOVERY.forEach(key -> forms.add(required(key)));
        return new TreeMap<>(
                Map.of("anyOf", forms, "not", Map.of("required", List.of(ZONES.name(), POOL_ENDPOINTS.name()))));
    }

    /** Not that of {@link ConfigSpec}, whose initialization needs this class to be complete. */
    private static Map<String, Object> required(Key<?> key) {
        return Map.of("required", List.of(key.name()));
    }

    /** Marks a pool whose endpoints a feature supplies. */
    static Values discovering(Values pool, Spot spot) {
        return pool.with(DISCOVERY.get(0), new Located<>(null, spot));
    }

    /** Whether a pool finds endpoints at run time. */
    static boolean discovers(Values pool) {
        return DISCOVERY.stream().anyMatch(pool::says);
    }

    /**
     * @param forRequests whether a listener that reads requests uses it
     * @param layer4 whether a listener that relays connections or datagrams uses it
     * @param sharedFlows how long its flows are silent at most, where other nodes are to know them; else null
     */
    static PoolConfig build(Values pool, boolean forRequests, boolean layer4, Duration sharedFlows) {
        return build(pool, forRequests, layer4, sharedFlows, false);
    }

    static PoolConfig build(Values pool, boolean forRequests, boolean layer4, Duration sharedFlows, boolean fastCgi) {
        return pool.built(
                PoolConfig.class,
                Arrays.asList(forRequests, layer4, sharedFlows, fastCgi),
                () -> create(fastCgi ? overFastCgi(pool) : pool, forRequests, layer4, sharedFlows));
    }

    private static Values overFastCgi(Values pool) {
        return pool.without(UpstreamSpec.PROTOCOL).withDefault(UpstreamSpec.PROTOCOL, UpstreamProtocol.FASTCGI);
    }

    private static PoolConfig create(Values pool, boolean forRequests, boolean layer4, Duration sharedFlows) {
        Balance otherwise = forRequests ? Balance.LEAST_REQUEST : Balance.LEAST_CONNECTIONS;
        Balance balance = Objects.requireNonNullElse(pool.of(BALANCE), otherwise);
        TierPolicy tiers = FailoverSpec.build(pool.of(FAILOVER), layer4);
        Values idle = pool.of(IDLE_CONNECTIONS);
        Values retry = pool.of(RETRY_BUDGET);
        return new PoolConfig(
                pool.of(NAME),
                balance,
                HashSpec.buildOrNull(pool, balance),
                pool.isOff(AffinitySpec.AFFINITY)
                        ? null
                        : AffinitySpec.buildOrNull(pool.of(AffinitySpec.AFFINITY), sharedFlows),
                timeouts(pool.of(TIMEOUTS)),
                new IdleConnections(idle.of(IDLE_MAX), idle.of(IDLE_AGE)),
                new RetryBudget(retry.of(RETRY_PERCENT), retry.of(RETRY_MIN)),
                ConnectionPolicySpec.build(pool, tiers.sharesTraffic() && !balance.hashes()),
                UpstreamSpec.build(pool),
                healthCheckOrNull(pool, pool.of(HEALTH_CHECK)),
                EjectionSpec.buildOrNull(ConnectionPolicySpec.allowsEjection(pool) ? pool.of(EJECTION) : null),
                tiers,
                FailoverSpec.slowStart(pool.of(FAILOVER)),
                zones(pool).stream().map(zone -> zone(pool, zone.value())).toList(),
                discovers(pool));
    }

    private static HealthCheckConfig healthCheckOrNull(Values pool, Values check) {
        return HealthCheckSpec.buildOrNull(check, UpstreamSpec.build(pool));
    }

    /** Whether a pool names its zones, which can then have keys of their own. */
    public static boolean hasZones(Values pool) {
        return pool.says(ZONES);
    }

    /** The zones of a pool. Endpoints that are listed without zones form one primary zone. */
    public static List<Located<Values>> zones(Values pool) {
        Located<List<Located<Values>>> endpoints = pool.located(POOL_ENDPOINTS);
        if (endpoints == null) {
            endpoints = DISCOVERY.stream()
                    .filter(pool::says)
                    .findFirst()
                    .map(key -> new Located<>(
                            List.<Located<Values>>of(), pool.located(key).spot()))
                    .orElse(null);
        }
        if (endpoints == null || pool.says(ZONES)) {
            return pool.items(ZONES);
        }
        Located<String> name = new Located<>(DEFAULT_ZONE, endpoints.spot());
        Values zone = new Values(Map.of(ZONE_NAME.name(), name, ENDPOINTS.name(), endpoints));
        return List.of(new Located<>(zone, endpoints.spot()));
    }

    /** The endpoints of all zones, as far as they were not refused. */
    public static List<Located<Values>> endpoints(Values pool) {
        if (!pool.says(ZONES)) {
            return CrossChecks.present(pool.items(POOL_ENDPOINTS));
        }
        List<Located<Values>> endpoints = new ArrayList<>();
        CrossChecks.present(pool.items(ZONES))
                .forEach(zone ->
                        endpoints.addAll(CrossChecks.present(zone.value().items(ENDPOINTS))));
        return endpoints;
    }

    private static PoolTimeouts timeouts(Values timeouts) {
        return new PoolTimeouts(
                timeouts.of(CONNECT),
                timeouts.of(CONNECT_BUDGET),
                timeouts.of(RESPONSE_HEAD),
                streamIdle(timeouts, HTTP_STREAM_IDLE),
                streamIdle(timeouts, LAYER4_STREAM_IDLE),
                neverIfOff(timeouts.of(TUNNEL_IDLE)));
    }

    private static Duration streamIdle(Values timeouts, Duration byDefault) {
        return timeouts.says(STREAM_IDLE) ? neverIfOff(timeouts.of(STREAM_IDLE)) : byDefault;
    }

    private static Duration neverIfOff(Duration timeout) {
        return timeout == null ? PoolTimeouts.NEVER : timeout;
    }

    private static ZoneConfig zone(Values pool, Values zone) {
        AdminState zoneState = zone.of(STATE);
        List<EndpointConfig> endpoints = zone.items(ENDPOINTS).stream()
                .map(Located::value)
                .map(endpoint -> endpoint(pool, endpoint, zoneState))
                .toList();
        return new ZoneConfig(zone.of(ZONE_NAME), zone.of(ROLE), tier(zone), endpoints, ViaSpec.build(pool, zone));
    }

    private static EndpointConfig endpoint(Values pool, Values endpoint, AdminState zoneState) {
        InetSocketAddress address = endpoint.of(ADDRESS);
        AdminState own = endpoint.of(STATE);
        return new EndpointConfig(
                address,
                address.isUnresolved() ? address.getHostString() : null,
                endpoint.of(RESOLVE),
                endpoint.of(WEIGHT),
                own.compareTo(zoneState) > 0 ? own : zoneState,
                own,
                ownCheckOrNull(pool, endpoint),
                Localhost.fallbackOf(address),
                false,
                endpoint.of(AffinitySpec.VALUE),
                null);
    }

    private static HealthCheckConfig ownCheckOrNull(Values pool, Values endpoint) {
        Values shared = pool.of(HEALTH_CHECK);
        Values check = endpoint.says(CheckPortSpec.CHECK_PORT) ? CheckPortSpec.applyTo(shared, endpoint) : shared;
        check = check == null ? null : AgentSpec.applyTo(check, endpoint);
        return check == shared ? null : healthCheckOrNull(pool, check);
    }

    /** The tier of a zone, whether the file says it or not; null when it was refused. */
    public static Integer tier(Values zone) {
        return zone.says(TIER) ? zone.of(TIER) : Integer.valueOf(zone.of(ROLE) == Role.BACKUP ? 1 : 0);
    }
}
