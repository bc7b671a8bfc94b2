package io.millrace.proxy.traffic.listener;

import io.millrace.proxy.net.loop.Worker;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * The TLS and QUIC clients of one worker that wait for the next step of their handshake.
 *
 * <p>Each round of the event loop ends with a slice of time for them. The loop does not sleep while any wait, so they
 * get all the time that connected clients leave. The slice grows with the round, so a saturated worker still admits some.
 *
 * <p>The handshakes that are furthest along go first. Of those the oldest does, except while waiting clients are being
 * lost: the oldest is then about to leave too, and its handshake would be wasted.
 *
 * <p>Threading: the worker. Limits: {@value #MAX_WAITING} clients; beyond that the oldest is dropped.
 */
@NullMarked
final class HandshakeScheduler implements AutoCloseable {
    static final int MAX_WAITING = 16_384;

    private static final long MIN_SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long MAX_SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final int OTHER_WORK_PER_SLICE = 9;

    /** A client sends at most three flights: two ClientHellos, and the one with Finished. */
    private static final int LAST_STAGE = 2;

    /** A ticket's number is its stage above this many bits of its client's number. */
    private static final int CLIENT_BITS = 60;

    /** A client that leaves sooner did not leave because of the wait. */
    private static final long LONG_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private static final long NEWEST_FIRST_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** A client's place in the queue. */
    record Ticket(long number, long queuedNanos, Runnable start, Runnable drop) {}

    private final TreeMap<Long, Ticket> waiting = new TreeMap<>();
    private final LongSupplier clock;
    private final Executor thisRound;
    private final Executor nextRound;
    private long clients;
    private boolean running;
    private long lapNanos;
    private long sliceLeftNanos;
    private long newestFirstUntilNanos;

    HandshakeScheduler(LongSupplier clock, Executor thisRound, Executor nextRound) {
        this.clock = clock;
        this.thisRound = thisRound;
        this.nextRound = nextRound;
        this.newestFirstUntilNanos = clock.getAsLong();
    }

    /* Netty looks for due timers once in a round, after the events. */
    @SuppressWarnings("FutureReturnValueIgnored")
    private HandshakeScheduler(Worker worker) {
        this(worker::nowNanos, worker::execute, task -> worker.loop().schedule(task, 0, TimeUnit.NANOSECONDS));
    }

    static HandshakeScheduler of(Worker worker) {
        return worker.shared(HandshakeScheduler.class, HandshakeScheduler::new);
    }

    /** Numbers a new client. It keeps the number, and so its age, for all steps. */
    long nextClient() {
        return clients++;
    }

    /** Queues a client that has had {@code turns}. One of the two actions runs later, unless the ticket is cancelled. */
    Ticket add(long client, int turns, Runnable start, Runnable drop) {
        if (waiting.size() == MAX_WAITING) {
            onClientLost();
            waiting.pollFirstEntry().getValue().drop().run();
        }
        long stage = Math.min(turns, LAST_STAGE);
        Ticket ticket = new Ticket((stage << CLIENT_BITS) + client, clock.getAsLong(), start, drop);
        waiting.put(ticket.number(), ticket);
        if (!running) {
            running = true;
            lapNanos = ticket.queuedNanos();
            scheduleSlice();
        }
        return ticket;
    }

    /** Removes a client whose connection ends. Returns the failure to count: overload, if the wait was to blame. */
    EntranceFailure cancel(Ticket ticket, EntranceFailure failure) {
        waiting.remove(ticket.number());
        boolean gaveUp = failure == EntranceFailure.CLIENT_GONE || failure == EntranceFailure.TIMEOUT;
        // Up to the last slice: a pause of the whole process is no overload.
        if (!gaveUp || lapNanos - ticket.queuedNanos() < LONG_WAIT_NANOS) {
            return failure;
        }
        onClientLost();
        return EntranceFailure.HANDSHAKE_OVERLOAD;
    }

    void onClientLost() {
        newestFirstUntilNanos = clock.getAsLong() + NEWEST_FIRST_NANOS;
    }

    /** The slice begins behind the round's other timers, such as those of downloads, so that it is not charged for them. */
    private void scheduleSlice() {
        nextRound.execute(() -> thisRound.execute(this::beginSlice));
    }

    private void beginSlice() {
        sliceLeftNanos = Math.max(MIN_SLICE_NANOS, Math.min(lap() / OTHER_WORK_PER_SLICE, MAX_SLICE_NANOS));
        startNext();
    }

    private void startNext() {
        if (waiting.isEmpty()) {
            running = false;
        } else if (sliceLeftNanos <= 0) {
            scheduleSlice();
        } else {
            var furthest = waiting.tailMap(waiting.lastKey() & (-1L << CLIENT_BITS), true);
            var next = lapNanos - newestFirstUntilNanos < 0 ? furthest.pollLastEntry() : furthest.pollFirstEntry();
            try {
                next.getValue().start().run();
            } finally {
                // Behind the tasks that the handshake has queued: QUIC signs in one of them.
                thisRound.execute(this::charge);
            }
        }
    }

    private void charge() {
        sliceLeftNanos -= lap();
        startNext();
    }

    /** Returns the time since the last call. */
    private long lap() {
        long previousNanos = lapNanos;
        lapNanos = clock.getAsLong();
        return lapNanos - previousNanos;
    }

    @Override
    public void close() {
        waiting.clear();
    }
}
