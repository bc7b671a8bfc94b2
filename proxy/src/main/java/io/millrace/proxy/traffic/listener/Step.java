package io.millrace.proxy.traffic.listener;

import io.netty.buffer.ByteBuf;

/**
 * One thing that is settled on a connection before its protocol begins, such as a header of a proxy in front.
 *
 * <p>Threading: the connection's worker. Ownership: what it keeps is freed by {@link #dispose}, which comes once for each step that has
 * begun, however it ended.
 */
interface Step {

    /** How long it may take. */
    long limitNanos();

    /** Begins; the entrance's socket is being read. It may be over at once, by {@link Entrance#stepDone}. */
    void begin(Entrance entrance);

    /**
     * Bytes of the client. Takes what is its own, and ends with {@link Entrance#stepDone} or {@link Entrance#fail}, or waits for
     * more and then leaves nothing. What is left when it has ended belongs to who comes next.
     */
    void onData(Entrance entrance, ByteBuf in);

    /** The memory of what it keeps. */
    default int heldBytes() {
        return 0;
    }

    /** Frees what it kept. */
    default void dispose() {}
}
