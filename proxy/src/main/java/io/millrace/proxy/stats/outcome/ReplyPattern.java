package io.millrace.proxy.stats.outcome;

import org.jspecify.annotations.NullMarked;

/**
 * Learns whether the backends of a TCP route reply to their clients, or greet them. A one-way protocol does neither.
 *
 * <p>Threading: any thread, without a lock. Once it is learned, connections only read; a lost update delays that.
 */
@NullMarked
public final class ReplyPattern {
    private static final int IN_A_ROW = 8;

    private volatile int replies;
    private volatile boolean clientsSpeakFirst;

    /** A backend has sent the first byte of a connection. */
    public void replied(boolean clientSent) {
        int before = replies;
        if (before < IN_A_ROW) {
            replies = before + 1;
        }
        if (clientSent && !clientsSpeakFirst) {
            clientsSpeakFirst = true;
        }
    }

    /** A client has left without a byte, and nothing shows that it missed one. */
    public void endedWithoutReply(boolean clientSent) {
        // What is learned stays, or an outage would pass for a one-way protocol.
        if (clientSent && replies > 0 && replies < IN_A_ROW) {
            replies = 0;
        }
    }

    public boolean expectsReply(boolean clientSent) {
        return replies >= IN_A_ROW && (clientSent || !clientsSpeakFirst);
    }
}
