package io.millrace.proxy.stats.metrics;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;

/** A growing piece of text in UTF-8, without the locks of a stream. Threading: one thread. */
@NullMarked
final class TextBlock {
    private byte[] bytes = new byte[256];
    private int length;

    int length() {
        return length;
    }

    void add(String text) {
        add(text.getBytes(StandardCharsets.UTF_8));
    }

    void add(byte[] text) {
        add(text, 0, text.length);
    }

    void add(byte[] text, int from, int to) {
        makeRoom(to - from);
        System.arraycopy(text, from, bytes, length, to - from);
        length += to - from;
    }

    void add(char ascii) {
        makeRoom(1);
        bytes[length++] = (byte) ascii;
    }

    /** The text must not be empty. */
    byte removeLast() {
        return bytes[--length];
    }

    /** Returns the text, and begins a new one. */
    byte[] take() {
        byte[] text = Arrays.copyOf(bytes, length);
        length = 0;
        return text;
    }

    /** Moves the first {@code count} bytes to {@code target}. */
    void moveTo(byte[] target, int offset, int count) {
        System.arraycopy(bytes, 0, target, offset, count);
        length -= count;
        System.arraycopy(bytes, count, bytes, 0, length);
    }

    private void makeRoom(int more) {
        if (length + more > bytes.length) {
            bytes = Arrays.copyOf(bytes, 2 * (length + more));
        }
    }
}
