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

    /** Threading: any thread. */
    public int size() {
        return size.getOpaque();
    }

    /**
     * Keeps a connection, if there is room: when this endpoint has {@code max} already, the oldest of them makes room; when the
     * worker has as many as its share of the descriptors allows, there is none.
     */
    public boolean tryPush(LoneUpstream connection, Worker worker, int max) {
        assert connection.among == null;
        if (size.getPlain() >= max) {
            if (oldest == null) {
                return false;
            }
            oldest.closeIdle();
        }
        if (!worker.idleUpstreams().tryTake()) {
            return false;
        }
        connection.among = this;
        connection.allowance = worker.idleUpstreams();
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
        connection.allowance.giveBack();
        size.setOpaque(size.getPlain() - 1);
    }

    /** Closes all of them, as when the endpoint has left the configuration. */
    public void closeAll() {
        while (newest != null) {
            newest.closeIdle();
        }
    }
}
