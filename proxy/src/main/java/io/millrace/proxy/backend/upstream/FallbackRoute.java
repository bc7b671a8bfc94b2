package io.millrace.proxy.backend.upstream;

import io.millrace.healthcheck.probe.Fallback;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.net.socket.FallbackUdpLink;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The order in which an endpoint's own address and those of its {@link Fallback} are tried. Threading: any thread. */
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

    /** The fallback address of the last connection; null if that went to the endpoint's own. */
    private @Nullable InetAddress inUse;

    private int connectsInARow;
    private long triedNanos;

    FallbackRoute(Endpoint endpoint, Fallback fallback) {
        this.endpoint = endpoint;
        this.own = endpoint.address().getAddress();
        this.fallback = fallback;
        this.udpPeer = new FallbackUdpLink.Peer(endpoint.address(), fallback);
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

    /** A new list of the addresses for one connection. */
    synchronized List<InetAddress> order(long nowNanos) {
        List<InetAddress> order = new ArrayList<>(fallback.addresses());
        order.addFirst(own);
        if (inUse != null && connectsInARow == CONNECTS_TO_SWITCH && nowNanos - triedNanos < TRIAL_NANOS) {
            order.remove(inUse);
            order.addFirst(inUse);
        } else {
            triedNanos = nowNanos;
        }
        return order;
    }

    boolean allows(InetAddress address) {
        return address.equals(own) || fallback.preferred().othersFail(own);
    }

    void onFailed(InetAddress address) {
        fallback.preferred().record(address, false);
    }

    synchronized void onConnected(InetAddress address) {
        if (!address.equals(own)) {
            inUse = address;
            if (connectsInARow < CONNECTS_TO_SWITCH && ++connectsInARow == CONNECTS_TO_SWITCH) {
                LOG.info("endpoint {}: cannot connect to its address, using {}", endpoint, IpLiteral.text(address));
            }
            return;
        }
        fallback.preferred().record(own, true);
        if (connectsInARow == CONNECTS_TO_SWITCH) {
            LOG.info("endpoint {}: using its own address again", endpoint);
        }
        leave();
    }

    /** Stops the reuse of connections to a fallback address, which may be another server. */
    synchronized void leave() {
        if (inUse != null) {
            endpoint.distrustConnections(endpoint.connectionGeneration());
        }
        inUse = null;
        connectsInARow = 0;
    }
}
