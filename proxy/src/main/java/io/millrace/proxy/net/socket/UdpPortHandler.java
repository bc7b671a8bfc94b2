package io.millrace.proxy.net.socket;

import io.netty.buffer.ByteBuf;
import java.net.InetSocketAddress;

/** Who hears of a {@link UdpPort}. Threading: the port's worker. */
public interface UdpPortHandler {

    /**
     * A datagram, which may be empty. Ownership: lent for the call.
     *
     * @param to the address it was sent to, as far as that is known; else the bound one
     */
    void onDatagram(InetSocketAddress from, InetSocketAddress to, ByteBuf payload);

    /** The kernel refused to send one of the datagrams that it was given. */
    void onSendFailed(Throwable cause);
}
