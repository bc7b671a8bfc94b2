package io.millrace.proxy.traffic.listener;

import io.millrace.proxy.config.TcpKeepalive;
import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.AcceptListener;
import io.millrace.proxy.net.socket.ListeningSocket;
import io.millrace.proxy.net.socket.SocketFile;
import io.millrace.proxy.net.socket.Sockets;
import io.millrace.proxy.net.socket.TcpSocket;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The accepting end of one listening socket.
 *
 * <p>When the process has no descriptor left, accepting pauses for a moment instead of spinning on an error that the
 * kernel repeats; the connections wait in its backlog.
 *
 * <p>With {@code when-full: wait} it holds the first client that finds no slot, and pauses until {@link
 * PausedAcceptors} gives it one. Limits: it holds one client, or on a Netty channel one batch of accepts. When it
 * gives up its socket, it may hold the whole backlog.
 *
 * <p>While its address drains, it serves the clients that waited before, and those that another address covers.
 *
 * <p>Threading: its worker.
 */
final class Acceptor extends Deadline implements AcceptListener, Door {

    private static final Logger LOG = LoggerFactory.getLogger(Acceptor.class);
    private static final long PAUSE_MILLIS = 200;
    static final int BACKLOG = 4096;
    private static final int UNLIMITED = Integer.MAX_VALUE;

    /** A draining socket that has accepted for so long without finding the listener full closes. */
    private static final long QUIET_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final BoundSocket owner;
    private final Worker worker;
    private final Queue<TcpSocket> held = new ArrayDeque<>(1);
    private ListeningSocket socket;
    private volatile boolean closed;

    /** Whether the node stops, so that nobody may wait any more. */
    private volatile boolean shut;

    /** Where the first held client has connected to. */
    private volatile InetSocketAddress headDestination;

    private boolean draining;

    /** How many more clients it may serve without an address in the active configuration. */
    private int entitled = UNLIMITED;

    /** Whether its address drains, and nobody waits here. */
    private volatile boolean drained;

    /** Whether it holds a client. It is then among the paused acceptors, or its turn is on the way. */
    private volatile boolean waiting;

    private boolean pausedBefore;

    /** Whether the socket is left to a successor. */
    private boolean yielding;

    Acceptor(BoundSocket owner, Worker worker) {
        this.owner = owner;
        this.worker = worker;
    }

    @Override
    public void bind(InetSocketAddress address) throws IOException {
        socket = Sockets.bind(worker, address, BACKLOG, this);
    }

    /** Instead of {@link #bind}: accepts from a Unix socket that all workers share. */
    Acceptor sharing(SocketFile file) {
        socket = Sockets.share(worker, file, BACKLOG, this);
        return this;
    }

    @Override
    public void adopt(List<Integer> descriptors) {
        socket = Sockets.adopt(worker, descriptors.get(0), BACKLOG, this);
    }

    @Override
    public List<Integer> descriptors() {
        return List.of(socket.descriptor());
    }

    @Override
    public void pause() {
        yielding = true;
        socket.accepting(false);
    }

    /** After {@link #pause}: keeps up to {@code limit} of the clients that wait now from the successor. */
    void acceptBacklog(IntSupplier limit) {
        if (socket.queued(BACKLOG) > 0) {
            socket.acceptBacklog(limit.getAsInt());
        }
    }

    @Override
    public Worker worker() {
        return worker;
    }

    @Override
    public InetSocketAddress address() {
        return socket.address();
    }

    @Override
    public void keepAlive(TcpKeepalive keepalive) {
        socket.keepAlive(keepalive);
    }

    @Override
    public void start() {
        worker.execute(() -> {
            yielding = false;
            resume();
        });
    }

    private void resume() {
        // A socket that closes takes its whole backlog, which the kernel would reset.
        socket.accepting(!yielding && (closed || !waiting));
    }

    /** Unless the socket is {@code covered}, the address that it had serves only those who are in the backlog now. */
    void drain(boolean covered, int mostEntitled) {
        draining = true;
        entitled = covered ? UNLIMITED : Math.min(Math.min(entitled, mostEntitled), socket.queued(BACKLOG));
        drained = !waiting;
    }

    boolean drained() {
        return drained;
    }

    boolean waiting() {
        return waiting;
    }

    @Override
    protected void onDeadline() {
        drained = !waiting;
        owner.onAcceptorDrained();
    }

    /** A connection lives on without the socket that accepted it. */
    @Override
    public void shut() {
        shut = true;
        close();
    }

    /** Held clients need no socket, and go on waiting unless the node stops. */
    @Override
    public void close() {
        if (socket != null && !closed) {
            closed = true;
            if (waiting && !shut) {
                worker.submit(this::resume).syncUninterruptibly();
            }
            socket.close();
        }
        if (waiting && shut) {
            worker.submit(() -> takeHeld(_ -> true).forEach(this::acceptOrRefuse))
                    .syncUninterruptibly();
        }
    }

    private void acceptOrRefuse(TcpSocket client) {
        BoundAddress address = owner.serving(client.localAddress());
        address.listener().accept(address, worker, client);
    }

    /** Serves the held clients now, even above the limit. */
    void serveHeld() {
        for (TcpSocket client : takeHeld(_ -> true)) {
            BoundAddress address = owner.serving(client.localAddress());
            address.enter();
            address.listener().serve(address, worker, client);
        }
    }

    /** Removes the held clients that have connected to one of the {@code destinations}. The others go on waiting. */
    List<TcpSocket> takeHeld(Predicate<InetSocketAddress> destinations) {
        Predicate<TcpSocket> leaves = client -> destinations.test(client.localAddress());
        List<TcpSocket> taken = held.stream().filter(leaves).toList();
        held.removeIf(leaves);
        paused().remove(this);
        awaitTurn();
        return taken;
    }

    private PausedAcceptors paused() {
        return owner.owner().admission().paused();
    }

    /** Who serves the first held client. Threading: any thread. */
    private BoundAddress headAddress() {
        return owner.serving(headDestination);
    }

    /** Valid while it waits. Threading: any thread. */
    Listener awaited() {
        return headAddress().listener();
    }

    @Override
    public void onAccepted(TcpSocket accepted) {
        if (pausedBefore) {
            pausedBefore = false;
            LOG.info("listener {}: accepting again", owner.owner().name());
        }
        BoundAddress address = owner.address();
        if (draining) {
            if (entitled == 0 && owner.coveringOrNull(accepted.localAddress()) == null) {
                accepted.reset();
                return;
            }
            entitled -= entitled == 0 || entitled == UNLIMITED ? 0 : 1;
            address = owner.serving(accepted.localAddress());
        }
        Listener listener = address.listener();
        if (shut || !address.waitsWhenFull()) {
            listener.accept(address, worker, accepted);
        } else if (waiting) {
            held.add(accepted);
        } else if (address.tryEnter()) {
            listener.serve(address, worker, accepted);
        } else {
            listener.pauses().increment();
            held.add(accepted);
            awaitTurn();
            resume();
        }
    }

    private void awaitTurn() {
        waiting = !held.isEmpty();
        if (waiting) {
            drained = false;
            headDestination = held.element().localAddress();
            paused().add(this);
        }
        awaitQuiet(QUIET_NANOS);
    }

    private void awaitQuiet(long nanos) {
        if (draining && !drained) {
            worker.setDeadline(this, nanos);
        }
    }

    /** Ends the first held client's wait if there is a slot, or the listener now refuses. Threading: any thread. */
    boolean tryGiveTurn() {
        BoundAddress address = headAddress();
        boolean hasSlot = address.tryEnter();
        if (!hasSlot && address.waitsWhenFull()) {
            return false;
        }
        worker.tryExecute(() -> takeTurn(address, hasSlot));
        return true;
    }

    /** A close or a reload since the turn was given can cancel it. The held clients then keep their order. */
    private void takeTurn(BoundAddress given, boolean hasSlot) {
        BoundAddress address = headAddress();
        boolean valid = hasSlot ? address == given : !address.waitsWhenFull();
        TcpSocket client = valid ? held.poll() : null;
        awaitTurn();
        if (client == null) {
            if (hasSlot) {
                given.leave();
            }
            return;
        }
        if (hasSlot) {
            address.listener().serve(address, worker, client);
        } else {
            address.listener().accept(address, worker, client);
        }
        resume();
    }

    @Override
    public void onAcceptFailed(Throwable cause) {
        owner.owner().failedAccepts().increment();
        if (!pausedBefore) {
            pausedBefore = true;
            LOG.warn("listener {}: accepting pauses: {}", owner.owner().name(), cause.getMessage());
        }
        socket.accepting(false);
        awaitQuiet(TimeUnit.MILLISECONDS.toNanos(PAUSE_MILLIS) + QUIET_NANOS);
        worker.loop().schedule(this::resume, PAUSE_MILLIS, TimeUnit.MILLISECONDS);
    }
}
