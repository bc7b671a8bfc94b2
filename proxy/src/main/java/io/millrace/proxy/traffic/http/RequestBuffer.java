package io.millrace.proxy.traffic.http;

import io.millrace.proxy.traffic.policy.Buffering;
import io.millrace.proxy.traffic.spool.Spool;
import io.millrace.proxy.traffic.wire.BodyFraming;
import io.netty.buffer.ByteBuf;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The body of one request on a route with {@code buffering}. It is read whole before an endpoint is picked, and sent
 * again for each retry. A body that does not fit is forwarded early, and is streamed once the spool is empty.
 *
 * <p>Threading: the worker of the client's connection.
 */
@NullMarked
final class RequestBuffer implements Spool.Listener {
    private final BackendCall call;
    private final Exchange exchange;
    private final BufferingPhase phase;
    private final Buffering policy;
    private final Spool spool;
    private byte @Nullable [] trailers;
    private boolean received;
    private boolean sent;
    private boolean closed;

    /** How much the stages have seen. They see nothing twice when the request is retried. */
    private long stagedBytes;

    private boolean endStaged;

    RequestBuffer(BackendCall call, Exchange exchange, BufferingPhase phase, Buffering policy) {
        this.call = call;
        this.exchange = exchange;
        this.phase = phase;
        this.policy = policy;
        this.spool = new Spool(call.worker, policy.disk(), policy.requestBytes(), this);
    }

    // ---- from the client

    boolean full() {
        return spool.full();
    }

    @Nullable
    ByteBuf room(long atMost) {
        return spool.room(atMost);
    }

    void onData(ByteBuf source, int bytes) {
        spool.append(source, bytes);
        advance();
    }

    void onEnd(byte @Nullable [] lines, int length) {
        received = true;
        trailers = lines == null ? null : Arrays.copyOf(lines, length);
        if (!call.buffering()) {
            send();
            return;
        }
        // HTTP/1.1 has trailers only behind chunks, and FastCGI has none.
        if ((trailers == null || call.fastCgiParams() != null) && call.head().framing() == BodyFraming.CHUNKED) {
            call.head().replaceChunked(spool.length());
        }
        if (!call.head().hasBody()) {
            call.sender.closeBuffer();
        }
        exchange.request.record(policy.requests());
        phase.end();
    }

    private void advance() {
        if (!call.buffering()) {
            send();
        } else if (spool.overflow() != null) {
            exchange.request.record(policy.overflows(), spool.overflow());
            phase.end();
        }
    }

    @Override
    public void onSpoolChanged() {
        advance();
        exchange.downstream.resumeRequest();
    }

    @Override
    public void onSpoolUnreadable() {
        call.fail(Failure.BUFFER_UNREADABLE);
    }

    // ---- to the backend

    /** An attempt has sent the head. A body that no retry could use is freed as it is sent. */
    void prepareAttempt() {
        if (spool.rewindable()) {
            spool.rewind();
            sent = false;
        } else if (received && spool.position() == 0 && call.maySendAgain()) {
            spool.keepAll();
        }
    }

    /** Whether the current attempt has the whole body. */
    boolean sent() {
        return sent;
    }

    long sentBytes() {
        return spool.position();
    }

    /** Whether it keeps the body for retries, in place of {@link SentBody}. */
    boolean keepsBody() {
        return spool.rewindable();
    }

    /** Sends what the backend has room for. */
    void send() {
        UpstreamStream upstream = call.upstreamOrNull();
        if (upstream == null || sent) {
            return;
        }
        boolean moving = true;
        while (moving && !spool.isEmpty()) {
            moving = upstream.writable() && sendsTo(upstream) && trySendPiece() && sendsTo(upstream);
        }
        if (moving) {
            onEmpty();
        }
        call.sender.flushRequest();
    }

    /** Any write may end the attempt. */
    @SuppressWarnings("ReferenceEquality")
    private boolean sendsTo(UpstreamStream upstream) {
        return !closed && !sent && call.upstreamOrNull() == upstream;
    }

    private boolean trySendPiece() {
        long repeatedBytes = stagedBytes - spool.position();
        ByteBuf piece =
                spool.take(repeatedBytes > 0 ? (int) Math.min(repeatedBytes, Integer.MAX_VALUE) : Integer.MAX_VALUE);
        if (piece == null) {
            return false;
        }
        exchange.moved();
        try {
            if (repeatedBytes > 0) {
                call.upstream().requestData(piece, piece.readableBytes());
            } else {
                stagedBytes = spool.position();
                call.sender.forward(piece, piece.readableBytes(), stagedBytes);
            }
        } finally {
            piece.release();
        }
        return true;
    }

    private void onEmpty() {
        sent = received;
        if (!spool.rewindable() || call.answering()) {
            call.sender.closeBuffer();
        }
        if (received) {
            int length = trailers == null ? 0 : trailers.length;
            if (!endStaged) {
                endStaged = true;
                call.sender.endStages(trailers, length);
            }
            call.sender.forwardEnd(trailers, length);
        }
    }

    int heldBytes() {
        return spool.heldBytes() + (trailers == null ? 0 : trailers.length);
    }

    void close() {
        closed = true;
        spool.close();
    }
}
