package io.millrace.proxy.net.socket;

import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.loop.Worker;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * A bound address, and where that is a wildcard a socket for each address of this machine behind it.
 *
 * <p>Threading: its worker, but {@link #bind}, {@link #start}, {@link #followAddresses} and {@link #close}.
 */
final class BoundUdpPort extends UdpPort {

    /*
     * An answer must leave from the address that its question was sent to, and a socket on a wildcard leaves the choice to the
     * routes of the kernel. So each address that the machine has gets a socket of its own beside the wildcard's, on every worker, so
     * that a client stays with its worker. What comes to any other address (127.0.0.2, or one that was added since) comes to the
     * wildcard's; with epoll and IPv4 that one tells the address, and a LocalSender answers from it. It is a sign that there may be an
     * address without a socket: followAddresses.
     *
     * [::] takes the datagrams of IPv4 as well, where no other socket does. Its IPv4 addresses get no sockets of their own: those would
     * share the clients of a listener that has one of these addresses, or 0.0.0.0, on this port, now or after a reload.
     */
    private final Worker worker;
    private final ChannelUdpPort first;
    private final UdpPortHandler handler;
    private final Function<InetAddress, List<InetAddress>> addresses;
    private volatile Map<InetAddress, ChannelUdpPort> byAddress = Map.of();
    private final LocalSenders sendersOrNull;

    private BoundUdpPort(
            Worker worker,
            ChannelUdpPort first,
            UdpPortHandler handler,
            Function<InetAddress, List<InetAddress>> addresses,
            LocalSenders sendersOrNull) {
        this.worker = worker;
        this.first = first;
        this.handler = handler;
        this.addresses = addresses;
        this.sendersOrNull = sendersOrNull;
    }

    /**
     * As {@link Sockets#bindUdp}.
     *
     * @param addresses that a wildcard stands for at the time
     */
    static BoundUdpPort bind(
            Worker worker,
            InetSocketAddress address,
            UdpPortHandler handler,
            Function<InetAddress, List<InetAddress>> addresses)
            throws IOException {
        BoundUdpPort bound = bindAlone(worker, address, handler, addresses);
        bound.bindEach();
        return bound;
    }

    /** As {@link Sockets#bindUdpAlone}. */
    static BoundUdpPort bindAlone(
            Worker worker,
            InetSocketAddress address,
            UdpPortHandler handler,
            Function<InetAddress, List<InetAddress>> addresses)
            throws IOException {
        boolean wildcard = address.getAddress().isAnyLocalAddress();
        boolean tellsRecipient = wildcard && worker.transport() == Transport.EPOLL;
        ChannelUdpPort first = ChannelUdpPort.bind(worker, address, tellsRecipient, handler);
        LocalSenders senders = tellsRecipient ? new LocalSenders(worker, first, handler) : null;
        return new BoundUdpPort(worker, first, handler, addresses, senders);
    }

    /** As {@link Sockets#adoptUdp}. */
    static BoundUdpPort adopt(
            Worker worker,
            List<Integer> descriptors,
            UdpPortHandler handler,
            Function<InetAddress, List<InetAddress>> addresses) {
        ChannelUdpPort first = ChannelUdpPort.adopt(worker, descriptors.get(0), handler);
        boolean wildcard = first.address().getAddress().isAnyLocalAddress();
        BoundUdpPort bound = new BoundUdpPort(
                worker, first, handler, addresses, wildcard ? new LocalSenders(worker, first, handler) : null);
        Map<InetAddress, ChannelUdpPort> others = new HashMap<>();
        for (int descriptor : descriptors.subList(1, descriptors.size())) {
            ChannelUdpPort port = ChannelUdpPort.adopt(worker, descriptor, handler);
            others.put(port.address().getAddress(), port);
        }
        bound.byAddress = others;
        return bound;
    }

    @Override
    public List<Integer> descriptors() {
        return Stream.concat(Stream.of(first), byAddress.values().stream())
                .map(ChannelUdpPort::descriptor)
                .toList();
    }

    @Override
    public void pause() {
        first.pause();
        byAddress.values().forEach(ChannelUdpPort::pause);
    }

    private void bindEach() {
        InetAddress own = first.address().getAddress();
        Map<InetAddress, ChannelUdpPort> before = byAddress;
        Map<InetAddress, ChannelUdpPort> next = new HashMap<>();
        for (InetAddress each : own.isAnyLocalAddress() ? addresses.apply(own) : List.<InetAddress>of()) {
            ChannelUdpPort port = before.containsKey(each) ? before.get(each) : bindOrNull(each);
            if (port != null) {
                next.put(each, port);
            }
        }
        byAddress = next;
        before.values().stream().filter(port -> !next.containsValue(port)).forEach(ChannelUdpPort::close);
    }

    /** An address that cannot be bound is left to the wildcard. */
    private ChannelUdpPort bindOrNull(InetAddress address) {
        try {
            InetSocketAddress withPort =
                    new InetSocketAddress(address, first.address().getPort());
            return ChannelUdpPort.bind(worker, withPort, false, handler);
        } catch (IOException left) {
            return null;
        }
    }

    @Override
    public boolean mayLackSocket(InetSocketAddress to) {
        InetAddress own = first.address().getAddress();
        InetAddress asked = to.getAddress();
        return own.isAnyLocalAddress() && own.getClass() == asked.getClass() && !byAddress.containsKey(asked);
    }

    @Override
    public void followAddresses() {
        bindEach();
        start();
    }

    @Override
    public InetSocketAddress address() {
        return first.address();
    }

    @Override
    public void start() {
        first.start();
        byAddress.values().forEach(ChannelUdpPort::start);
    }

    @Override
    public boolean send(ByteBuf payload, InetSocketAddress from, InetSocketAddress to) {
        ChannelUdpPort sender = senderOrNull(from);
        return sender != null && sender.send(payload, to);
    }

    @Override
    public boolean sendBatched(ByteBuf payload, InetSocketAddress from, InetSocketAddress to) {
        ChannelUdpPort sender = senderOrNull(from);
        return sender != null && sender.sendBatched(payload, to);
    }

    private ChannelUdpPort senderOrNull(InetSocketAddress from) {
        ChannelUdpPort sender = byAddress.getOrDefault(from.getAddress(), first);
        if (sender == first && sendersOrNull != null && from.getAddress() instanceof Inet4Address) {
            sender = sendersOrNull.of(from.getAddress());
        }
        return sender;
    }

    @Override
    public void close() {
        List<ChannelUdpPort> all = new ArrayList<>(byAddress.values());
        all.add(first);
        all.forEach(ChannelUdpPort::close);
        if (sendersOrNull != null) {
            worker.submit(sendersOrNull::close).syncUninterruptibly();
        }
    }
}
