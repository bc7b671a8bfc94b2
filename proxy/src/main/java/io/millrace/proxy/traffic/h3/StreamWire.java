package io.millrace.proxy.traffic.h3;

import io.millrace.proxy.net.loop.Footprint;
import io.millrace.proxy.net.loop.Worker;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.quic.DefaultQuicStreamFrame;
import io.netty.handler.codec.quic.QuicStreamChannel;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The output of a request stream. It gathers the frames of a turn, because Netty sends a packet for each write. It also
 * shows how much waits, which Netty's writability does not.
 */
@NullMarked
final class StreamWire {
    /** An empty frame of a reserved type, which a client must ignore (RFC 9114 section 7.2.8). */
    private static final int RESERVED_FRAME = 0x2100;

    private static final int EMPTY_DATA_FRAME = 0;

    private final QuicStreamChannel channel;
    private final Worker worker;
    private final Runnable onProgress;
    private @Nullable ByteBuf gathered;

    /** What Netty has yet to pass to QUIC. Netty owns it. */
    private @Nullable ByteBuf pending;

    private boolean endWritten;
    private boolean failed;

    /** @param onProgress called when a write that had to wait has ended */
    StreamWire(QuicStreamChannel channel, Worker worker, Runnable onProgress) {
        this.channel = channel;
        this.worker = worker;
        this.onProgress = onProgress;
    }

    /** Consumes {@code bytes} of {@code payload}. */
    void writeFrame(int type, ByteBuf payload, int bytes) {
        ByteBuf out = room(1 + Long.BYTES + bytes).writeByte(type);
        // A variable-length integer (RFC 9000 section 16).
        if (bytes < 1 << 6) {
            out.writeByte(bytes);
        } else if (bytes < 1 << 14) {
            out.writeShort(0x4000 | bytes);
        } else if (bytes < 1 << 30) {
            out.writeInt(0x8000_0000 | bytes);
        } else {
            out.writeLong(0xc000_0000_0000_0000L | bytes);
        }
        out.writeBytes(payload, bytes);
    }

    void writeReservedFrame() {
        room(Short.BYTES).writeShort(RESERVED_FRAME);
    }

    private ByteBuf room(int bytes) {
        worker.memory().noteGrowth(2L * bytes);
        if (gathered == null) {
            gathered = blocked()
                    ? worker.allocator().directBuffer(bytes)
                    : worker.spareBuffers().takeKeptOrSmall(bytes);
        } else if (bytes > gathered.maxWritableBytes()) {
            ByteBuf full = gathered;
            gathered = worker.allocator()
                    .directBuffer(full.readableBytes() + bytes)
                    .writeBytes(full);
            worker.spareBuffers().giveBack(full);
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
        ByteBuf data = Objects.requireNonNull(gathered).retain();
        gathered = null;
        endWritten = end;
        ChannelPromise written = channel.newPromise();
        channel.unsafe().write(end ? new DefaultQuicStreamFrame(data, true) : data, written);
        if (written.isDone()) {
            failed = !written.isSuccess();
            worker.spareBuffers().restock(data);
            return;
        }
        data.release();
        if (CancelledStreams.isCancelled(channel)) {
            failed = true;
        } else {
            worker.memory().noteGrowth(data.capacity());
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
        footprint.add(gathered == null ? 0 : Footprint.bufferBytes(gathered.capacity()));
    }

    void discard() {
        if (gathered != null) {
            gathered.release();
            gathered = null;
        }
    }
}
