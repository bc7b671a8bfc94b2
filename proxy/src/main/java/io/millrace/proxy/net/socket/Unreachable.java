package io.millrace.proxy.net.socket;

import io.millrace.healthcheck.errno.Errno;
import java.net.ConnectException;

/** Which failures of a socket for datagrams concern its peer: an ICMP message, or no route or source address. */
final class Unreachable {

    static final String REFUSED = "refused";
    private static final String NO_WAY = "without a way to it";

    private Unreachable() {}

    /** What was said of the peer, in a word; null for any other failure. */
    static String phraseOrNull(Throwable cause) {
        return switch (Errno.of(cause)) {
            case ECONNREFUSED -> REFUSED;
            case EHOSTUNREACH, ENETUNREACH, ENETDOWN, ENODEV, EADDRNOTAVAIL, EAFNOSUPPORT -> NO_WAY;
            default -> cause instanceof ConnectException && !Errno.isShortage(cause) ? NO_WAY : null;
        };
    }
}
