package io.millrace.proxy.net.socket;

import io.millrace.proxy.net.loop.Worker;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A link to a peer that listens on one of two addresses. It changes to the other address when ICMP reports the current one
 * unreachable, and reports the peer unreachable only when both are.
 *
 * <p>Threading: its worker. Limits: only the first datagram of a link is sent again, and only up to {@value #MAX_KEPT_BYTES} bytes;
 * any other datagram that meets the wrong address is lost.
 */
@NullMarked
public final class FallbackUdpLink extends UdpLink implements UdpLinkHandler {
    private static final int MAX_KEPT_BYTES = 1500;

    /** The two addresses of a peer, and which of them new links try first. Threading: any thread. */
    public static final class Peer {
        private final InetSocketAddress address;
        private final InetSocketAddress fallback;
        private final BooleanSupplier needed;
        private final AtomicBoolean atFallback;

        /** @param needed whether a health check has found {@code address} unreachable, which ICMP may not report */
        public Peer(InetSocketAddress address, InetSocketAddress fallback, BooleanSupplier needed) {
            this(address, fallback, needed, new AtomicBoolean());
        }

        private Peer(
                InetSocketAddress address,
                InetSocketAddress fallback,
                BooleanSupplier needed,
                AtomicBoolean atFallback) {
            this.address = address;
            this.fallback = fallback;
            this.needed = needed;
            this.atFallback = atFallback;
        }

        /** The same peer on this port. */
        public Peer at(int port) {
            return port == address.getPort()
                    ? this
                    : new Peer(
                            new InetSocketAddress(address.getAddress(), port),
                            new InetSocketAddress(fallback.getAddress(), port),
                            needed,
                            atFallback);
        }
    }

    private final Worker worker;
    private final Peer peer;
    private final UdpLinkHandler handler;
    private @Nullable UdpLink link;
    private boolean atFallback;
    private boolean used;
    private byte @Nullable [] firstDatagram;

    /** Whether the link has changed its address since the peer last responded. */
    private boolean switched;

    private FallbackUdpLink(Worker worker, Peer peer, UdpLinkHandler handler) {
        this.worker = worker;
        this.peer = peer;
        this.handler = handler;
    }

    /** As {@link Sockets#connectUdp}. */
    public static UdpLink connect(Worker worker, Peer peer, UdpLinkHandler handler) throws IOException {
        FallbackUdpLink link = new FallbackUdpLink(worker, peer, handler);
        try {
            link.open(peer.atFallback.get() || peer.needed.getAsBoolean());
        } catch (IOException first) {
            if (!link.trySwitch()) {
                throw first;
            }
        }
        return link;
    }

    /** As {@link Sockets#adoptUdpLink}. */
    public static UdpLink adopt(Worker worker, Peer peer, int descriptor, UdpLinkHandler handler) {
        FallbackUdpLink link = new FallbackUdpLink(worker, peer, handler);
        EpollUdpLink socket = EpollUdpLink.adopt(EpollShare.of(worker), descriptor, link);
        link.link = socket;
        link.atFallback = !peer.address.equals(socket.peer());
        link.used = true;
        return link;
    }

    @Override
    public @Nullable MovableUdpSocket movableOrNull() {
        return link == null ? null : link.movableOrNull();
    }

    private void open(boolean toFallback) throws IOException {
        atFallback = toFallback;
        try {
            link = Sockets.connectUdp(worker, toFallback ? peer.fallback : peer.address, this);
        } catch (IOException e) {
            peer.atFallback.set(false);
            throw e;
        }
    }

    @Override
    public boolean send(ByteBuf payload) {
        UdpLink before = link;
        if (before == null) {
            return false;
        }
        if (!used && payload.readableBytes() <= MAX_KEPT_BYTES) {
            firstDatagram = ByteBufUtil.getBytes(payload);
        }
        used = true;
        // A send may report the error of an earlier datagram, and so replace the link.
        return before.send(payload) || (link != null && !link.equals(before) && link.send(payload));
    }

    @Override
    public void onDatagram(ByteBuf payload) {
        firstDatagram = null;
        switched = false;
        handler.onDatagram(payload);
    }

    @Override
    public void onUnreachable(String phrase) {
        if (switched || !trySwitch()) {
            peer.atFallback.set(false);
            handler.onUnreachable(phrase);
        }
    }

    private boolean trySwitch() {
        byte[] again = firstDatagram;
        close();
        switched = true;
        try {
            open(!atFallback);
        } catch (IOException noSuchFamily) {
            return false;
        }
        peer.atFallback.set(atFallback);
        if (again != null) {
            send(Unpooled.wrappedBuffer(again));
        }
        return true;
    }

    @Override
    public void onFailed(Throwable fault) {
        handler.onFailed(fault);
    }

    @Override
    public void close() {
        firstDatagram = null;
        if (link != null) {
            link.close();
            link = null;
        }
    }
}
