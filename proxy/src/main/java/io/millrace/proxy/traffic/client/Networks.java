package io.millrace.proxy.traffic.client;

import io.millrace.proxy.config.AccessConfig;
import io.millrace.proxy.config.value.Cidr;
import java.math.BigInteger;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * A set of IP addresses, told by blocks that are in it and blocks that are not: the smallest block that holds an address decides.
 *
 * <p>Threading: immutable. Limits: a question takes one step for each time that the number of blocks doubles, 15 for 10,000 of them.
 */
public final class Networks {

    /*
     * All addresses stand in one row, those of IPv4 where IPv6 has a place for them (::ffff:0:0/96), into which no block of IPv6
     * reaches. The blocks are painted onto the row, the largest first, so that the smaller ones cover them:
     *
     *      0.0.0.0/0 in      |───────── in ─────────|
     *      10.0.0.0/8 out    |─ in ─|─── out ──|─in─|
     *      10.1.0.0/16 in    |─ in ─|out|in|out|─in─|
     *
     * What is kept of each part is its first address, in two halves, whether it is in, and the length of its block's prefix.
     */
    private static final int BITS = 128;
    private static final long IPV4 = 0xffff_0000_0000L;
    private static final int IPV4_PREFIX_BITS = BITS - Integer.SIZE;

    /** One IPv6 client can use a whole /64. */
    private static final int IPV6_CLIENT_BITS = 64;

    private final long[] highs;
    private final long[] lows;
    private final boolean[] inside;

    /** As the block was written, so at most 32 for IPv4; 0 also where no block decides. */
    private final short[] prefixBits;

    /**
     * The set of these blocks. One that is named both ways is out.
     *
     * @param others whether what no block holds is in
     */
    public Networks(List<Cidr> in, List<Cidr> out, boolean others) {
        List<Block> blocks = new ArrayList<>();
        blocks.add(new Block(BigInteger.valueOf(IPV4), IPV4_PREFIX_BITS, 0, others));
        in.forEach(block -> blocks.add(Block.of(block, true)));
        out.forEach(block -> blocks.add(Block.of(block, false)));
        blocks.sort(Comparator.comparingInt(Block::prefixBits));

        NavigableMap<BigInteger, Block> painted =
                new TreeMap<>(Map.of(BigInteger.ZERO, new Block(BigInteger.ZERO, 0, 0, others)));
        blocks.forEach(block -> block.paint(painted));
        Map<BigInteger, Block> parts = painted.headMap(BigInteger.ONE.shiftLeft(BITS));
        highs = parts.keySet().stream()
                .mapToLong(first -> first.shiftRight(Long.SIZE).longValue())
                .toArray();
        lows = parts.keySet().stream().mapToLong(BigInteger::longValue).toArray();
        inside = new boolean[lows.length];
        prefixBits = new short[lows.length];
        int part = 0;
        for (Block block : parts.values()) {
            prefixBits[part] = (short) block.writtenBits();
            inside[part++] = block.inside();
        }
    }

    /** The addresses that an access list allows. */
    public static Networks allowedBy(AccessConfig lists) {
        return new Networks(lists.allow(), lists.deny(), lists.allow().isEmpty());
    }

    /** Whether an address is in. An IPv4 address that is written as IPv6 ({@code ::ffff:10.0.0.1}) is the IPv4 address. */
    public boolean contains(InetAddress address) {
        return contains(address.getAddress());
    }

    /** The same for an address of 4 or 16 bytes. */
    public boolean contains(byte[] address) {
        return inside[partOf(address)];
    }

    /**
     * Whether a block shuts out a client without holding its proxy too. A block that holds both, and a /0 of either family,
     * only says who may connect.
     */
    public boolean excludesBehind(InetAddress proxy, InetAddress client) {
        byte[] address = client.getAddress();
        int part = partOf(address);
        return !inside[part] && prefixBits[part] > 0 && sharedBits(proxy.getAddress(), address) < prefixBits[part];
    }

    /** Whether a block for one client shuts out this address: an IPv4 address, or at most an IPv6 /64. */
    public boolean bans(InetAddress client) {
        byte[] address = client.getAddress();
        int part = partOf(address);
        return !inside[part] && prefixBits[part] >= Math.min(Byte.SIZE * address.length, IPV6_CLIENT_BITS);
    }

    private static int sharedBits(byte[] one, byte[] other) {
        return one.length != other.length
                ? 0
                : Byte.SIZE * one.length
                        - new BigInteger(1, one).xor(new BigInteger(1, other)).bitLength();
    }

    private int partOf(byte[] address) {
        ByteBuffer bytes = ByteBuffer.wrap(address);
        boolean ipv4 = bytes.remaining() == Integer.BYTES;
        long high = ipv4 ? 0 : bytes.getLong();
        long low = ipv4 ? IPV4 | Integer.toUnsignedLong(bytes.getInt()) : bytes.getLong();
        int part = 0;
        int end = lows.length;
        while (end - part > 1) {
            int middle = (part + end) >>> 1;
            if (beginsBehind(middle, high, low)) {
                end = middle;
            } else {
                part = middle;
            }
        }
        return part;
    }

    private boolean beginsBehind(int part, long high, long low) {
        int order = Long.compareUnsigned(highs[part], high);
        return order > 0 || order == 0 && Long.compareUnsigned(lows[part], low) > 0;
    }

    /** A block in the row of all addresses. */
    private record Block(BigInteger first, int prefixBits, int writtenBits, boolean inside) {

        static Block of(Cidr block, boolean inside) {
            byte[] address = block.network().getAddress();
            BigInteger first = new BigInteger(1, address);
            return address.length == Integer.BYTES
                    ? new Block(
                            first.add(BigInteger.valueOf(IPV4)),
                            IPV4_PREFIX_BITS + block.prefixBits(),
                            block.prefixBits(),
                            inside)
                    : new Block(first, block.prefixBits(), block.prefixBits(), inside);
        }

        /** Covers what is there, of which no part begins or ends within a block that is smaller than all before it. */
        void paint(NavigableMap<BigInteger, Block> row) {
            BigInteger behind = first.add(BigInteger.ONE.shiftLeft(BITS - prefixBits));
            row.putIfAbsent(behind, row.floorEntry(behind).getValue());
            row.put(first, this);
        }
    }
}
