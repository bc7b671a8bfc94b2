package io.millrace.healthcheck.probe;

import java.net.InetAddress;
import java.net.InetSocketAddress;

/**
 * Whom a probe goes to, and from where.
 *
 * @param address resolved
 * @param hostName the name it was resolved from; null for an endpoint given by address
 * @param source address to send from; null for any
 * @param proxyHeader what is said before the first byte of a TCP or UDP probe, as the endpoint expects of its proxy
 * @param fallback probed at the same port when {@code address} cannot be connected to; null for none
 * @param egress the link that the probe is sent over; null for the default routes
 */
public record Target(
        InetSocketAddress address,
        String hostName,
        InetAddress source,
        ProxyHeader proxyHeader,
        Fallback fallback,
        Egress egress) {

    /** A target that is reached over the default routes. */
    public Target(
            InetSocketAddress address,
            String hostName,
            InetAddress source,
            ProxyHeader proxyHeader,
            Fallback fallback) {
        this(address, hostName, source, proxyHeader, fallback, null);
    }

    /** A target without a fallback address. */
    public Target(InetSocketAddress address, String hostName, InetAddress source, ProxyHeader proxyHeader) {
        this(address, hostName, source, proxyHeader, null);
    }

    /** The same target over a link, which replaces the source and fallback addresses. */
    public Target over(Egress link) {
        return new Target(address, hostName, null, proxyHeader, null, link);
    }

    /** The PROXY protocol: which version, if any. A probe sends its own addresses (version 1) or LOCAL (version 2). */
    public enum ProxyHeader {
        NONE,
        V1,
        V2
    }
}
