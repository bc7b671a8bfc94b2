package io.millrace.proxy.traffic.listener;

import io.millrace.proxy.config.TcpKeepalive;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.AcceptListener;
import io.millrace.proxy.net.socket.ListeningSocket;
import io.millrace.proxy.net.socket.Sockets;
import io.millrace.proxy.net.socket.TcpSocket;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The accepting end of one listening socket.
 *
 * <p>When the process has no descriptor left, accepting pauses for a moment instead of spinning on an error that the
 * kernel repeats; the connections wait in its backlog.
 *
 * <p>Threading: its worker.
 */
final class Acceptor implements AcceptListener, Door {

    private static final Logger LOG = LoggerFactory.getLogger(Acceptor.class);
    private static final long PAUSE_MILLIS = 200;
    private static final int BACKLOG = 4096;

    private final BoundSocket owner;
    private final Worker worker;
    private ListeningSocket socket;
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
        socket.accepting(!yielding);
    }

    /** A connection lives on without the socket that accepted it. */
    @Override
    public void shut() {
        close();
    }

    @Override
    public void close() {
        if (socket != null) {
            socket.close();
        }
    }

    @Override
    public void onAccepted(TcpSocket accepted) {
        if (pausedBefore) {
            pausedBefore = false;
            LOG.info("listener {}: accepting again", owner.owner().name());
        }
        owner.owner().accept(worker, accepted);
    }

    @Override
    public void onAcceptFailed(Throwable cause) {
        if (!pausedBefore) {
            pausedBefore = true;
            LOG.warn("listener {}: accepting pauses: {}", owner.owner().name(), cause.getMessage());
        }
        socket.accepting(false);
        worker.loop().schedule(this::resume, PAUSE_MILLIS, TimeUnit.MILLISECONDS);
    }
}
