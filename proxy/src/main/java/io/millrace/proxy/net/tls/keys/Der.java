package io.millrace.proxy.net.tls.keys;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;

/**
 * As much of DER as unencrypted keys and OCSP responses need, so that they load without Bouncy Castle.
 *
 * <p>Errors: {@link MaterialException} for what is not DER. Spec: X.690.
 */
final class Der {

    static final int INTEGER = 0x02;
    static final int OCTET_STRING = 0x04;
    static final int OBJECT_IDENTIFIER = 0x06;
    static final int SEQUENCE = 0x30;

    /** A field of a sequence that says by its number what it is. */
    static final int TAGGED = 0xa0;

    private static final int LONG_FORM = 0x80;
    private static final int MAX_LENGTH_BYTES = 3;

    private Der() {}

    /** A value with tag and length before its content, which is the given parts in their order. */
    static byte[] value(int tag, byte[]... parts) {
        ByteArrayOutputStream content = new ByteArrayOutputStream();
        for (byte[] part : parts) {
            content.writeBytes(part);
        }
        ByteArrayOutputStream whole = new ByteArrayOutputStream();
        whole.write(tag);
        writeLength(whole, content.size());
        whole.writeBytes(content.toByteArray());
        return whole.toByteArray();
    }

    private static void writeLength(ByteArrayOutputStream out, int length) {
        if (length < LONG_FORM) {
            out.write(length);
            return;
        }
        int bytes = (Integer.SIZE - Integer.numberOfLeadingZeros(length) + 7) / 8;
        out.write(LONG_FORM | bytes);
        for (int shift = (bytes - 1) * 8; shift >= 0; shift -= 8) {
            out.write(length >>> shift);
        }
    }

    /** Takes a value off the front of {@code from}, and returns its content. */
    static ByteBuffer take(ByteBuffer from, int tag) throws MaterialException {
        if (!from.hasRemaining() || (from.get(from.position()) & 0xff) != tag) {
            throw new MaterialException("its content is not that of a private key (expected: DER)");
        }
        from.get();
        int length = takeLength(from);
        ByteBuffer content = from.slice().limit(length);
        from.position(from.position() + length);
        return content;
    }

    /** Takes the value at the front of {@code from} if it has this tag; else null. */
    static ByteBuffer takeOrNull(ByteBuffer from, int tag) throws MaterialException {
        return from.hasRemaining() && (from.get(from.position()) & 0xff) == tag ? take(from, tag) : null;
    }

    private static int takeLength(ByteBuffer from) throws MaterialException {
        int first = from.hasRemaining() ? from.get() & 0xff : LONG_FORM;
        int length = first;
        if (first >= LONG_FORM) {
            int bytes = first - LONG_FORM;
            if (bytes == 0 || bytes > MAX_LENGTH_BYTES || bytes > from.remaining()) {
                throw new MaterialException("its content is cut short (expected: DER)");
            }
            length = 0;
            for (int i = 0; i < bytes; i++) {
                length = length << 8 | from.get() & 0xff;
            }
        }
        if (length > from.remaining()) {
            throw new MaterialException("its content is cut short (expected: DER)");
        }
        return length;
    }

    static byte[] bytes(ByteBuffer content) {
        byte[] bytes = new byte[content.remaining()];
        content.duplicate().get(bytes);
        return bytes;
    }
}
