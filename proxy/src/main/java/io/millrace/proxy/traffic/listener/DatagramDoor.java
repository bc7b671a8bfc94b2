package io.millrace.proxy.traffic.listener;

import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.traffic.l4.udp.Drop;
import io.millrace.proxy.traffic.l4.udp.PortFlows;
import io.netty.buffer.ByteBuf;
import java.net.InetSocketAddress;
import java.util.LinkedHashSet;
import java.util.Set;

/** The end of one bound address for datagrams on one worker. Threading: its worker, but for what {@link Door} says. */
final class DatagramDoor extends PortDoor {

    private final Set<UdpSide> served = new LinkedHashSet<>();

    DatagramDoor(BoundSocket owner, Worker worker) {
        super(owner, worker);
    }

    /** The flows of its present listener. */
    PortFlows flows() {
        UdpSide side = owner.owner().udp();
        served.add(side);
        return new PortFlows(side.relay(worker), worker, port());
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
            side.relay(worker).end(port());
            return true;
        });
    }

    @Override
    public void shut() {
        worker.submit(() -> owner.owner().udp().relay(worker).stopping()).syncUninterruptibly();
    }

    @Override
    public void close() {
        port().close();
        worker.submit(() -> end(null)).syncUninterruptibly();
    }

    @Override
    void receive(Listener listener, InetSocketAddress from, InetSocketAddress to, ByteBuf payload) {
        UdpSide side = listener.udp();
        if (worker.bans(from.getAddress())) {
            side.counters().drop(Drop.BANNED);
            return;
        }
        served.add(side);
        side.relay(worker).onDatagram(port(), from, to, payload);
    }

    @Override
    public void onSendFailed(Throwable cause) {
        owner.owner().udp().counters().drops().get(Drop.CLIENT_REFUSED).increment();
    }
}
