package io.millrace.sessionsync.engine;

import java.io.IOException;
import java.net.Socket;
import org.jspecify.annotations.NullMarked;

/**
 * Decides who may be a member of a cluster without TLS, whose nodes are all on one machine.
 *
 * <p>Threading: the engine's threads call it before they use a new connection. It may block briefly.
 */
@NullMarked
@FunctionalInterface
public interface PlainPeers {

    PlainPeers ANY = (connection, accepted) -> true;

    /**
     * Whether the peer of this connection may be a member.
     *
     * @param accepted whether the peer opened the connection
     * @throws IOException if the peer cannot be identified, as when it has gone; that closes the connection too
     */
    boolean admits(Socket connection, boolean accepted) throws IOException;
}
