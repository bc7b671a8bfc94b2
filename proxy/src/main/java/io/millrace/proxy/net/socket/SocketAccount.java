package io.millrace.proxy.net.socket;

import org.jspecify.annotations.NullMarked;

/** Counts the traffic of one backend socket and learns of its end. Threading: the socket's worker. */
@NullMarked
public interface SocketAccount {

    ByteCounts bytes();

    /** The socket is closed. This may be called more than once. */
    void release();
}
