package io.millrace.proxy.config;

import io.millrace.proxy.config.policy.Policies;
import io.millrace.proxy.config.value.PortRange;
import java.net.InetSocketAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Bound addresses with the protocol spoken on them and where their traffic goes.
 *
 * @param binds at least one, resolved; port 0 lets the system choose
 * @param ranges the port ranges that some of the binds were written as
 * @param pool the pool of a tcp or udp listener; null for all others, where a catch-all pool is a route without host and path
 * @param routes empty for tcp and udp, unless it {@link #lacksPool}; at least one for all others; by host and source alone for tls and tls-passthrough
 * @param maxConnections at the same time, 0 = only the limit of the process
 * @param access null where everybody may connect
 * @param timeouts http and https only; the defaults for the others, never null
 * @param limits {@code bufferBytes} for all protocols but udp, the rest http and https only; never null
 * @param forwarded http and https only; the defaults for the others, never null
 * @param underscoreNames http and https only; the default for the others
 * @param tls null where TLS does not end here
 * @param http2 not enabled where http is not spoken; never null
 * @param proxyProtocol null where no header is expected
 * @param udp udp only; the defaults for the others, never null
 * @param accessLog null for none
 * @param keepalive of client connections; unused for udp
 * @param policies for all of its requests; http and https only
 * @param socketFile for the binds that are Unix sockets; never null
 * @param bandwidthGroup null for none
 * @param connectionLimit null for none
 * @param passthrough https only: routes by SNI name and source, whose connections are relayed without ending TLS. Each has the
 *     name of one of {@code routes}, and shares its statistics
 * @param silentRefusals tls-passthrough only: whether a refused client is disconnected without an alert
 * @param loginHeaders what no client may send; routes that are added later do not change it by themselves
 */
public record ListenerConfig(
        String name,
        List<InetSocketAddress> binds,
        List<PortRange> ranges,
        Protocol protocol,
        String pool,
        List<RouteConfig> routes,
        RouteOrder routeOrder,
        int maxConnections,
        WhenFull whenFull,
        AccessConfig access,
        HttpTimeouts timeouts,
        ListenerLimits limits,
        ForwardedConfig forwarded,
        UnderscoreNames underscoreNames,
        TlsConfig tls,
        Http2Config http2,
        ProxyProtocolConfig proxyProtocol,
        UdpConfig udp,
        AccessLogConfig accessLog,
        TcpKeepalive keepalive,
        Policies policies,
        SocketFileConfig socketFile,
        BandwidthGroupConfig bandwidthGroup,
        boolean http3,
        boolean strictHost,
        ConnectionLimitConfig connectionLimit,
        List<RouteConfig> passthrough,
        boolean silentRefusals,
        LoginHeadersConfig loginHeaders) {
    public ListenerConfig {
        binds = List.copyOf(binds);
        ranges = List.copyOf(ranges);
        routes = List.copyOf(routes);
        passthrough = List.copyOf(passthrough);
    }

    public ListenerConfig with(List<RouteConfig> routes, @Nullable TlsConfig tls) {
        return with(routes, tls, passthrough);
    }

    public ListenerConfig with(List<RouteConfig> routes, @Nullable TlsConfig tls, List<RouteConfig> passthrough) {
        return with(routes, tls, passthrough, loginHeaders);
    }

    public ListenerConfig with(
            List<RouteConfig> routes,
            @Nullable TlsConfig tls,
            List<RouteConfig> passthrough,
            LoginHeadersConfig loginHeaders) {
        return new ListenerConfig(
                name,
                binds,
                ranges,
                protocol,
                pool,
                routes,
                routeOrder,
                maxConnections,
                whenFull,
                access,
                timeouts,
                limits,
                forwarded,
                underscoreNames,
                tls,
                http2,
                proxyProtocol,
                udp,
                accessLog,
                keepalive,
                policies,
                socketFile,
                bandwidthGroup,
                http3,
                strictHost,
                connectionLimit,
                passthrough,
                silentRefusals,
                loginHeaders);
    }

    /** Whether it is a tcp or udp listener to which a feature gives a route, or none, in place of a pool. */
    public boolean lacksPool() {
        return protocol.hasOnePool() && pool == null;
    }

    /** The names of all pools that it, its routes and their policies use, in a new set. */
    public Set<String> pools() {
        Set<String> pools = new HashSet<>(policies.pools());
        Stream.ofNullable(pool).forEach(pools::add);
        for (RouteConfig route : routes) {
            if (route.pool() == null) {
                pools.addAll(route.action().pools());
            } else {
                pools.add(route.pool());
            }
            if (!route.policies().pools().isEmpty()) {
                pools.addAll(route.policies().pools());
            }
        }
        passthrough.forEach(route -> pools.add(route.pool()));
        return pools;
    }
}
