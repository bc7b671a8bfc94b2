package io.millrace.proxy.traffic.h2;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.nio.charset.StandardCharsets;

/**
 * The frames in what a peer sends, however it is cut into pieces.
 *
 * <p>DATA is told piece by piece as it comes; every other frame is told whole.
 *
 * <p>Threading: the connection's worker. Ownership: of the part of a frame that it keeps, until {@link #dispose}. Limits: that is one
 * frame of at most {@value FrameType#MAX_FRAME_BYTES} bytes, and at most twice of what has come of it, but for the first {@value
 * #FIRST_HELD_BYTES}. Errors: {@link Http2Error} for a frame that cannot be told at all.
 *
 * <p>Spec: RFC 9113 sections 3.4 and 4.1.
 */
final class FrameReader {

    /*
     *   PREFACE ──> HEADER ──not DATA──> PAYLOAD ──────────────┐
     *   (server)     ^  └──DATA──> PAD_LENGTH ──> DATA ──> PADDING
     *                └─────────────────────────────────────────┘
     */
    private enum Part {
        PREFACE,
        HEADER,
        PAYLOAD,
        PAD_LENGTH,
        DATA,
        PADDING
    }

    static final byte[] PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII);

    private static final int FIRST_HELD_BYTES = 256;

    private final FrameSink sink;
    private final ByteBufAllocator allocator;

    private Part part;
    private int prefaceBytes;
    private final byte[] header = new byte[FrameType.HEADER_BYTES];
    private int headerBytes;
    private int length;
    private int type;
    private int flags;
    private int streamId;
    private ByteBuf held;
    private int dataLeft;
    private int paddingLeft;

    FrameReader(FrameSink sink, ByteBufAllocator allocator, boolean expectsPreface) {
        this.sink = sink;
        this.allocator = allocator;
        this.part = expectsPreface ? Part.PREFACE : Part.HEADER;
    }

    /** Reads on. Takes everything, unless the sink wants no more. */
    void read(ByteBuf in) throws Http2Error {
        while (sink.wantsFrames() && step(in)) {
            // Each step leaves the state for the next one.
        }
    }

    /** Whether a HEADERS frame has begun to come whose rest is still missing. */
    boolean withinHeaders() {
        return part == Part.PAYLOAD && type == FrameType.HEADERS;
    }

    private boolean step(ByteBuf in) throws Http2Error {
        return switch (part) {
            case PREFACE -> readPreface(in);
            case HEADER -> readHeader(in);
            case PAYLOAD -> readPayload(in);
            case PAD_LENGTH -> readPadLength(in);
            case DATA -> readData(in);
            case PADDING -> skipPadding(in);
        };
    }

    private boolean readPreface(ByteBuf in) throws Http2Error {
        while (in.isReadable() && prefaceBytes < PREFACE.length) {
            if (in.readByte() != PREFACE[prefaceBytes++]) {
                throw new Http2Error(ErrorCode.PROTOCOL_ERROR, "no HTTP/2 preface");
            }
        }
        if (prefaceBytes < PREFACE.length) {
            return false;
        }
        part = Part.HEADER;
        return true;
    }

    private boolean readHeader(ByteBuf in) throws Http2Error {
        int available = in.readableBytes();
        if (headerBytes == 0 && available >= FrameType.HEADER_BYTES) {
            int at = in.readerIndex();
            length = in.getUnsignedMedium(at);
            type = in.getUnsignedByte(at + 3);
            flags = in.getUnsignedByte(at + 4);
            streamId = in.getInt(at + 5) & Integer.MAX_VALUE;
            in.skipBytes(FrameType.HEADER_BYTES);
        } else if (!assembleHeader(in, available)) {
            return false;
        }
        beginFrame();
        return true;
    }

    private boolean assembleHeader(ByteBuf in, int available) {
        int count = Math.min(available, FrameType.HEADER_BYTES - headerBytes);
        in.readBytes(header, headerBytes, count);
        headerBytes += count;
        if (headerBytes < FrameType.HEADER_BYTES) {
            return false;
        }
        headerBytes = 0;
        length = (header[0] & 0xff) << 16 | (header[1] & 0xff) << 8 | header[2] & 0xff;
        type = header[3] & 0xff;
        flags = header[4] & 0xff;
        streamId = (header[5] & 0x7f) << 24 | (header[6] & 0xff) << 16 | (header[7] & 0xff) << 8 | header[8] & 0xff;
        return true;
    }

    private void beginFrame() throws Http2Error {
        if (length > FrameType.MAX_FRAME_BYTES) {
            throw new Http2Error(ErrorCode.FRAME_SIZE_ERROR, "frame of " + length + " bytes");
        }
        if (type != FrameType.DATA) {
            part = Part.PAYLOAD;
        } else if ((flags & FrameType.FLAG_PADDED) != 0) {
            part = Part.PAD_LENGTH;
        } else {
            beginData(0, length);
        }
    }

    private boolean readPadLength(ByteBuf in) throws Http2Error {
        if (length == 0) {
            throw new Http2Error(ErrorCode.FRAME_SIZE_ERROR, "padded DATA frame without its pad length");
        }
        if (!in.isReadable()) {
            return false;
        }
        int padding = in.readUnsignedByte();
        if (padding >= length) {
            throw new Http2Error(ErrorCode.PROTOCOL_ERROR, "more padding than frame");
        }
        beginData(padding, length - 1 - padding);
        return true;
    }

    private void beginData(int padding, int bytes) throws Http2Error {
        dataLeft = bytes;
        paddingLeft = padding;
        part = Part.DATA;
        sink.onDataBegin(streamId, length, bytes, (flags & FrameType.FLAG_END_STREAM) != 0);
    }

    private boolean readData(ByteBuf in) throws Http2Error {
        if (dataLeft > 0) {
            int count = Math.min(dataLeft, in.readableBytes());
            if (count == 0) {
                return false;
            }
            int end = in.readerIndex() + count;
            dataLeft -= count;
            sink.onDataPiece(in, count);
            in.readerIndex(end);
        }
        if (dataLeft == 0) {
            part = Part.PADDING;
        }
        return true;
    }

    private boolean skipPadding(ByteBuf in) throws Http2Error {
        int count = Math.min(paddingLeft, in.readableBytes());
        in.skipBytes(count);
        paddingLeft -= count;
        if (paddingLeft > 0) {
            return false;
        }
        part = Part.HEADER;
        sink.onDataEnd();
        return true;
    }

    private boolean readPayload(ByteBuf in) throws Http2Error {
        if (held == null && in.readableBytes() >= length) {
            tellLent(in);
            return true;
        }
        if (held == null) {
            held = allocator.directBuffer(Math.min(length, FIRST_HELD_BYTES), length);
        }
        int count = Math.min(length - held.readableBytes(), in.readableBytes());
        makeRoom(count);
        held.writeBytes(in, count);
        if (held.readableBytes() < length) {
            return false;
        }
        part = Part.HEADER;
        ByteBuf whole = held;
        held = null;
        try {
            sink.onFrame(type, flags, streamId, whole);
        } finally {
            whole.release();
        }
        return true;
    }

    /** Grows with what comes, not with what is announced. */
    private void makeRoom(int count) {
        int needed = held.readableBytes() + count;
        if (needed > held.capacity()) {
            held.capacity(Math.min(length, Math.max(needed, 2 * held.capacity())));
        }
    }

    /** Memory that it holds. */
    int heldBytes() {
        return held == null ? 0 : held.capacity();
    }

    /** Tells a frame that lies in {@code in} as a whole, by moving the end of {@code in} for a moment: no slice is made. */
    private void tellLent(ByteBuf in) throws Http2Error {
        part = Part.HEADER;
        int end = in.readerIndex() + length;
        int readable = in.writerIndex();
        in.writerIndex(end);
        try {
            sink.onFrame(type, flags, streamId, in);
        } finally {
            in.writerIndex(readable);
            in.readerIndex(end);
        }
    }

    void dispose() {
        if (held != null) {
            held.release();
            held = null;
        }
    }
}
