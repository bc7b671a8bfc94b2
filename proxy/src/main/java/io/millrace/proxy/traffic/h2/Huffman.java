package io.millrace.proxy.traffic.h2;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import org.jspecify.annotations.NullMarked;

/**
 * Decodes the Huffman code of HPACK, usually two symbols for each table lookup.
 *
 * <p>Each lookup must wait for the length that the previous one returns, so that chain sets the speed. The first five
 * bits of a code of up to seven bits determine its length. Twelve bits therefore give the length of two such codes,
 * from a table small enough for the first-level cache. The symbols are looked up beside that chain.
 *
 * <p>Threading: any. Spec: RFC 7541 section 5.2 and appendix B.
 */
@NullMarked
final class Huffman {

    /** How many bytes the input array must have after the string. Their content does not matter. */
    static final int INPUT_SLACK_BYTES = Long.BYTES;

    static final int INVALID = -1;

    /** The code length of each byte and of EOS. The code is canonical, so the lengths define it. */
    private static final byte[] LENGTHS = {
        13, 23, 28, 28, 28, 28, 28, 28, 28, 24, 30, 28, 28, 30, 28, 28, 28, 28, 28, 28, 28, 28, 30, 28, 28, 28, 28, 28,
        28, 28, 28, 28, 6, 10, 10, 12, 13, 6, 8, 11, 10, 10, 8, 11, 8, 6, 6, 6, 5, 5, 5, 6, 6, 6, 6, 6, 6, 6, 7, 8, 15,
        6, 12, 10, 13, 6, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 8, 7, 8, 13, 19, 13, 14, 6,
        15, 5, 6, 5, 6, 5, 6, 6, 6, 5, 7, 7, 6, 6, 6, 5, 6, 7, 6, 5, 5, 6, 7, 7, 7, 7, 7, 15, 11, 14, 13, 28, 20, 22,
        20, 20, 22, 22, 22, 23, 22, 23, 23, 23, 23, 23, 24, 23, 24, 24, 22, 23, 24, 23, 23, 23, 23, 21, 22, 23, 22, 23,
        23, 24, 22, 21, 20, 22, 22, 23, 23, 21, 23, 22, 22, 24, 21, 22, 23, 23, 21, 21, 22, 21, 23, 22, 23, 23, 20, 22,
        22, 22, 23, 22, 22, 23, 26, 26, 20, 19, 22, 23, 22, 25, 26, 26, 26, 27, 27, 26, 24, 25, 19, 21, 26, 27, 27, 26,
        27, 24, 21, 21, 26, 26, 28, 27, 27, 27, 20, 24, 20, 21, 22, 21, 21, 23, 22, 22, 25, 25, 24, 24, 26, 23, 26, 27,
        26, 26, 27, 27, 27, 27, 27, 28, 27, 27, 27, 27, 27, 26, 30
    };

    private static final int EOS = 256;
    private static final int SHORTEST = 5;
    private static final int LONGEST = 30;
    private static final int LONGEST_IN_PAIR = 7;
    private static final int STEP_INDEX_BITS = LONGEST_IN_PAIR + SHORTEST;
    private static final int STEPS_PER_WORD = 4;
    private static final int MOST_BITS_PER_WORD = STEPS_PER_WORD * 2 * LONGEST_IN_PAIR;
    private static final int FIRST_LENGTH_SHIFT = 6;
    private static final int STEP_BITS_MASK = (1 << FIRST_LENGTH_SHIFT) - 1;

    private static final VarHandle WORDS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    /** The symbols in the order of their codes. */
    private static final char[] SORTED = new char[LENGTHS.length];

    /** By length: one more than the last code. */
    private static final int[] CODE_LIMIT = new int[LONGEST + 1];

    /** By length: what to add to a code to get its index in {@link #SORTED}. */
    private static final int[] CODE_OFFSET = new int[LONGEST + 1];

    /** By the next eight bits: the symbol, if its code is no longer. */
    private static final byte[] SHORT_SYMBOLS = new byte[1 << Byte.SIZE];

    /**
     * By the next twelve bits: the length of one or two codes, and above it the first one's length less five. 0 if the
     * first code is longer than eight bits.
     */
    private static final byte[] STEPS = new byte[1 << STEP_INDEX_BITS];

    static {
        int code = 0;
        int index = 0;
        for (int length = SHORTEST; length <= LONGEST; length++) {
            code <<= 1;
            CODE_OFFSET[length] = index - code;
            for (int symbol = 0; symbol <= EOS; symbol++) {
                if (LENGTHS[symbol] == length) {
                    SORTED[index++] = (char) symbol;
                    code++;
                }
            }
            CODE_LIMIT[length] = code;
        }
        for (int prefix = 0; prefix < STEPS.length; prefix++) {
            long bits = (long) prefix << (Long.SIZE - STEP_INDEX_BITS);
            int first = codeLength(bits);
            if (first <= Byte.SIZE) {
                int second = codeLength(bits << first);
                int total = first <= LONGEST_IN_PAIR && second <= LONGEST_IN_PAIR ? first + second : first;
                STEPS[prefix] = (byte) (((first - SHORTEST) << FIRST_LENGTH_SHIFT) | total);
                SHORT_SYMBOLS[top(bits, Byte.SIZE)] = (byte) symbol(bits, first);
            }
        }
    }

    private Huffman() {}

    /** How much room {@link #decode} needs for a string of this length. It may write one byte past the text. */
    static int bound(int encodedBytes) {
        return (int) ((long) encodedBytes * Byte.SIZE / SHORTEST) + 1;
    }

    /** Decodes {@code in[from, to)} to {@code out} at {@code start}. Returns the end of the text, or {@link #INVALID}. */
    static int decode(byte[] in, int from, int to, byte[] out, int start) {
        long position = (long) from * Byte.SIZE;
        long end = (long) to * Byte.SIZE;
        int written = start;
        while (position < end) {
            long bits = peek(in, position);
            if (end - position >= MOST_BITS_PER_WORD && STEPS[top(bits, STEP_INDEX_BITS)] != 0) {
                // At a long code the step is 0, so the remaining steps stand still.
                for (int i = 0; i < STEPS_PER_WORD; i++) {
                    int step = STEPS[top(bits, STEP_INDEX_BITS)] & 0xff;
                    int stepBits = step & STEP_BITS_MASK;
                    out[written] = SHORT_SYMBOLS[top(bits, Byte.SIZE)];
                    out[written + 1] =
                            SHORT_SYMBOLS[top(bits << (SHORTEST + (step >>> FIRST_LENGTH_SHIFT)), Byte.SIZE)];
                    // One code has 5 to 8 bits, and two have 10 to 14.
                    written += (stepBits + 7) >>> 3;
                    position += stepBits;
                    bits <<= stepBits;
                }
                continue;
            }
            int length = codeLength(bits);
            if (length > end - position) {
                return isPadding(bits, (int) (end - position)) ? written : INVALID;
            }
            int symbol = symbol(bits, length);
            if (symbol == EOS) {
                return INVALID;
            }
            out[written++] = (byte) symbol;
            position += length;
        }
        return written;
    }

    /** At least 57 bits from a bit position on, the first one highest. */
    private static long peek(byte[] in, long position) {
        return (long) WORDS.get(in, (int) (position >>> 3)) << (position & 7);
    }

    private static int top(long bits, int count) {
        return (int) (bits >>> (Long.SIZE - count));
    }

    private static int codeLength(long bits) {
        int step = STEPS[top(bits, STEP_INDEX_BITS)] & 0xff;
        if (step != 0) {
            return SHORTEST + (step >>> FIRST_LENGTH_SHIFT);
        }
        int length = SHORTEST;
        while (top(bits, length) >= CODE_LIMIT[length]) {
            length++;
        }
        return length;
    }

    private static int symbol(long bits, int length) {
        return SORTED[top(bits, length) + CODE_OFFSET[length]];
    }

    private static boolean isPadding(long bits, int count) {
        return count < Byte.SIZE && top(~bits, count) == 0;
    }
}
