package io.millrace.proxy.feature.forwarding;

import io.millrace.proxy.config.value.IpLiteral;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/** One forwarded address and port. Each has its own nftables table, so nodes that share a host share no rules. */
@NullMarked
record Service(Mode mode, boolean tcp, InetSocketAddress address) {
    /** The version covers the sets and their keys, which a later process takes over. */
    private static final String PREFIX = "millrace_v1_";

    boolean ipv4() {
        return address.getAddress() instanceof Inet4Address;
    }

    /** The nftables family, which also names the IP header in rules. */
    String family() {
        return ipv4() ? "ip" : "ip6";
    }

    String protocol() {
        return tcp ? "tcp" : "udp";
    }

    /** The address without an IPv6 zone. */
    String ip() {
        return IpLiteral.text(IpLiteral.ofBytes(address.getAddress().getAddress()));
    }

    String table() {
        return PREFIX + mode.name().toLowerCase(Locale.ROOT) + "_" + protocol() + "_" + ip().replace(':', '-') + "_"
                + address.getPort();
    }

    boolean sameSocket(Service other) {
        return tcp == other.tcp && address.equals(other.address);
    }

    /** Whether the kernel can forward to this endpoint. */
    boolean reaches(InetSocketAddress endpoint) {
        InetAddress ip = endpoint.getAddress();
        return ip != null
                && (ip instanceof Inet4Address) == ipv4()
                && !ip.isLoopbackAddress()
                && !ip.isAnyLocalAddress()
                && !ip.equals(address.getAddress())
                && (mode == Mode.NAT || endpoint.getPort() == address.getPort());
    }

    @Override
    public String toString() {
        return protocol() + " " + IpLiteral.textWithPort(address);
    }
}
