package io.millrace.proxy.net.loop;

import org.jspecify.annotations.NullMarked;

/** What a holder of memory is doing. The constants are in the order in which holders are shed. */
@NullMarked
public enum HolderState {
    /** Spare objects that are kept for reuse. No client notices their loss. */
    CACHED(0, false),
    /** Holds an unfinished head, or queued bytes that its peer does not take. */
    STALLED(1, false),
    /** A TLS handshake with a client. Even a healthy one is large and takes round trips, so it needs its own reserve. */
    HANDSHAKING(2, true),
    /** Began so recently that it may turn out to be stalled or healthy. */
    NEW(3, true),
    /** Waits for its peer with little or nothing queued, as a long poll does. */
    WAITING(4, true),
    /** A keep-alive connection between requests, or a connection that is closing. */
    IDLE(5, true),
    /** A transfer that makes progress, or an open tunnel or response stream with nothing queued. */
    ACTIVE(6, false);

    private final int order;
    private final boolean hasReserve;

    HolderState(int order, boolean hasReserve) {
        this.order = order;
        this.hasReserve = hasReserve;
    }

    /** Its place in the order of shedding, from 0. */
    int order() {
        return order;
    }

    /** Whether holders in this state keep a part of the budget, so that those in later states cannot crowd them out. */
    boolean hasReserve() {
        return hasReserve;
    }
}
