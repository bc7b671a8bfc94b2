package io.millrace.proxy.traffic.listener;

import io.millrace.healthcheck.errno.Errno;
import io.millrace.proxy.config.IpLiteral;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.TcpKeepalive;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.net.socket.FreeBind;
import io.millrace.proxy.net.socket.Sockets;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.nio.channels.DatagramChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * One bound address: a socket per worker, among which the kernel spreads the connections, or the clients that send datagrams.
 *
 * <p>It belongs to a {@link Listener}, and can be handed to another one by a reload, without a connection lost.
 *
 * <p>Threading: opened, handed over and closed by the thread that applies a configuration, while another one may follow the addresses of
 * the machine.
 */
public final class BoundSocket {

    /** Between two looks at the addresses of the machine, which ask the kernel about each of its networks. */
    private static final long LOOK_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final InetSocketAddress configured;
    private final AtomicLong lookedNanos = new AtomicLong(NanoClock.now() - LOOK_NANOS);
    private boolean closed;
    private final List<Door> doors = new ArrayList<>();
    private volatile Listener listener;

    private BoundSocket(InetSocketAddress configured, Listener listener) {
        this.configured = configured;
        this.listener = listener;
    }

    /**
     * Binds {@code address} on every worker. Connections wait in the kernel until {@link #startAccepting}.
     *
     * <p>Errors: {@link BindException} when it is in use or not ours; nothing stays bound then.
     *
     * @param portIsOurs whether this process listens on the port already, on another address; [::] and 0.0.0.0 overlap
     * @param virtual whether the address may be on another node for now
     */
    public static BoundSocket open(
            Workers workers, InetSocketAddress address, boolean portIsOurs, boolean virtual, Listener listener)
            throws BindException {
        BoundSocket socket = new BoundSocket(address, listener);
        try {
            boolean local = FreeBind.checkLocal(address.getAddress(), virtual);
            if (local && address.getPort() != 0 && !portIsOurs) {
                socket.requireUnused(address);
            }
            InetSocketAddress bound = address;
            for (Worker worker : workers.all()) {
                bound = socket.bindOn(worker, bound);
            }
            return socket;
        } catch (Exception e) {
            socket.close();
            throw new BindException("listener " + listener.name() + ": cannot bind "
                    + address.getAddress().getHostAddress() + " port " + address.getPort() + ": " + reason(e));
        }
    }

    /** As {@link Sockets#requireUnused}, for datagrams too. */
    private void requireUnused(InetSocketAddress address) throws IOException {
        if (datagrams()) {
            try (DatagramChannel probe = DatagramChannel.open(family(address))) {
                probe.bind(address);
            }
        } else {
            Sockets.requireUnused(address);
        }
    }

    private static StandardProtocolFamily family(InetSocketAddress address) {
        boolean ipv6 = address.getAddress() instanceof Inet6Address;
        return ipv6 ? StandardProtocolFamily.INET6 : StandardProtocolFamily.INET;
    }

    private InetSocketAddress bindOn(Worker worker, InetSocketAddress address) throws IOException {
        Door door = datagrams() ? new DatagramDoor(this, worker) : new Acceptor(this, worker);
        door.bind(address);
        doors.add(door);
        return door.address();
    }

    private static String reason(Throwable failure) {
        Throwable root = failure;
        while (root.getCause() != null) {
            root = root.getCause();
        }
        String message = String.valueOf(root.getMessage());
        if (Errno.of(root) == Errno.EADDRNOTAVAIL) {
            return message + " (expected: an address of this machine or one in ha.addresses;"
                    + " with transport nio, the sysctl ip_nonlocal_bind)";
        }
        return Errno.of(root) == Errno.EADDRINUSE ? "the port is in use by another program" : message;
    }

    /** Whether datagrams come in, rather than connections; the two have ports of their own. */
    public boolean datagrams() {
        return listener.protocol() == Protocol.UDP;
    }

    /** The address as the configuration names it; its port may be 0. */
    public InetSocketAddress configured() {
        return configured;
    }

    /** The address in use. */
    public InetSocketAddress bound() {
        return doors.get(0).address();
    }

    /** Gives all later connections and flows to {@code next}. Flows of the listener before end. */
    public void handTo(Listener next) {
        if (listener != next) {
            listener = next;
            doors.forEach(Door::handedOver);
        }
    }

    public Listener owner() {
        return listener;
    }

    /** Sets TCP keepalive for the connections that arrive from now on. */
    public void keepAlive(TcpKeepalive keepalive) {
        doors.forEach(door -> door.keepAlive(keepalive));
    }

    public void startAccepting() {
        doors.forEach(Door::start);
    }

    @Override
    public String toString() {
        return IpLiteral.textWithPort(new InetSocketAddress(configured.getAddress(), bound().getPort()));
    }

    /**
     * A datagram came to an address of the machine that has no socket of its own, such as a virtual one that has just moved here: from
     * the next one on it has. Threading: any worker; another thread looks and binds.
     */
    void onUnknownAddress(long nowNanos) {
        long before = lookedNanos.get();
        if (nowNanos - before >= LOOK_NANOS && lookedNanos.compareAndSet(before, nowNanos)) {
            ForkJoinPool.commonPool().execute(this::followAddresses);
        }
    }

    private synchronized void followAddresses() {
        if (!closed) {
            doors.forEach(Door::followAddresses);
        }
    }

    /** Takes in no new connections and flows; those that are there go on. */
    public void shut() {
        doors.forEach(Door::shut);
    }

    /** Stops listening and waits until that is done. Flows of datagrams, which go through the socket, end. */
    public synchronized void close() {
        closed = true;
        doors.forEach(Door::close);
    }
}
