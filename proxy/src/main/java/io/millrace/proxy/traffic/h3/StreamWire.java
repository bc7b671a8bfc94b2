package io.millrace.proxy.traffic.h3;

import io.millrace.proxy.net.loop.Footprint;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.quic.QuicConnection;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.quic.DefaultQuicStreamFrame;
import io.netty.handler.codec.quic.QuicStreamChannel;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Sits between a QUIC stream and Netty's HTTP/3 codec. It gathers the frames of a turn, because Netty sends a packet for
 * each write. It also shows how much waits in each direction, which Netty's writability does not.
 */
@NullMarked
final class StreamWire extends ChannelDuplexHandler {
    /** An empty frame of a reserved type, which a client must ignore (RFC 9114 section 7.2.8). */
    private static final int RESERVED_FRAME = 0x2100;

    private static final int EMPTY_DATA_FRAME = 0;
    private static final int FIRST_BUFFER_BYTES = 1024;

    private final QuicStreamChannel channel;
    private final QuicConnection connection;
    private final Worker worker;
    private final Runnable onProgress;
    private @Nullable ByteBuf gathered;

    /** What Netty has yet to pass to QUIC. Netty owns it. */
    private @Nullable ByteBuf pending;

    private boolean endWritten;
    private boolean failed;
    private int undecodedBytes;

    /** @param onProgress called when a write that had to wait has ended */
    StreamWire(QuicStreamChannel channel, QuicConnection connection, Worker worker, Runnable onProgress) {
        this.channel = channel;
        this.connection = connection;
        this.worker = worker;
        this.onProgress = onProgress;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        int bytes = ((ByteBuf) message).readableBytes();
        undecodedBytes += bytes;
        connection.noteRead(bytes);
        context.fireChannelRead(message);
    }

    void onFrameDecoded() {
        undecodedBytes = 0;
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        ByteBuf frame = (ByteBuf) message;
        try {
            room(frame.readableBytes()).writeBytes(frame);
        } finally {
            frame.release();
        }
        promise.trySuccess();
    }

    void writeReservedFrame() {
        room(Short.BYTES).writeShort(RESERVED_FRAME);
    }

    private ByteBuf room(int bytes) {
        worker.memory().noteGrowth(2L * bytes);
        if (gathered == null) {
            gathered = worker.allocator().directBuffer(Math.max(FIRST_BUFFER_BYTES, bytes));
        }
        return gathered;
    }

    /** Passes on what is gathered, unless an earlier write still waits. {@code end} adds the end of the stream. */
    void send(boolean end) {
        if (pending != null || endWritten || failed || (gathered == null && !end)) {
            return;
        }
        if (gathered == null) {
            // quiche forgets a stream once its bytes are acknowledged, even if a FIN without bytes has not arrived.
            // Trailers always leave with the end, so this frame never follows them.
            room(Short.BYTES).writeShort(EMPTY_DATA_FRAME);
        }
        ByteBuf data = Objects.requireNonNull(gathered);
        gathered = null;
        endWritten = end;
        ChannelPromise written = channel.newPromise();
        channel.unsafe().write(end ? new DefaultQuicStreamFrame(data, true) : data, written);
        if (written.isDone()) {
            failed = !written.isSuccess();
        } else if (channel.bytesBeforeUnwritable() > 0) {
            // The write waits although there is room: quiche has forgotten the stream after the client's STOP_SENDING.
            failed = true;
        } else {
            pending = data;
            written.addListener(done -> {
                pending = null;
                failed = !done.isSuccess();
                onProgress.run();
            });
        }
    }

    /** Whether the client has cancelled the response, or the connection has ended. */
    boolean failed() {
        return failed;
    }

    /** Whether QUIC has taken all data and the end of the stream. */
    boolean endSent() {
        return endWritten && pending == null && !failed;
    }

    /** Whether flow control or congestion control holds data back. */
    boolean blocked() {
        return pending != null;
    }

    int queuedBytes() {
        return (gathered == null ? 0 : gathered.readableBytes()) + (pending == null ? 0 : pending.readableBytes());
    }

    void measure(Footprint footprint) {
        footprint.addQueued(pending);
        footprint.add(2L * undecodedBytes + (gathered == null ? 0 : Footprint.bufferBytes(gathered.capacity())));
    }

    void discard() {
        if (gathered != null) {
            gathered.release();
            gathered = null;
        }
    }
}
