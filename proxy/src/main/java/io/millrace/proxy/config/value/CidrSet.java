package io.millrace.proxy.config.value;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Address blocks, searched for the longest prefix that matches an address. Blocks may repeat and overlap.
 *
 * <p>Threading: immutable. Limits: up to 34 bytes for each block, and 768 KiB for the indexes of a large set.
 */
@NullMarked
public final class CidrSet {
    /** The prefix length of an address that no block holds. */
    public static final int NONE = -1;

    /*
     * All addresses stand in one row, those of IPv4 where IPv6 has a place for them (::ffff:0:0/96), into which no
     * IPv6 block reaches. The blocks cut the row into ranges, each with its first address and its longest prefix:
     *
     *      10.0.0.0/8, 10.1.0.0/16      |── none ──|── 8 ──|─ 16 ─|── 8 ──|── none ──|
     */
    private static final long IPV4 = 0xffff_0000_0000L;
    private static final int IPV4_PREFIX_BITS = 96;
    private static final int INDEX_BITS = 16;
    private static final int MARK_SHIFT = 10;
    private static final int INDEXED_RANGES = 4096;

    private final long[] highs;
    private final long[] lows;

    /** As the block was written, so at most 32 for IPv4. */
    private final short[] prefixBits;

    /** The range in which each IPv4 /16 begins, which spares a large set most of its cache misses. May be empty. */
    private final int[] ipv4Index;

    /** Each IPv4 /22 that a block of a large set touches. For other clients, a lookup reads only this. */
    private final BitSet marked = new BitSet(0);

    /** Builds the set in the time of one sort. */
    public CidrSet(Stream<Cidr> blocks) {
        List<Block> sorted = new ArrayList<>();
        sorted.add(new Block(0, 0, 0, NONE));
        sorted.add(new Block(0, IPV4, IPV4_PREFIX_BITS, NONE));
        blocks.forEach(block -> sorted.add(Block.of(block)));
        sorted.sort(Block.ORDER);
        List<Block> ranges = ranges(sorted);
        highs = ranges.stream().mapToLong(Block::high).toArray();
        lows = ranges.stream().mapToLong(Block::low).toArray();
        prefixBits = new short[ranges.size()];
        for (int i = 0; i < prefixBits.length; i++) {
            prefixBits[i] = (short) ranges.get(i).writtenBits();
        }
        ipv4Index = new int[ranges.size() < INDEXED_RANGES ? 0 : (1 << INDEX_BITS) + 1];
        Arrays.setAll(ipv4Index, i -> search(0, IPV4 + ((long) i << INDEX_BITS), 0, lows.length));
        for (int i = 0; ipv4Index.length > 0 && i < ranges.size(); i++) {
            if (prefixBits[i] != NONE && highs[i] == 0 && (lows[i] & -1L << Integer.SIZE) == IPV4) {
                // Another range begins behind the last IPv4 address.
                marked.set((int) lows[i] >>> MARK_SHIFT, ((int) (lows[i + 1] - 1) >>> MARK_SHIFT) + 1);
            }
        }
    }

    /** Each range is given as a block that has its first address and its prefix. */
    private static List<Block> ranges(List<Block> sorted) {
        List<Block> ranges = new ArrayList<>();
        Deque<Block> enclosing = new ArrayDeque<>();
        for (Block block : sorted) {
            while (!enclosing.isEmpty() && !enclosing.getFirst().holds(block)) {
                leave(enclosing, ranges);
            }
            begin(block, ranges);
            enclosing.push(block);
        }
        while (enclosing.size() > 1) {
            leave(enclosing, ranges);
        }
        return ranges;
    }

    private static void leave(Deque<Block> enclosing, List<Block> ranges) {
        Block left = enclosing.pop();
        long low = left.lastLow() + 1;
        long high = left.lastHigh() + (low == 0 ? 1 : 0);
        // Nothing follows the last address.
        if (high != 0 || low != 0) {
            begin(new Block(high, low, 0, enclosing.getFirst().writtenBits()), ranges);
        }
    }

    private static void begin(Block range, List<Block> ranges) {
        if (!ranges.isEmpty()
                && ranges.getLast().high() == range.high()
                && ranges.getLast().low() == range.low()) {
            ranges.removeLast();
        }
        ranges.add(range);
    }

    /** The length of the longest prefix that matches an address of 4 or 16 bytes, or {@link #NONE}. */
    public int longestPrefix(byte[] address) {
        ByteBuffer bytes = ByteBuffer.wrap(address);
        if (address.length != Integer.BYTES) {
            return prefixBits[search(bytes.getLong(0), bytes.getLong(Long.BYTES), 0, lows.length)];
        }
        int ipv4 = bytes.getInt(0);
        boolean indexed = ipv4Index.length > 0;
        if (indexed && !marked.get(ipv4 >>> MARK_SHIFT)) {
            return NONE;
        }
        int from = indexed ? ipv4Index[ipv4 >>> INDEX_BITS] : 0;
        int to = indexed ? ipv4Index[(ipv4 >>> INDEX_BITS) + 1] + 1 : lows.length;
        return prefixBits[search(0, IPV4 | Integer.toUnsignedLong(ipv4), from, to)];
    }

    private int search(long high, long low, int from, int to) {
        int range = from;
        int end = to;
        while (end - range > 1) {
            int middle = (range + end) >>> 1;
            if (compare(highs[middle], lows[middle], high, low) > 0) {
                end = middle;
            } else {
                range = middle;
            }
        }
        return range;
    }

    private static int compare(long high, long low, long otherHigh, long otherLow) {
        return high == otherHigh ? Long.compareUnsigned(low, otherLow) : Long.compareUnsigned(high, otherHigh);
    }

    /** A block in the row of all addresses, where its prefix has {@code bits}. */
    private record Block(long high, long low, int bits, int writtenBits) {
        /** A block comes before those that it holds. */
        static final Comparator<Block> ORDER = ((Comparator<Block>) (a, b) -> compare(a.high, a.low, b.high, b.low))
                .thenComparingInt(Block::bits)
                .thenComparingInt(Block::writtenBits);

        static Block of(Cidr block) {
            ByteBuffer bytes = ByteBuffer.wrap(block.network().getAddress());
            int bits = block.prefixBits();
            return bytes.remaining() == Integer.BYTES
                    ? new Block(0, IPV4 | Integer.toUnsignedLong(bytes.getInt()), IPV4_PREFIX_BITS + bits, bits)
                    : new Block(bytes.getLong(), bytes.getLong(), bits, bits);
        }

        long lastHigh() {
            return high | hostBits(bits);
        }

        long lastLow() {
            return low | hostBits(Math.max(0, bits - Long.SIZE));
        }

        private static long hostBits(int prefix) {
            return prefix >= Long.SIZE ? 0 : -1L >>> prefix;
        }

        /** For a block that comes later in the order. */
        boolean holds(Block later) {
            return compare(later.high, later.low, lastHigh(), lastLow()) <= 0;
        }
    }
}
