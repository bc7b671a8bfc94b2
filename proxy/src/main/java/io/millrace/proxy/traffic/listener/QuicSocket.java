package io.millrace.proxy.traffic.listener;

import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.net.quic.QuicRouter;
import io.millrace.proxy.net.transfer.Inheritance;
import java.net.InetSocketAddress;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The UDP sockets of one HTTP/3 bind. Their connections need them, so after a reload has removed the bind they stay
 * open until the last one has ended, also in the old process of an upgrade. A later reload may take them back.
 *
 * <p>Threading: any thread but a worker, except as noted.
 */
@NullMarked
public final class QuicSocket {
    private final AtomicInteger connections = new AtomicInteger();

    /** Done once no old process of an upgrade has connections whose datagrams arrive here. */
    private final CompletableFuture<Void> relayEnded;

    private @Nullable BoundSocket socket;
    private volatile boolean retired;
    private boolean closed;

    private QuicSocket(CompletableFuture<Void> relayEnded) {
        this.relayEnded = relayEnded;
    }

    /** As {@link BoundSocket#open}. */
    public static QuicSocket open(
            Workers workers,
            String key,
            InetSocketAddress address,
            boolean portIsOurs,
            boolean virtual,
            BoundAddress listener,
            Inheritance inheritance,
            QuicRouter router)
            throws BindException {
        boolean inherited = inheritance.sockets().bound(key) != null;
        QuicSocket opened =
                new QuicSocket(inherited ? router.predecessorsEnded() : CompletableFuture.completedFuture(null));
        opened.socket = BoundSocket.openQuic(
                workers,
                key,
                address,
                portIsOurs,
                virtual,
                listener,
                inheritance,
                (owner, worker) -> new QuicDoor(owner, worker, opened, router));
        var unused = opened.relayEnded.thenRun(opened::closeIfDone);
        return opened;
    }

    public BoundSocket socket() {
        return Objects.requireNonNull(socket);
    }

    /** Refuses new connections, and closes after the last one. */
    public void retire() {
        retired = true;
        closeIfDone();
    }

    /** Undoes {@link #retire}. Returns false if it is too late. */
    public synchronized boolean tryKeep() {
        retired = closed;
        return !closed;
    }

    public synchronized boolean closed() {
        return closed;
    }

    public synchronized void close() {
        if (!closed) {
            closed = true;
            socket().close();
        }
    }

    private synchronized void closeIfDone() {
        if (retired && connections.get() == 0 && relayEnded.isDone()) {
            close();
        }
    }

    /** Threading: any thread. */
    public boolean retired() {
        return retired;
    }

    /** Threading: a worker. */
    void onOpened() {
        connections.incrementAndGet();
    }

    /** Threading: a worker. */
    void onClosed() {
        if (connections.decrementAndGet() == 0 && retired) {
            ForkJoinPool.commonPool().execute(this::closeIfDone);
        }
    }
}
