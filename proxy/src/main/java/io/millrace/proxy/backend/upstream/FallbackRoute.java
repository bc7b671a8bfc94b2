package io.millrace.proxy.backend.upstream;

import io.millrace.healthcheck.probe.Fallback;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.net.socket.FallbackUdpLink;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The order in which an endpoint's own address and that of its {@link Fallback} are tried. Threading: any thread. */
@NullMarked
final class FallbackRoute {
    private static final Logger LOG = LoggerFactory.getLogger(FallbackRoute.class);

    /** One lost SYN must not move later connections: a server's access rules may differ by family. */
    static final int CONNECTS_TO_SWITCH = 3;

    /** How often one connection tries the endpoint's own address first again. */
    static final long TRIAL_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final Endpoint endpoint;
    private final InetAddress own;
    private final Fallback fallback;
    private final FallbackUdpLink.Peer udpPeer;

    private boolean used;
    private int connectsInARow;
    private long triedNanos;

    FallbackRoute(Endpoint endpoint, Fallback fallback) {
        this.endpoint = endpoint;
        this.own = endpoint.address().getAddress();
        this.fallback = fallback;
        this.udpPeer = new FallbackUdpLink.Peer(
                own(), new InetSocketAddress(fallback.address(), own().getPort()), fallback::isNeeded);
    }

    Fallback fallback() {
        return fallback;
    }

    InetSocketAddress own() {
        return endpoint.address();
    }

    FallbackUdpLink.Peer udpPeer() {
        return udpPeer;
    }

    /** Both addresses, for one connection. */
    synchronized List<InetAddress> order(long nowNanos) {
        if (connectsInARow == CONNECTS_TO_SWITCH && nowNanos - triedNanos < TRIAL_NANOS) {
            return List.of(fallback.address(), own);
        }
        triedNanos = nowNanos;
        return List.of(own, fallback.address());
    }

    synchronized void onConnected(InetAddress address) {
        if (!address.equals(own)) {
            used = true;
            if (connectsInARow < CONNECTS_TO_SWITCH && ++connectsInARow == CONNECTS_TO_SWITCH) {
                LOG.info("endpoint {}: cannot connect to its address, using {}", endpoint, IpLiteral.text(address));
            }
            return;
        }
        if (connectsInARow == CONNECTS_TO_SWITCH) {
            LOG.info("endpoint {}: using its own address again", endpoint);
        }
        connectsInARow = 0;
    }

    /** Stops the reuse of connections to a fallback address that the name no longer has. */
    synchronized void leave() {
        if (used) {
            endpoint.distrustConnections(endpoint.connectionGeneration());
        }
    }
}
