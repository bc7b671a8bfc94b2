package io.millrace.proxy.net.quic;

import io.millrace.proxy.net.tls.ServerTls;
import io.netty.buffer.ByteBuf;
import java.net.InetSocketAddress;
import org.jspecify.annotations.NullMarked;

/** The listener's side of a {@link QuicPort}. Threading: the port's worker. */
@NullMarked
public interface QuicAcceptor {
    QuicLimits limits();

    ServerTls tls();

    /** Applies the access list, and counts a refusal. */
    boolean admits(InetSocketAddress client);

    /** Whether so many of the listener's slots are taken that forged addresses must not get any. */
    boolean crowded();

    /** Whether one more handshake may wait for its turn; counts a refusal. A refused client sends its packet again. */
    boolean admitsHandshake();

    /** Takes a connection before its first packet is read. It sets a handler or refuses it. */
    void onOpened(QuicConnection connection);

    /** Follows each {@link #onOpened}. */
    void onClosed();

    void onRetry();

    /** A datagram belongs to no connection, and cannot start one. */
    void onDropped();

    /** Sends a datagram, or drops it. The payload remains the caller's. */
    void send(ByteBuf payload, InetSocketAddress from, InetSocketAddress to);
}
