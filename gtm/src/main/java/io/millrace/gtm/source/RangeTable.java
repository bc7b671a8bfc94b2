package io.millrace.gtm.source;

import io.millrace.gtm.model.QuerySource.Block;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.function.IntPredicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Assigns an int to every address of one family, as sorted ranges. Neighbouring ranges always have different values.
 * Addresses are 128-bit unsigned numbers; an IPv4 address fills the upper 32 bits.
 */
@NullMarked
final class RangeTable {
    private final long[] highs;
    /** Null if all are 0, as for IPv4 and for IPv6 blocks up to /64. */
    private final long @Nullable [] lows;

    private final int[] values;

    private RangeTable(long[] highs, long @Nullable [] lows, int[] values) {
        this.highs = highs;
        this.lows = lows;
        this.values = values;
    }

    /** The index of the range that contains an address. */
    int find(long high, long low) {
        int first = 0;
        int last = highs.length - 1;
        while (first < last) {
            int middle = (first + last + 1) >>> 1;
            if (compare(highs[middle], low(middle), high, low) <= 0) {
                first = middle;
            } else {
                last = middle - 1;
            }
        }
        return first;
    }

    int value(int range) {
        return values[range];
    }

    /** The length of the shortest prefix of an address that lies entirely within its range. */
    int scopeBits(int range, long high, long low) {
        int bits = 0;
        if (range > 0) {
            long startLow = low(range);
            bits = 1 + commonBits(high, low, startLow == 0 ? highs[range] - 1 : highs[range], startLow - 1);
        }
        if (range + 1 < highs.length) {
            bits = Math.max(bits, 1 + commonBits(high, low, highs[range + 1], low(range + 1)));
        }
        return bits;
    }

    /** Whether all addresses have the value 0. */
    boolean isEmpty() {
        return values.length == 1 && values[0] == 0;
    }

    /** A table in which the values that fail {@code wanted} are 0. */
    RangeTable filter(IntPredicate wanted) {
        Builder result = new Builder(0);
        for (int i = 0; i < highs.length; i++) {
            result.startRange(highs[i], low(i), wanted.test(values[i]) ? values[i] : 0);
        }
        return result.build();
    }

    /** A table with the values of {@code other} where this one has 0. */
    RangeTable orElse(RangeTable other) {
        if (isEmpty() || other.isEmpty()) {
            return isEmpty() ? other : this;
        }
        Builder result = new Builder(0);
        int i = 0;
        int j = 0;
        while (i < highs.length || j < other.highs.length) {
            boolean own = j == other.highs.length
                    || (i < highs.length && compare(highs[i], low(i), other.highs[j], other.low(j)) <= 0);
            long high = own ? highs[i] : other.highs[j];
            long low = own ? low(i++) : other.low(j++);
            int value = values[i - 1];
            result.startRange(high, low, value != 0 || j == 0 ? value : other.values[j - 1]);
        }
        return result.build();
    }

    private long low(int range) {
        return lows == null ? 0 : lows[range];
    }

    static int compare(long high, long low, long otherHigh, long otherLow) {
        return high != otherHigh ? Long.compareUnsigned(high, otherHigh) : Long.compareUnsigned(low, otherLow);
    }

    private static int commonBits(long high, long low, long otherHigh, long otherLow) {
        return high != otherHigh
                ? Long.numberOfLeadingZeros(high ^ otherHigh)
                : 64 + Long.numberOfLeadingZeros(low ^ otherLow);
    }

    /** Flattens blocks, which may be nested, so that the longest prefix wins. */
    static final class Builder {
        private record Open(long lastHigh, long lastLow, int value) {}

        private final Deque<Open> enclosing = new ArrayDeque<>();
        private long[] highs = new long[4];
        private long @Nullable [] lows;
        private int[] values = new int[4];
        private int size;

        /** Begins with {@code background} as the value of all addresses. */
        Builder(int background) {
            enclosing.push(new Open(-1, -1, background));
            startRange(0, 0, background);
        }

        /** Blocks must come in the order of their first address, and of their prefix length where that is equal. */
        void add(Block block, int value) {
            closeBefore(block.high(), block.low());
            startRange(block.high(), block.low(), value);
            enclosing.push(new Open(
                    block.high() | ~Block.mask(block.prefixBits()),
                    block.low() | ~Block.mask(block.prefixBits() - 64),
                    value));
        }

        RangeTable build() {
            closeBefore(-1, -1);
            resize(size);
            return new RangeTable(highs, lows, values);
        }

        private void resize(int capacity) {
            GeoHeap.require((long) capacity * (Long.BYTES + Integer.BYTES + (lows == null ? 0 : Long.BYTES)));
            highs = Arrays.copyOf(highs, capacity);
            lows = lows == null ? null : Arrays.copyOf(lows, capacity);
            values = Arrays.copyOf(values, capacity);
        }

        private void closeBefore(long high, long low) {
            while (compare(enclosing.element().lastHigh(), enclosing.element().lastLow(), high, low) < 0) {
                Open ended = enclosing.pop();
                long nextLow = ended.lastLow() + 1;
                startRange(
                        nextLow == 0 ? ended.lastHigh() + 1 : ended.lastHigh(),
                        nextLow,
                        enclosing.element().value());
            }
        }

        private void startRange(long high, long low, int value) {
            int order = size == 0 ? -1 : compare(highs[size - 1], lows == null ? 0 : lows[size - 1], high, low);
            if (order > 0) {
                throw new IllegalArgumentException("networks are out of order");
            }
            if (order == 0) {
                size--;
            }
            if (size > 0 && values[size - 1] == value) {
                return;
            }
            if (size == highs.length) {
                resize(size + size / 4 + 4);
            }
            if (lows == null && low != 0) {
                GeoHeap.require((long) highs.length * Long.BYTES);
                lows = new long[highs.length];
            }
            highs[size] = high;
            if (lows != null) {
                lows[size] = low;
            }
            values[size++] = value;
        }
    }
}
