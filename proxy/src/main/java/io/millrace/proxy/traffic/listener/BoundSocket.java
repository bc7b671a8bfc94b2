package io.millrace.proxy.traffic.listener;

import io.millrace.healthcheck.errno.Errno;
import io.millrace.healthcheck.probe.UnixAddress;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.TcpKeepalive;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.net.socket.DetachedSocket;
import io.millrace.proxy.net.socket.FreeBind;
import io.millrace.proxy.net.socket.SocketFile;
import io.millrace.proxy.net.socket.SocketPermissions;
import io.millrace.proxy.net.socket.Sockets;
import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.net.transfer.InheritedSockets;
import io.millrace.proxy.net.transfer.TransferSink;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.nio.channels.DatagramChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The sockets of a {@link BoundAddress}: one per worker, among which the kernel spreads the connections, or the clients that send datagrams.
 *
 * <p>A reload can hand them to the address of another listener, without a connection lost.
 *
 * <p>Threading: opened, handed over and closed by the thread that applies a configuration, while another one may follow the addresses of
 * the machine.
 */
public final class BoundSocket {

    /** Between two looks at the addresses of the machine, which ask the kernel about each of its networks. */
    private static final long LOOK_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final Logger LOG = LoggerFactory.getLogger(BoundSocket.class);

    private final Workers workers;
    private final String key;
    private final InetSocketAddress configured;
    private final Inheritance inheritance;
    private final AtomicLong lookedNanos = new AtomicLong(NanoClock.now() - LOOK_NANOS);
    private final List<Door> doors = new ArrayList<>();
    private volatile InetSocketAddress bound;
    private volatile BoundAddress owner;
    private TcpKeepalive keepalive;

    /** Null for an IP address, and until a predecessor's Unix socket is taken over. */
    private SocketFile file;

    private SocketPermissions permissions;
    /** Null unless it carries QUIC. */
    private BiFunction<BoundSocket, Worker, Door> quicDoors;

    private boolean fileStays;
    private boolean besidePredecessor;
    private boolean started;
    private boolean closed;

    /** Null unless it drains. Finds the address that the active configuration has for a destination, or null. */
    private volatile Function<InetSocketAddress, BoundAddress> active;

    /** While a successor has copies of the sockets, none is added or closed. */
    private boolean offered;

    private BoundSocket(
            Workers workers, String key, InetSocketAddress configured, BoundAddress owner, Inheritance inheritance) {
        this.workers = workers;
        this.key = key;
        this.configured = configured;
        this.bound = configured;
        this.owner = owner;
        this.inheritance = inheritance;
    }

    /**
     * Binds {@code address} on every worker, unless a predecessor still serves its clients. Connections wait in the kernel until
     * {@link #startAccepting}.
     *
     * <p>Errors: {@link BindException} when it is in use or not ours; nothing stays bound then.
     *
     * @param key of its sockets in an upgrade
     * @param portIsOurs whether this process listens on the port already, on another address; [::] and 0.0.0.0 overlap
     * @param virtual whether the address may be on another node for now
     */
    public static BoundSocket open(
            Workers workers,
            String key,
            InetSocketAddress address,
            boolean portIsOurs,
            boolean virtual,
            BoundAddress owner,
            Inheritance inheritance)
            throws BindException {
        return open(new BoundSocket(workers, key, address, owner, inheritance), portIsOurs, virtual);
    }

    /** As {@link #open}, for the UDP sockets of an HTTP/3 listener. */
    static BoundSocket openQuic(
            Workers workers,
            String key,
            InetSocketAddress address,
            boolean portIsOurs,
            boolean virtual,
            BoundAddress owner,
            Inheritance inheritance,
            BiFunction<BoundSocket, Worker, Door> doors)
            throws BindException {
        BoundSocket socket = new BoundSocket(workers, key, address, owner, inheritance);
        socket.quicDoors = doors;
        return open(socket, portIsOurs, virtual);
    }

    private static BoundSocket open(BoundSocket socket, boolean portIsOurs, boolean virtual) throws BindException {
        InetSocketAddress address = socket.configured;
        InheritedSockets inherited = socket.inheritance.sockets();
        InetSocketAddress offeredAt = inherited.bound(socket.key);
        if (offeredAt != null) {
            socket.bound = offeredAt;
            return socket;
        }
        try {
            boolean local = FreeBind.checkLocal(address.getAddress(), virtual);
            if (inherited.covers(socket.datagrams(), address)) {
                return socket;
            }
            socket.besidePredecessor = inherited.overlaps(socket.datagrams(), address);
            if (local && address.getPort() != 0 && !portIsOurs && !socket.besidePredecessor) {
                requireUnused(address, socket.datagrams());
            }
            socket.bindRemainingWorkers();
            return socket;
        } catch (Exception e) {
            socket.close();
            throw new BindException(socket.cannotBind(e));
        }
    }

    /**
     * Takes over a predecessor's sockets that the configuration lacks. They serve the clients that {@code active} finds an
     * address for, and close once the predecessor has let go and nobody waits.
     */
    public static BoundSocket inherit(
            Workers workers,
            String key,
            InetSocketAddress address,
            Listener listener,
            Inheritance inheritance,
            Function<InetSocketAddress, BoundAddress> active) {
        BoundSocket socket = new BoundSocket(workers, key, address, new BoundAddress(listener), inheritance);
        inheritance.sockets().take(key).forEach(socket::adopt);
        socket.owner.freeze();
        socket.owner.drain();
        socket.offered = true;
        socket.drain(active, 0);
        inheritance.onceServing(() -> socket.doors.forEach(Door::start));
        inheritance.onceReleased(socket::resume);
        return socket;
    }

    /** Fails as {@link #open} or {@link #openQuic} would, but does not listen. */
    public static void check(ListenerConfig listener, InetSocketAddress address, boolean virtual, boolean quic)
            throws BindException {
        try {
            if (FreeBind.checkLocal(address.getAddress(), virtual) && address.getPort() != 0) {
                requireUnused(address, quic || listener.protocol() == Protocol.UDP);
            }
        } catch (IOException | RuntimeException e) {
            throw new BindException(cannotBind(listener.name(), address, quic, e));
        }
    }

    /** As {@link #check}, for a port that this node holds on an overlapping address. */
    public static void checkLocal(ListenerConfig listener, InetSocketAddress address, boolean virtual)
            throws BindException {
        try {
            FreeBind.checkLocal(address.getAddress(), virtual);
        } catch (IOException e) {
            throw new BindException(cannotBind(listener.name(), address, false, e));
        }
    }

    /** As {@link #open}, for a Unix socket. */
    public static BoundSocket openUnix(
            Workers workers,
            String key,
            InetSocketAddress address,
            SocketPermissions permissions,
            BoundAddress owner,
            Inheritance inheritance)
            throws IOException {
        BoundSocket socket = new BoundSocket(workers, key, address, owner, inheritance);
        if (inheritance.sockets().bound(key) == null) {
            socket.file = SocketFile.listen(address, permissions, Acceptor.BACKLOG);
            socket.bindRemainingWorkers();
        }
        return socket;
    }

    /** Whether it is a Unix socket whose file was removed or replaced, so that no client can reach it. */
    public boolean lostFile() {
        return file != null && !file.reachable();
    }

    /** Sets the permissions of a Unix socket's file, in a successor once it serves. */
    public synchronized void permit(SocketPermissions next) {
        permissions = next;
        if (started) {
            applyPermissions();
        }
    }

    private void applyPermissions() {
        try {
            if (file != null) {
                file.permit(permissions);
            }
        } catch (IOException e) {
            LOG.error("listener {}: cannot set the permissions of {}: {}", owner.name(), this, e.getMessage());
        }
    }

    /** Leaves the file of a Unix socket to the successor when this is closed. */
    public synchronized void leaveFile() {
        fileStays = true;
    }

    private String cannotBind(Exception cause) {
        return cannotBind(owner.name(), configured, quic(), cause);
    }

    private static String cannotBind(String listener, InetSocketAddress configured, boolean quic, Exception cause) {
        return "listener " + listener + ": cannot bind "
                + configured.getAddress().getHostAddress() + (quic ? " UDP port " : " port ") + configured.getPort()
                + (quic ? " for http3: " : ": ") + reason(cause);
    }

    /** Whether it is a wildcard, bound while a predecessor still serves single addresses on the port. */
    boolean besidePredecessor() {
        return besidePredecessor;
    }

    /** As {@link Sockets#requireUnused}, for datagrams too. */
    private static void requireUnused(InetSocketAddress address, boolean datagrams) throws IOException {
        if (datagrams) {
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

    private void bindRemainingWorkers() throws IOException {
        if (file != null) {
            workers.all().stream()
                    .skip(doors.size())
                    .forEach(worker -> doors.add(new Acceptor(this, worker).sharing(file)));
            return;
        }
        while (doors.size() < workers.count()) {
            Door door = nextDoor();
            door.bind(bound);
            doors.add(door);
            bound = door.address();
        }
    }

    /** A predecessor with more workers leaves more doors than there are workers. */
    private Door nextDoor() {
        Worker worker = workers.all().get(doors.size() % workers.count());
        if (quic()) {
            return quicDoors.apply(this, worker);
        }
        return datagrams() ? new DatagramDoor(this, worker) : new Acceptor(this, worker);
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
        return quic() || owner().protocol() == Protocol.UDP;
    }

    public boolean quic() {
        return quicDoors != null;
    }

    /** The address as the configuration names it; its port may be 0. */
    public InetSocketAddress configured() {
        return configured;
    }

    /** The address in use. */
    public InetSocketAddress bound() {
        return bound;
    }

    /** Whether it could have accepted a connection at {@code local}. */
    public boolean covers(InetSocketAddress local) {
        if (UnixAddress.isUnix(configured)) {
            return UnixAddress.isUnix(local) && SocketFile.pathOf(configured).equals(SocketFile.pathOf(local));
        }
        InetAddress own = configured.getAddress();
        boolean wildcard =
                own.isAnyLocalAddress() && (own instanceof Inet6Address || local.getAddress() instanceof Inet4Address);
        return bound.getPort() == local.getPort() && (wildcard || own.equals(local.getAddress()));
    }

    /** Whether both are the same, or accept connections for a common address. */
    public boolean sharesClients(BoundSocket other) {
        return this == other || (!datagrams() && !other.datagrams() && InheritedSockets.overlap(bound, other.bound));
    }

    /** Gives all later connections and flows to {@code next}. Flows of the listener before end. */
    public void handTo(BoundAddress next) {
        if (owner != next) {
            owner = next;
            doors.forEach(Door::handedOver);
        }
    }

    public Listener owner() {
        return owner.listener();
    }

    /** Owns the connections that it accepts now. */
    public BoundAddress address() {
        return owner;
    }

    /** Sets TCP keepalive for the connections that arrive from now on. */
    public void keepAlive(TcpKeepalive next) {
        keepalive = next;
        doors.forEach(door -> door.keepAlive(next));
    }

    /** In a successor, takes over the predecessor's sockets now, and accepts once the node serves. */
    public void startAccepting() {
        if (started) {
            return;
        }
        started = true;
        if (file == null) {
            inheritance.sockets().take(key).forEach(this::adopt);
        }
        inheritance.onceServing(this::serve);
    }

    private void adopt(List<Integer> descriptors) {
        if (UnixAddress.isUnix(configured)) {
            file = SocketFile.adopt(configured, descriptors.get(0));
            return;
        }
        Door door = nextDoor();
        door.adopt(descriptors);
        doors.add(door);
    }

    private synchronized void serve() {
        if (closed) {
            return;
        }
        try {
            // Another UDP socket would make the kernel send clients to workers that do not have their flows.
            if (!datagrams() || doors.isEmpty()) {
                bindRemainingWorkers();
            }
        } catch (IOException e) {
            LOG.error("{}", cannotBind(e));
        }
        keepAlive(keepalive);
        applyPermissions();
        doors.forEach(besidePredecessor && datagrams() ? Door::followAddresses : Door::start);
    }

    /** Identifies its sockets in an upgrade. */
    public String key() {
        return key;
    }

    /** In the order of the offer; empty for TCP. */
    synchronized List<DatagramDoor> datagramDoors() {
        return datagrams() && !quic()
                ? doors.stream().map(DatagramDoor.class::cast).toList()
                : List.of();
    }

    /** Sends the sockets of all workers to a successor. One that has lost its file is left out, and bound anew there. */
    public synchronized void offer(TransferSink successor) throws IOException {
        offered = true;
        if (lostFile() || closed) {
            return;
        }
        for (Door door : file == null ? doors : doors.subList(0, 1)) {
            successor.send(InheritedSockets.offer(key, datagrams(), bound, door.descriptors()));
        }
    }

    /** Leaves new connections and datagrams in the kernel, also when it is closed afterwards. Threading: that worker. */
    public void pause(Worker worker) {
        doors.stream().filter(door -> door.worker() == worker).forEach(Door::pause);
    }

    /** Undoes {@link #offer} and {@link #pause}. */
    public synchronized void resume() {
        offered = false;
        doors.forEach(Door::start);
        closeIfDrained();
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
        if (!closed && !offered) {
            doors.forEach(Door::followAddresses);
        }
    }

    /**
     * Closes once the clients that wait have had their turn; at once if there are none. Call it again for each later
     * configuration. While one of its addresses covers this whole socket, the socket accepts for that address.
     */
    public void drain(Function<InetSocketAddress, BoundAddress> activeAddresses) {
        drain(activeAddresses, Acceptor.BACKLOG);
    }

    private synchronized void drain(Function<InetSocketAddress, BoundAddress> activeAddresses, int mostEntitled) {
        active = activeAddresses;
        BoundAddress cover = datagrams() ? null : active.apply(bound);
        if (cover != null) {
            handTo(cover);
        }
        if (!closed) {
            onAcceptors(acceptor -> acceptor.drain(cover != null, mostEntitled));
            closeIfDrained();
        }
        if (!closed && !offered && file != null) {
            file.unlink();
        }
    }

    /** The address of the active configuration for a client of a draining socket; else null. Threading: any thread. */
    BoundAddress coveringOrNull(InetSocketAddress destination) {
        Function<InetSocketAddress, BoundAddress> finder = active;
        return finder == null ? null : finder.apply(UnixAddress.isUnix(bound) ? bound : destination);
    }

    /** Who serves a client that has connected to {@code destination}. Threading: any thread. */
    BoundAddress serving(InetSocketAddress destination) {
        return Objects.requireNonNullElse(coveringOrNull(destination), owner);
    }

    /** Threading: a worker. */
    void onAcceptorDrained() {
        ForkJoinPool.commonPool().execute(this::closeIfDrained);
    }

    private synchronized void closeIfDrained() {
        if (active != null && !closed && !offered && acceptors().allMatch(Acceptor::drained)) {
            close();
        }
    }

    /** Whether it is closed, and holds no client. */
    public synchronized boolean finished() {
        return closed && acceptors().noneMatch(Acceptor::waiting);
    }

    /** Takes away the clients that its acceptors hold. The caller owns their descriptors. */
    public List<DetachedSocket> detachWaiting() {
        List<DetachedSocket> clients = new ArrayList<>();
        onAcceptors(acceptor -> acceptor.takeHeld().forEach(client -> clients.add(client.detach())));
        return clients;
    }

    /** Takes a client that a predecessor's acceptor has held. */
    public void adoptWaiting(DetachedSocket client) {
        Acceptor first = acceptors().findFirst().orElseThrow();
        first.worker()
                .submit(() -> first.onAccepted(Sockets.adopt(first.worker(), client)))
                .syncUninterruptibly();
    }

    private Stream<Acceptor> acceptors() {
        return doors.stream().filter(Acceptor.class::isInstance).map(Acceptor.class::cast);
    }

    private void onAcceptors(Consumer<Acceptor> action) {
        acceptors()
                .forEach(each -> each.worker().submit(() -> action.accept(each)).syncUninterruptibly());
    }

    /** Takes in no new connections and flows; those that are there go on. */
    public synchronized void shut() {
        doors.forEach(Door::shut);
        closeFile();
    }

    private synchronized void closeFile() {
        if (file != null) {
            file.close(!fileStays);
        }
    }

    /** Stops listening and waits until that is done. Flows of datagrams, which go through the socket, end. */
    public synchronized void close() {
        closed = true;
        doors.forEach(Door::close);
        closeFile();
    }
}
