package io.millrace.proxy.net.egress;

import io.millrace.healthcheck.errno.Errno;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.ByteCounts;
import io.millrace.proxy.net.socket.SocketAccount;
import io.millrace.proxy.net.socket.SocketBinding;
import io.millrace.proxy.net.socket.TcpSocket;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** One socket's use of a link and of a source port, from the connect to the close. Threading: the socket's worker. */
@NullMarked
public final class LinkLease implements SocketAccount {

    /** The current owner of a TCP socket. It is called from a separate event loop task. */
    public interface User {
        /** The link is dead: retry the requests that can be retried, over another link. */
        void onLinkDown();

        /** New traffic should take another link: close the connection if it is idle. */
        default void onLinkRetired() {}
    }

    /** How long to reuse a connection that bypassed a link in backoff. The next connection tries that link again. */
    private static final long DETOUR_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final EndpointLinks endpoint;
    private final LinkPath path;
    private final LinkPath.Source source;
    private final Worker worker;
    private final boolean datagrams;
    private final ByteCounts bytes;
    private final long openedNanos;
    private @Nullable TcpSocket socket;
    private @Nullable User user;
    private boolean detour;
    private boolean retired;
    private boolean down;
    private boolean released;

    LinkLease(EndpointLinks endpoint, LinkPath path, LinkPath.Source source, Worker worker, boolean datagrams) {
        this.endpoint = endpoint;
        this.path = path;
        this.source = source;
        this.worker = worker;
        this.datagrams = datagrams;
        this.bytes = path.bytes(worker);
        this.openedNanos = worker.coarseNanos();
        path.link().connects().increment();
        count(1);
        if (!datagrams) {
            endpoint.leases(worker).add(this);
        }
    }

    /** The lease of a backend socket; null if it uses no link. */
    public static @Nullable LinkLease of(TcpSocket socket) {
        return socket.account() instanceof LinkLease lease ? lease : null;
    }

    /** The name of the link of a backend socket; null if it uses none. */
    public static @Nullable String linkName(TcpSocket socket) {
        LinkLease lease = of(socket);
        return lease == null ? null : lease.path.link().name();
    }

    /** Sets who is told about the link of {@code socket}, if it has one. */
    public static void watch(TcpSocket socket, @Nullable User user) {
        LinkLease lease = of(socket);
        if (lease != null) {
            lease.user = user;
        }
    }

    /** Counts a request or a relayed connection for the link of {@code socket}, if it has one. */
    public static void countRequest(TcpSocket socket) {
        LinkLease lease = of(socket);
        if (lease != null) {
            lease.path.requests().increment();
        }
    }

    /** Whether the link of {@code socket} has been declared dead since it connected. */
    public static boolean isDown(TcpSocket socket) {
        LinkLease lease = of(socket);
        return lease != null && lease.down;
    }

    /** Closes a backend socket. On a dead link it resets, so that the kernel does not deliver a stale request later. */
    public static void close(TcpSocket socket) {
        if (isDown(socket)) {
            socket.reset();
        } else {
            socket.close();
        }
    }

    /** Whether the connection may carry another request. */
    public boolean reusable() {
        return !retired && !(detour && worker.coarseNanos() - openedNanos >= DETOUR_NANOS);
    }

    @Override
    public ByteCounts bytes() {
        return bytes;
    }

    @Override
    public void release() {
        if (!released) {
            released = true;
            count(-1);
            if (!datagrams) {
                endpoint.leases(worker).remove(this);
            }
        }
    }

    private void count(int change) {
        path.link().connections().add(change);
        if (source.ports() != null) {
            source.ports().add(endpoint.address(), datagrams, change);
        }
    }

    LinkPath path() {
        return path;
    }

    /** False once a reload has changed the link's source address, interface or mark. */
    boolean stillConfigured() {
        return path.has(source);
    }

    SocketBinding binding() {
        return source.binding();
    }

    void user(@Nullable User next) {
        user = next;
    }

    void connected(TcpSocket connected) {
        socket = connected;
        user = null;
        LinkSelection selection = endpoint.selection();
        detour = selection.inBackoff() || !selection.preferred().contains(path);
    }

    /** Notes a failed connect. Returns whether the source address is the cause, so that another one may work. */
    boolean failedAtSource(Throwable cause) {
        Errno errno = Errno.of(cause);
        boolean atSource =
                errno == Errno.EADDRNOTAVAIL || errno == Errno.EADDRINUSE || (datagrams && errno == Errno.EAGAIN);
        if (atSource && source.ports() != null && !(cause instanceof SocketBinding.Rejected)) {
            source.ports().noteExhausted(worker.nowNanos());
        }
        return atSource;
    }

    /** Marks the lease without calling its user. Returns whether {@link #notifyUser} has a change to report. */
    boolean follow(LinkSelection selection, boolean rebalance) {
        boolean dead = selection.dead(path) || (path.failing() && socket != null);
        if (dead && !down) {
            down = true;
            retired = true;
            return true;
        }
        if (!retired && (rebalance || !selection.preferred().contains(path) || !stillConfigured())) {
            retired = true;
            return true;
        }
        return false;
    }

    void notifyUser(boolean closeOnDown) {
        if (user != null && !released) {
            if (down) {
                user.onLinkDown();
            } else {
                user.onLinkRetired();
            }
        }
        if (down && closeOnDown && socket != null) {
            socket.reset();
        }
    }
}
