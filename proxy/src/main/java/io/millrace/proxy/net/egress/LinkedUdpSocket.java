package io.millrace.proxy.net.egress;

import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.MovableUdpSocket;
import io.millrace.proxy.net.socket.SocketBinding;
import io.millrace.proxy.net.socket.Sockets;
import io.millrace.proxy.net.socket.UdpLink;
import io.millrace.proxy.net.socket.UdpLinkHandler;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The backend socket of a UDP flow over links. With the client's next datagram, the flow moves to another link if its
 * own is down, drained or no longer preferred. It keeps its endpoint, which then sees a new source address.
 *
 * <p>Threading: the flow's worker. Limits: two sockets during a move, else one.
 */
@NullMarked
public final class LinkedUdpSocket extends UdpLink {
    /** How long the previous socket still receives responses. It is also the least time between two voluntary moves. */
    private static final long LINGER_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final Worker worker;
    private final EndpointLinks endpoint;
    private final InetSocketAddress peer;
    private final UdpLinkHandler handler;

    /** The links that reported the endpoint unreachable since its last datagram. */
    private final List<LinkPath> unreachable = new ArrayList<>(0);

    private LinkSelection seenSelection;
    private long stayUntilNanos;
    private @Nullable Leg current;
    private @Nullable Leg previous;

    private LinkedUdpSocket(Worker worker, EndpointLinks endpoint, InetSocketAddress peer, UdpLinkHandler handler) {
        this.worker = worker;
        this.endpoint = endpoint;
        this.peer = peer;
        this.handler = handler;
        this.seenSelection = endpoint.selection();
        this.stayUntilNanos = worker.coarseNanos();
    }

    /** As {@link Sockets#connectUdp}. Throws only if no link has a route and a free port. */
    public static UdpLink connect(Worker worker, EndpointLinks endpoint, InetSocketAddress peer, UdpLinkHandler handler)
            throws IOException {
        LinkedUdpSocket socket = new LinkedUdpSocket(worker, endpoint, peer, handler);
        socket.current = socket.open();
        return socket;
    }

    /**
     * As {@link Sockets#adoptUdpLink}, for a socket on the link {@code name}. If the endpoint has lost that link or the source
     * address, the flow moves with its next datagram.
     */
    public static UdpLink adopt(
            Worker worker,
            EndpointLinks endpoint,
            InetSocketAddress peer,
            String name,
            int descriptor,
            UdpLinkHandler handler) {
        Set<LinkPath> paths = endpoint.selection().published().keySet();
        if (paths.isEmpty()) {
            return Sockets.adoptUdpLink(worker, descriptor, handler);
        }
        LinkPath path = paths.iterator().next();
        InetSocketAddress local = Sockets.localAddress(descriptor);
        LinkPath.Source source = new LinkPath.Source(new SocketBinding(local.getAddress(), name, 0), null);
        for (LinkPath each : paths) {
            if (each.link().name().equals(name)) {
                path = each;
                source = each.sourceOf(local);
            }
        }
        LinkedUdpSocket socket = new LinkedUdpSocket(worker, endpoint, peer, handler);
        Leg leg = socket.new Leg(new LinkLease(endpoint, path, source, worker, true));
        leg.socket = Sockets.adoptUdpLink(worker, descriptor, leg);
        socket.current = leg;
        return socket;
    }

    @Override
    public @Nullable MovableUdpSocket movableOrNull() {
        return current == null || current.socket == null ? null : current.socket.movableOrNull();
    }

    @Override
    public String egressName() {
        return current == null ? "" : current.lease.path().link().name();
    }

    private Leg open() throws IOException {
        long nowNanos = worker.nowNanos();
        IOException failure = null;
        List<LinkPath> failed = new ArrayList<>(0);
        for (LinkPath path : endpoint.nextOrder(nowNanos, LINGER_NANOS)) {
            if (unreachable.contains(path)) {
                continue;
            }
            try {
                Leg leg = open(path, nowNanos);
                if (!path.dropsPackets()) {
                    // A one-way flow gets no response that could end the backoff.
                    path.works();
                }
                failed.forEach(other -> endpoint.blame(other, "no route or source port", false, nowNanos));
                return leg;
            } catch (IOException e) {
                failure = e;
                failed.add(path);
            }
        }
        throw failure != null ? failure : new BindException("no link to the endpoint is usable");
    }

    private Leg open(LinkPath path, long nowNanos) throws IOException {
        IOException failure = new BindException("no source address");
        for (LinkPath.Source source : path.nextSources(nowNanos)) {
            Leg leg = new Leg(new LinkLease(endpoint, path, source, worker, true));
            try {
                leg.socket = Sockets.connectUdp(worker, peer, source.binding(), leg);
                path.requests().increment();
                return leg;
            } catch (IOException e) {
                leg.lease.release();
                failure = e;
                if (!leg.lease.failedAtSource(e)) {
                    break;
                }
            }
        }
        throw failure;
    }

    @Override
    public boolean send(ByteBuf payload) {
        if (current != null && shouldMove(current.lease)) {
            tryMove();
        }
        Leg before = current;
        if (before == null) {
            return false;
        }
        // A send may report the error of an earlier datagram, and so replace the socket.
        return before.send(payload) || (current != null && current != before && current.send(payload));
    }

    private boolean shouldMove(LinkLease lease) {
        LinkSelection selection = endpoint.selection();
        long nowNanos = worker.coarseNanos();
        boolean changed = selection != seenSelection;
        seenSelection = selection;
        if (!changed && nowNanos - stayUntilNanos < 0) {
            return false;
        }
        stayUntilNanos = nowNanos + LINGER_NANOS;
        boolean move =
                selection.hasBetterThan(lease.path(), nowNanos) || lease.path().failing() || !lease.stillConfigured();
        if (move) {
            unreachable.clear();
        }
        return move;
    }

    private boolean tryMove() {
        Leg next;
        try {
            next = open();
        } catch (IOException noLink) {
            return false;
        }
        if (current != null && next.lease.path() == current.lease.path() && current.lease.stillConfigured()) {
            next.close();
            return true;
        }
        closePrevious();
        previous = current;
        current = next;
        if (previous != null) {
            worker.setDeadline(previous, LINGER_NANOS);
        }
        return true;
    }

    private void closePrevious() {
        if (previous != null) {
            previous.close();
            previous = null;
        }
    }

    @Override
    public void close() {
        closePrevious();
        if (current != null) {
            current.close();
            current = null;
        }
    }

    /** The socket over one link. */
    private final class Leg extends Deadline implements UdpLinkHandler {
        private final LinkLease lease;
        private @Nullable UdpLink socket;

        Leg(LinkLease lease) {
            this.lease = lease;
        }

        boolean send(ByteBuf payload) {
            boolean sent = socket != null && socket.send(payload);
            if (sent) {
                lease.bytes().addSent(payload.readableBytes());
            }
            return sent;
        }

        @Override
        public void onDatagram(ByteBuf payload) {
            lease.bytes().addReceived(payload.readableBytes());
            if (this == current) {
                lease.path().works();
            }
            if (this == current && !unreachable.isEmpty()) {
                unreachable.forEach(path -> endpoint.blame(path, "ICMP unreachable", true, worker.nowNanos()));
                unreachable.clear();
            }
            handler.onDatagram(payload);
        }

        /** A refusal comes from the endpoint itself, so the link works. */
        @Override
        public void onUnreachable(String phrase) {
            if (this != current) {
                return;
            }
            unreachable.add(lease.path());
            if (Sockets.isRefusal(phrase) || !tryMove()) {
                handler.onUnreachable(phrase);
            }
        }

        @Override
        public void onFailed(Throwable fault) {
            handler.onFailed(fault);
        }

        @Override
        protected void onDeadline() {
            closePrevious();
        }

        void close() {
            worker.cancelDeadline(this);
            lease.release();
            if (socket != null) {
                socket.close();
            }
        }
    }
}
