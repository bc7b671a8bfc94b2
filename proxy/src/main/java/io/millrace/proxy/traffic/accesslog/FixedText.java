package io.millrace.proxy.traffic.accesslog;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;

/**
 * Constant text of a log format, such as a JSON key. A line has dozens of them. Most fit into two longs, and storing
 * those costs less than a call to copy a few bytes. As a record, a constant of this type is folded into the compiled code.
 */
@NullMarked
record FixedText(String text, int length, long first, long second) {

    /** How many bytes after the text {@link #copyTo} may overwrite. */
    static final int SLACK_BYTES = 2 * Long.BYTES;

    private static final VarHandle WORDS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.nativeOrder());

    FixedText(String ascii) {
        this(LineFormat.ascii(ascii));
    }

    private FixedText(byte[] bytes) {
        this(new String(bytes, StandardCharsets.US_ASCII), bytes.length, word(bytes, 0), word(bytes, Long.BYTES));
    }

    private static long word(byte[] bytes, int at) {
        return (long) WORDS.get(Arrays.copyOf(bytes, SLACK_BYTES), at);
    }

    /** Returns the offset after the copy. */
    int copyTo(byte[] target, int at) {
        if (length <= SLACK_BYTES) {
            WORDS.set(target, at, first);
            WORDS.set(target, at + Long.BYTES, second);
        } else {
            LineText.word(target, at, text);
        }
        return at + length;
    }
}
