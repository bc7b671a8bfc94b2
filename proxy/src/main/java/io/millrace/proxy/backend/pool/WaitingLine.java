package io.millrace.proxy.backend.pool;

import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The waiters of one priority for one endpoint, or for any. It is first in, first out until it <i>stands</i>: it has not emptied for
 * three intervals, and either grows or loses its clients. A standing line serves the newest first and sheds the rest.
 *
 * <p>Threading: under the monitor of its {@link EndpointLimiter}.
 */
@NullMarked
final class WaitingLine {

    private static final long MIN_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final int INTERVALS_TO_STAND = 3;

    /** For so many intervals after it has stood, one bad interval makes it stand again. */
    private static final int RELAPSE_INTERVALS = 15;

    /** Fewer requests than this in an interval are chance. */
    private static final int FEW = 3;

    private final TreeSet<EndpointSlot> waiters = new TreeSet<>(Comparator.comparingLong(slot -> slot.sequence));
    private boolean standing;
    private boolean hasStood;
    private long stoodNanos;
    private long intervalNanos = MIN_INTERVAL_NANOS;
    private long intervalStartNanos;
    private long occupiedSinceNanos;
    private int intervalsOccupied;

    /** The most that waited at first. A burst, or a fixed number of clients, does not grow beyond it. */
    private int burstSize;

    private int joined;
    private int lost;

    boolean standing() {
        return standing;
    }

    List<EndpointSlot> waiters() {
        return List.copyOf(waiters);
    }

    @Nullable
    EndpointSlot oldest() {
        return waiters.isEmpty() ? null : waiters.first();
    }

    /** The waiter to serve first. */
    @Nullable
    EndpointSlot first() {
        return standing && !waiters.isEmpty() ? waiters.last() : oldest();
    }

    @Nullable
    EndpointSlot after(EndpointSlot slot) {
        return standing ? waiters.lower(slot) : waiters.higher(slot);
    }

    void add(EndpointSlot slot, long nowNanos) {
        if (waiters.isEmpty()) {
            standing &= nowNanos - intervalStartNanos < 2 * intervalNanos;
            intervalsOccupied = 0;
            burstSize = 0;
            occupiedSinceNanos = nowNanos;
            if (!standing) {
                beginInterval(nowNanos);
            }
        }
        joined++;
        waiters.add(slot);
    }

    void remove(EndpointSlot slot) {
        waiters.remove(slot);
    }

    /** A client has waited in vain. */
    void countLost() {
        lost++;
    }

    /**
     * Decides once in each interval whether the line stands. Only pools with {@code overload} call it.
     *
     * @param provisional whether the limit in front of which it waits is still being found
     */
    void review(long usualNanos, boolean provisional, long nowNanos) {
        intervalNanos = Math.max(MIN_INTERVAL_NANOS, 2 * usualNanos);
        boolean loses = lost >= Math.max(FEW, joined / 10);
        if (nowNanos - intervalStartNanos < (loses ? MIN_INTERVAL_NANOS : intervalNanos)) {
            return;
        }
        EndpointSlot oldest = oldest();
        boolean waitsLong = oldest != null && oldest.waitedNanos(nowNanos) > intervalNanos;
        if (provisional || intervalsOccupied < INTERVALS_TO_STAND - 1) {
            burstSize = Math.max(burstSize, waiters.size());
        }
        boolean grows = waitsLong && waiters.size() > burstSize + burstSize / 5 + FEW;
        intervalsOccupied = Math.min(intervalsOccupied + 1, INTERVALS_TO_STAND);
        boolean relapses = hasStood
                && nowNanos - stoodNanos < RELAPSE_INTERVALS * intervalNanos
                && (lost > 0 || (oldest != null && oldest.waitedNanos(nowNanos) > intervalNanos / 2));
        standing = relapses
                || (intervalsOccupied == INTERVALS_TO_STAND && grows)
                || (loses && nowNanos - occupiedSinceNanos >= INTERVALS_TO_STAND * MIN_INTERVAL_NANOS);
        if (standing) {
            hasStood = true;
            stoodNanos = nowNanos;
        }
        beginInterval(nowNanos);
    }

    private void beginInterval(long nowNanos) {
        intervalStartNanos = nowNanos;
        joined = 0;
        lost = 0;
    }
}
