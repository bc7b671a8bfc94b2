package io.millrace.gtm.server;

import io.netty.channel.ChannelException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadFactory;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The TCP and UDP sockets of one address, whose port is never 0. The thread that reconfigures the server uses it. */
@NullMarked
final class AddressPorts {

    private static final Logger LOG = LoggerFactory.getLogger(AddressPorts.class);

    /** @param batchedThreads for each address; 0 where {@link BatchedUdpSocket} is not available */
    record Serving(ServerLoop loop, TcpConnections connections, int batchedThreads, ThreadFactory threads) {}

    private final InetSocketAddress address;
    private final boolean virtual;
    private final Serving serving;
    private final List<BoundPort> ports = new ArrayList<>();
    private final List<Integer> udpDescriptors = new ArrayList<>();
    private @Nullable TcpPort tcp;
    private int udpPorts;
    private boolean closed;

    AddressPorts(InetSocketAddress address, boolean virtual, Serving serving) {
        this.address = address;
        this.virtual = virtual;
        this.serving = serving;
    }

    InetSocketAddress address() {
        return address;
    }

    boolean overlaps(InetSocketAddress other) {
        return address.getPort() == other.getPort()
                && (address.equals(other)
                        || address.getAddress().isAnyLocalAddress()
                        || other.getAddress().isAnyLocalAddress());
    }

    /** Takes all UDP sockets, even more than it would open: the kernel sends queries to each. */
    void adopt(DnsSockets sockets) {
        tcp = new TcpPort(sockets.tcp(), serving.loop(), serving.connections());
        ports.add(tcp);
        for (int descriptor : sockets.udp()) {
            if (serving.batchedThreads() > 0) {
                add(new BatchedUdpSocket(address, descriptor, serving.connections().state, serving.threads()));
            } else {
                ServerLoop.close(descriptor);
            }
        }
    }

    /** Opens the sockets that are missing, unless they would take clients away from {@code predecessor}. */
    void bind(DnsPredecessor predecessor) throws IOException {
        if (tcp == null && !predecessor.covers(false, address)) {
            tcp = new TcpPort(address, virtual, serving.loop(), serving.connections());
            ports.add(tcp);
        }
        ServerState state = serving.connections().state;
        while (udpPorts < Math.max(1, serving.batchedThreads()) && !predecessor.covers(true, address)) {
            if (serving.batchedThreads() > 0) {
                add(new BatchedUdpSocket(address, virtual, state, serving.threads()));
            } else {
                ports.add(new NettyUdpPort(address, virtual, state, serving.loop()));
                udpPorts++;
            }
        }
    }

    private void add(BatchedUdpSocket socket) {
        ports.add(socket);
        udpDescriptors.add(socket.descriptor());
        udpPorts++;
    }

    void start() {
        if (closed) {
            return;
        }
        try {
            bind(DnsPredecessor.NONE);
        } catch (IOException | ChannelException e) {
            LOG.error("{}", BindProbe.explain(address, e).getMessage());
        }
        ports.forEach(BoundPort::start);
    }

    /** Null if the address could not be bound. */
    @Nullable
    DnsSockets share() {
        ports.forEach(BoundPort::markShared);
        return tcp == null ? null : new DnsSockets(address, tcp.descriptor(), List.copyOf(udpDescriptors));
    }

    /** Begins to close the sockets. */
    void stop() {
        closed = true;
        ports.forEach(BoundPort::stop);
    }

    void close() {
        stop();
        ports.forEach(BoundPort::close);
    }
}
