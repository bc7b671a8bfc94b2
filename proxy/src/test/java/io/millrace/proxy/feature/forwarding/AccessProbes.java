package io.millrace.proxy.feature.forwarding;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import java.nio.channels.DatagramChannel;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** New flows from each client to a service. Nothing waits for a response, because a denied client may get none. */
final class AccessProbes implements AutoCloseable {
    static final int CLIENTS = 3;
    private static final int FLOWS_PER_CLIENT = 3;

    /** A client, and the name of an {@link EchoBackend}. */
    record Pair(int client, char backend) {}

    private record Probe(int client, ByteChannel channel) {}

    private final Service service;
    private final List<Probe> waiting = new ArrayList<>();

    /** No port is used twice, since an existing flow may outlive its access list. */
    private int port = 1024;

    AccessProbes(Service service) {
        this.service = service;
    }

    /** On virtual interfaces, a packet passes all kernels during the call that sends it, and so does a handshake. */
    void send() throws IOException {
        for (int flow = 0; flow < FLOWS_PER_CLIENT; flow++, port++) {
            for (int client = 0; client < CLIENTS; client++) {
                InetSocketAddress source = ForwardingLab.source(service, client, port);
                ByteChannel channel = service.tcp() ? connect(source) : datagrams(source);
                if (channel.isOpen()) {
                    waiting.add(new Probe(client, channel));
                    channel.write(ByteBuffer.allocate(1));
                }
            }
        }
    }

    private ByteChannel connect(InetSocketAddress source) throws IOException {
        SocketChannel tcp = SocketChannel.open();
        tcp.socket().setSoLinger(true, 0);
        tcp.bind(source).configureBlocking(false);
        try {
            if (!tcp.connect(service.address()) && !tcp.finishConnect()) {
                tcp.close();
            }
        } catch (SocketException refused) {
            tcp.close();
        }
        return tcp;
    }

    private ByteChannel datagrams(InetSocketAddress source) throws IOException {
        DatagramChannel udp = DatagramChannel.open().bind(source).connect(service.address());
        udp.configureBlocking(false);
        return udp;
    }

    /** The responses that have arrived since the last call. */
    Set<Pair> responses() throws IOException {
        Set<Pair> reached = new HashSet<>();
        for (Probe probe : waiting) {
            ByteBuffer name = ByteBuffer.allocate(1);
            try {
                if (probe.channel().read(name) > 0) {
                    reached.add(new Pair(probe.client(), (char) name.get(0)));
                    probe.channel().close();
                }
            } catch (SocketException refused) {
                probe.channel().close();
            }
        }
        waiting.removeIf(probe -> !probe.channel().isOpen());
        return reached;
    }

    /** Abandons the flows without a response. More can be sent afterwards. */
    @Override
    public void close() throws IOException {
        for (Probe probe : waiting) {
            probe.channel().close();
        }
        waiting.clear();
    }
}
