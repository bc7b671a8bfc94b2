package io.millrace.proxy.traffic.h3;

import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http3.Http3ErrorCode;
import io.netty.handler.codec.http3.Http3Exception;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;

/**
 * Splits the bytes of a request stream into frames, and checks their types, sizes and order.
 *
 * <p>Threading: the connection's worker. Spec: RFC 9114 sections 4.1 and 7.
 */
@NullMarked
final class RequestFrames {
    static final int DATA = 0;
    static final int HEADERS = 1;

    /** Frames from this type on have a size limit, as on the control stream. */
    static final int RESERVED_TYPE = 0x40;

    static final int MAX_RESERVED_BYTES = 4096;

    /** More is allocated only as the bytes arrive. */
    private static final int FIRST_SECTION_BYTES = 2048;

    private static final byte[] NO_SECTION = {};

    interface Handler {
        /** The encoded headers or trailers. The array becomes the handler's. */
        void onSection(byte[] section);

        /** The readable bytes of {@code data} are a part of the body. It is lent for the call. */
        void onData(ByteBuf data);
    }

    private enum Part {
        TYPE,
        LENGTH,
        PAYLOAD
    }

    private final Handler handler;
    private final long maxSectionBytes;
    private Part part = Part.TYPE;
    private long integer;
    private int integerBytesLeft;
    private long type;
    private int payloadBytesLeft;
    private int sections;
    private byte[] section = NO_SECTION;
    private int sectionBytes;
    private boolean stopped;

    RequestFrames(Handler handler, long maxSectionBytes) {
        this.handler = handler;
        this.maxSectionBytes = maxSectionBytes;
    }

    /** Errors: each is a connection error, after which the caller must {@link #stop} it. */
    void read(ByteBuf in) throws Http3Exception {
        while (!stopped && in.isReadable()) {
            if (part == Part.TYPE && readInteger(in)) {
                onType();
            }
            if (part == Part.LENGTH && readInteger(in)) {
                onLength();
            }
            if (part == Part.PAYLOAD) {
                readPayload(in);
            }
        }
    }

    /** Returns whether the variable-length integer is complete (RFC 9000 section 16). */
    private boolean readInteger(ByteBuf in) {
        while (in.isReadable()) {
            int octet = in.readUnsignedByte();
            if (integerBytesLeft == 0) {
                integerBytesLeft = 1 << (octet >>> 6);
                integer = octet & 0x3f;
            } else {
                integer = (integer << Byte.SIZE) | octet;
            }
            if (--integerBytesLeft == 0) {
                return true;
            }
        }
        return false;
    }

    private void onType() throws Http3Exception {
        type = integer;
        part = Part.LENGTH;
        boolean allowed = switch ((int) Math.min(type, RESERVED_TYPE)) {
            case DATA -> sections == 1;
            case HEADERS -> ++sections <= 2;
            // These belong to the control stream, to servers or to HTTP/2.
            case 0x2, 0x3, 0x4, 0x5, 0x6, 0x7, 0x8, 0x9, 0xd -> false;
            default -> true;
        };
        if (!allowed) {
            throw new Http3Exception(Http3ErrorCode.H3_FRAME_UNEXPECTED, "unexpected frame of type " + type);
        }
    }

    private void onLength() throws Http3Exception {
        if (integer > Integer.MAX_VALUE
                || (type == HEADERS && integer > maxSectionBytes)
                || (type >= RESERVED_TYPE && integer > MAX_RESERVED_BYTES)) {
            throw new Http3Exception(Http3ErrorCode.H3_EXCESSIVE_LOAD, "frame of " + integer + " bytes");
        }
        payloadBytesLeft = (int) integer;
        part = Part.PAYLOAD;
    }

    private void readPayload(ByteBuf in) {
        int bytes = Math.min(payloadBytesLeft, in.readableBytes());
        payloadBytesLeft -= bytes;
        if (payloadBytesLeft == 0) {
            part = Part.TYPE;
        }
        if (type == HEADERS) {
            readSection(in, bytes);
        } else if (type == DATA && bytes > 0) {
            handler.onData(in.readSlice(bytes));
        } else {
            in.skipBytes(bytes);
        }
    }

    private void readSection(ByteBuf in, int bytes) {
        int filled = sectionBytes + bytes;
        if (filled > section.length) {
            section =
                    Arrays.copyOf(section, filled + Math.min(payloadBytesLeft, Math.max(FIRST_SECTION_BYTES, filled)));
        }
        in.readBytes(section, sectionBytes, bytes);
        sectionBytes = filled;
        if (payloadBytesLeft == 0) {
            byte[] whole = section;
            section = NO_SECTION;
            sectionBytes = 0;
            handler.onSection(whole);
        }
    }

    /** Whether the stream may end here. */
    boolean betweenFrames() {
        return part == Part.TYPE && integerBytesLeft == 0;
    }

    int heldBytes() {
        return section.length;
    }

    /** Ignores all further input, also the rest of a call in progress. */
    void stop() {
        stopped = true;
        section = NO_SECTION;
    }
}
