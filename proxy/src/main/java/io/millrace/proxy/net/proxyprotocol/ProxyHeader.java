package io.millrace.proxy.net.proxyprotocol;

import java.net.InetSocketAddress;

/**
 * What a proxy in front says of a connection.
 *
 * @param source where the client connected from; null where the header carries no addresses, as for a connection that is the
 *     proxy's own. Its port may be 0: some proxies know no better.
 * @param destination where it connected to; null if and only if {@code source} is
 * @param tlvs what else is told; never null
 */
public record ProxyHeader(InetSocketAddress source, InetSocketAddress destination, ProxyTlvs tlvs)
        implements ProxyOutcome {

    /** A header without addresses: the connection is what it looks like. */
    public static final ProxyHeader LOCAL = new ProxyHeader(null, null, ProxyTlvs.NONE);

    public boolean hasAddresses() {
        return source != null;
    }
}
