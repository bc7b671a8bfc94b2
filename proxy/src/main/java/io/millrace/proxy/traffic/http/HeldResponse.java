package io.millrace.proxy.traffic.http;

import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.traffic.policy.ResponseReview;
import io.millrace.proxy.traffic.wire.BodyFraming;
import io.millrace.proxy.traffic.wire.ResponseHead;
import io.netty.buffer.ByteBuf;
import java.util.Deque;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A response that waits for its {@link ResponseReview reviews}.
 *
 * <p>Threading: the worker of the client's connection. Limits: it holds what the source had passed on before it saw
 * {@link Responder#full}: one read, or the window of an HTTP/2 backend.
 */
@NullMarked
final class HeldResponse implements ResponseReview.Listener {
    private final Exchange exchange;
    private final Worker worker;
    private final ResponseHead head;
    private final BodyFraming framing;
    private final Deque<ResponseReview> reviews;
    private @Nullable ByteBuf body;
    private boolean waited;
    private boolean closed;

    HeldResponse(Exchange exchange, ResponseHead head, BodyFraming framing, Deque<ResponseReview> reviews) {
        this.exchange = exchange;
        this.worker = exchange.http.worker();
        this.head = head.copy();
        this.framing = framing;
        this.reviews = reviews;
    }

    void start() {
        onReviewed(true);
        waited = true;
    }

    @Override
    public void onReviewed(boolean passed) {
        if (closed) {
            return;
        }
        if (!passed) {
            // The caller may be the source of the response, which does not expect the exchange to end.
            worker.execute(() -> {
                if (!closed) {
                    exchange.fail(Failure.FILTER_FAILED);
                }
            });
        } else if (reviews.isEmpty()) {
            send();
        } else {
            reviews.removeFirst().start(head, this);
        }
    }

    private void send() {
        try {
            exchange.responder.sendReviewedHead(head, framing);
            if (body != null) {
                exchange.responder.writeToClient(body, body.readableBytes());
            }
        } finally {
            close();
        }
        if (waited) {
            exchange.onResponseReviewed();
        }
    }

    /** Consumes the next {@code bytes} of {@code source}. */
    void append(ByteBuf source, int bytes) {
        if (body == null) {
            body = worker.allocator().directBuffer(bytes);
        }
        body.writeBytes(source, bytes);
        worker.memory().noteGrowth(bytes);
    }

    int heldBytes() {
        return head.heldBytes() + (body == null ? 0 : body.capacity());
    }

    void close() {
        closed = true;
        if (body != null) {
            body.release();
            body = null;
        }
    }
}
