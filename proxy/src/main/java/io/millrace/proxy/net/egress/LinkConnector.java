package io.millrace.proxy.net.egress;

import io.millrace.healthcheck.errno.Errno;
import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.ConnectListener;
import io.millrace.proxy.net.socket.Sockets;
import io.millrace.proxy.net.socket.TcpSocket;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Opens one TCP connection to an endpoint over whichever of its links works. A failed connect moves to the next source
 * address or link at once. A connect that gets no reply stays open while the next link is tried too, so that all links
 * get their chance within one connect timeout. The listener sees a failure only if every link failed.
 *
 * <p>Threading: the worker. Limits: one socket for each link. The owner enforces the timeout with {@link #cancel}.
 */
@NullMarked
public final class LinkConnector extends Deadline {
    private final Worker worker;
    private final EndpointLinks endpoint;
    private final InetSocketAddress peer;
    private final int bufferBytes;
    private final ConnectListener listener;
    private final Queue<LinkPath> untried;
    private final long timeoutNanos;
    private final long staggerNanos;

    /** In the order in which they began. */
    private final List<Attempt> attempts = new ArrayList<>(2);

    private @Nullable Throwable failure;
    private boolean refused;
    private boolean ended;

    public LinkConnector(
            Worker worker,
            EndpointLinks endpoint,
            InetSocketAddress peer,
            int bufferBytes,
            long timeoutNanos,
            ConnectListener listener) {
        this.worker = worker;
        this.endpoint = endpoint;
        this.peer = peer;
        this.bufferBytes = bufferBytes;
        this.listener = listener;
        this.untried = new ArrayDeque<>(endpoint.nextOrder(worker.nowNanos(), Math.max(1, timeoutNanos)));
        this.timeoutNanos = timeoutNanos;
        this.staggerNanos = timeoutNanos / (untried.size() + 1);
    }

    public long timeoutNanos() {
        return timeoutNanos;
    }

    /** The listener may be called before this returns. */
    public void start() {
        tryNextLink();
    }

    /** Closes all sockets that are still connecting. The listener is not called. */
    public void cancel() {
        ended = true;
        worker.cancelDeadline(this);
        attempts.forEach(Attempt::close);
    }

    private void tryNextLink() {
        LinkSelection selection = endpoint.selection();
        untried.removeIf(selection::dead);
        LinkPath path = untried.poll();
        if (path != null) {
            Attempt attempt = new Attempt(path);
            attempts.add(attempt);
            worker.setDeadline(this, staggerNanos);
            attempt.connect();
        } else if (attempts.stream().noneMatch(Attempt::pending)) {
            fail();
        } else if (refused) {
            worker.setDeadline(this, staggerNanos);
        }
    }

    /** After a refusal, a silent link must not delay the move to another endpoint for the whole timeout. */
    @Override
    protected void onDeadline() {
        if (untried.isEmpty() && refused) {
            fail();
        } else {
            tryNextLink();
        }
    }

    private void fail() {
        cancel();
        listener.onConnectFailed(failure != null ? failure : new BindException("no link to the endpoint is usable"));
    }

    private void succeed(Attempt winner, TcpSocket socket) {
        long nowNanos = worker.nowNanos();
        winner.path.works();
        for (Attempt earlier : attempts.subList(0, attempts.indexOf(winner))) {
            earlier.blame(nowNanos);
        }
        attempts.remove(winner);
        cancel();
        winner.lease().connected(socket);
        listener.onConnected(socket);
    }

    /** The connects over one link, one source address after the other. */
    private final class Attempt implements ConnectListener, LinkLease.User {
        private final LinkPath path;
        private final Iterator<LinkPath.Source> sources;
        private @Nullable LinkLease lease;
        private @Nullable TcpSocket socket;
        private @Nullable Throwable cause;
        private boolean outOfPorts;
        private boolean opening;

        Attempt(LinkPath path) {
            this.path = path;
            this.sources = path.nextSources(worker.nowNanos()).iterator();
        }

        LinkLease lease() {
            return Objects.requireNonNull(lease);
        }

        boolean pending() {
            return cause == null;
        }

        /** A loop, since a connect can fail within the call and a link may have hundreds of addresses. */
        void connect() {
            do {
                cause = null;
                lease = new LinkLease(endpoint, path, sources.next(), worker, false);
                lease.user(this);
                opening = true;
                socket = Sockets.connect(worker, peer, bufferBytes, lease.binding(), lease, this);
                opening = false;
            } while (cause != null && outOfPorts && sources.hasNext());
            if (cause != null) {
                giveUp(cause);
            }
        }

        @Override
        public void onConnected(TcpSocket connected) {
            succeed(this, connected);
        }

        @Override
        public void onConnectFailed(Throwable why) {
            cause = why;
            outOfPorts = lease().failedAtSource(why);
            lease().release();
            if (opening) {
                return;
            }
            if (outOfPorts && sources.hasNext()) {
                connect();
            } else {
                giveUp(why);
            }
        }

        @Override
        public void onLinkDown() {
            close();
            cause = new NoRouteToHostException("link " + path.link() + " is down");
            if (untried.stream().allMatch(endpoint.selection()::dead)) {
                // Links that were down when this connect began may be the ones that work now.
                endpoint.selection().preferred().stream()
                        .filter(other -> attempts.stream().noneMatch(attempt -> attempt.path == other))
                        .forEach(untried::add);
            }
            giveUp(cause);
        }

        private void giveUp(Throwable why) {
            if (ended) {
                return;
            }
            if (!refused) {
                failure = why;
                refused = Errno.of(why) == Errno.ECONNREFUSED;
            }
            if (Errno.isShortage(why)) {
                failure = why;
                fail();
            } else {
                tryNextLink();
            }
        }

        void blame(long nowNanos) {
            String reason = cause == null ? "no reply to a connect" : String.valueOf(cause.getMessage());
            boolean dropsPackets = cause == null || !(outOfPorts || Errno.of(cause) == Errno.ECONNREFUSED);
            endpoint.blame(path, reason, dropsPackets, nowNanos);
        }

        void close() {
            if (socket != null) {
                socket.close();
            }
        }
    }
}
