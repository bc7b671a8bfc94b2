package io.millrace.proxy.feature.otlp;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.NullMarked;

/**
 * What a collector reports beside a 2xx status. Metrics and traces use the same field numbers.
 *
 * <p>Spec: OTLP, "Partial Success". The exporter does not read the response, and Protobuf is no dependency.
 *
 * @param rejected the data points or spans that it has dropped
 * @param message the reason, or a warning if nothing was rejected; may be empty
 */
@NullMarked
record PartialSuccess(long rejected, String message) {
    static final PartialSuccess NONE = new PartialSuccess(0, "");

    private static final int VARINT = 0;
    private static final int FIXED_64 = 1;
    private static final int DELIMITED = 2;
    private static final int FIXED_32 = 5;
    private static final int PARTIAL_SUCCESS_TAG = 1 << 3 | DELIMITED;
    private static final int REJECTED_TAG = 1 << 3 | VARINT;
    private static final int MESSAGE_TAG = 2 << 3 | DELIMITED;

    /** Returns {@link #NONE} for a body that is not such a response, as some collectors send text or JSON. */
    static PartialSuccess of(byte[] body) {
        try {
            ByteBuffer report = field(ByteBuffer.wrap(body), PARTIAL_SUCCESS_TAG);
            ByteBuffer rejected = field(report.duplicate(), REJECTED_TAG);
            return new PartialSuccess(
                    rejected.hasRemaining() ? Math.max(0, varint(rejected)) : 0,
                    StandardCharsets.UTF_8.decode(field(report, MESSAGE_TAG)).toString());
        } catch (BufferUnderflowException malformed) {
            return NONE;
        }
    }

    /** The value of the last field with this tag; empty if there is none. */
    private static ByteBuffer field(ByteBuffer message, int wanted) {
        ByteBuffer found = ByteBuffer.allocate(0);
        while (message.hasRemaining()) {
            long tag = varint(message);
            long length = switch ((int) tag & 7) {
                case VARINT -> varintLength(message);
                case FIXED_64 -> Long.BYTES;
                case DELIMITED -> varint(message);
                case FIXED_32 -> Integer.BYTES;
                default -> -1;
            };
            if (length < 0 || length > message.remaining()) {
                throw new BufferUnderflowException();
            }
            if (tag == wanted) {
                found = message.slice(message.position(), (int) length);
            }
            message.position(message.position() + (int) length);
        }
        return found;
    }

    private static int varintLength(ByteBuffer bytes) {
        ByteBuffer ahead = bytes.slice();
        varint(ahead);
        return ahead.position();
    }

    private static long varint(ByteBuffer bytes) {
        long value = 0;
        for (int shift = 0; shift < Long.SIZE; shift += 7) {
            byte next = bytes.get();
            value |= (next & 0x7fL) << shift;
            if (next >= 0) {
                return value;
            }
        }
        throw new BufferUnderflowException();
    }
}
