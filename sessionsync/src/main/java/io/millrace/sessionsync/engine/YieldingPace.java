package io.millrace.sessionsync.engine;

import io.millrace.sessionsync.table.Pace;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * The pace of a thread that leaves its core after each step to whoever waits for it, such as a worker with a request.
 *
 * <p>Threading: one thread. Time: steady nanoseconds.
 * <br>Limits: in the long run three quarters of the time at most are given away, and none while a turn is overdue.
 * <br>Why: on a core that is never idle each yield costs a whole slice, and without limits replication would all but stand still.
 */
final class YieldingPace implements Pace {

    /** For so many nanoseconds that it gave away, the thread is owed one. */
    private static final int GIVEN_PER_OWED = 3;

    /** So much may be owed before the thread keeps its core: a burst of requests is let through. */
    private static final long TOLERATED_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    /** A process that was frozen during a yield is not owed minutes. */
    private static final long MOST_OWED_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /** Since the last turn began. New sessions wait for the next, and others are to know them within 50 ms. */
    private static final long OVERDUE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private final LongSupplier nanoClock;
    private final Runnable yieldCore;
    private long owedUntilNanos;
    private long turnAtNanos;

    YieldingPace() {
        this(System::nanoTime, Thread::yield);
    }

    YieldingPace(LongSupplier nanoClock, Runnable yieldCore) {
        this.nanoClock = nanoClock;
        this.yieldCore = yieldCore;
        this.owedUntilNanos = nanoClock.getAsLong();
        this.turnAtNanos = owedUntilNanos;
    }

    @Override
    public void onTurn() {
        turnAtNanos = nanoClock.getAsLong();
    }

    @Override
    public void giveWay() {
        long leftAtNanos = nanoClock.getAsLong();
        long owedNanos = Math.max(0, owedUntilNanos - leftAtNanos);
        if (owedNanos > TOLERATED_NANOS || leftAtNanos - turnAtNanos > OVERDUE_NANOS) {
            return;
        }
        yieldCore.run();
        long backAtNanos = nanoClock.getAsLong();
        owedNanos += (backAtNanos - leftAtNanos) / GIVEN_PER_OWED;
        owedUntilNanos = backAtNanos + Math.min(MOST_OWED_NANOS, owedNanos);
    }
}
