package io.millrace.proxy.feature.forwarding;

import io.millrace.healthcheck.probe.UnixAddress;
import io.millrace.proxy.config.value.IpLiteral;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** One forwarded address and port. Each has its own nftables table, so nodes that share a host share no rules. */
@NullMarked
record Service(Mode mode, boolean tcp, InetSocketAddress address) {
    /** The version covers the sets and their keys, which a later process takes over. */
    private static final String PREFIX = "millrace_v1_";

    private static final Pattern TABLE = Pattern.compile(PREFIX + "(nat|direct)_(tcp|udp)_([-.0-9a-f]+)_([0-9]{1,5})");

    /** The service whose {@link #table} has exactly this name; null for any other table. */
    static @Nullable Service parse(String table) {
        Matcher name = TABLE.matcher(table);
        InetAddress ip = name.matches() ? IpLiteral.parseOrNull(name.group(3).replace('-', ':')) : null;
        if (ip == null) {
            return null;
        }
        Service service = new Service(
                name.group(1).equals("nat") ? Mode.NAT : Mode.DIRECT,
                name.group(2).equals("tcp"),
                new InetSocketAddress(ip, Integer.parseInt(name.group(4)) & 0xffff));
        return service.table().equals(table) ? service : null;
    }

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
        return PREFIX + mode.word() + "_" + protocol() + "_" + ip().replace(':', '-') + "_" + address.getPort();
    }

    boolean sameSocket(Service other) {
        return tcp == other.tcp && address.equals(other.address);
    }

    /** Whether the kernel can forward to this endpoint. */
    boolean reaches(InetSocketAddress endpoint) {
        return !endpoint.isUnresolved() && obstacle(endpoint) == null;
    }

    /** Why it cannot, to follow the word "endpoint"; null if it can. Of a host name, only the port is checked. */
    @Nullable
    String obstacle(InetSocketAddress endpoint) {
        InetAddress ip = endpoint.getAddress();
        if (ip != null) {
            if (UnixAddress.isUnix(endpoint)
                    || ip.isLoopbackAddress()
                    || ip.isAnyLocalAddress()
                    || ip.equals(address.getAddress())) {
                return "is on this host";
            }
            if ((ip instanceof Inet4Address) != ipv4()) {
                return "has another IP version";
            }
            if (ip.isMulticastAddress() || (!ipv4() && ip.isLinkLocalAddress())) {
                return "has a multicast or link-local address";
            }
        }
        return mode == Mode.NAT || endpoint.getPort() == address.getPort() ? null : "has another port";
    }

    String expectedEndpoint() {
        return "an " + (ipv4() ? "IPv4" : "IPv6") + " address of another host"
                + (mode == Mode.NAT ? "" : " and port " + address.getPort());
    }

    @Override
    public String toString() {
        return protocol() + " " + IpLiteral.textWithPort(address);
    }
}
