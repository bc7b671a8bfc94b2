package io.millrace.proxy.net.socket;

import io.netty.buffer.ByteBuf;

/**
 * A socket for datagrams with one peer.
 *
 * <p>Threading: its worker. Why connected: the kernel then gives it nobody else's datagrams, and tells it of ICMP errors.
 */
public abstract class UdpLink {

    protected UdpLink() {}

    /**
     * Sends one datagram, or drops it: nothing is kept for later where the kernel has no room, or refuses, nor where the link is closed.
     *
     * @param payload from its reader index on, which stays
     * @return whether the kernel took it
     */
    public abstract boolean send(ByteBuf payload);

    /** The socket that it sends through now; null if the transport cannot pass it to another process. */
    public MovableUdpSocket movableOrNull() {
        return null;
    }

    /** The name of the egress link that it uses; empty for none. */
    public String egressName() {
        return "";
    }

    /** Closes it; its handler hears nothing any more. No effect when it is closed. */
    public abstract void close();
}
