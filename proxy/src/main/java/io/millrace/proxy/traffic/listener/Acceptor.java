package io.millrace.proxy.traffic.listener;

import io.millrace.proxy.config.TcpKeepalive;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The accepting end of one listening socket.
 *
 * <p>When the process has no descriptor left, accepting pauses for a moment instead of spinning on an error that the
 * kernel repeats; the connections wait in its backlog.
 *
 * <p>With {@code when-full: wait} it holds the first client that finds no slot, and pauses until {@link
 * PausedAcceptors} gives it one. Limits: it holds one client, or on a Netty channel one batch of accepts.
 *
 * <p>Threading: its worker.
 */
final class Acceptor implements AcceptListener, Door {

    private static final Logger LOG = LoggerFactory.getLogger(Acceptor.class);
    private static final long PAUSE_MILLIS = 200;
    static final int BACKLOG = 4096;

    private final BoundSocket owner;
    private final Worker worker;
    private final Queue<TcpSocket> held = new ArrayDeque<>(1);
    private ListeningSocket socket;
    private volatile boolean closed;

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
        socket.accepting(!yielding && !waiting);
    }

    /** A connection lives on without the socket that accepted it. */
    @Override
    public void shut() {
        close();
    }

    @Override
    public void close() {
        closed = true;
        if (socket != null) {
            socket.close();
        }
        if (waiting) {
            worker.submit(this::releaseHeld).syncUninterruptibly();
        }
    }

    /** A successor inherits the backlog but not the held clients, so those are served here, even above the limit. */
    private void releaseHeld() {
        ListenerAddress address = owner.address();
        Listener listener = address.listener();
        listener.pausedAcceptors().remove(this);
        waiting = false;
        while (!held.isEmpty()) {
            if (yielding) {
                listener.enter();
                listener.serve(address, worker, held.remove());
            } else {
                listener.accept(address, worker, held.remove());
            }
        }
    }

    /** Threading: any thread. */
    Listener listener() {
        return owner.owner();
    }

    @Override
    public void onAccepted(TcpSocket accepted) {
        if (pausedBefore) {
            pausedBefore = false;
            LOG.info("listener {}: accepting again", listener().name());
        }
        ListenerAddress address = owner.address();
        Listener listener = address.listener();
        if (closed || !address.waitsWhenFull()) {
            listener.accept(address, worker, accepted);
        } else if (waiting) {
            held.add(accepted);
        } else if (listener.tryEnter()) {
            listener.serve(address, worker, accepted);
        } else {
            listener.pauses().increment();
            socket.accepting(false);
            held.add(accepted);
            waiting = true;
            listener.pausedAcceptors().add(this);
        }
    }

    /** Ends the wait of the first held client if there is a slot, or the listener now refuses. Threading: any thread. */
    boolean tryGiveTurn() {
        ListenerAddress address = owner.address();
        Listener listener = address.listener();
        boolean hasSlot = listener.tryEnter();
        if (!hasSlot && address.waitsWhenFull()) {
            return false;
        }
        worker.tryExecute(() -> takeTurn(listener, hasSlot));
        return true;
    }

    /** A close or a reload since the turn was given can cancel it. The held clients then keep their order. */
    private void takeTurn(Listener listener, boolean hasSlot) {
        ListenerAddress address = owner.address();
        boolean valid = hasSlot ? address.listener() == listener : !address.waitsWhenFull();
        TcpSocket client = valid ? held.poll() : null;
        waiting = !held.isEmpty();
        if (waiting) {
            listener.pausedAcceptors().add(this);
        }
        if (client == null) {
            if (hasSlot) {
                listener.leave();
            }
            return;
        }
        if (hasSlot) {
            listener.serve(address, worker, client);
        } else {
            address.listener().accept(address, worker, client);
        }
        resume();
    }

    @Override
    public void onAcceptFailed(Throwable cause) {
        listener().failedAccepts().increment();
        if (!pausedBefore) {
            pausedBefore = true;
            LOG.warn("listener {}: accepting pauses: {}", listener().name(), cause.getMessage());
        }
        socket.accepting(false);
        worker.loop().schedule(this::resume, PAUSE_MILLIS, TimeUnit.MILLISECONDS);
    }
}
