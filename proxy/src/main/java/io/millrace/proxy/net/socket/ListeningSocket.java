package io.millrace.proxy.net.socket;

import io.millrace.healthcheck.errno.Errno;
import io.millrace.proxy.config.TcpKeepalive;
import java.net.InetSocketAddress;
import java.util.Set;

/**
 * One listening socket of one worker.
 *
 * <p>Threading: {@link #accepting} on the worker, the others on any thread.
 */
public abstract class ListeningSocket {

    /**
     * As accept(2) of Linux lists them: errors of the network that a connection had before it was accepted, and a firewall's
     * refusal. Why here: no class could be loaded, and {@link Errno} not initialized, when no descriptor is left.
     */
    private static final Set<Errno> OF_A_CONNECTION = Set.of(
            Errno.EPERM,
            Errno.ENONET,
            Errno.EPROTO,
            Errno.ENOPROTOOPT,
            Errno.EOPNOTSUPP,
            Errno.ENETDOWN,
            Errno.ENETUNREACH,
            Errno.ECONNABORTED,
            Errno.ECONNRESET,
            Errno.ETIMEDOUT,
            Errno.EHOSTDOWN,
            Errno.EHOSTUNREACH);

    /** The address in use. */
    public abstract InetSocketAddress address();

    /** The file descriptor, for a successor. Only epoll has one. */
    public int descriptor() {
        throw new UnsupportedOperationException("an upgrade needs the epoll transport");
    }

    /** Accepts, or leaves connections in the kernel's backlog. */
    public abstract void accepting(boolean wanted);

    /** How many clients wait in the kernel's backlog; {@code otherwise} where the transport cannot ask. Threading: the worker. */
    public int queued(int otherwise) {
        return otherwise;
    }

    /** Sets TCP keepalive for the connections that arrive from now on. Not to be called after {@link #close}. */
    public abstract void keepAlive(TcpKeepalive keepalive);

    /** Accepts up to {@code limit} of its backlog now, even if it has paused. For an upgrade. Threading: the worker. */
    public void acceptBacklog(int limit) {
        throw new UnsupportedOperationException("an upgrade needs the epoll transport");
    }

    /** Stops listening and waits until that is done. An accepting socket first takes those who wait in the backlog. */
    public abstract void close();

    /**
     * Whether a failed accept means only that the connection that was next is lost, and the ones behind it can be accepted as if
     * nothing had been. Not so where a shortage lasts (EMFILE, ENFILE, ENOBUFS, ENOMEM), or the listening socket itself is of no
     * use.
     */
    static boolean endsOneConnectionOnly(Throwable cause) {
        return OF_A_CONNECTION.contains(Errno.of(cause));
    }
}
