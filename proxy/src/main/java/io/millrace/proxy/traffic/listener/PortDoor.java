package io.millrace.proxy.traffic.listener;

import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.Sockets;
import io.millrace.proxy.net.socket.UdpPort;
import io.millrace.proxy.net.socket.UdpPortHandler;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** One worker's UDP socket on a bound address. Threading: its worker, except as {@link Door} says. */
@NullMarked
abstract class PortDoor implements Door, UdpPortHandler {
    final BoundSocket owner;
    final Worker worker;
    private @Nullable UdpPort port;

    PortDoor(BoundSocket owner, Worker worker) {
        this.owner = owner;
        this.worker = worker;
    }

    /** As {@link #onDatagram}. What it throws is logged. */
    abstract void receive(Listener listener, InetSocketAddress from, InetSocketAddress to, ByteBuf payload);

    final UdpPort port() {
        return Objects.requireNonNull(port);
    }

    @Override
    public final void bind(InetSocketAddress address) throws IOException {
        port = owner.besidePredecessor()
                ? Sockets.bindUdpAlone(worker, address, this)
                : Sockets.bindUdp(worker, address, this);
    }

    @Override
    public final void adopt(List<Integer> descriptors) {
        port = Sockets.adoptUdp(worker, descriptors, this);
    }

    @Override
    public final List<Integer> descriptors() {
        return port().descriptors();
    }

    @Override
    public final void pause() {
        port().pause();
    }

    @Override
    public final Worker worker() {
        return worker;
    }

    @Override
    public final InetSocketAddress address() {
        return port().address();
    }

    @Override
    public final void start() {
        port().start();
    }

    @Override
    public final void followAddresses() {
        port().followAddresses();
    }

    @Override
    public final void onDatagram(InetSocketAddress from, InetSocketAddress to, ByteBuf payload) {
        if (port().mayLackSocket(to)) {
            owner.onUnknownAddress(worker.coarseNanos());
        }
        Listener listener = owner.owner();
        try {
            receive(listener, from, to, payload);
        } catch (RuntimeException | Error e) {
            listener.logFault(worker, e);
        }
    }
}
