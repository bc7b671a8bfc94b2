package io.millrace.proxy.traffic.l4;

import io.millrace.proxy.backend.pool.AffinityOutcome;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.StickySession;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.net.proxyprotocol.ProxyHeader;
import io.millrace.proxy.net.socket.DetachedSocket;
import io.millrace.proxy.stats.tally.Course;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A client connection between two processes: all that the successor needs to go on with it. */
@NullMarked
public sealed interface DetachedConnection {

    /**
     * Where a connection came from.
     *
     * @param client as its PROXY header or its socket describes it
     */
    record Accepted(String listener, ProxyHeader client, long ageNanos, int bufferBytes) {}

    /**
     * The backend of a relay, by name.
     *
     * @param route the route's name in metrics
     */
    record RelayTarget(
            String route,
            String pool,
            String zone,
            InetSocketAddress address,
            int tier,
            @Nullable String link,
            @Nullable AffinityOutcome affinity,
            @Nullable StickySession session) {

        public static RelayTarget of(
                String route,
                Pool pool,
                Endpoint endpoint,
                Relay relay,
                @Nullable AffinityOutcome affinity,
                @Nullable StickySession session) {
            String zone = endpoint.identity().zone();
            int tier = pool.tierOf(endpoint);
            return new RelayTarget(
                    route, pool.name(), zone, endpoint.address(), tier, relay.linkNameOrNull(), affinity, session);
        }
    }

    /**
     * The sockets and timers of a {@link Relay}.
     *
     * @param quietNanos since a byte last moved
     * @param leftNanos until it is closed in any case; negative for no limit
     */
    record RelayState(
            DetachedSocket client,
            DetachedSocket backend,
            long idleNanos,
            long quietNanos,
            long leftNanos,
            Course course) {}

    /**
     * The HTTP request that has opened a tunnel.
     *
     * @param drainNanos the listener's {@code tunnel-drain}
     * @param logged as {@link io.millrace.proxy.traffic.accesslog.LoggedRequest} names it
     * @param realClient the client behind trusted proxies; null from a release that has it only in the access log, if that is off
     */
    record TunnelRequest(
            long drainNanos,
            Map<String, String> logged,
            @Nullable InetAddress realClient) {}

    Accepted accepted();

    /** The client's socket, then the backend's if there is one. */
    List<DetachedSocket> sockets();

    /** An HTTP/1 connection with no request under way and no bytes in memory. */
    record IdleHttp(Accepted accepted, DetachedSocket socket, boolean served) implements DetachedConnection {
        @Override
        public List<DetachedSocket> sockets() {
            return List.of(socket);
        }
    }

    /** A TCP relay, or with {@code tunnel} an upgraded HTTP/1 connection. */
    record Relayed(
            Accepted accepted, RelayTarget target, @Nullable TunnelRequest tunnel, RelayState state)
            implements DetachedConnection {
        @Override
        public List<DetachedSocket> sockets() {
            return List.of(state.client(), state.backend());
        }
    }
}
