package io.millrace.proxy.node;

import io.millrace.proxy.traffic.listener.BoundSocket;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Listening sockets by their bound port, which is 0 for a Unix socket. Threading: one thread adds, before others read. */
@NullMarked
final class SocketsByPort {

    private final Map<Integer, List<BoundSocket>> sockets = new HashMap<>();

    SocketsByPort(Collection<BoundSocket> all) {
        all.forEach(this::add);
    }

    void add(BoundSocket socket) {
        sockets.computeIfAbsent(socket.bound().getPort(), _ -> new ArrayList<>(1))
                .add(socket);
    }

    Stream<BoundSocket> at(int port, boolean datagrams) {
        return sockets.getOrDefault(port, List.of()).stream().filter(socket -> socket.datagrams() == datagrams);
    }

    /** Whether the configuration names this port for one of them. */
    boolean holds(int port, boolean datagrams) {
        return at(port, datagrams).anyMatch(socket -> socket.configured().getPort() == port);
    }
}
