package io.millrace.proxy.net.socket;

import io.netty.buffer.ByteBuf;

/** Who hears of a {@link UdpLink}. Threading: the link's worker. It may close the link within a call. */
public interface UdpLinkHandler {

    /** A datagram of the peer, which may be empty. Ownership: lent for the call. */
    void onDatagram(ByteBuf payload);

    /** Nobody listens at the peer's port, or there is no way to the peer: an ICMP message said so. */
    void onUnreachable(String phrase);

    /** A call of this handler has failed by the program's own fault. The link is closed. */
    void onFailed(Throwable fault);
}
