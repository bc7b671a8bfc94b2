package io.millrace.proxy.accesslog;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.jspecify.annotations.NullMarked;

/** Searches log text eight bytes at a time. */
@NullMarked
final class LineScan {

    private static final VarHandle WORDS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final long EACH_ONE = 0x0101_0101_0101_0101L;
    private static final long EACH_HIGH_BIT = EACH_ONE << 7;

    private LineScan() {}

    /** How many line feeds come before {@code end}. */
    static int countLines(ByteBuffer bytes, int end) {
        int count = 0;
        int at = 0;
        for (; at <= end - Long.BYTES; at += Long.BYTES) {
            long others = bytes.getLong(at) ^ (EACH_ONE * '\n');
            // Only seven bits of each byte are added, so that nothing carries into the next.
            long nonZero = ((others & ~EACH_HIGH_BIT) + ~EACH_HIGH_BIT) | others;
            count += Long.bitCount(~nonZero & EACH_HIGH_BIT);
        }
        for (; at < end; at++) {
            count += bytes.get(at) == '\n' ? 1 : 0;
        }
        return count;
    }

    /** The offset of the first byte that needs an {@link Escape}, or {@code to}. */
    static int plainEnd(byte[] text, int from, int to) {
        int at = from;
        while (at <= to - Long.BYTES && isPlain((long) WORDS.get(text, at))) {
            at += Long.BYTES;
        }
        while (at < to && !Escape.needs(text[at])) {
            at++;
        }
        return at;
    }

    /** Each term sets the high bit of a byte of its kind: control, DEL or above, quote, backslash. */
    private static boolean isPlain(long word) {
        long marks = (word - (EACH_ONE * ' '))
                | (word + EACH_ONE)
                | ((word ^ (EACH_ONE * '"')) - EACH_ONE)
                | ((word ^ (EACH_ONE * '\\')) - EACH_ONE);
        return (marks & EACH_HIGH_BIT) == 0;
    }
}
