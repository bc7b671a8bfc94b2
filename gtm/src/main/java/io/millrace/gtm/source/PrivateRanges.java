package io.millrace.gtm.source;

import io.millrace.gtm.model.QuerySource.Block;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import org.jspecify.annotations.NullMarked;

/** The addresses that do not locate a client: private, shared, loopback, link-local and unspecified (RFC 6890). */
@NullMarked
public final class PrivateRanges {
    private static final RangeTable IPV4 = build(
            "0.0.0.0/8",
            "10.0.0.0/8",
            "100.64.0.0/10",
            "127.0.0.0/8",
            "169.254.0.0/16",
            "172.16.0.0/12",
            "192.168.0.0/16");
    private static final RangeTable IPV6 = build("::/127", "fc00::/7", "fe80::/10");

    private PrivateRanges() {}

    public static boolean contains(InetAddress address) {
        Block point = Block.of(address, 128);
        RangeTable table = table(point.ipv6());
        return table.value(table.find(point.high(), point.low())) != 0;
    }

    /** The value is 1 inside these ranges, and 0 elsewhere. */
    static RangeTable table(boolean ipv6) {
        return ipv6 ? IPV6 : IPV4;
    }

    private static RangeTable build(String... ascendingBlocks) {
        RangeTable.Builder table = new RangeTable.Builder(0);
        for (String block : ascendingBlocks) {
            String[] parts = block.split("/", -1);
            table.add(Block.of(NetUtil.createInetAddressFromIpAddressString(parts[0]), Integer.parseInt(parts[1])), 1);
        }
        return table.build();
    }
}
