package io.millrace.proxy.traffic.upgrade;

import io.millrace.proxy.backend.pool.StickySession;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.net.proxyprotocol.ProxyHeader;
import io.millrace.proxy.net.socket.DetachedSocket;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.net.transfer.TransferSink;
import io.millrace.proxy.net.transfer.UpgradePart;
import io.millrace.proxy.traffic.accesslog.LoggedRequest;
import io.millrace.proxy.traffic.l4.DetachedConnection;
import io.millrace.proxy.traffic.l4.MovableConnection;
import io.millrace.proxy.traffic.l4.Relay;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * Moves plain relays, tunnels and idle HTTP/1 connections to the successor, and drains the other connections.
 *
 * <p>A connection stalls from its detach until its adoption, so connections move in small batches. This process adopts a batch
 * again if it cannot be sent.
 *
 * <p>Threading: as {@link UpgradePart}.
 */
@NullMarked
public final class ConnectionTransfer implements UpgradePart {

    private static final int BATCH_CONNECTIONS = 16;

    /** A batch ends with the connection whose buffered bytes pass this. */
    private static final int BATCH_BYTES = 256 * 1024;

    private final Workers workers;
    private final Consumer<List<DetachedConnection>> adopter;
    private boolean sendFailed;

    /** {@code adopter} returns when the connections run in this process. */
    public ConnectionTransfer(Workers workers, Consumer<List<DetachedConnection>> adopter) {
        this.workers = workers;
        this.adopter = adopter;
    }

    /** Sends an empty batch, so that both processes load their classes before a connection waits for that. */
    @Override
    public void copy(TransferSink successor) throws IOException {
        loadClasses();
        successor.send(ConnectionCodec.encode(List.of(), NanoClock.now()));
    }

    private static void loadClasses() {
        List<Class<?>> hosts = List.of(
                DetachedConnection.class,
                DetachedSocket.class,
                LoggedRequest.class,
                MovedRelay.class,
                ProxyHeader.class,
                Relay.class,
                StickySession.class);
        try {
            for (Class<?> host : hosts) {
                for (Class<?> type : host.getNestMembers()) {
                    Class.forName(type.getName());
                }
            }
        } catch (ClassNotFoundException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public void release(TransferSink successor) throws IOException {
        whileDraining(successor);
    }

    @Override
    public void whileDraining(TransferSink successor) throws IOException {
        workers.onEach(Worker::drainForUpgrade);
        if (sendFailed) {
            return;
        }
        for (Worker worker : workers.all()) {
            Deque<MovableConnection> waiting = new ArrayDeque<>();
            worker.submit(() -> findMovable(worker, waiting)).syncUninterruptibly();
            while (!waiting.isEmpty()) {
                moveBatch(worker, waiting, successor);
            }
        }
    }

    private static void findMovable(Worker worker, Deque<MovableConnection> found) {
        worker.connections().forEach(connection -> {
            if (connection instanceof MovableConnection candidate && candidate.movable()) {
                found.add(candidate);
            }
        });
    }

    private void moveBatch(Worker worker, Deque<MovableConnection> waiting, TransferSink successor) throws IOException {
        List<DetachedConnection> batch = new ArrayList<>();
        try {
            worker.submit(() -> detachBatch(waiting, batch)).syncUninterruptibly();
            if (!batch.isEmpty()) {
                successor.send(ConnectionCodec.encode(batch, NanoClock.now()));
            }
        } catch (IOException | RuntimeException e) {
            sendFailed = true;
            adopter.accept(batch);
            throw e;
        }
        for (DetachedConnection sent : batch) {
            for (DetachedSocket socket : sent.sockets()) {
                TransferMessage.close(socket.descriptor());
            }
        }
    }

    private static void detachBatch(Deque<MovableConnection> waiting, List<DetachedConnection> batch) {
        int bytes = 0;
        while (!waiting.isEmpty() && batch.size() < BATCH_CONNECTIONS && bytes < BATCH_BYTES) {
            MovableConnection next = waiting.removeFirst();
            if (next.movable()) {
                DetachedConnection detached = next.detach();
                batch.add(detached);
                for (DetachedSocket socket : detached.sockets()) {
                    bytes += socket.heldBytes();
                }
            }
        }
    }

    @Override
    public boolean receive(TransferMessage message) throws IOException {
        if (!message.kind().equals(ConnectionCodec.KIND)) {
            return false;
        }
        List<DetachedConnection> batch = ConnectionCodec.decode(message, NanoClock.now());
        if (batch.isEmpty()) {
            loadClasses();
        }
        adopter.accept(batch);
        return true;
    }
}
