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

    /**
     * The time since the peer last took data from the kernel; {@link Long#MAX_VALUE} if unknown. The kernel may buffer
     * megabytes, so a slow reader can go on for minutes without a write. Takes a system call.
     */
    default long sendIdleNanos() {
        return Long.MAX_VALUE;
    }
}
