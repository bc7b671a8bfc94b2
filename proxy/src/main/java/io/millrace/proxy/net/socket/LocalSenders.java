package io.millrace.proxy.net.socket;

import io.millrace.proxy.net.loop.Worker;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelException;
import io.netty.channel.epoll.EpollDatagramChannel;
import io.netty.channel.epoll.LinuxSocket;
import io.netty.channel.unix.DatagramSocketAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;

/**
 * Sockets that send from a certain address of this machine, and receive nothing.
 *
 * <p>Threading: its worker. Limits: {@value #MOST}; answers from further addresses are dropped.
 *
 * <p>Why connected to themselves: the kernel gives a datagram to the most specific socket, and a second one on the same address would
 * take the datagrams of clients that belong to another worker. One that is connected takes those of its peer alone, but sends
 * to everybody who is named.
 */
final class LocalSenders {

    private static final int MOST = 256;

    private final Worker worker;
    private final ChannelUdpPort wildcard;
    private final int port;
    private final UdpPortHandler handler;
    private final Map<InetAddress, ChannelUdpPort> senders = new HashMap<>();
    private boolean closed;

    LocalSenders(Worker worker, ChannelUdpPort wildcard, UdpPortHandler handler) {
        this.worker = worker;
        this.wildcard = wildcard;
        this.port = wildcard.address().getPort();
        this.handler = handler;
    }

    /**
     * The socket for answers from {@code address}, or that of the wildcard, as for a broadcast; null when there are too many, and after
     * {@link #close}.
     */
    ChannelUdpPort of(InetAddress address) {
        ChannelUdpPort known = senders.get(address);
        if (known != null || closed || senders.size() >= MOST) {
            return known;
        }
        try {
            ChannelUdpPort made = open(new InetSocketAddress(address, port));
            senders.put(address, made);
            return made;
        } catch (IOException | ChannelException notForOne) {
            return wildcard;
        }
    }

    private ChannelUdpPort open(InetSocketAddress address) throws IOException {
        LinuxSocket socket = LinuxSocket.newSocketDgram(false);
        try {
            socket.setReusePort(true);
            socket.bind(address);
            socket.connect(address);
            passOnWhatCameBefore(socket, address);
        } catch (IOException e) {
            socket.close();
            throw e;
        }
        return ChannelUdpPort.sending(worker, new EpollDatagramChannel(socket.intValue()), handler);
    }

    /** Between bind and connect it may have got a datagram of a client, which must not be lost. */
    private void passOnWhatCameBefore(LinuxSocket socket, InetSocketAddress to) throws IOException {
        ByteBuf buffer = worker.allocator().directBuffer(ChannelUdpPort.LONGEST_BYTES);
        try {
            ByteBuffer view = buffer.internalNioBuffer(0, ChannelUdpPort.LONGEST_BYTES);
            DatagramSocketAddress from = socket.recvFrom(view, view.position(), view.limit());
            while (from != null) {
                buffer.setIndex(0, from.receivedAmount());
                handler.onDatagram(from, to, buffer);
                from = socket.recvFrom(view, view.position(), view.limit());
            }
        } finally {
            buffer.release();
        }
    }

    /** Flows that end later may still have answers to send: no socket is opened for them any more. */
    void close() {
        closed = true;
        senders.values().forEach(ChannelUdpPort::close);
        senders.clear();
    }
}
