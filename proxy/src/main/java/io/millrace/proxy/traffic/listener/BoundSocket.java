package io.millrace.proxy.traffic.listener;

import io.millrace.healthcheck.probe.UnixAddress;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.TcpKeepalive;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.net.socket.FreeBind;
import io.millrace.proxy.net.socket.SocketFile;
import io.millrace.proxy.net.socket.SocketPermissions;
import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.net.transfer.InheritedSockets;
import io.millrace.proxy.net.transfer.TransferSink;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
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
public sealed class BoundSocket permits QuicSocket {

    /** Between two looks at the addresses of the machine, which ask the kernel about each of its networks. */
    private static final long LOOK_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final Logger LOG = LoggerFactory.getLogger(BoundSocket.class);

    private final Workers workers;
    private final String key;
    private final InetSocketAddress configured;
    private final Inheritance inheritance;
    private final AtomicLong lookedNanos = new AtomicLong(NanoClock.now() - LOOK_NANOS);
    private final List<Door> doors = new ArrayList<>();
    private final WaitingClients waiting = new WaitingClients(doors);
    private volatile InetSocketAddress bound;
    private volatile BoundAddress owner;
    private TcpKeepalive keepalive;

    /** Null for an IP address, and until a predecessor's Unix socket is taken over. */
    private SocketFile file;

    private SocketPermissions permissions;
    private boolean single;
    private boolean fileStays;
    private boolean besidePredecessor;
    private boolean started;
    private boolean closed;

    /** Null unless it drains. Finds the address that the active configuration has for a destination, or null. */
    private volatile Function<InetSocketAddress, BoundAddress> active;

    /** While a successor has copies of the sockets, none is added or closed. */
    private boolean offered;

    /**
     * Has no sockets until {@link #bind}, {@link #bindUnix} or {@link #inherit}.
     *
     * @param key of its sockets in an upgrade
     */
    public BoundSocket(
            Workers workers, String key, InetSocketAddress configured, BoundAddress owner, Inheritance inheritance) {
        this.workers = workers;
        this.key = key;
        this.configured = configured;
        this.bound = configured;
        this.owner = owner;
        this.inheritance = inheritance;
    }

    /** Makes do with one socket, on a worker that the port chooses. Call it before {@link #bind}. */
    public void useOneWorker() {
        single = true;
    }

    /**
     * Binds its address on every worker, unless a predecessor still serves its clients. Connections wait in the
     * kernel until {@link #startAccepting}.
     *
     * <p>Errors: {@link BindException} when it is in use or not ours; nothing stays bound then.
     *
     * @param portIsOurs whether this process listens on the port already, on another address; [::] and 0.0.0.0 overlap
     * @param virtual whether the address may be on another node for now
     */
    public void bind(boolean portIsOurs, boolean virtual) throws BindException {
        InheritedSockets inherited = inheritance.sockets();
        InetSocketAddress offeredAt = inherited.bound(key);
        if (offeredAt != null) {
            bound = offeredAt;
            return;
        }
        try {
            boolean local = FreeBind.checkLocal(configured.getAddress(), virtual);
            if (inherited.covers(datagrams(), configured)) {
                return;
            }
            besidePredecessor = inherited.overlaps(datagrams(), configured);
            if (local && !portIsOurs && !besidePredecessor) {
                BindCheck.requireUnused(configured, datagrams());
            }
            bindRemainingWorkers();
        } catch (Exception e) {
            close();
            throw new BindException(cannotBind(e));
        }
    }

    /** As {@link #bind}, for a Unix socket. */
    public void bindUnix(SocketPermissions first) throws IOException {
        if (inheritance.sockets().bound(key) == null) {
            file = SocketFile.listen(configured, first, Acceptor.BACKLOG);
            bindRemainingWorkers();
        }
    }

    /**
     * Takes over a predecessor's sockets that the configuration lacks. They serve the clients that {@code
     * activeAddresses} finds an address for, and close once the predecessor has let go and nobody waits.
     */
    public void inherit(Function<InetSocketAddress, BoundAddress> activeAddresses) {
        inheritance.sockets().take(key).forEach(this::adopt);
        owner.freeze();
        owner.drain();
        offered = true;
        drain(activeAddresses, 0);
        inheritance.onceServing(() -> doors.forEach(Door::start));
        inheritance.onceReleased(this::resume);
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
        return BindCheck.message(owner.name(), configured, quic(), cause);
    }

    /** Whether it is a wildcard, bound while a predecessor still serves single addresses on the port. */
    boolean besidePredecessor() {
        return besidePredecessor;
    }

    private void bindRemainingWorkers() throws IOException {
        if (file != null) {
            workers.all().stream()
                    .skip(doors.size())
                    .forEach(worker -> doors.add(new Acceptor(this, worker).sharing(file)));
            return;
        }
        while (doors.size() < (single ? 1 : workers.count())) {
            Door door = nextDoor();
            door.bind(bound);
            doors.add(door);
            bound = door.address();
        }
    }

    /** A predecessor with more workers leaves more doors than there are workers. */
    private Door nextDoor() {
        // Not the port itself: RTP uses only even ones.
        int first = single ? (configured.getPort() * 0x9E3779B1) >>> 16 : 0;
        return newDoor(workers.all().get((first + doors.size()) % workers.count()));
    }

    Door newDoor(Worker worker) {
        return datagrams() ? new DatagramDoor(this, worker) : new Acceptor(this, worker);
    }

    /** Whether datagrams come in, rather than connections; the two have ports of their own. */
    public boolean datagrams() {
        return quic() || owner().protocol() == Protocol.UDP;
    }

    public boolean quic() {
        return this instanceof QuicSocket;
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
        return InheritedSockets.includes(new InetSocketAddress(configured.getAddress(), bound.getPort()), local);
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
            waiting.drain(cover != null, mostEntitled);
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
        if (active != null && !closed && !offered && waiting.drained()) {
            close();
        }
    }

    /** Whether it is closed, and holds no client. */
    public synchronized boolean finished() {
        return closed && !waiting.anyHeld();
    }

    public WaitingClients waiting() {
        return waiting;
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
