package io.millrace.proxy.net.socket;

import java.net.InetSocketAddress;
import org.jspecify.annotations.NullMarked;

/** A client's TCP or QUIC connection, as the streams on it see it. */
@NullMarked
public interface Carrier {
    InetSocketAddress remoteAddress();

    InetSocketAddress localAddress();

    /** Whether bytes wait for a bandwidth limit now. */
    default boolean throttled() {
        return false;
    }

    /** How long it has been {@link #throttled} in all. */
    default long throttledNanos() {
        return 0;
    }
}
