package io.millrace.proxy.net.loop;

import org.jspecify.annotations.NullMarked;

/** What was closed or refused to keep the node within its memory budget. The names are metric labels. */
@NullMarked
public enum ShedKind {
    /** A connection whose PROXY header or TLS handshake was not complete. */
    HANDSHAKE,
    /** A connection whose request head was not complete. */
    HEAD,
    /** An HTTP/1.1 request or an HTTP/2 stream. */
    REQUEST,
    /** A TCP connection or a tunnel. */
    RELAY,
    /** An HTTP connection with no request in progress. */
    CONNECTION,
    /** An HTTP/2 connection to a backend. */
    BACKEND_CONNECTION,
    /** A UDP flow. */
    FLOW
}
