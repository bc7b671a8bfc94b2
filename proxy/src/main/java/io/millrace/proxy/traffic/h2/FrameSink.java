package io.millrace.proxy.traffic.h2;

import io.netty.buffer.ByteBuf;

/** Who takes the frames that a {@link FrameReader} finds. */
interface FrameSink {

    /** Whether more frames are wanted; false once the connection has ended. */
    boolean wantsFrames();

    /** A whole frame other than DATA. The readable bytes of {@code payload} are its payload, lent for this call. */
    void onFrame(int type, int flags, int streamId, ByteBuf payload) throws Http2Error;

    /** A DATA frame begins. {@code payloadBytes} with its padding is what it costs of the windows. */
    void onDataBegin(int streamId, int payloadBytes, int dataBytes, boolean endStream) throws Http2Error;

    /** The next {@code bytes} of the frame's data, at the reader index of {@code in}; what is not taken is dropped. */
    void onDataPiece(ByteBuf in, int bytes) throws Http2Error;

    void onDataEnd() throws Http2Error;
}
