package io.millrace.proxy.traffic.h2;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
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
    private static final int PAIR_INDEX_BITS = 2 * LONGEST_IN_PAIR;
    private static final VarHandle TEXT = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

    private static final VarHandle WORDS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    /** The symbols in the order of their codes. */
    private static final char[] SORTED = new char[LENGTHS.length];

    /** By length: one more than the last code. */
    private static final int[] CODE_LIMIT = new int[LONGEST + 1];

    /** By length: what to add to a code to get its index in {@link #SORTED}. */
    private static final int[] CODE_OFFSET = new int[LONGEST + 1];

    /** By the next fourteen bits: the symbols of their step, the first one lowest. */
    private static final char[] SYMBOLS = new char[1 << PAIR_INDEX_BITS];

    /**
     * By the next twelve bits: the length of one or two codes, and in the byte above it the bits of their text. Steps can be added up. 0 if
     * the first code is longer than eight bits.
     */
    private static final char[] STEPS = new char[1 << STEP_INDEX_BITS];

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
        for (int first = 0; LENGTHS[SORTED[first]] <= Byte.SIZE; first++) {
            int length = LENGTHS[SORTED[first]];
            long bits = codeAt(first);
            fill(STEPS, STEP_INDEX_BITS, bits, length, (Byte.SIZE << Byte.SIZE) | length);
            fill(SYMBOLS, PAIR_INDEX_BITS, bits, length, SORTED[first]);
            for (int second = 0; Math.max(length, LENGTHS[SORTED[second]]) <= LONGEST_IN_PAIR; second++) {
                int total = length + LENGTHS[SORTED[second]];
                long pair = bits | (codeAt(second) >>> length);
                fill(STEPS, STEP_INDEX_BITS, pair, total, (Short.SIZE << Byte.SIZE) | total);
                fill(SYMBOLS, PAIR_INDEX_BITS, pair, total, SORTED[first] | (SORTED[second] << Byte.SIZE));
            }
        }
    }

    private Huffman() {}

    /** The code of an entry of {@link #SORTED}, in the highest bits. */
    private static long codeAt(int index) {
        int length = LENGTHS[SORTED[index]];
        return (long) (index - CODE_OFFSET[length]) << (Long.SIZE - length);
    }

    /** Sets the entries whose index begins like the first {@code length} of {@code bits}. */
    private static void fill(char[] table, int indexBits, long bits, int length, int value) {
        int from = top(bits, indexBits);
        Arrays.fill(table, from, from + (1 << Math.max(0, indexBits - length)), (char) value);
    }

    /** How much room {@link #decode} needs for a string of this length. It may write eight bytes past the text. */
    static int bound(int encodedBytes) {
        return (int) ((long) encodedBytes * Byte.SIZE / SHORTEST) + Long.BYTES;
    }

    /** Decodes {@code in[from, to)} to {@code out} at {@code start}. Returns the end of the text, or {@link #INVALID}. */
    static int decode(byte[] in, int from, int to, byte[] out, int start) {
        long position = (long) from * Byte.SIZE;
        long end = (long) to * Byte.SIZE;
        int written = start;
        while (position < end) {
            long bits = peek(in, position);
            // At a long code the step is 0, so the remaining steps stand still. A shift uses only six bits of its
            // count.
            int first = STEPS[top(bits, STEP_INDEX_BITS)];
            long text = SYMBOLS[top(bits, PAIR_INDEX_BITS)];
            int sum = first;
            long rest = bits << first;
            for (int i = 1; i < STEPS_PER_WORD; i++) {
                int step = STEPS[top(rest, STEP_INDEX_BITS)];
                text |= (long) SYMBOLS[top(rest, PAIR_INDEX_BITS)] << (sum >>> Byte.SIZE);
                sum += step;
                rest <<= step;
            }
            TEXT.set(out, written, text);
            if (first != 0 && (sum & 0xff) <= end - position) {
                written += sum >>> (Byte.SIZE + 3);
                position += sum & 0xff;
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
