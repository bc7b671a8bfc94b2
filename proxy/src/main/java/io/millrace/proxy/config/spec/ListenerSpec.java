package io.millrace.proxy.config.spec;

import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.LoginHeadersConfig;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.UnderscoreNames;
import io.millrace.proxy.config.WhenFull;
import io.millrace.proxy.config.policy.Policies;
import io.millrace.proxy.config.schema.ConfigSchema;
import io.millrace.proxy.config.schema.FeatureSpec;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.OffOr;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The keys of a listener. */
public final class ListenerSpec {
    public static final Key<String> NAME =
            Key.required("name", Scalars.name("a listener"), "Unique name, used in logs and metrics");
    public static final Key<List<Located<InetSocketAddress>>> BIND = Key.required(
            "bind",
            new BindsType(),
            "Address or addresses to listen on, or unix:/path. The port may be a range, as in :10000-10100; port 0 lets"
                    + " the system choose");
    public static final Key<Protocol> PROTOCOL =
            Key.required("protocol", Scalars.oneOf(Protocol.class), "Protocol that clients use");
    static final Key<String> POOL = Key.optional(
            "pool",
            Scalars.name("a pool"),
            "none",
            "Pool for all traffic. Required for tcp and udp; an alternative to routes for other protocols");
    public static final Key<List<Located<Values>>> ROUTES = Key.optional(
            "routes",
            ListType.of("routes", RouteSpec.SECTION, 1, ConfigSpec.MAX_ROUTES),
            "none",
            "Rules that map requests, or TLS server names, to pools (all but tcp and udp)");
    static final Key<Integer> MAX_CONNECTIONS = Key.withDefault(
            "max-connections",
            Scalars.autoOrWhole(1, ConfigSpec.MAX_CONNECTIONS),
            "auto",
            "Maximum concurrent client connections; auto uses the process-wide limit");
    static final Key<WhenFull> WHEN_FULL = Key.withDefault(
            "when-full",
            Scalars.oneOf(WhenFull.class),
            "refuse",
            "At max-connections or limits.connections: respond 503 or reset (refuse), or stop accepting until a"
                    + " connection ends (wait)");
    static final Key<Values> ACCESS = Key.optional(
            "access",
            AccessSpec.SECTION,
            "all clients",
            "Allow and deny lists of client addresses. With proxy-protocol, they apply to the address in the PROXY"
                    + " header. deny also applies to the clients behind trusted proxies");
    static final Key<Values> TIMEOUTS = Key.section("timeouts", HttpSpec.TIMEOUTS, "Client timeouts (http only)");
    static final Key<Values> LIMITS = Key.section("limits", HttpSpec.LIMITS, "Per-connection limits");
    static final Key<Values> FORWARDED =
            Key.section("forwarded", HttpSpec.FORWARDED, "Headers that describe the client to backends (http only)");
    static final Key<UnderscoreNames> UNDERSCORE_NAMES = Key.withDefault(
            "underscore-names",
            Scalars.oneOf(UnderscoreNames.class),
            "auto",
            "Request headers with _ in their name: remove them (drop), respond 400 (refuse), forward them (allow),"
                    + " or forward only object metadata such as X-Amz-Meta-*, and gRPC metadata to an HTTP/2 backend"
                    + " (auto) (http only)");
    static final Key<Boolean> STRICT_HOST = Key.withDefault(
            "strict-host",
            Scalars.bool(),
            "false",
            "Respond 400 if Host differs from the host and port of an absolute request target (http only)");

    public static final Key<Values> TLS = Key.optional(
            "tls",
            TlsSpec.SECTION,
            "none",
            "Certificates and TLS settings; required for https and tls, not allowed otherwise");
    static final Key<Values> HTTP2 = Key.section("http2", Http2Spec.SECTION, "HTTP/2 settings for clients (http only)");
    static final Key<Values> PROXY_PROTOCOL = Key.optional(
            "proxy-protocol",
            ProxyProtocolSpec.SECTION,
            "none",
            "Require a PROXY protocol header, v1 or v2, on every connection");

    static final Key<Values> UDP = Key.section("udp", UdpSpec.SECTION, "UDP flow settings (udp only)");

    static final Key<Values> ACCESS_LOG = Key.optional(
            "access-log",
            new OffOr(AccessLogSpec.SECTION),
            "off",
            "Log one line per HTTP request, layer-4 connection or UDP flow");

    /** What means nothing where no HTTP is read. */
    static final List<Key<?>> HTTP_ONLY = PolicySpec.withListenerKeys(
            RouteSpec.PATH_FORM, TIMEOUTS, FORWARDED, UNDERSCORE_NAMES, STRICT_HOST, HTTP2, Http3Spec.KEY);

    /** What means nothing where there are no connections. */
    static final List<Key<?>> CONNECTIONS_ONLY = List.of(
            MAX_CONNECTIONS, WHEN_FULL, ConnectionLimitSpec.KEY, LIMITS, PROXY_PROTOCOL, TcpKeepaliveSpec.OF_LISTENER);

    public static final Section SECTION = new Section(
            Section.join(
                    PolicySpec.withListenerKeys(
                            NAME,
                            BIND,
                            PROTOCOL,
                            POOL,
                            ROUTES,
                            RouteSpec.ORDER,
                            RouteSpec.PATH_FORM,
                            MAX_CONNECTIONS,
                            WHEN_FULL,
                            ACCESS,
                            TIMEOUTS,
                            LIMITS,
                            FORWARDED,
                            UNDERSCORE_NAMES,
                            STRICT_HOST,
                            TLS,
                            HTTP2,
                            Http3Spec.KEY,
                            PROXY_PROTOCOL,
                            TcpKeepaliveSpec.OF_LISTENER,
                            UDP,
                            UnixSocketSpec.SOCKET,
                            ACCESS_LOG,
                            BandwidthGroupSpec.OF_LISTENER,
                            ConnectionLimitSpec.KEY),
                    FeatureSpec.Place.LISTENER,
                    List.of()),
            Map.of("allOf", rules()));

    private ListenerSpec() {}

    /** What a listener must have itself, unless included files can add it. */
    static Map<String, Object> completeSchema() {
        Map<String, Object> oneTarget = Map.of(
                "oneOf",
                Stream.concat(PolicySpec.actionKeys().stream(), Stream.of(ROUTES))
                        .map(key -> Map.of("required", List.of(key.name())))
                        .toList());
        return Map.of(
                "allOf",
                List.of(
                        rule("http|https|tls|tls-passthrough", oneTarget),
                        rule("https|tls", Map.of("required", List.of(TLS.name()))),
                        Map.of("properties", Map.of(TLS.name(), TlsSpec.HAS_CERTIFICATES))));
    }

    private static List<Object> rules() {
        Map<String, Object> bytes = ConfigSchema.forbidden(PolicySpec.unsupported(HTTP_ONLY, Protocol.TLS));
        bytes.put(LIMITS.name(), Map.of("properties", ConfigSchema.forbidden(HttpSpec.HTTP_LIMITS)));
        Map<String, Object> poolAlone = Map.of(
                "required",
                List.of(POOL.name()),
                "properties",
                ConfigSchema.forbidden(PolicySpec.withListenerKeys(ROUTES, RouteSpec.ORDER)));
        return List.of(
                rule("tcp|udp", poolAlone),
                rule("tcp|tls|tls-passthrough", Map.of("properties", bytes)),
                rule("http|tcp|tls-passthrough|udp", Map.of("properties", ConfigSchema.forbidden(List.of(TLS)))),
                rule("udp", Map.of("properties", forbiddenForUdp())),
                rule("http|https|tcp|tls|tls-passthrough", Map.of("properties", ConfigSchema.forbidden(List.of(UDP)))));
    }

    private static Map<String, Object> forbiddenForUdp() {
        List<Key<?>> forbidden = new ArrayList<>(HTTP_ONLY);
        forbidden.addAll(CONNECTIONS_ONLY);
        return ConfigSchema.forbidden(forbidden);
    }

    private static Map<String, Object> rule(String protocols, Map<String, Object> then) {
        Map<String, Object> word = Map.of("enum", List.of(protocols.split("\\|")));
        Map<String, Object> when = Map.of(
                "required", List.of(PROTOCOL.name()),
                "properties", Map.of(PROTOCOL.name(), word));
        return Map.of("if", when, "then", then);
    }

    static ListenerConfig build(Values root, Values listener, ListenerRoutes listed, boolean silentRefusals) {
        Protocol protocol = listener.of(PROTOCOL);
        boolean onePool = protocol.hasOnePool();
        String pool = listener.of(POOL);
        List<RouteConfig> routes = onePool ? List.of() : listed.build();
        Policies policies = PolicySpec.listenerPolicies(listener);
        return new ListenerConfig(
                listener.of(NAME),
                listener.items(BIND).stream().map(Located::value).toList(),
                BindsType.ranges(listener.items(BIND)),
                protocol,
                onePool ? pool : null,
                routes,
                listener.of(RouteSpec.ORDER),
                listener.of(MAX_CONNECTIONS),
                listener.of(WHEN_FULL),
                AccessSpec.buildOrNull(listener.of(ACCESS)),
                HttpSpec.timeouts(listener.of(TIMEOUTS)),
                HttpSpec.limits(listener.of(LIMITS)),
                HttpSpec.forwarded(listener.of(FORWARDED)),
                listener.of(UNDERSCORE_NAMES),
                TlsSpec.buildOrNull(listener.of(TLS), listener),
                Http2Spec.build(listener.of(HTTP2), protocol),
                ProxyProtocolSpec.buildOrNull(listener.of(PROXY_PROTOCOL)),
                UdpSpec.build(listener.of(UDP)),
                AccessLogSpec.buildOrNull(listener.of(ACCESS_LOG), protocol),
                TcpKeepaliveSpec.build(listener.of(TcpKeepaliveSpec.OF_LISTENER)),
                policies,
                UnixSocketSpec.build(listener),
                BandwidthGroupSpec.build(root, listener),
                Http3Spec.enabled(listener),
                listener.of(STRICT_HOST),
                ConnectionLimitSpec.build(listener),
                List.of(),
                silentRefusals,
                LoginHeadersConfig.of(policies, routes));
    }
}
