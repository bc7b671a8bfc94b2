package io.millrace.proxy.net.socket;

import io.millrace.proxy.net.loop.PollRounds;
import io.millrace.proxy.net.loop.RawHandle;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelException;
import io.netty.channel.IoEvent;
import io.netty.channel.IoRegistration;
import io.netty.channel.epoll.EpollIoOps;
import io.netty.channel.epoll.Native;
import io.netty.channel.unix.FileDescriptor;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A link that is its descriptor, in the epoll set of its worker's loop.
 *
 * <p>Threading: its worker. Limits: an event takes at most {@value #MOST_OF_A_BURST} datagrams, then others have their turn. Why: a flow of
 * one question and one answer costs a receive and a send, and a few small objects, where a channel costs more than all system
 * calls of the flow.
 */
final class EpollUdpLink extends UdpLink implements RawHandle, MovableUdpSocket {

    /*
     * Level triggered: the kernel repeats what was left. So one receive is enough for an answer that comes alone, and the failing
     * one that would show that nothing is left is saved. A peer that had more in the round before gets more receives in this one.
     *
     * An event that was meant for an older socket of this descriptor costs a receive that finds nothing.
     */
    private static final int MOST_OF_A_BURST = 16;
    private static final Logger LOG = LoggerFactory.getLogger(EpollUdpLink.class);
    private static final EpollIoOps INPUT = EpollIoOps.valueOf(Native.EPOLLIN);
    private static final int EMPTY_DATAGRAM = -1;

    private final EpollShare share;
    private final SocketDescriptor descriptor;
    private final UdpLinkHandler handler;
    private IoRegistration registration;
    private long lastRound;
    private long lastSendRound = -1;
    private long lastSendNanos;
    private long lastReceiveNanos;
    private boolean open = true;
    private boolean shared;
    private boolean pinned;
    private boolean paused;

    private EpollUdpLink(EpollShare share, SocketDescriptor descriptor, UdpLinkHandler handler) {
        this.share = share;
        this.descriptor = descriptor;
        this.handler = handler;
    }

    static EpollUdpLink connect(EpollShare share, InetSocketAddress peer, SocketBinding binding, UdpLinkHandler handler)
            throws IOException {
        EpollUdpLink link;
        try {
            boolean ipv6 = peer.getAddress() instanceof Inet6Address;
            link = new EpollUdpLink(share, SocketDescriptor.openForDatagrams(share, ipv6), handler);
        } catch (ChannelException e) {
            throw new IOException(e);
        }
        try {
            if (binding != null) {
                binding.apply(link.descriptor.calls());
            }
            link.descriptor.calls().connect(peer);
            EphemeralPorts.refuseSelfConnect(link.descriptor.calls(), peer);
            link.resume();
            return link;
        } catch (IOException | RuntimeException e) {
            link.close();
            throw e instanceof IOException io ? io : new IOException(e);
        }
    }

    /** As {@link Sockets#adoptUdpLink}. */
    static EpollUdpLink adopt(EpollShare share, int number, UdpLinkHandler handler) {
        EpollUdpLink link = new EpollUdpLink(share, SocketDescriptor.adopted(number), handler);
        link.shared = true;
        return link;
    }

    InetSocketAddress peer() {
        return descriptor.calls().remoteAddress();
    }

    @Override
    public MovableUdpSocket movableOrNull() {
        return this;
    }

    @Override
    public int descriptor() {
        return descriptor.intValue();
    }

    @Override
    public void pin() {
        shared = true;
        pinned = true;
    }

    @Override
    public void unpin() {
        pinned = false;
        if (!open) {
            closeDescriptor();
        }
    }

    @Override
    public boolean shared() {
        return shared;
    }

    @Override
    public void pause() {
        paused = true;
    }

    @Override
    public void resume() throws IOException {
        paused = false;
        if (open && registration == null) {
            registration = share.register(this);
            registration.submit(INPUT);
        }
    }

    @Override
    public void registeredIn(PollRounds rounds) {
        share.rounds = rounds;
        lastRound = rounds.current();
    }

    @Override
    public FileDescriptor fd() {
        return descriptor;
    }

    @Override
    public void handle(IoRegistration ignored, IoEvent event) {
        if (paused) {
            deregister();
            return;
        }
        long round = share.rounds.current();
        int most = round - lastRound <= 1 ? MOST_OF_A_BURST : 1;
        lastRound = round;
        if (share.worker.batchesEvents()) {
            // A flow may end with its first response, so that one is compared with its request.
            lastReceiveNanos = share.rounds.countEvent(lastReceiveNanos == 0 ? lastSendNanos : lastReceiveNanos);
        }
        try {
            while (open && most > 0 && receive()) {
                most--;
            }
        } catch (RuntimeException | Error e) {
            onFault(e);
        }
    }

    /** The program's own fault, in a call of the handler, which hears of it unless it had closed the link before. */
    private void onFault(Throwable fault) {
        if (!open) {
            LOG.error("internal error after a link of datagrams was closed", fault);
            return;
        }
        close();
        try {
            handler.onFailed(fault);
        } catch (RuntimeException | Error again) {
            LOG.error("a link of datagrams met a second internal error", again);
        }
    }

    /** Returns whether there may be more. */
    private boolean receive() {
        int received;
        try {
            received = share.receive(descriptor, EpollShare.RECEIVE_BYTES);
        } catch (IOException e) {
            tell(e);
            return false;
        }
        if (received == 0) {
            return false;
        }
        assert received >= EMPTY_DATAGRAM;
        handler.onDatagram(share.in);
        return true;
    }

    private void tell(IOException cause) {
        String phrase = Unreachable.phraseOrNull(cause);
        if (phrase != null && open) {
            handler.onUnreachable(phrase);
        }
    }

    @Override
    public boolean send(ByteBuf payload) {
        if (!open) {
            return false;
        }
        countClientEvent();
        try {
            return trySend(payload);
        } catch (IOException earlier) {
            // What an ICMP message said of an earlier datagram comes out of the next call, in place of its own result.
            tell(earlier);
        }
        try {
            return open && trySend(payload);
        } catch (IOException refused) {
            return false;
        }
    }

    /** Clients share a socket, so the datagrams that one of them sent in a round count as one event here. */
    private void countClientEvent() {
        if (share.worker.batchesEvents() && registration != null && lastSendRound != share.rounds.current()) {
            lastSendRound = share.rounds.current();
            lastSendNanos = share.rounds.countEvent(lastSendNanos);
        }
    }

    private boolean trySend(ByteBuf payload) throws IOException {
        int bytes = payload.readableBytes();
        if (EpollShare.isSendable(payload)) {
            return share.send(descriptor, payload, bytes) == bytes;
        }
        ByteBuf copy = share.copy(payload, bytes);
        try {
            ByteBuffer view = copy.internalNioBuffer(0, bytes);
            return descriptor.calls().send(view, view.position(), view.limit()) == bytes;
        } finally {
            copy.release();
        }
    }

    @Override
    public void close() {
        if (!open) {
            return;
        }
        open = false;
        if (shared) {
            // Epoll would keep reporting the closed number. Otherwise the close saves this system call.
            deregister();
        }
        if (!pinned) {
            closeDescriptor();
        }
        deregister();
    }

    private void closeDescriptor() {
        try {
            descriptor.close();
        } catch (IOException ignored) {
            // The descriptor is gone whatever close reports.
        }
    }

    private void deregister() {
        if (registration != null) {
            registration.cancel();
            registration = null;
        }
    }
}
