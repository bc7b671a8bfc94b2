package io.millrace.proxy.traffic.http;

import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.traffic.wire.BodyFraming;
import io.millrace.proxy.traffic.wire.HeaderName;
import io.millrace.proxy.traffic.wire.ResponseHead;
import io.netty.buffer.ByteBuf;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The trial of a request that can be sent again. The client gets its response only if that is a whole success and comes in
 * time; otherwise {@link BackendCall#tryDiscardTrial} sends the request to its usual endpoint.
 *
 * <p>Threading: the worker of the client's connection. Limits: it holds a body of up to {@value #MAX_BODY_BYTES} bytes.
 */
@NullMarked
final class TrialAttempt extends Deadline {

    private static final int MAX_BODY_BYTES = 1024 * 1024;
    private static final HeaderName SET_COOKIE = HeaderName.of("Set-Cookie");

    /** A response that the client has not seen. */
    record Held(ResponseHead head, BodyFraming framing, ByteBuf body) {}

    private final BackendCall call;
    private final Exchange exchange;
    private final long deadlineNanos;
    private @Nullable Held held;
    private boolean tooLarge;
    private long headNanos;

    /** Its time does not count against the request timeout. {@link #close} must follow. */
    TrialAttempt(BackendCall call, Exchange exchange, long timeoutNanos) {
        this.call = call;
        this.exchange = exchange;
        this.deadlineNanos = call.worker.nowNanos() + timeoutNanos;
        exchange.extendRequestTimeout(timeoutNanos);
        call.worker.setDeadline(this, timeoutNanos);
    }

    private static boolean isSuccess(ResponseHead head) {
        return head.status() < 300 || head.status() == 304;
    }

    /** Whether a client may get it from a trial. A redirect may lead to a login, and a cookie may start a session there. */
    static boolean isUsable(ResponseHead head) {
        return isSuccess(head) && head.find(SET_COOKIE) < 0 && head.contentLength() <= MAX_BODY_BYTES;
    }

    /** Returns whether the body is wanted, if only to judge the endpoint. */
    boolean onHead(ResponseHead head, BodyFraming framing) {
        headNanos = call.worker.nowNanos();
        if (!isSuccess(head)) {
            call.tryDiscardTrial("trial_discarded");
            return false;
        }
        held = new Held(head.copy(), framing, call.worker.allocator().directBuffer());
        return true;
    }

    /** Consumes the next {@code bytes} of {@code source}. */
    void onData(ByteBuf source, int bytes) {
        ByteBuf body = Objects.requireNonNull(held).body();
        if (!tooLarge && bytes > MAX_BODY_BYTES - body.readableBytes()) {
            tooLarge = true;
            call.attempt.sampling.onTrialSucceeded(headNanos);
            // The caller does not expect its connection to close while it passes data.
            call.worker.setDeadline(this, 0);
        }
        if (tooLarge) {
            source.skipBytes(bytes);
        } else {
            body.writeBytes(source, bytes);
            call.worker.memory().noteGrowth(bytes);
        }
    }

    /** Returns the complete response, whose body the caller releases; null if it is discarded. */
    @Nullable
    Held onEnd() {
        call.attempt.sampling.onTrialSucceeded(headNanos);
        if (tooLarge || !isUsable(Objects.requireNonNull(held).head())) {
            call.tryDiscardTrial("trial_discarded");
            return null;
        }
        Held complete = held;
        held = null;
        return complete;
    }

    @Override
    protected void onDeadline() {
        call.tryDiscardTrial(tooLarge ? "trial_discarded" : "trial_timeout");
    }

    int heldBytes() {
        return held == null ? 0 : held.head().heldBytes() + held.body().capacity();
    }

    void close() {
        call.worker.cancelDeadline(this);
        exchange.extendRequestTimeout(call.worker.nowNanos() - deadlineNanos);
        if (held != null) {
            held.body().release();
            held = null;
        }
    }
}
