package io.millrace.proxy.node;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.net.quic.QuicRouter;
import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.net.transfer.InheritedSockets;
import io.millrace.proxy.net.transfer.TransferSink;
import io.millrace.proxy.traffic.listener.BindException;
import io.millrace.proxy.traffic.listener.BoundAddress;
import io.millrace.proxy.traffic.listener.BoundSocket;
import io.millrace.proxy.traffic.listener.QuicSocket;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The HTTP/3 sockets of a node. Nothing of QUIC is loaded until a listener has {@code http3}. */
@NullMarked
final class NodeQuic {
    private static final Logger LOG = LoggerFactory.getLogger(NodeQuic.class);

    private final Workers workers;
    private final Inheritance inheritance;

    /** By upgrade key, with those that a reload has removed and that still have connections. */
    private final Map<String, QuicSocket> sockets = new LinkedHashMap<>();

    private @Nullable QuicRouter router;

    NodeQuic(Workers workers, Inheritance inheritance) {
        this.workers = workers;
        this.inheritance = inheritance;
    }

    /** Whether the listener has {@code http3}, and this machine can serve it. */
    static boolean serves(ListenerConfig listener) {
        return listener.http3() && QuicRouter.unavailability() == null;
    }

    /** The sockets of the next configuration, while it is prepared. */
    final class Change {
        private final Map<QuicSocket, BoundAddress> owners = new LinkedHashMap<>();

        /** Those that did not serve before. */
        private final List<QuicSocket> added = new ArrayList<>();

        /** Binds the UDP port with the number of {@code tcp}'s, or keeps it. */
        void bind(BoundSocket tcp, BoundAddress owner, boolean portIsOurs, boolean virtual) throws BindException {
            InetSocketAddress address = new InetSocketAddress(
                    tcp.configured().getAddress(), tcp.bound().getPort());
            String key = InheritedSockets.key("quic", address);
            QuicSocket socket = sockets.get(key);
            boolean serving = socket != null && !socket.retired();
            if (socket == null || !socket.tryKeep()) {
                socket = new QuicSocket(workers, key, address, owner, inheritance, router());
                socket.bind(portIsOurs || holds(address.getPort()), virtual);
                sockets.put(key, socket);
            }
            if (!serving) {
                added.add(socket);
            }
            owners.put(socket, owner);
        }

        /** Returns the addresses whose QUIC connections must drain. */
        Set<BoundAddress> commit(Config next) {
            Set<BoundAddress> reduced = new HashSet<>();
            for (QuicSocket socket : sockets.values()) {
                BoundAddress owner = owners.get(socket);
                if (owner != null) {
                    socket.handTo(owner);
                    socket.startAccepting();
                } else if (!socket.retired()) {
                    reduced.add(socket.address());
                    socket.retire();
                }
            }
            sockets.values().removeIf(QuicSocket::finished);
            next.listeners().stream()
                    .filter(listener -> listener.http3() && !serves(listener))
                    .forEach(listener -> LOG.warn(
                            "listener {}: HTTP/3 is off, because the QUIC library cannot be loaded; TCP is served: {}",
                            listener.name(),
                            QuicRouter.unavailability()));
            return reduced;
        }

        void abort() {
            added.forEach(QuicSocket::retire);
        }
    }

    private QuicRouter router() {
        if (router == null) {
            router = new QuicRouter(workers, inheritance);
        }
        return router;
    }

    /** Whether it has a socket on this UDP port. */
    boolean holds(int port) {
        return sockets.values().stream()
                .anyMatch(each -> !each.finished() && each.bound().getPort() == port);
    }

    /** Those of the running configuration. */
    Stream<QuicSocket> sockets() {
        return sockets.values().stream().filter(each -> !each.retired());
    }

    void offer(TransferSink successor) throws IOException {
        if (router != null) {
            router.offer(successor);
        }
    }

    void close() {
        sockets.values().forEach(QuicSocket::close);
        if (router != null) {
            router.close();
        }
    }
}
