package io.millrace.proxy.node;

import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.traffic.listener.BoundAddress;
import io.millrace.proxy.traffic.listener.BoundSocket;
import io.millrace.proxy.traffic.listener.Listener;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The listening sockets that the configuration lacks, while clients wait there. */
@NullMarked
final class DrainingSockets {

    private final Collection<BoundSocket> sockets = new ConcurrentLinkedQueue<>();
    private final Function<InetSocketAddress, @Nullable BoundAddress> active;

    /** @param active finds the address that the active configuration has for a destination */
    DrainingSockets(Function<InetSocketAddress, @Nullable BoundAddress> active) {
        this.active = active;
    }

    /** It drains from the next {@link #follow} on. */
    void add(BoundSocket socket) {
        sockets.add(socket);
    }

    /** Follows a new configuration, and closes the lost addresses of its listeners that have no socket left. */
    void follow(Collection<Listener> listeners) {
        sockets.forEach(socket -> socket.drain(active));
        sockets.removeIf(BoundSocket::finished);
        Set<BoundAddress> withSocket =
                sockets.stream().map(BoundSocket::address).collect(Collectors.toSet());
        listeners.stream()
                .flatMap(listener -> listener.counted().stream())
                .filter(address -> !address.accepting() && !withSocket.contains(address))
                .forEach(BoundAddress::close);
        listeners.forEach(Listener::forgetFinished);
    }

    /** The predecessor would reset the clients that wait at these sockets, or serve them under its old rules. */
    void inheritOverlapping(BoundSocket own, Workers workers, Inheritance inheritance) {
        inheritance.sockets().untakenAt(own.bound()).forEach((key, address) -> {
            BoundSocket socket = new BoundSocket(workers, key, address, new BoundAddress(own.owner()), inheritance);
            socket.inherit(active);
            sockets.add(socket);
        });
    }

    Stream<BoundSocket> unfinished() {
        return sockets.stream().filter(socket -> !socket.finished());
    }
}
