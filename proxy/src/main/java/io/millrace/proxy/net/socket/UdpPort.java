package io.millrace.proxy.net.socket;

import io.netty.buffer.ByteBuf;
import java.net.InetSocketAddress;
import java.util.List;

/**
 * A bound address that takes datagrams of anybody.
 *
 * <p>Threading: its worker, unless a method says otherwise.
 */
public abstract class UdpPort {

    UdpPort() {}

    /** The bound address. Threading: any. */
    public abstract InetSocketAddress address();

    /** Begins to receive. Threading: any. */
    public abstract void start();

    /** Leaves datagrams in the kernel, until {@link #start}. */
    public abstract void pause();

    /** The file descriptors, for a successor: that of the bound address first. Needs epoll. Threading: any. */
    public abstract List<Integer> descriptors();

    /**
     * Whether a datagram tells of an address of this machine that may have no socket yet, as after one has moved here: where a wildcard is
     * bound, {@link #followAddresses} finds it.
     *
     * @param to as {@link UdpPortHandler#onDatagram} told it
     */
    public abstract boolean mayLackSocket(InetSocketAddress to);

    /**
     * Looks which addresses the machine has by now, where a wildcard is bound: answers leave from new ones too from here on. Threading: any
     * thread but a worker's, one at a time.
     */
    public abstract void followAddresses();

    /**
     * Sends one datagram in this turn, or drops it where too many wait already.
     *
     * @param from as {@link UdpPortHandler#onDatagram} told it
     * @return whether it is sent, as far as that is known now
     */
    public abstract boolean send(ByteBuf payload, InetSocketAddress from, InetSocketAddress to);

    /**
     * As {@link #send}, for a sender of many datagrams of one size. Where the kernel can, consecutive ones to the same
     * address pass through it as one.
     */
    public boolean sendBatched(ByteBuf payload, InetSocketAddress from, InetSocketAddress to) {
        return send(payload, from, to);
    }

    /** Closes it and waits until that is done. Threading: any thread but a worker's. */
    public abstract void close();
}
