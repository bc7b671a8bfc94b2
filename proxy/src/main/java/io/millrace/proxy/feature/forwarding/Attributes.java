package io.millrace.proxy.feature.forwarding;

import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** A view of netlink attributes, or of the value of one. A missing attribute reads as empty or zero. */
@NullMarked
record Attributes(ByteBuffer buffer, int from, int to) {
    private static final int HEADER = 4;
    private static final int TYPE_MASK = 0x3fff;

    Attributes get(int type) {
        for (int at = from; valid(at); at = next(at)) {
            if ((buffer.getChar(at + 2) & TYPE_MASK) == type) {
                return value(at);
            }
        }
        return new Attributes(buffer, to, to);
    }

    void forEach(Consumer<Attributes> reader) {
        for (int at = from; valid(at); at = next(at)) {
            reader.accept(value(at));
        }
    }

    byte[] bytes() {
        byte[] bytes = new byte[to - from];
        buffer.get(from, bytes);
        return bytes;
    }

    long number() {
        long number = 0;
        for (int at = from; at < to; at++) {
            number = (number << 8) | (buffer.get(at) & 0xff);
        }
        return number;
    }

    private boolean valid(int at) {
        return at + HEADER <= to && buffer.getChar(at) >= HEADER && at + buffer.getChar(at) <= to;
    }

    private int next(int at) {
        return at + ((buffer.getChar(at) + 3) & ~3);
    }

    private Attributes value(int at) {
        return new Attributes(buffer, at + HEADER, at + buffer.getChar(at));
    }
}
