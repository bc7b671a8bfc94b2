package io.millrace.proxy.traffic.h2;

import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.NullMarked;

/**
 * The SETTINGS of one {@link Http2Connection}: sends this end's, and validates and keeps the peer's.
 *
 * <p>Threading: the connection's worker. Spec: RFC 9113 section 6.5.
 */
@NullMarked
public final class SettingsExchange {

    private final Http2Connection connection;
    private final Http2Limits limits;
    private final boolean server;

    private boolean settingsSeen;
    private boolean settingsAcknowledged;

    private int peerWindowBytes = FrameType.DEFAULT_WINDOW_BYTES;
    private long peerMaxStreams = Integer.MAX_VALUE;
    private long peerHeaderListBytes = -1;
    private boolean peerTunnels;

    SettingsExchange(Http2Connection connection, Http2Limits limits, boolean server) {
        this.connection = connection;
        this.limits = limits;
        this.server = server;
    }

    /** How many streams the peer lets this side have open at the same time. */
    public long peerMaxStreams() {
        return peerMaxStreams;
    }

    /** The peer's limit on a header list, as RFC 9113 section 6.5.2 counts it; -1 for none. */
    public long peerHeaderListBytes() {
        return peerHeaderListBytes;
    }

    /** Whether the peer understands extended CONNECT. */
    public boolean peerTunnels() {
        return peerTunnels;
    }

    /** Whether the peer's preface with its settings has come. */
    boolean settingsSeen() {
        return settingsSeen;
    }

    /** What may be sent on a new stream. */
    public int peerWindowBytes() {
        return peerWindowBytes;
    }

    /** Writes this end's SETTINGS frame. */
    void write(ByteBuf out) {
        int headerAt = out.writerIndex();
        out.writeZero(FrameType.HEADER_BYTES);
        if (server) {
            Frames.setting(out, FrameType.SETTING_MAX_CONCURRENT_STREAMS, limits.maxStreams());
        } else {
            Frames.setting(out, FrameType.SETTING_ENABLE_PUSH, 0);
        }
        Frames.setting(out, FrameType.SETTING_INITIAL_WINDOW_SIZE, limits.windowBytes());
        Frames.setting(out, FrameType.SETTING_MAX_HEADER_LIST_SIZE, limits.headerListBytes());
        if (server && limits.tunnels()) {
            Frames.setting(out, FrameType.SETTING_ENABLE_CONNECT_PROTOCOL, 1);
        }
        int length = out.writerIndex() - headerAt - FrameType.HEADER_BYTES;
        out.setMedium(headerAt, length).setByte(headerAt + 3, FrameType.SETTINGS);
    }

    /** What the peer may send on a new stream: it may not know our setting yet. */
    int streamWindowBytes() {
        return settingsAcknowledged
                ? limits.windowBytes()
                : Math.max(limits.windowBytes(), FrameType.DEFAULT_WINDOW_BYTES);
    }

    void onAcknowledged() {
        settingsAcknowledged = true;
    }

    /** Applies the payload of the peer's SETTINGS frame. */
    void apply(ByteBuf payload) throws Http2Error {
        while (payload.isReadable()) {
            applySetting(payload.readUnsignedShort(), payload.readUnsignedInt());
        }
        settingsSeen = true;
    }

    private void applySetting(int id, long value) throws Http2Error {
        switch (id) {
            case FrameType.SETTING_HEADER_TABLE_SIZE -> {
                if (value < FrameType.DEFAULT_TABLE_BYTES) {
                    connection.output.onSmallerTable();
                }
            }
            case FrameType.SETTING_ENABLE_PUSH -> {
                if (value > 1 || (!server && value == 1)) {
                    throw new Http2Error(ErrorCode.PROTOCOL_ERROR, "ENABLE_PUSH neither 0 nor 1");
                }
            }
            case FrameType.SETTING_MAX_CONCURRENT_STREAMS -> peerMaxStreams = value;
            case FrameType.SETTING_MAX_HEADER_LIST_SIZE -> peerHeaderListBytes = value;
            case FrameType.SETTING_INITIAL_WINDOW_SIZE -> applyWindow(value);
            case FrameType.SETTING_MAX_FRAME_SIZE -> {
                if (value < FrameType.MAX_FRAME_BYTES || value > 0xff_ffff) {
                    throw new Http2Error(ErrorCode.PROTOCOL_ERROR, "MAX_FRAME_SIZE out of range");
                }
            }
            case FrameType.SETTING_ENABLE_CONNECT_PROTOCOL -> {
                if (value > 1 || (peerTunnels && value == 0)) {
                    throw new Http2Error(
                            ErrorCode.PROTOCOL_ERROR, "ENABLE_CONNECT_PROTOCOL out of range, or taken back");
                }
                peerTunnels = value == 1;
            }
            default -> {}
        }
    }

    private void applyWindow(long value) throws Http2Error {
        if (value > Integer.MAX_VALUE) {
            throw new Http2Error(ErrorCode.FLOW_CONTROL_ERROR, "window beyond 2^31-1");
        }
        int delta = (int) value - peerWindowBytes;
        peerWindowBytes = (int) value;
        for (Http2Stream stream : connection.streams.values()) {
            if (!stream.sendWindow.tryMove(delta)) {
                throw new Http2Error(ErrorCode.FLOW_CONTROL_ERROR, "window beyond 2^31-1");
            }
            connection.output.enqueue(stream);
        }
    }
}
