package io.millrace.proxy.traffic.wire;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;

/** Compares and copies names and other short ASCII texts several bytes at a time. The last step may overlap the one before it. */
@NullMarked
public final class ShortText {

    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final VarHandle INTS = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);
    private static final long EACH_ONE = 0x0101_0101_0101_0101L;
    private static final long EACH_HIGH_BIT = EACH_ONE << 7;

    private ShortText() {}

    /** Whether {@code bytes[from, to)} is {@code lowerCase} in any case. */
    public static boolean equalAnyCase(byte[] lowerCase, byte[] bytes, int from, int to) {
        return to - from == lowerCase.length && matchesAt(lowerCase, bytes, from);
    }

    private static boolean matchesAt(byte[] lowerCase, byte[] bytes, int from) {
        int length = lowerCase.length;
        if (length < Long.BYTES) {
            return lower(packed(bytes, from, length)) == packed(lowerCase, 0, length);
        }
        int at = length;
        do {
            at = Math.max(0, at - Long.BYTES);
            if (lower(Octets.word(bytes, from + at)) != Octets.word(lowerCase, at)) {
                return false;
            }
        } while (at > 0);
        return true;
    }

    /** Whether the bytes at {@code from} are exactly {@code text}. The array must be long enough. */
    static boolean startsWith(byte[] text, byte[] bytes, int from) {
        int length = text.length;
        return length < Long.BYTES
                ? packed(bytes, from, length) == packed(text, 0, length)
                : Octets.word(bytes, from) == Octets.word(text, 0)
                        && Arrays.equals(bytes, from, from + length, text, 0, length);
    }

    /** Copies {@code bytes[from, to)} in lower case, and returns the offset after the copy. */
    public static int copyLowerCase(byte[] bytes, int from, int to, byte[] target, int targetFrom) {
        int length = to - from;
        if (length < Long.BYTES) {
            for (int at = 0; at < length; at++) {
                target[targetFrom + at] = (byte) Octets.lower(bytes[from + at]);
            }
        } else {
            int at = length;
            do {
                at = Math.max(0, at - Long.BYTES);
                LONGS.set(target, targetFrom + at, lower(Octets.word(bytes, from + at)));
            } while (at > 0);
        }
        return targetFrom + length;
    }

    /** Fewer than eight bytes in one long, some of them twice. */
    private static long packed(byte[] bytes, int from, int length) {
        if (length >= Integer.BYTES) {
            long last = (int) INTS.get(bytes, from + length - Integer.BYTES);
            return (last << Integer.SIZE) | Integer.toUnsignedLong((int) INTS.get(bytes, from));
        }
        return length == 0
                ? 0
                : (bytes[from] & 0xff)
                        | ((bytes[from + length / 2] & 0xff) << 8)
                        | ((bytes[from + length - 1] & 0xff) << 16);
    }

    /** Only seven bits of each byte are added, so that nothing carries into the next. */
    private static long lower(long word) {
        long low = word & ~EACH_HIGH_BIT;
        long fromA = low + EACH_ONE * (0x80 - 'A');
        long afterZ = low + EACH_ONE * (0x7f - 'Z');
        return word | ((fromA & ~(afterZ | word) & EACH_HIGH_BIT) >>> 2);
    }
}
