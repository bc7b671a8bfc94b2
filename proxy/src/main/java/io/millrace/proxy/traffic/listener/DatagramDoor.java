package io.millrace.proxy.traffic.listener;

import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.Sockets;
import io.millrace.proxy.net.socket.UdpPort;
import io.millrace.proxy.net.socket.UdpPortHandler;
import io.millrace.proxy.traffic.l4.udp.Drop;
import io.millrace.proxy.traffic.l4.udp.PortFlows;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** The end of one bound address for datagrams on one worker. Threading: its worker, but for what {@link Door} says. */
final class DatagramDoor implements Door, UdpPortHandler {

    private final BoundSocket owner;
    private final Worker worker;
    private final Set<UdpSide> served = new LinkedHashSet<>();
    private UdpPort port;

    DatagramDoor(BoundSocket owner, Worker worker) {
        this.owner = owner;
        this.worker = worker;
    }

    @Override
    public void bind(InetSocketAddress address) throws IOException {
        port = owner.besidePredecessor()
                ? Sockets.bindUdpAlone(worker, address, this)
                : Sockets.bindUdp(worker, address, this);
    }

    @Override
    public void adopt(List<Integer> descriptors) {
        port = Sockets.adoptUdp(worker, descriptors, this);
    }

    @Override
    public List<Integer> descriptors() {
        return port.descriptors();
    }

    @Override
    public void pause() {
        port.pause();
    }

    @Override
    public Worker worker() {
        return worker;
    }

    @Override
    public InetSocketAddress address() {
        return port.address();
    }

    @Override
    public void start() {
        port.start();
    }

    /** The flows of its present listener. */
    PortFlows flows() {
        UdpSide side = owner.owner().udp();
        served.add(side);
        return new PortFlows(side.relay(worker), worker, port);
    }

    @Override
    public void followAddresses() {
        port.followAddresses();
    }

    @Override
    public void handedOver() {
        worker.submit(() -> end(owner.owner().udp())).syncUninterruptibly();
    }

    /** Ends the flows of all listeners but one. */
    private void end(UdpSide exceptOrNull) {
        served.removeIf(side -> {
            if (side == exceptOrNull) {
                return false;
            }
            side.relay(worker).end(port);
            return true;
        });
    }

    @Override
    public void shut() {
        worker.submit(() -> owner.owner().udp().relay(worker).stopping()).syncUninterruptibly();
    }

    @Override
    public void close() {
        if (port != null) {
            port.close();
            worker.submit(() -> end(null)).syncUninterruptibly();
        }
    }

    @Override
    public void onDatagram(InetSocketAddress from, InetSocketAddress to, ByteBuf payload) {
        if (port.mayLackSocket(to)) {
            owner.onUnknownAddress(worker.coarseNanos());
        }
        Listener listener = owner.owner();
        try {
            UdpSide side = listener.udp();
            served.add(side);
            side.relay(worker).onDatagram(port, from, to, payload);
        } catch (RuntimeException | Error e) {
            listener.logFault(worker, e);
        }
    }

    @Override
    public void onSendFailed(Throwable cause) {
        owner.owner().udp().counters().drops().get(Drop.CLIENT_REFUSED).increment();
    }
}
