package io.millrace.proxy.traffic.listener;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * The TLS handshakes of one listener that are in progress on one worker, in the order in which they began.
 *
 * <p>Threading: the worker. Limits: the listener's, over all workers. At the limit the oldest here gives way to one that begins, if its
 * client has had {@link #PATIENCE_NANOS} to answer: those who say hello and fall silent cannot keep everybody else out. Where none is that old,
 * the one that begins is refused. Why: when many clients come at once, to end what is about to succeed would have none of them succeed.
 */
final class HandshakeQueue {

    /** Some round trips around the earth; a client that means it has answered by then. */
    static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final TlsCounters counters;
    private final Map<Waiting, Long> begun = new LinkedHashMap<>();

    /** A handshake that waits for its client. */
    interface Waiting {
        /** Ends it; it leaves the queue by that. */
        void giveWay();
    }

    /** @param counters of the listener */
    HandshakeQueue(TlsCounters counters) {
        this.counters = counters;
    }

    /** Lets a handshake begin, if there is room for it or can be made. */
    boolean tryEnter(Waiting handshake, int limit, long nowNanos) {
        boolean enters = counters.tryBegin(limit) || endOldest(nowNanos) && counters.tryBegin(limit);
        if (enters) {
            begun.put(handshake, nowNanos);
        }
        return enters;
    }

    private boolean endOldest(long nowNanos) {
        Iterator<Map.Entry<Waiting, Long>> all = begun.entrySet().iterator();
        if (!all.hasNext()) {
            return false;
        }
        Map.Entry<Waiting, Long> oldest = all.next();
        if (nowNanos - oldest.getValue() < PATIENCE_NANOS) {
            return false;
        }
        oldest.getKey().giveWay();
        return true;
    }

    /** A handshake has ended; nothing for one that never entered. */
    void leave(Waiting handshake) {
        if (begun.remove(handshake) != null) {
            counters.ended();
        }
    }
}
