package io.millrace.proxy.feature.forwarding;

import org.jspecify.annotations.NullMarked;

/** The layout of a mark: 12 bits of signature, 4 of state (in conntrack only), and the number of the endpoint. */
@NullMarked
final class Marks {
    static final int SIGNATURE = 0x4d500000;
    static final int SIGNATURE_MASK = 0xfff00000;
    static final int MAX_ENDPOINTS = 0xffff;

    /** The position of {@link Flow#ended}. */
    static final int ENDED_SHIFT = 16;

    /** The handshake is complete. */
    static final int ESTABLISHED = 0x40000;

    /** The closed entry leads to an endpoint that takes no new connections, and its client is reusing the port. */
    static final int STALE = 0x80000;

    /** The same bit in a half-closed entry: its FIN was retransmitted, which conntrack takes for that of the other side. */
    static final int FIN_REPEATED = STALE;

    /** Counts the clients that {@code access} refuses. */
    static final int DENIED = 1;

    /** Counts the clients that find no endpoint. */
    static final int UNAVAILABLE = 2;

    private Marks() {}
}
