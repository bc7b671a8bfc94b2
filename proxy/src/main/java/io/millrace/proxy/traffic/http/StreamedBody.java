package io.millrace.proxy.traffic.http;

import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.traffic.policy.BodySink;
import io.millrace.proxy.traffic.policy.BodySource;
import io.netty.buffer.ByteBuf;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.NullMarked;

/**
 * Moves the body of one local response from its source to the client, one piece at a time and only while the client has
 * room.
 *
 * <p>Threading: the worker of the client's connection, except for the methods of {@link BodySink}.
 */
@NullMarked
final class StreamedBody implements BodySink {

    /** Is told of progress, in a turn of its own. */
    interface Listener {

        void onBodyMoved();

        void onBodyEnd(boolean complete);
    }

    private final Worker worker;
    private final Responder responder;
    private final BodySource source;
    private final Listener listener;

    private long remaining;
    private boolean reading;
    private boolean closed;

    StreamedBody(Worker worker, Responder responder, BodySource source, long length, Listener listener) {
        this.worker = worker;
        this.responder = responder;
        this.source = source;
        this.remaining = length;
        this.listener = listener;
    }

    /** Asks for the next piece, unless one is on its way or the client has no room. */
    void read() {
        if (!reading && !closed && !responder.full() && !closed) {
            reading = true;
            source.read(this);
        }
    }

    @Override
    public void write(ByteBuf data) {
        try {
            worker.execute(() -> deliver(data));
        } catch (RejectedExecutionException stopped) {
            data.release();
        }
    }

    @Override
    public void fail() {
        write(worker.allocator().directBuffer(0, 0));
    }

    private void deliver(ByteBuf data) {
        int bytes = (int) Math.min(data.readableBytes(), remaining);
        try {
            if (!closed && bytes > 0) {
                listener.onBodyMoved();
                responder.data(data, bytes);
            }
        } finally {
            data.release();
        }
        remaining -= bytes;
        if (!closed && bytes > 0 && remaining > 0) {
            responder.flush();
            reading = false;
            read();
        } else if (!closed) {
            listener.onBodyEnd(remaining == 0);
        }
    }

    void close() {
        closed = true;
        source.close();
    }
}
