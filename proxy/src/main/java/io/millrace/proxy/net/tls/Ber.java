package io.millrace.proxy.net.tls;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import org.jspecify.annotations.NullMarked;

/** Rewrites the indefinite lengths and split strings of BER (X.690), which NSS and Bouncy Castle write, for {@link Der}. */
@NullMarked
final class Ber {
    private static final int CONSTRUCTED = 0x20;
    private static final byte INDEFINITE = (byte) 0x80;
    private static final int MAX_DEPTH = 32;

    private Ber() {}

    /** Returns the first value in {@code ber} with definite lengths. */
    static ByteBuffer toDer(byte[] ber) throws MaterialException {
        return ByteBuffer.wrap(takeValue(ByteBuffer.wrap(ber), 0));
    }

    /** Joins the content of consecutive octet strings. */
    static byte[] joinStrings(ByteBuffer strings) throws MaterialException {
        ByteArrayOutputStream joined = new ByteArrayOutputStream();
        while (strings.hasRemaining()) {
            joined.writeBytes(Der.bytes(Der.take(strings, Der.OCTET_STRING)));
        }
        return joined.toByteArray();
    }

    private static byte[] takeValue(ByteBuffer from, int depth) throws MaterialException {
        if (from.remaining() < 2 || depth > MAX_DEPTH) {
            throw new MaterialException("its content is cut short or nested too deeply (expected: DER or BER)");
        }
        int tag = from.get(from.position()) & 0xff;
        if ((tag & CONSTRUCTED) == 0) {
            return Der.value(tag, Der.bytes(Der.take(from, tag)));
        }
        ByteArrayOutputStream content = new ByteArrayOutputStream();
        if (from.get(from.position() + 1) == INDEFINITE) {
            from.getShort();
            while (from.remaining() < 2 || from.getShort(from.position()) != 0) {
                content.writeBytes(takeValue(from, depth + 1));
            }
            from.getShort();
        } else {
            ByteBuffer children = Der.take(from, tag);
            while (children.hasRemaining()) {
                content.writeBytes(takeValue(children, depth + 1));
            }
        }
        return tag == (CONSTRUCTED | Der.OCTET_STRING)
                ? Der.value(Der.OCTET_STRING, joinStrings(ByteBuffer.wrap(content.toByteArray())))
                : Der.value(tag, content.toByteArray());
    }
}
