package io.millrace.proxy.feature.forwarding;

import com.github.benmanes.caffeine.cache.Interner;
import io.millrace.proxy.config.value.IpLiteral;
import java.net.InetSocketAddress;
import org.jspecify.annotations.NullMarked;

/**
 * What a kernel needs to continue a connection, a UDP flow or a source affinity session.
 *
 * @param sourcePort the port that the endpoint sees with {@code nat}; otherwise 0
 * @param ended which sides have sent a FIN; a reset counts for both
 */
@NullMarked
record Flow(FlowKey key, InetSocketAddress endpoint, int sourcePort, int ended) {
    static final int OPEN = 0;
    static final int CLIENT_FIN = 1;
    static final int ENDPOINT_FIN = 2;
    static final int CLOSED = CLIENT_FIN | ENDPOINT_FIN;

    private static final InetSocketAddress NO_ENDPOINT = new InetSocketAddress(0);
    private static final Interner<InetSocketAddress> ENDPOINTS = Interner.newWeakInterner();

    static Flow closed(FlowKey key) {
        return new Flow(key, NO_ENDPOINT, 0, CLOSED);
    }

    /** Returns one object for all flows to an endpoint. */
    static InetSocketAddress endpoint(byte[] address, int port) {
        return ENDPOINTS.intern(new InetSocketAddress(IpLiteral.ofBytes(address), port));
    }

    boolean isClosed() {
        return ended == CLOSED;
    }
}
