package io.millrace.proxy.net.quic;

import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * Shows quiche a client that has moved under its first address. quiche detects a loss only when a later packet on the
 * same path is acknowledged, so it would never repeat the last packets that it sent to the old address, and a download
 * would stall. An address gets here only after quiche has validated it.
 *
 * <p>Threading: one worker. Limits: one entry for each connection.
 */
@NullMarked
final class MovedClients {
    private final Map<InetSocketAddress, InetSocketAddress> firstByReal = new HashMap<>();
    private final Map<InetSocketAddress, InetSocketAddress> realByFirst = new HashMap<>();

    void add(InetSocketAddress first, InetSocketAddress real) {
        remove(first);
        if (!first.equals(real) && firstByReal.putIfAbsent(real, first) == null) {
            realByFirst.put(first, real);
        }
    }

    void remove(InetSocketAddress first) {
        InetSocketAddress real = realByFirst.remove(first);
        if (real != null) {
            firstByReal.remove(real);
        }
    }

    /** The sender that quiche gets. If a first address is in use again, quiche sees its former client move anew. */
    InetSocketAddress shown(InetSocketAddress sender) {
        if (realByFirst.isEmpty()) {
            return sender;
        }
        remove(sender);
        return firstByReal.getOrDefault(sender, sender);
    }

    InetSocketAddress real(InetSocketAddress shown) {
        return realByFirst.isEmpty() ? shown : realByFirst.getOrDefault(shown, shown);
    }
}
