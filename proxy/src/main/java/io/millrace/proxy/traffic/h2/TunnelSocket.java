package io.millrace.proxy.traffic.h2;

import io.millrace.proxy.net.loop.Footprint;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.Carrier;
import io.millrace.proxy.net.socket.TcpSocket;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.net.InetSocketAddress;

/**
 * A stream that carries the bytes of another protocol, as a socket: END_STREAM is FIN, RST_STREAM is a reset.
 *
 * <p>The stream hands on what happens to it: {@link #onStreamData}, {@link #onStreamEnd}, {@link #onStreamLost}, {@link #onStreamWritable}.
 *
 * <p>Threading: the connection's worker. Limits: what comes while it is not read waits here, and opens the stream's window only once it is
 * read. Spec: RFC 8441 section 5.
 */
public final class TunnelSocket extends TcpSocket {

    private final Worker worker;
    private final Carrier carrier;
    private FramedStream stream;
    private ByteBuf held;
    private int owedBytes;
    private boolean reading;
    private boolean delivering;
    private boolean inputEnded;
    private boolean inputEndTold;
    private boolean failed;
    private boolean awaitsSent;
    private boolean closed;

    /** @param carrier the socket of the connection, for its addresses */
    public TunnelSocket(Worker worker, Carrier carrier, FramedStream stream) {
        this.worker = worker;
        this.carrier = carrier;
        this.stream = stream;
    }

    // ---- what happens to the stream -------------------------------------------------------------------------------

    /** As {@link Http2Stream#onData}. */
    public void onStreamData(ByteBuf in, int bytes) {
        if (closed) {
            return;
        }
        if (!reading || held != null) {
            hold(in, bytes);
            return;
        }
        int end = in.readerIndex() + bytes;
        int readable = in.writerIndex();
        in.writerIndex(end);
        try {
            tell(in);
        } finally {
            in.writerIndex(readable);
        }
        taken(bytes);
    }

    private void tell(ByteBuf in) {
        handler().onData(in);
        if (!closed) {
            handler().onTurnEnd();
        }
    }

    /** Gives room back for what was handed on, once more is wanted: before, it waits at the other end of the tunnel. */
    private void taken(int bytes) {
        owedBytes += bytes;
        if (owedBytes > 0 && reading && stream != null) {
            int all = owedBytes;
            owedBytes = 0;
            stream.consumed(all);
        }
    }

    private void hold(ByteBuf in, int bytes) {
        if (held == null) {
            held = worker.allocator().directBuffer(bytes);
        }
        held.discardReadBytes().writeBytes(in, bytes);
    }

    /** The peer has sent all. */
    public void onStreamEnd() {
        inputEnded = true;
        deliverLater();
    }

    /** The stream or its connection has ended before its time. */
    public void onStreamLost() {
        stream = null;
        failed = true;
        deliverLater();
    }

    /** The stream is over on both sides, in order. */
    public void onStreamComplete() {
        stream = null;
    }

    /** As {@link Http2Stream#onWritable}; also when all that waited is sent. */
    public void onStreamWritable() {
        if (awaitsSent && unsentBytes() == 0) {
            awaitsSent = false;
            handler().onSent();
        }
        if (!closed) {
            handler().onWritable();
        }
    }

    /* What is told to the handler outside of an event of the stream comes in a turn of its own. */
    private void deliverLater() {
        if (!delivering) {
            delivering = true;
            worker.execute(this::deliver);
        }
    }

    private void deliver() {
        delivering = false;
        if (closed) {
            return;
        }
        if (failed) {
            handler().onFailed(new IOException("stream reset by the peer"));
            return;
        }
        if (held != null && reading) {
            ByteBuf all = held;
            held = null;
            int bytes = all.readableBytes();
            try {
                tell(all);
            } finally {
                all.release();
            }
            taken(bytes);
        }
        if (inputEnded && held == null && !inputEndTold && !closed) {
            inputEndTold = true;
            handler().onInputEnd();
        }
    }

    // ---- as a socket ----------------------------------------------------------------------------------------------

    @Override
    public void bound(int bufferBytes) {
        // The windows of the stream are its bounds.
    }

    @Override
    public boolean begin(boolean wanted) {
        reading(wanted);
        return true;
    }

    @Override
    public void measure(Footprint footprint) {
        footprint.addQueued(held);
        if (stream != null) {
            stream.measureUnsent(footprint);
        }
    }

    @Override
    public boolean throttled() {
        return carrier.throttled();
    }

    @Override
    public InetSocketAddress remoteAddress() {
        return carrier.remoteAddress();
    }

    @Override
    public InetSocketAddress localAddress() {
        return carrier.localAddress();
    }

    @Override
    public void reading(boolean wanted) {
        reading = wanted;
        if (wanted && (held != null || inputEnded)) {
            deliverLater();
        } else if (wanted) {
            taken(0);
        }
    }

    @Override
    public boolean reading() {
        return reading;
    }

    @Override
    public boolean moreMayFollow() {
        return false;
    }

    @Override
    public void write(ByteBuf source, int bytes) {
        if (outputEnded()) {
            source.skipBytes(bytes);
        } else {
            stream.sendData(source, bytes);
        }
    }

    @Override
    public void write(ByteBuf head, ByteBuf source, int bytes) {
        write(head, head.readableBytes());
        write(source, bytes);
    }

    @Override
    public void flush() {
        if (stream != null) {
            stream.flush();
        }
    }

    @Override
    public boolean writable() {
        return stream != null && stream.writable();
    }

    @Override
    public long unsentBytes() {
        return stream == null ? 0 : stream.unsentBytes();
    }

    @Override
    public void awaitSent() {
        if (outputEnded()) {
            return;
        }
        if (stream.writable() || unsentBytes() == 0) {
            handler().onSent();
        } else {
            awaitsSent = true;
        }
    }

    @Override
    public void endOutput() {
        if (!outputEnded()) {
            stream.sendEnd(null, 0);
            flush();
        }
    }

    @Override
    public boolean outputEnded() {
        return closed || stream == null || stream.localEnded();
    }

    @Override
    public boolean open() {
        return !closed;
    }

    @Override
    public void close() {
        if (closed) {
            return;
        }
        boolean inOrder = unsentBytes() == 0;
        if (inOrder && !outputEnded()) {
            stream.sendEnd(null, 0);
        }
        end(inOrder ? ErrorCode.NO_ERROR : ErrorCode.CANCEL);
    }

    @Override
    public void reset() {
        if (!closed) {
            end(ErrorCode.CANCEL);
        }
    }

    /*
     * No reset of a tunnel counts against the peer: it tells of what the other end did, or of a time that was up, and the tunnel has cost
     * the peer a request that was agreed to.
     */

    /** @param code what the peer is told where it has not said all that it had */
    private void end(ErrorCode code) {
        closed = true;
        if (held != null) {
            held.release();
            held = null;
        }
        FramedStream left = stream;
        stream = null;
        if (left != null && left.open() && !(left.localEnded() && left.remoteEnded())) {
            left.reset(code, false);
        }
        if (left != null) {
            left.flush();
        }
        worker.execute(() -> handler().onClosed());
    }
}
