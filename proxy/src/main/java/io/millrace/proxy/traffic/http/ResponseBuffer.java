package io.millrace.proxy.traffic.http;

import static java.util.Objects.requireNonNull;

import io.millrace.proxy.traffic.policy.Buffering;
import io.millrace.proxy.traffic.spool.Spool;
import io.millrace.proxy.traffic.wire.ResponseHead;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Stores what the client has not taken of a response, so that the backend finishes early. A client that keeps up gets the
 * body directly.
 *
 * <p>Threading: the worker of the client's connection. Reused for each response.
 */
@NullMarked
final class ResponseBuffer implements Spool.Listener {

    private final Exchange exchange;
    private final Responder responder;

    /** Null unless the current response may be stored. */
    private @Nullable Buffering policy;

    /** Null while the client keeps up. */
    private @Nullable Spool spool;

    private boolean counted;
    private boolean overflowCounted;

    ResponseBuffer(Exchange exchange) {
        this.exchange = exchange;
        this.responder = exchange.responder;
    }

    void begin(Buffering ofRoute, ResponseHead head) {
        policy = ResponseBody.isStream(head) ? null : ofRoute;
        counted = false;
        overflowCounted = false;
    }

    boolean active() {
        return policy != null;
    }

    boolean holdsData() {
        return spool != null && !spool.isEmpty();
    }

    /** Whether the source has to stop. Storing begins here, when the client first has no room. */
    boolean full() {
        if (spool == null && responder.clientFull() && policy != null) {
            spool = new Spool(exchange.http.worker(), policy.disk(), policy.responseBytes(), this);
        }
        if (spool != null && spool.overflow() != null && !overflowCounted) {
            overflowCounted = true;
            exchange.request.record(requireNonNull(policy).overflows(), spool.overflow());
        }
        return spool != null && spool.full();
    }

    /** Consumes the next {@code bytes} of {@code source}, unless they can go to the client directly. */
    boolean tryStore(ByteBuf source, int bytes) {
        if (spool == null) {
            return false;
        }
        if (!counted) {
            counted = true;
            exchange.request.record(requireNonNull(policy).responses());
        }
        spool.append(source, bytes);
        return true;
    }

    /** Sends what the client has room for. Any write may close the response. */
    void drain() {
        while (spool != null && !responder.clientFull() && holdsData()) {
            ByteBuf piece = spool.take(exchange.downstream.pieceBytes());
            if (piece == null) {
                break;
            }
            exchange.moved();
            try {
                responder.writeToClient(piece, piece.readableBytes());
            } finally {
                piece.release();
            }
        }
        if (!holdsData()) {
            closeSpool();
        }
        exchange.downstream.flushAnswer();
    }

    @Override
    public void onSpoolChanged() {
        exchange.advanceResponse();
    }

    @Override
    public void onSpoolUnreadable() {
        exchange.fail(Failure.BUFFER_UNREADABLE);
    }

    int heldBytes() {
        return spool == null ? 0 : spool.heldBytes();
    }

    void close() {
        policy = null;
        closeSpool();
    }

    private void closeSpool() {
        if (spool != null) {
            spool.close();
            spool = null;
        }
    }
}
