package io.millrace.proxy.traffic.h2;

import io.millrace.proxy.traffic.wire.DecodedHeader;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import org.jspecify.annotations.NullMarked;

/**
 * The last Authorization header that one connection has sent as a literal, encoded and decoded. Many clients keep it out of the
 * compression table, and so repeat a long token in each request.
 *
 * <p>A proxy may send the requests of several users over one connection, so the time of a comparison does not depend on where two
 * values differ. Limits: {@value #MAX_BYTES} bytes.
 */
@NullMarked
final class LastCredentials {

    private static final int MIN_ENCODED_BYTES = 64;
    private static final int MAX_BYTES = 4096;
    private static final byte[] NONE = {};
    private static final VarHandle WORDS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.nativeOrder());

    /** The encoded value with its length, then the decoded line. */
    private byte[] bytes = NONE;

    private int encodedLength;
    private int nameLength;
    private int valueLength;
    private int traits;

    /** If {@code block[from, to)} begins with the remembered value, views it in {@code line} and returns its encoded length. Otherwise 0. */
    int recall(byte[] block, int from, int to, DecodedHeader line) {
        if (encodedLength == 0 || encodedLength > to - from) {
            return 0;
        }
        int last = encodedLength - Long.BYTES;
        long difference = (long) WORDS.get(bytes, last) ^ (long) WORDS.get(block, from + last);
        for (int at = 0; at < last; at += Long.BYTES) {
            difference |= (long) WORDS.get(bytes, at) ^ (long) WORDS.get(block, from + at);
        }
        if (difference != 0) {
            return 0;
        }
        line.view(bytes, encodedLength, nameLength, valueLength, traits);
        return encodedLength;
    }

    /** Keeps a line whose value was decoded from {@code block[from, to)}, unless it is too short or too long. */
    void remember(DecodedHeader line, byte[] block, int from, int to) {
        int needed = to - from + line.length();
        if (to - from < MIN_ENCODED_BYTES || needed > MAX_BYTES) {
            return;
        }
        if (bytes.length < needed) {
            bytes = new byte[needed];
        }
        encodedLength = to - from;
        nameLength = line.nameLength();
        valueLength = line.valueLength();
        traits = line.traits();
        System.arraycopy(block, from, bytes, 0, encodedLength);
        System.arraycopy(line.bytes(), line.start(), bytes, encodedLength, line.length());
    }

    int heldBytes() {
        return bytes.length;
    }
}
