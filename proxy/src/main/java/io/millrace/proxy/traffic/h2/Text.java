package io.millrace.proxy.traffic.h2;

import io.millrace.proxy.traffic.wire.DecodedHeader;
import java.util.Arrays;

/**
 * Bytes of text that grow. Limits: what one long text has made of it, more than {@value #RETAINED_BYTES} bytes, is let go with the next.
 *
 * <p>Threading: one thread.
 */
final class Text {

    private static final int FIRST_BYTES = 1024;
    private static final int RETAINED_BYTES = 16 * 1024;

    private byte[] bytes = new byte[FIRST_BYTES];
    private int length;

    byte[] bytes() {
        return bytes;
    }

    int length() {
        return length;
    }

    void clear() {
        length = 0;
        if (bytes.length > RETAINED_BYTES) {
            bytes = new byte[FIRST_BYTES];
        }
    }

    /** Empties it and keeps its array. */
    void restart() {
        length = 0;
    }

    /** Takes in what the caller has written into {@link #room}. */
    void extendTo(int end) {
        length = end;
    }

    boolean isEmpty() {
        return length == 0;
    }

    boolean is(byte[] text) {
        return length == text.length && Arrays.equals(bytes, 0, length, text, 0, length);
    }

    Text addValue(DecodedHeader line) {
        return add(line.bytes(), line.valueStart(), line.valueLength());
    }

    Text add(byte[] text) {
        return add(text, 0, text.length);
    }

    Text add(byte[] source, int from, int count) {
        room(count);
        System.arraycopy(source, from, bytes, length, count);
        length += count;
        return this;
    }

    Text add(char octet) {
        room(1);
        bytes[length++] = (byte) octet;
        return this;
    }

    /** The array, with room for {@code count} bytes after the text. */
    byte[] room(int count) {
        if (bytes.length - length < count) {
            bytes = Arrays.copyOf(bytes, Math.max(2 * bytes.length, length + count));
        }
        return bytes;
    }
}
