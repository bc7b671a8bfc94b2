package io.millrace.proxy.traffic.accesslog;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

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

    /** Copies text in which no byte needs an {@link Escape}. Otherwise returns false, perhaps after copying a part. */
    static boolean copyIfPlain(byte[] text, int from, int to, byte[] target, int targetFrom) {
        int shift = targetFrom - from;
        int lastWord = to - Long.BYTES;
        if (lastWord < from) {
            boolean escapes = false;
            for (int at = from; at < to; at++) {
                escapes |= Escape.needs(text[at]);
                target[at + shift] = text[at];
            }
            return !escapes;
        }
        long marks = 0;
        for (int at = from; at < lastWord; at += Long.BYTES) {
            marks |= copyWord(text, at, target, at + shift);
        }
        // The last word may overlap the one before it.
        return ((marks | copyWord(text, lastWord, target, lastWord + shift)) & EACH_HIGH_BIT) == 0;
    }

    /** Whether no byte before {@code end} needs an {@link Escape}. */
    static boolean isPlain(byte[] text, int end) {
        long marks = 0;
        int at = 0;
        for (; at <= end - Long.BYTES; at += Long.BYTES) {
            marks |= marks((long) WORDS.get(text, at));
        }
        while (at < end && !Escape.needs(text[at])) {
            at++;
        }
        return at == end && (marks & EACH_HIGH_BIT) == 0;
    }

    static boolean isPlain(@Nullable String text) {
        for (int i = 0; text != null && i < text.length(); i++) {
            char c = text.charAt(i);
            if (c > '~' || Escape.needs((byte) c)) {
                return false;
            }
        }
        return true;
    }

    private static long copyWord(byte[] text, int at, byte[] target, int targetAt) {
        long word = (long) WORDS.get(text, at);
        WORDS.set(target, targetAt, word);
        return marks(word);
    }

    /** Each term of the result sets the high bit of a byte of its kind: control, DEL or above, quote, backslash. */
    private static long marks(long word) {
        return (word - (EACH_ONE * ' '))
                | (word + EACH_ONE)
                | ((word ^ (EACH_ONE * '"')) - EACH_ONE)
                | ((word ^ (EACH_ONE * '\\')) - EACH_ONE);
    }
}
