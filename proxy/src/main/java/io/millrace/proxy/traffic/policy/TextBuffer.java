package io.millrace.proxy.traffic.policy;

import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.traffic.accesslog.VariableWriter;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;

/** Scratch space in which policies build a header value, a URL or a body. Threading: one worker, within one call. */
@NullMarked
public final class TextBuffer implements AutoCloseable {

    private static final int INITIAL_BYTES = 1024;
    private static final int RETAINED_BYTES = 64 * 1024;

    private final VariableWriter variables = new VariableWriter();
    private byte[] bytes = new byte[INITIAL_BYTES];
    private int length;

    /** The worker's buffer, emptied. */
    public static TextBuffer of(Worker worker) {
        TextBuffer buffer = worker.shared(TextBuffer.class, first -> new TextBuffer());
        if (buffer.bytes.length > RETAINED_BYTES) {
            buffer.bytes = new byte[INITIAL_BYTES];
        }
        buffer.length = 0;
        return buffer;
    }

    public byte[] bytes() {
        return bytes;
    }

    public int length() {
        return length;
    }

    /** Makes the text a path that no client can read as a host: it starts with exactly one slash. */
    public void startWithOneSlash() {
        int slashes = 0;
        while (slashes < length && bytes[slashes] == '/') {
            slashes++;
        }
        makeRoom(1);
        System.arraycopy(bytes, slashes, bytes, 1, length - slashes);
        bytes[0] = '/';
        length += 1 - slashes;
    }

    VariableWriter variables() {
        return variables;
    }

    public void add(int octet) {
        makeRoom(1);
        bytes[length++] = (byte) octet;
    }

    public void add(byte[] source, int from, int to) {
        makeRoom(to - from);
        System.arraycopy(source, from, bytes, length, to - from);
        length += to - from;
    }

    /** Adds one byte for each character. */
    public void add(String text) {
        for (int i = 0; i < text.length(); i++) {
            add(text.charAt(i));
        }
    }

    private void makeRoom(int count) {
        if (length + count > bytes.length) {
            bytes = Arrays.copyOf(bytes, Math.max(length + count, 2 * bytes.length));
        }
    }

    /** The text, one character for each byte. */
    @Override
    public String toString() {
        return new String(bytes, 0, length, StandardCharsets.ISO_8859_1);
    }

    @Override
    public void close() {
        // It holds nothing but heap.
    }
}
