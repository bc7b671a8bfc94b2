package io.millrace.proxy.config;

import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The addresses that move between the nodes of a site. The settings of a feature supply them. */
@NullMarked
public interface VirtualAddresses {

    VirtualAddresses NONE = List::of;

    List<InetAddress> ips();

    /** The pools for which a node gives the addresses up; null for the loss of all pools together. */
    default @Nullable List<String> track() {
        return List.of();
    }

    /** Whether {@code track: []} has the node keep its addresses whatever happens to its backends. */
    default boolean neverYields() {
        List<String> track = track();
        return !ips().isEmpty() && track != null && track.isEmpty();
    }

    /** Whether {@code address} is a virtual one, which this machine need not hold yet. */
    default boolean isVirtual(InetAddress address) {
        return ips().contains(address);
    }
}
