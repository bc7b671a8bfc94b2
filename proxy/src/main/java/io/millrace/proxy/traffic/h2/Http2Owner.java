package io.millrace.proxy.traffic.h2;

/**
 * The one who uses an {@link Http2Connection}: serves the streams that the peer opens, or opens streams itself.
 *
 * <p>Threading: the connection's worker.
 */
public interface Http2Owner {

    /** The peer opens a stream. Returns what is to carry it; null to refuse it (REFUSED_STREAM). Never asked of a client. */
    Http2Stream newStreamOrNull(int id);

    /** A stream has ended, after it was told so itself; {@code stream} can be used for another one from now on. */
    void onStreamEnded(Http2Stream stream);

    /** The peer's settings are known, or have changed. */
    void onSettings();

    /**
     * The peer takes no more streams on this connection. A client's streams that the peer has not begun are told of a reset with
     * REFUSED_STREAM behind this.
     */
    void onGoAway(ErrorCode code);

    /** All that has come in this turn of the worker was read. */
    void onTurnEnd();

    /** A PING of ours has come back. */
    void onPong();

    /**
     * The connection has ended by a breach of the rules: GOAWAY is written and flushed, all streams were told that they are lost, and
     * nothing is read any more. The owner closes the socket, so that the peer gets to see the GOAWAY.
     *
     * @param floodOrNull what came too often, when that was it
     */
    void onBroken(ErrorCode code, Flood floodOrNull, String what);

    /** The peer has sent FIN, or reading or writing has failed. All streams were told; the owner closes the socket. */
    void onLost(Throwable causeOrNull);

    /** The socket is closed; the last call. */
    void onClosed();
}
