package io.millrace.proxy.traffic.listener;

import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.net.quic.QuicRouter;
import io.millrace.proxy.net.transfer.Inheritance;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;

/**
 * The UDP sockets of one HTTP/3 bind. Their connections need them, so after a reload has removed the bind they stay
 * open until the last one has ended, also in the old process of an upgrade. A later reload may take them back.
 *
 * <p>Threading: any thread but a worker, except as noted.
 */
@NullMarked
public final class QuicSocket extends BoundSocket {
    private final AtomicInteger connections = new AtomicInteger();

    /** Done once no old process of an upgrade has connections whose datagrams arrive here. */
    private final CompletableFuture<Void> relayEnded;

    private final QuicRouter router;
    private volatile boolean retired;

    public QuicSocket(
            Workers workers,
            String key,
            InetSocketAddress address,
            BoundAddress owner,
            Inheritance inheritance,
            QuicRouter router) {
        super(workers, key, address, owner, inheritance);
        this.router = router;
        boolean inherited = inheritance.sockets().bound(key) != null;
        relayEnded = inherited ? router.predecessorsEnded() : CompletableFuture.completedFuture(null);
        var unused = relayEnded.thenRun(this::closeIfDone);
    }

    @Override
    Door newDoor(Worker worker) {
        return new QuicDoor(this, worker, router);
    }

    /** Refuses new connections, and closes after the last one. */
    public void retire() {
        retired = true;
        closeIfDone();
    }

    /** Undoes {@link #retire}. Returns false if it is too late. */
    public synchronized boolean tryKeep() {
        retired = finished();
        return !retired;
    }

    @Override
    public synchronized void close() {
        if (!finished()) {
            super.close();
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
