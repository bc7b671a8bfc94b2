package io.millrace.proxy.traffic.listener;

import io.millrace.proxy.net.loop.NanoClock;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The downstream connections and flows of the whole process, and their limit.
 *
 * <p>Threading: any thread. Limits: of the connections above the limit {@value #MAX_FAREWELLS} at a time get an answer, for
 * which each keeps a descriptor up to two seconds; the others are reset.
 */
public final class Admission {

    private static final int MAX_FAREWELLS = 16;

    private final AtomicInteger farewells = new AtomicInteger();
    private final AtomicInteger flows = new AtomicInteger();
    private final AtomicInteger open = new AtomicInteger();
    private final PausedAcceptors paused = new PausedAcceptors();
    private final ClientCounts clients = new ClientCounts();
    private final Object none = new Object();
    private volatile boolean awaited;
    private volatile int limit;

    public Admission(int limit) {
        this.limit = limit;
    }

    public int limit() {
        return limit;
    }

    public void limit(int connections) {
        limit = connections;
    }

    public int open() {
        return open.get();
    }

    /** Whether no connection is open and no client waits for a slot. */
    public boolean idle() {
        return !paused.any() && open.get() == 0;
    }

    /** Lets waiting clients in as far as the limits of a new configuration allow. */
    public void onLimitsChanged() {
        paused.wake();
    }

    ClientCounts clients() {
        return clients;
    }

    PausedAcceptors paused() {
        return paused;
    }

    /** Waits until no connection is open, at most {@code patience}. */
    public void awaitNone(Duration patience) throws InterruptedException {
        long endNanos = NanoClock.now() + patience.toNanos();
        awaited = true;
        synchronized (none) {
            long leftNanos = patience.toNanos();
            while (open.get() > 0 && leftNanos > 0) {
                TimeUnit.NANOSECONDS.timedWait(none, leftNanos);
                leftNanos = endNanos - NanoClock.now();
            }
        }
    }

    /**
     * As {@link #tryEnter()}, for a flow of datagrams, which counts as a connection. Why half of the limit: datagrams with forged
     * senders open flows at no cost, and must not shut out connections, which nobody forges.
     */
    boolean tryEnterFlow() {
        if (!tryEnter(flows, Math.max(1, limit / 2))) {
            return false;
        }
        if (!tryEnter()) {
            flows.decrementAndGet();
            return false;
        }
        return true;
    }

    void enterFlow() {
        flows.incrementAndGet();
        enter();
    }

    void leaveFlow() {
        flows.decrementAndGet();
        leave();
    }

    /** Whether a connection above the limit may be answered; otherwise it is reset, so that it holds no descriptor. */
    boolean tryBeginFarewell() {
        return tryEnter(farewells, MAX_FAREWELLS);
    }

    void farewellEnded() {
        farewells.decrementAndGet();
    }

    boolean tryEnter() {
        return tryEnter(open, limit);
    }

    /** Counts a connection that is already open, even above the limit. */
    void enter() {
        open.incrementAndGet();
    }

    void leave() {
        if (open.decrementAndGet() == 0 && awaited) {
            synchronized (none) {
                none.notifyAll();
            }
        }
        paused.wake();
    }

    /** A failed attempt never raises the count: it could hide a free slot from {@link PausedAcceptors}. */
    static boolean tryEnter(AtomicInteger count, int limit) {
        for (int seen = count.get(); seen < limit; seen = count.get()) {
            if (count.compareAndSet(seen, seen + 1)) {
                return true;
            }
        }
        return false;
    }
}
