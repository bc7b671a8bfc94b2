package io.millrace.proxy.node;

import io.millrace.proxy.backend.pool.PoolRoute;
import io.millrace.proxy.backend.pool.Pools;
import io.millrace.proxy.config.AccessConfig;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.Http2Config;
import io.millrace.proxy.config.HttpTimeouts;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.ListenerLimits;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.UdpConfig;
import io.millrace.proxy.control.TraceSource;
import io.millrace.proxy.node.CompiledRoutes.Reuse;
import io.millrace.proxy.node.metrics.RouteTallies;
import io.millrace.proxy.stats.tally.Tally;
import io.millrace.proxy.traffic.client.Networks;
import io.millrace.proxy.traffic.http.ForwardedPolicy;
import io.millrace.proxy.traffic.http.Http2Settings;
import io.millrace.proxy.traffic.http.HttpSettings;
import io.millrace.proxy.traffic.http.LoginHeaders;
import io.millrace.proxy.traffic.http.Tracing;
import io.millrace.proxy.traffic.l4.TcpSettings;
import io.millrace.proxy.traffic.l4.udp.FlowLimits;
import io.millrace.proxy.traffic.l4.udp.UdpSettings;
import io.millrace.proxy.traffic.listener.ConnectionLimit;
import io.millrace.proxy.traffic.listener.EntranceSettings;
import io.millrace.proxy.traffic.listener.ListenerSettings;
import io.millrace.proxy.traffic.listener.ProxyHeaderRule;
import io.millrace.proxy.traffic.listener.ServerNames;
import io.millrace.proxy.traffic.policy.ConnectionAction;
import io.millrace.proxy.traffic.policy.Forward;
import io.millrace.proxy.traffic.policy.PolicyScope;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/** What each listener does, as of one configuration. Threading: the thread that applies it. */
record ListenerSetup(Config config, Pools pools, TlsSetup tls, Told told, RouteCompilers compilers, boolean reload) {

    Snapshot snapshot() {
        compilers.retain(config);
        return new Snapshot(
                config,
                pools,
                tls,
                told,
                config.listeners().stream().collect(Collectors.toUnmodifiableMap(ListenerConfig::name, this::of)));
    }

    private ListenerSettings of(ListenerConfig listener) {
        if (listener.protocol() == Protocol.UDP) {
            return new ListenerSettings.Udp(udp(listener));
        }
        EntranceSettings entrance = new EntranceSettings(
                ProxyHeaderRule.ofOrNull(listener.proxyProtocol()),
                clientsOrNull(listener.access()),
                listener.connectionLimit() == null ? null : new ConnectionLimit(listener.connectionLimit()),
                tls.listeners().get(listener.name()),
                namesOrNull(listener));
        if (listener.protocol().speaksHttp()) {
            return new ListenerSettings.Http(listener.maxConnections(), listener.whenFull(), entrance, http(listener));
        }
        PoolRoute only = listener.pool() == null
                ? null
                : route(RouteTallies.ANY, listener.pool(), told.tallies().ofAll(listener));
        TcpSettings tcp =
                new TcpSettings(only, listener.limits().bufferBytes(), told.logOrNull(listener), listener.ranges());
        return new ListenerSettings.Tcp(listener.maxConnections(), listener.whenFull(), entrance, tcp);
    }

    private UdpSettings udp(ListenerConfig listener) {
        UdpConfig udp = listener.udp();
        UdpSettings settings = new UdpSettings(
                listener.lacksPool() ? null : pools.ref(listener.pool()),
                clientsOrNull(listener.access()),
                udp.idleTimeout().toNanos(),
                udp.responses(),
                udp.requests(),
                new FlowLimits(udp.maxFlows(), udp.maxFlowsPerSource()),
                told.logOrNull(listener),
                listener.ranges(),
                null);
        return listener.lacksPool() ? settings.routedBy(namesOrNull(listener).unconditionalOrNull()) : settings;
    }

    /** Who is let in; null for everybody. */
    private static Networks clientsOrNull(AccessConfig access) {
        return access == null ? null : Networks.allowedBy(access);
    }

    /** What TLS carries has no hosts of its own to choose a pool by, if it is not HTTP. */
    private ServerNames namesOrNull(ListenerConfig listener) {
        return RouteCompilers.routesByName(listener)
                ? new ServerNames(
                        compilers
                                .tls(listener, told)
                                .update(
                                        listener.passthrough().isEmpty()
                                                ? listener
                                                : listener.with(listener.passthrough(), null),
                                        pools,
                                        reload ? Reuse.CURRENT : Reuse.ALL,
                                        (route, scope) -> target(listener, route, scope)),
                        listener.silentRefusals(),
                        passthroughHosts(listener),
                        !listener.lacksPool())
                : null;
    }

    private static Map<String, String> passthroughHosts(ListenerConfig listener) {
        Map<String, String> hosts = new HashMap<>();
        for (RouteConfig route : listener.passthrough()) {
            hosts.put(route.label(), route.host());
            hosts.put(route.pool(), route.host());
        }
        return hosts;
    }

    private ServerNames.Target target(ListenerConfig listener, RouteConfig route, PolicyScope scope) {
        String label = route.label();
        return new ServerNames.Target(
                label,
                told.tallies().of(listener, label),
                route.action() instanceof ConnectionAction action
                        ? action.compile(pools::ref, scope)
                        : new Forward(pools.ref(route.pool())));
    }

    private HttpSettings http(ListenerConfig listener) {
        HttpTimeouts timeouts = listener.timeouts();
        ListenerLimits limits = listener.limits();
        PlanCompiler plans = compilers.http(listener, told);
        PlanCompiler.Plans compiled = plans.update(config, listener, pools, told.tallies(), reload);
        return new HttpSettings(
                compiled.routes(),
                compiled.unrouted(),
                RouteTables.headRules(listener),
                new ForwardedPolicy(listener.forwarded(), new LoginHeaders(listener.loginHeaders())),
                timeouts.requestHead().toNanos(),
                timeouts.requestBody().toNanos(),
                timeouts.clientIdle().toNanos(),
                timeouts.request() == null ? 0 : timeouts.request().toNanos(),
                limits.pipelineDepth(),
                limits.bufferBytes(),
                limits.minBodyRate(),
                timeouts.tunnelDrain().toNanos(),
                timeouts.abortOnClose() == null ? 0 : timeouts.abortOnClose().toNanos(),
                listener.http2().enabled() ? streamLimits(listener.http2()) : null,
                listener.http3() ? streamLimits(listener.http2()) : null,
                told.logOrNull(listener),
                tracingOrNull(listener));
    }

    private PoolRoute route(String label, String pool, Tally tally) {
        return new PoolRoute(label, pools.ref(pool), tally, null);
    }

    private Tracing tracingOrNull(ListenerConfig listener) {
        return told.parts().stream()
                .filter(TraceSource.class::isInstance)
                .map(TraceSource.class::cast)
                .map(source -> source.tracing(config, listener.name()))
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
    }

    private static Http2Settings streamLimits(Http2Config config) {
        long maxAgeNanos = config.maxAge() == null ? 0 : config.maxAge().toNanos();
        return new Http2Settings(config.maxStreams(), config.windowBytes(), config.maxRequests(), maxAgeNanos);
    }
}
