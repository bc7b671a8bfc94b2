package io.millrace.proxy.stats.metrics;

import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;

/** Some lines of a scrape on their way to its buffer, where each small write would be costly. Threading: one thread. */
@NullMarked
final class TextBlock {
    private static final int FLUSH_BYTES = 8 << 10;

    private final ByteBuf out;
    private final Runnable afterFlush;
    private byte[] bytes = new byte[2 * FLUSH_BYTES];
    private int length;

    TextBlock(ByteBuf out, Runnable afterFlush) {
        this.out = out;
        this.afterFlush = afterFlush;
    }

    void add(String text) {
        add(text.getBytes(StandardCharsets.UTF_8));
    }

    void add(byte[] text) {
        makeRoom(text.length);
        System.arraycopy(text, 0, bytes, length, text.length);
        length += text.length;
    }

    void add(char ascii) {
        makeRoom(1);
        bytes[length++] = (byte) ascii;
    }

    /** The line must not be empty. */
    byte removeLast() {
        return bytes[--length];
    }

    void endLine() {
        add('\n');
        if (length >= FLUSH_BYTES) {
            flush();
        }
    }

    void flush() {
        out.writeBytes(bytes, 0, length);
        length = 0;
        afterFlush.run();
    }

    private void makeRoom(int more) {
        if (length + more > bytes.length) {
            bytes = Arrays.copyOf(bytes, 2 * (length + more));
        }
    }
}
