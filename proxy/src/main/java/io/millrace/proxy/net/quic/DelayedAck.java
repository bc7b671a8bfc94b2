package io.millrace.proxy.net.quic;

import org.jspecify.annotations.NullMarked;

/**
 * Decides whether one connection's acknowledgement waits for a response, which then carries it. quiche would send it at
 * once, in a packet of its own.
 *
 * <p>Threading: the connection's worker. Spec: RFC 9000 section 13.2.1.
 */
@NullMarked
final class DelayedAck {
    /** Less than a client's initial congestion window, so that a client that has filled it gets its acknowledgement. */
    static final int MAX_UNACKNOWLEDGED_BYTES = 8 * 1024;

    private enum State {
        IDLE,
        WAITING,
        /** quiche may have more to send than an acknowledgement. */
        URGENT
    }

    private State state = State.IDLE;
    private long unacknowledgedBytes;

    void onRequest() {
        if (state == State.IDLE) {
            state = State.WAITING;
        }
    }

    void onRead(int bytes) {
        unacknowledgedBytes += bytes;
        if (unacknowledgedBytes > MAX_UNACKNOWLEDGED_BYTES) {
            onUrgent();
        }
    }

    void onUrgent() {
        state = State.URGENT;
    }

    /** quiche is sending all that it has. */
    void onSend() {
        state = State.IDLE;
        unacknowledgedBytes = 0;
    }

    boolean waits() {
        return state == State.WAITING;
    }
}
