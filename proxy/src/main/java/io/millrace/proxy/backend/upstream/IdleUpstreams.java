package io.millrace.proxy.backend.upstream;

import io.millrace.proxy.net.loop.Worker;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The idle connections of one worker to one endpoint, last in, first out.
 *
 * <p>Threading: that worker. Limits: those of {@link #tryPush}; what finds no room is closed.
 *
 * <p>Why last in, first out: the freshest connection is the least likely to be closed by the backend at this moment, and
 * the ones that are not needed grow old and leave.
 */
public final class IdleUpstreams {

    private LoneUpstream newest;
    private LoneUpstream oldest;
    private final AtomicInteger size = new AtomicInteger();
    private final AtomicInteger borrowedByAll;
    private int borrowed;
    private int generation;

    /** @param borrowedByAll how much of the endpoint's {@link IdleQuota#shared} is in use */
    IdleUpstreams(AtomicInteger borrowedByAll) {
        this.borrowedByAll = borrowedByAll;
    }

    /** Threading: any thread. */
    public int size() {
        return size.getOpaque();
    }

    /**
     * Keeps a connection, if there is room: when {@code quota} is used up, the oldest one makes room; when the
     * worker has as many as its share of the descriptors allows, its oldest one to any endpoint does.
     */
    public boolean tryPush(LoneUpstream connection, Worker worker, IdleQuota quota) {
        assert connection.among == null;
        // After a reload has lowered the quota, connections that were within the reserve must borrow too.
        while (size.getPlain() - borrowed >= quota.reserved()) {
            if (tryBorrow(quota.shared())) {
                continue;
            }
            if (oldest == null) {
                return false;
            }
            oldest.displace();
        }
        if (!worker.idleUpstreams().tryAdd(connection)) {
            repay();
            return false;
        }
        connection.among = this;
        connection.allowance = worker.idleUpstreams();
        connection.idleSinceNanos = worker.coarseNanos();
        connection.older = newest;
        if (newest != null) {
            newest.newer = connection;
        } else {
            oldest = connection;
        }
        newest = connection;
        size.setOpaque(size.getPlain() + 1);
        return true;
    }

    private boolean tryBorrow(int limit) {
        for (int seen = borrowedByAll.get(); seen < limit; seen = borrowedByAll.get()) {
            if (borrowedByAll.compareAndSet(seen, seen + 1)) {
                borrowed++;
                return true;
            }
        }
        return false;
    }

    private void repay() {
        if (borrowed > 0) {
            borrowed--;
            borrowedByAll.decrementAndGet();
        }
    }

    /** The connection that became idle last, no longer idle; null when there is none. */
    public LoneUpstream popOrNull() {
        LoneUpstream taken = newest;
        if (taken != null) {
            remove(taken);
        }
        return taken;
    }

    void remove(LoneUpstream connection) {
        if (connection.newer != null) {
            connection.newer.older = connection.older;
        } else {
            newest = connection.older;
        }
        if (connection.older != null) {
            connection.older.newer = connection.newer;
        } else {
            oldest = connection.newer;
        }
        connection.newer = null;
        connection.older = null;
        connection.among = null;
        connection.allowance.remove(connection);
        repay();
        size.setOpaque(size.getPlain() - 1);
    }

    void enter(int currentGeneration) {
        if (generation != currentGeneration) {
            generation = currentGeneration;
            closeAll();
        }
    }

    /** Closes all of them, as when the endpoint has left the configuration. */
    public void closeAll() {
        while (newest != null) {
            newest.closeIdle();
        }
    }
}
