package io.millrace.proxy.net.tls;

import io.netty.buffer.ByteBuf;
import io.netty.handler.ssl.ReferenceCountedOpenSslEngine;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;

/**
 * The protection of one connection's bytes once its handshake is done. All buffers are direct, in one piece.
 *
 * <p>Threading: the worker of the connection.
 */
interface Records {

    /** Where decrypting has come to. */
    enum Verdict {
        /** Nothing more can be had of what was there; what is left unread is part of a record. */
        DRY,
        /** There is no room for another record. */
        FULL,
        /** The peer has said that it sends no more. */
        CLOSED
    }

    /** The records of an engine whose handshake is done. Ownership: the engine is used for nothing else from now on but its facts. */
    static Records of(SSLEngine engine) {
        return engine instanceof ReferenceCountedOpenSslEngine boring
                ? new BoringRecords(boring)
                : new EngineRecords(engine);
    }

    /**
     * Takes records from {@code in} and adds what they hold to {@code plain}.
     *
     * @throws SSLException when a record is not as it must be; what came before it is in {@code plain}
     */
    Verdict decrypt(ByteBuf in, ByteBuf plain) throws SSLException;

    /** The heap and native memory of the engine now. */
    int heldBytes();

    /** The room that {@link #encrypt} needs at least. */
    int roomBytes();

    /**
     * Adds one record to {@code out}, with up to {@code bytes} of {@code source}.
     *
     * @return how many were taken; 0 when {@code out} is full, and has to be emptied for another call with the same bytes
     * @throws SSLException when the connection takes nothing more
     */
    int encrypt(ByteBuf source, int bytes, ByteBuf out) throws SSLException;

    /** Whether there is something to send that belongs to TLS itself, as an alert. */
    boolean due();

    /** Adds what is {@link #due} to {@code out}. */
    void takeDue(ByteBuf out);

    /** Adds close_notify, which says that no more is sent, to {@code out}. */
    void end(ByteBuf out);
}
