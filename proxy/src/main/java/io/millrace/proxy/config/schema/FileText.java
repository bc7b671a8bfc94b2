package io.millrace.proxy.config.schema;

import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The bytes of a file in pieces. The versions of a file share the text of their unchanged items. Immutable. */
@NullMarked
public final class FileText {
    /** Each is a {@link ListItem} or the bytes between two of them. */
    private final Object[] pieces;

    private final int length;

    FileText(List<Object> pieces, int length) {
        this.pieces = pieces.toArray();
        this.length = length;
    }

    public int length() {
        return length;
    }

    /** The pieces in order, which the caller must not modify. */
    public byte[][] parts() {
        byte[][] parts = new byte[pieces.length][];
        Arrays.setAll(parts, i -> pieces[i] instanceof ListItem item ? item.text : (byte[]) pieces[i]);
        return parts;
    }

    /** A copy of the whole. */
    public byte[] bytes() {
        byte[] bytes = new byte[length];
        int at = 0;
        for (byte[] part : parts()) {
            System.arraycopy(part, 0, bytes, at, part.length);
            at += part.length;
        }
        return bytes;
    }

    Object[] pieces() {
        return pieces;
    }
}
