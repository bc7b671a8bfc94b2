package io.millrace.proxy.traffic.accesslog;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;

/**
 * Constant text of a log format, such as a JSON key. A line has dozens of them. Most fit into two longs, and storing
 * those costs less than a call to copy a few bytes.
 */
@NullMarked
final class FixedText {

    /** How many bytes after the text {@link #copyTo} may overwrite. */
    static final int SLACK_BYTES = 2 * Long.BYTES;

    private static final VarHandle WORDS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.nativeOrder());

    private final byte[] bytes;
    private final int length;
    private final long first;
    private final long second;

    FixedText(String ascii) {
        bytes = LineFormat.ascii(ascii);
        length = bytes.length;
        byte[] padded = Arrays.copyOf(bytes, SLACK_BYTES);
        first = (long) WORDS.get(padded, 0);
        second = (long) WORDS.get(padded, Long.BYTES);
    }

    int length() {
        return length;
    }

    void copyTo(byte[] target, int at) {
        if (length <= SLACK_BYTES) {
            WORDS.set(target, at, first);
            WORDS.set(target, at + Long.BYTES, second);
        } else {
            System.arraycopy(bytes, 0, target, at, length);
        }
    }
}
