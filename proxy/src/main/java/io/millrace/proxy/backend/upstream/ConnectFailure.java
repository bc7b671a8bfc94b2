package io.millrace.proxy.backend.upstream;

import io.millrace.healthcheck.errno.Errno;
import java.util.Locale;

/** Why a connection to an endpoint did not come about. */
public enum ConnectFailure {
    REFUSED("refused"),
    TIMED_OUT("timed out"),
    UNREACHABLE("unreachable"),
    /** This machine has no source address or port for this endpoint; it may have one for others. */
    NO_SOURCE_ADDRESS("without a source address or port"),
    /** The handshake of TLS has failed: mostly a certificate that is not valid, or not for the right name. */
    TLS_FAILED("without valid TLS"),
    /** It is there, but ends the connection or says something else where HTTP/2 has to begin. */
    NOT_HTTP2("without HTTP/2"),
    /** This process has no descriptor or memory of the kernel left: nobody's fault but ours, and no news about the endpoint. */
    OUT_OF_RESOURCES("no descriptor left");

    private final String phrase;
    private final String word = "connect_" + name().toLowerCase(Locale.ROOT);

    ConnectFailure(String phrase) {
        this.phrase = phrase;
    }

    /** Its name in the access log and in a tap. */
    public String word() {
        return word;
    }

    public String phrase() {
        return phrase;
    }

    public boolean blamesEndpoint() {
        return this != OUT_OF_RESOURCES;
    }

    /** Whether this is also how every endpoint looks to a node that has lost its network. */
    public boolean mayBeOwnNetwork() {
        return this == TIMED_OUT || this == UNREACHABLE;
    }

    /** Whether this is how a server or container that restarts looks, so that a retry soon may succeed. */
    boolean suggestsRestart() {
        return this == REFUSED || this == UNREACHABLE;
    }

    static ConnectFailure of(Throwable cause) {
        if (Errno.isShortage(cause)) {
            return OUT_OF_RESOURCES;
        }
        return switch (Errno.of(cause)) {
            case ECONNREFUSED, ECONNRESET, ENOENT -> REFUSED;
            case ETIMEDOUT -> TIMED_OUT;
            case EADDRNOTAVAIL, EADDRINUSE, EAFNOSUPPORT -> NO_SOURCE_ADDRESS;
            default -> UNREACHABLE;
        };
    }
}
