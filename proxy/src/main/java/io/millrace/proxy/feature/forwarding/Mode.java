package io.millrace.proxy.feature.forwarding;

import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/** How a tcp or udp listener passes traffic to its endpoints. */
@NullMarked
enum Mode {
    /** Through sockets of this process. */
    RELAY,
    /** The kernel rewrites both addresses, so replies return through the node. */
    NAT,
    /** The kernel passes packets on unchanged, and the endpoint replies to the client. */
    DIRECT;

    String word() {
        return name().toLowerCase(Locale.ROOT);
    }
}
