package io.millrace.proxy.traffic.client;

import io.millrace.proxy.config.AccessConfig;
import io.millrace.proxy.config.value.AccessFile;
import io.millrace.proxy.config.value.Cidr;
import io.millrace.proxy.config.value.CidrSet;
import java.math.BigInteger;
import java.net.InetAddress;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * A set of IP addresses, told by blocks that are in it and blocks that are not: the smallest block that holds an address decides.
 *
 * <p>Threading: immutable. The blocks of an access file are shared, not copied.
 */
public final class Networks {

    /** One IPv6 client can use a whole /64. */
    private static final int IPV6_CLIENT_BITS = 64;

    private final CidrSet[] in;
    private final CidrSet[] out;
    private final boolean others;

    /**
     * The set of these blocks. One that is named both ways is out.
     *
     * @param others whether what no block holds is in
     */
    public Networks(List<Cidr> in, List<Cidr> out, boolean others) {
        this(sets(in, null), sets(out, null), others);
    }

    private Networks(CidrSet[] in, CidrSet[] out, boolean others) {
        this.in = in;
        this.out = out;
        this.others = others;
    }

    /** The addresses that an access list allows. */
    public static Networks allowedBy(AccessConfig lists) {
        return new Networks(
                sets(lists.allow(), lists.allowFile()), sets(lists.deny(), lists.denyFile()), !lists.hasAllow());
    }

    private static CidrSet[] sets(List<Cidr> blocks, AccessFile fileOrNull) {
        return Stream.of(
                        blocks.isEmpty() ? null : new CidrSet(blocks.stream()),
                        fileOrNull == null ? null : fileOrNull.set())
                .filter(Objects::nonNull)
                .toArray(CidrSet[]::new);
    }

    /** Whether an address is in. An IPv4 address that is written as IPv6 ({@code ::ffff:10.0.0.1}) is the IPv4 address. */
    public boolean contains(InetAddress address) {
        return contains(address.getAddress());
    }

    /** The same for an address of 4 or 16 bytes. */
    public boolean contains(byte[] address) {
        int inBits = longestPrefix(in, address);
        int outBits = longestPrefix(out, address);
        return inBits > outBits || (others && outBits == CidrSet.NONE);
    }

    /**
     * Whether a block shuts out a client without holding its proxy too. A block that holds both, and a /0 of either family,
     * only says who may connect.
     */
    public boolean excludesBehind(InetAddress proxy, InetAddress client) {
        byte[] address = client.getAddress();
        int bits = excludingPrefix(address);
        return bits > 0 && sharedBits(proxy.getAddress(), address) < bits;
    }

    /** Whether a block for one client shuts out this address: an IPv4 address, or at most an IPv6 /64. */
    public boolean bans(InetAddress client) {
        byte[] address = client.getAddress();
        return excludingPrefix(address) >= Math.min(Byte.SIZE * address.length, IPV6_CLIENT_BITS);
    }

    private static int sharedBits(byte[] one, byte[] other) {
        return one.length != other.length
                ? 0
                : Byte.SIZE * one.length
                        - new BigInteger(1, one).xor(new BigInteger(1, other)).bitLength();
    }

    /** The prefix length of the block that shuts an address out, or {@link CidrSet#NONE}. */
    private int excludingPrefix(byte[] address) {
        int bits = longestPrefix(out, address);
        return bits == CidrSet.NONE || longestPrefix(in, address) > bits ? CidrSet.NONE : bits;
    }

    private static int longestPrefix(CidrSet[] sets, byte[] address) {
        int longest = CidrSet.NONE;
        for (CidrSet set : sets) {
            longest = Math.max(longest, set.longestPrefix(address));
        }
        return longest;
    }
}
