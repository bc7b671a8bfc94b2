package io.millrace.gtm.server;

import java.net.InetSocketAddress;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A process that still serves while a {@link DnsServer} starts. The defaults stand for none. */
@NullMarked
public interface DnsPredecessor {

    DnsPredecessor NONE = new DnsPredecessor() {};

    /** Makes the caller the owner of its sockets for a configured address; null if it has none. */
    default @Nullable DnsSockets take(InetSocketAddress configured) {
        return null;
    }

    /** Whether a probe for other programs on {@code address} would find it, with either protocol. */
    default boolean overlaps(InetSocketAddress address) {
        return false;
    }

    /** Whether a new socket on {@code address} would take clients away from it. */
    default boolean covers(boolean udp, InetSocketAddress address) {
        return false;
    }

    /** Runs {@code start} when the new server is to take queries. */
    default void onceServing(Runnable start) {
        start.run();
    }
}
