package io.millrace.proxy.net.tls;

/** Who waits for the handshake of a {@link TlsSocket}. Threading: the socket's worker; one result in all, none once it is closed. */
public interface HandshakeListener {

    /** More input has followed the first. {@code proceed} handles it, now or later. */
    default void onInput(Runnable proceed) {
        proceed.run();
    }

    /**
     * The handshake is done. The socket is paused, and takes its handler and {@link TlsSocket#begin} now, or later: what has
     * come already waits, and is told in this turn when it is read.
     */
    void onHandshake(TlsSocket socket);

    /**
     * The handshake has failed, and an alert that says why to the peer was sent where there is one. Ownership: the listener closes
     * the socket, at once or when the peer has had time to read that; data that comes meanwhile is dropped.
     *
     * @param cause an {@link javax.net.ssl.SSLException} where TLS is the reason, an {@link java.io.IOException} where the
     *     connection ended, a fault of the program's own where {@link io.millrace.proxy.net.socket.Sockets#isFault} says so
     */
    void onHandshakeFailed(Throwable cause);
}
