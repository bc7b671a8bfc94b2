package io.millrace.proxy.config.spec;

import io.millrace.healthcheck.probe.Target.ProxyHeader;
import io.millrace.healthcheck.verdict.CheckTiming;
import io.millrace.proxy.config.CheckInheritance;
import io.millrace.proxy.config.HealthCheckConfig;
import io.millrace.proxy.config.SendProxy;
import io.millrace.proxy.config.UpstreamConfig;
import io.millrace.proxy.config.UpstreamProtocol;
import io.millrace.proxy.config.schema.ConfigSchema;
import io.millrace.proxy.config.schema.DependentDefault;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Portions;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.value.ProbeTypes;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The keys of {@code health-check}; those that say what is asked are in {@link ProbeSpec}. */
public final class HealthCheckSpec {

    /** The keys that only some types of checks have. */
    record Group(Set<CheckType> types, List<Key<?>> keys) {}

    static final Key<Duration> INTERVAL = Key.withDefault(
            "interval",
            Scalars.duration("50ms", "1h"),
            "2s",
            "Time between the starts of two checks while the state is stable");
    private static final Key<Duration> TIMEOUT =
            Key.withDefault("timeout", Scalars.duration("10ms", "1m"), "1s", "Timeout for one whole check");
    private static final Key<Integer> RISE =
            Key.withDefault("rise", Scalars.whole(1, 100), "2", "Consecutive passes that mark an endpoint UP");
    private static final Key<Integer> FALL =
            Key.withDefault("fall", Scalars.whole(1, 100), "3", "Consecutive failures that mark an endpoint DOWN");
    private static final Key<Integer> JITTER = Key.withDefault(
            "jitter", Portions.percent(0, 50), "10%", "Random variation of each interval, in either direction");
    static final Key<Duration> FAST_INTERVAL = Key.withDefault(
            "fast-interval",
            Scalars.duration("50ms", "1h"),
            "500ms",
            "Interval while the state may be changing; at most interval");
    static final Key<Duration> LONGEST_INTERVAL = Key.withDefault(
            "longest-interval",
            Scalars.duration("50ms", "24h"),
            "10s",
            "Maximum interval of the backoff for an endpoint that stays DOWN; at least interval");
    public static final Key<InetAddress> ADDRESS = Key.optional(
            "address", ProbeTypes.address(), "the endpoint's own", "Address to check instead of the endpoint's");
    public static final Key<Integer> PORT =
            Key.optional("port", Scalars.whole(1, 65_535), "the endpoint's own", "Port to check (all but icmp)");
    public static final Key<InetAddress> SOURCE =
            Key.optional("source", ProbeTypes.address(), "any", "Source address of checks (all but command)");
    public static final Key<ProxyHeader> PROXY_PROTOCOL = Key.optional(
            "proxy-protocol",
            Scalars.oneOf(ProxyHeader.class, HealthCheckSpec::word),
            "as for the pool; off if address or port is set",
            "PROXY protocol header to send with each check (all but icmp and command)");

    static final List<Group> GROUPS = List.of(
            new Group(CheckType.OF_HTTP, ProbeSpec.OF_HTTP),
            new Group(Set.of(CheckType.GRPC), ProbeSpec.OF_GRPC),
            new Group(CheckType.OVER_TLS, ProbeSpec.OVER_TLS),
            new Group(Set.of(CheckType.UDP), ProbeSpec.OF_UDP),
            new Group(Set.of(CheckType.COMMAND), ProbeSpec.OF_COMMAND),
            new Group(EnumSet.of(CheckType.TCP, CheckType.TLS), List.of(CheckStepSpec.STEPS)),
            new Group(CheckType.WITH_PROXY_HEADER, List.of(PROXY_PROTOCOL)),
            new Group(CheckType.WITH_PORT, List.of(PORT)),
            new Group(CheckType.FROM_HERE, List.of(SOURCE)));

    /** What a type cannot do without. */
    static final Map<CheckType, Key<?>> REQUIRED =
            Map.of(CheckType.UDP, ProbeSpec.SEND, CheckType.COMMAND, ProbeSpec.COMMAND);

    public static final Section SECTION = new Section(keys(), Map.of("allOf", rules()))
            .withDefaults(
                    DependentDefault.ordered(FAST_INTERVAL, INTERVAL).onlyIfSet(FAST_INTERVAL),
                    DependentDefault.ordered(INTERVAL, LONGEST_INTERVAL));

    private HealthCheckSpec() {}

    private static String word(ProxyHeader header) {
        return switch (header) {
            case NONE -> "off";
            case V1 -> "v1";
            case V2 -> "v2";
        };
    }

    private static List<Key<?>> keys() {
        List<Key<?>> keys = new ArrayList<>(List.of(
                ProbeSpec.TYPE,
                INTERVAL,
                TIMEOUT,
                RISE,
                FALL,
                JITTER,
                FAST_INTERVAL,
                LONGEST_INTERVAL,
                ADDRESS,
                PORT,
                SOURCE,
                PROXY_PROTOCOL));
        keys.addAll(ProbeSpec.OF_HTTP);
        keys.addAll(ProbeSpec.OF_GRPC);
        keys.addAll(ProbeSpec.OVER_TLS);
        keys.addAll(ProbeSpec.OF_UDP);
        keys.addAll(ProbeSpec.OF_COMMAND);
        keys.add(CheckStepSpec.STEPS);
        keys.add(AgentSpec.AGENT);
        return keys;
    }

    private static List<Object> rules() {
        List<Object> rules = new ArrayList<>();
        for (Group group : GROUPS) {
            List<String> others = Stream.of(CheckType.values())
                    .filter(type -> !group.types().contains(type))
                    .map(CheckType::word)
                    .toList();
            rules.add(rule(Map.of("enum", others), Map.of("properties", ConfigSchema.forbidden(group.keys()))));
        }
        new TreeMap<>(REQUIRED)
                .forEach((type, key) ->
                        rules.add(rule(Map.of("const", type.word()), Map.of("required", List.of(key.name())))));
        return rules;
    }

    private static Map<String, Object> rule(Map<String, Object> type, Map<String, Object> then) {
        Map<String, Object> rule = new LinkedHashMap<>();
        rule.put(
                "if",
                Map.of(
                        "required", List.of(ProbeSpec.TYPE.name()),
                        "properties", Map.of(ProbeSpec.TYPE.name(), type)));
        rule.put("then", then);
        return rule;
    }

    /**
     * Null when nobody is to probe.
     *
     * @param ofPool what the endpoints' own port expects
     */
    static HealthCheckConfig buildOrNull(Values check, UpstreamConfig ofPool) {
        Integer port = check == null ? null : check.of(PORT);
        return check == null
                ? null
                : new HealthCheckConfig(
                        ProbeSpec.build(check),
                        timing(check),
                        check.of(ADDRESS),
                        port == null ? 0 : port,
                        check.of(SOURCE),
                        proxyHeader(check, ofPool.proxyProtocol()),
                        check.of(ProbeSpec.CA_FILE),
                        inheritanceOrNull(check, ofPool),
                        AgentSpec.build(check, timing(check)));
    }

    /** A pool of a udp listener, whose udp check has the PROXY header by default. That of a tcp listener has not. */
    static Values overUdp(Values pool) {
        Located<Values> check = pool.located(PoolSpec.HEALTH_CHECK);
        if (check == null
                || check.value() == null
                || check.value().of(ProbeSpec.TYPE) != CheckType.UDP
                || pool.of(UpstreamSpec.PROXY_PROTOCOL) != SendProxy.V2) {
            return pool;
        }
        Values withHeader = check.value().withDefault(PROXY_PROTOCOL, ProxyHeader.V2);
        return pool.with(PoolSpec.HEALTH_CHECK, new Located<>(withHeader, check.spot()));
    }

    /** Another port or address than the endpoint's own is mostly one that only probes know. */
    private static ProxyHeader proxyHeader(Values check, SendProxy ofPool) {
        if (check.says(PROXY_PROTOCOL)) {
            return check.of(PROXY_PROTOCOL);
        }
        boolean own = check.of(ADDRESS) == null && check.of(PORT) == null;
        if (own && check.of(PROXY_PROTOCOL) != null) {
            // The default of overUdp.
            return check.of(PROXY_PROTOCOL);
        }
        if (!own || !CheckType.OVER_TCP.contains(check.of(ProbeSpec.TYPE))) {
            return ProxyHeader.NONE;
        }
        return switch (ofPool) {
            case OFF -> ProxyHeader.NONE;
            case V1 -> ProxyHeader.V1;
            case V2 -> ProxyHeader.V2;
        };
    }

    /** Defaults of the other intervals give way to an interval that the file says. */
    public static CheckTiming timing(Values check) {
        Duration interval = check.of(INTERVAL);
        Duration fast = check.of(FAST_INTERVAL);
        Duration longest = check.of(LONGEST_INTERVAL);
        return new CheckTiming(
                interval,
                check.of(TIMEOUT),
                check.of(RISE),
                check.of(FALL),
                check.of(JITTER),
                fast.compareTo(interval) > 0 ? interval : fast,
                longest.compareTo(interval) < 0 ? interval : longest);
    }

    /** Null where the pool has nothing to inherit, or the check turns TLS off. */
    private static CheckInheritance inheritanceOrNull(Values check, UpstreamConfig pool) {
        boolean tlsOff = check.says(ProbeSpec.TLS) && !check.of(ProbeSpec.TLS);
        boolean http1 = pool.protocol() == UpstreamProtocol.AUTO || pool.protocol() == UpstreamProtocol.H1;
        if (tlsOff || (pool.tls() == null && http1)) {
            return null;
        }
        return new CheckInheritance(
                pool.tls(),
                pool.protocol(),
                check.says(ProbeSpec.VERIFY) || check.says(ProbeSpec.VERIFY_NAME) || check.says(ProbeSpec.CA_FILE));
    }
}
