package io.millrace.proxy.traffic.h2;

import io.netty.buffer.ByteBuf;

/** The frames that go out, but for their larger payloads. Spec: RFC 9113 section 6. */
final class Frames {

    static final int RST_STREAM_BYTES = FrameType.HEADER_BYTES + 4;
    static final int WINDOW_UPDATE_BYTES = FrameType.HEADER_BYTES + 4;
    static final int PING_BYTES = FrameType.HEADER_BYTES + 8;
    static final int GOAWAY_BYTES = FrameType.HEADER_BYTES + 8;
    static final int SETTING_BYTES = 6;

    private Frames() {}

    static void header(ByteBuf out, int length, int type, int flags, int streamId) {
        out.writeInt(length << Byte.SIZE | type);
        out.writeByte(flags);
        out.writeInt(streamId);
    }

    static void rstStream(ByteBuf out, int streamId, ErrorCode code) {
        header(out, 4, FrameType.RST_STREAM, 0, streamId);
        out.writeInt(code.ordinal());
    }

    static void windowUpdate(ByteBuf out, int streamId, int increment) {
        header(out, 4, FrameType.WINDOW_UPDATE, 0, streamId);
        out.writeInt(increment);
    }

    static void ping(ByteBuf out, boolean ack, long opaque) {
        header(out, 8, FrameType.PING, ack ? FrameType.FLAG_ACK : 0, 0);
        out.writeLong(opaque);
    }

    static void goAway(ByteBuf out, int lastStreamId, ErrorCode code) {
        header(out, 8, FrameType.GOAWAY, 0, 0);
        out.writeInt(lastStreamId);
        out.writeInt(code.ordinal());
    }

    static void emptySettings(ByteBuf out) {
        header(out, 0, FrameType.SETTINGS, 0, 0);
    }

    static void settingsAck(ByteBuf out) {
        header(out, 0, FrameType.SETTINGS, FrameType.FLAG_ACK, 0);
    }

    static void setting(ByteBuf out, int id, int value) {
        out.writeShort(id);
        out.writeInt(value);
    }
}
