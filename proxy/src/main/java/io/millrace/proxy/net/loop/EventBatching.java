package io.millrace.proxy.net.loop;

import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Decides when a busy event loop pauses before it polls, so that it handles several events for each wake-up.
 *
 * <p>A loop that keeps up with its traffic sleeps and wakes for almost every event, which costs as much as a tenth of
 * its CPU time. A pause saves that, but slows down a connection that waits for each reply and continues at once. The
 * loop therefore pauses only after a period with many events, of which few followed closely on their socket's last one.
 *
 * <p>Threading: one event loop, except {@link #endPause}.
 */
@NullMarked
final class EventBatching {

    /** The time from one poll to the next while batching. The kernel's timer slack adds up to 50 µs. */
    static final long INTERVAL_NANOS = TimeUnit.MICROSECONDS.toNanos(100);

    static final long PERIOD_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /** The mean time between events from which a pause collects too few of them to pay for its timer. */
    static final long SPARSE_NANOS = TimeUnit.MICROSECONDS.toNanos(50);

    /** Longer than a round trip with two pauses in it, so that a connection that they slow down ends the batching. */
    static final long RAPID_NANOS = TimeUnit.MICROSECONDS.toNanos(500);

    /** Batching needs less than one rapid event in this many. */
    private static final int EVENTS_PER_RAPID_EVENT = 8;

    private final Semaphore tasksWaiting = new Semaphore(0);
    private long pollNanos;
    private long periodStartNanos;
    private int events;
    private int rapidEvents;
    private boolean batching;

    EventBatching(long nowNanos) {
        pollNanos = nowNanos;
        periodStartNanos = nowNanos;
    }

    /** How long to pause before the next poll; 0 for no pause. */
    long pauseNanos(long nowNanos) {
        long leftNanos = INTERVAL_NANOS - (nowNanos - pollNanos);
        return batching && leftNanos > INTERVAL_NANOS / 2 ? leftNanos : 0;
    }

    /** Waits for the given time or for {@link #endPause}, also one that came since the last pause. */
    void pause(long nanos) {
        try {
            if (tasksWaiting.tryAcquire(nanos, TimeUnit.NANOSECONDS)) {
                tasksWaiting.drainPermits();
            }
        } catch (InterruptedException ignored) {
            // An event loop ends by shutdown, not by an interrupt.
        }
    }

    /** Another thread has a task for the loop. Threading: any. */
    void endPause() {
        if (tasksWaiting.availablePermits() == 0) {
            tasksWaiting.release();
        }
    }

    /** The loop is about to poll. */
    void beginPoll(long nowNanos) {
        pollNanos = nowNanos;
        long passedNanos = nowNanos - periodStartNanos;
        if (passedNanos >= PERIOD_NANOS) {
            batching = events * SPARSE_NANOS > passedNanos && rapidEvents < events / EVENTS_PER_RAPID_EVENT;
            periodStartNanos = nowNanos;
            events = 0;
            rapidEvents = 0;
        }
    }

    /** As {@link PollRounds#countEvent}. */
    long countEvent(long previousNanos) {
        events++;
        if (pollNanos - previousNanos < RAPID_NANOS) {
            rapidEvents++;
        }
        return pollNanos;
    }
}
