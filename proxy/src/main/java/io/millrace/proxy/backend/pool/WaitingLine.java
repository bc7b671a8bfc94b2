package io.millrace.proxy.backend.pool;

import io.millrace.proxy.config.Priority;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The waiters of one priority for one endpoint, or for any. It is first in, first out until it <i>stands</i>: waiting in it loses
 * clients. A standing line serves the newest first and sheds the rest.
 *
 * <p>Threading: under the monitor of its {@link EndpointLimiter}.
 */
@NullMarked
final class WaitingLine {

    private static final long MIN_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** For so many intervals after it has stood, one bad interval makes it stand again. */
    private static final int RELAPSE_INTERVALS = 15;

    /** Fewer requests than this in an interval are chance. */
    private static final int FEW = 3;

    /** Clients with more patience than this are kept for longer, because they can outlast more overloads. */
    private static final double SHORT_PATIENCE_NANOS = 3e9;

    private final TreeSet<EndpointSlot> waiters = new TreeSet<>(Comparator.comparingLong(slot -> slot.sequence));
    private boolean standing;

    private boolean hasStood;
    private long stoodNanos;
    private long intervalNanos = MIN_INTERVAL_NANOS;
    private long intervalStartNanos;
    private long firstStoodNanos;

    /** How long the clients who left had waited. */
    private long patienceNanos;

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

    /** A client that is much less patient than those who still wait says nothing about them. */
    void onLeft(long waitedNanos, long nowNanos) {
        EndpointSlot oldest = oldest();
        lost += standing || oldest == null || 2 * waitedNanos > oldest.waitedNanos(nowNanos) ? 1 : 0;
        patienceNanos = Math.max(waitedNanos, standing ? patienceNanos : patienceNanos - patienceNanos / 16);
    }

    /** How long a waiter may still hope that the line stops standing. That time shrinks while it stands. */
    long hopeNanos(Priority priority, long nowNanos) {
        double outlastedNanos = patienceNanos * Math.max(1.5, patienceNanos / SHORT_PATIENCE_NANOS);
        return priority == Priority.HIGH
                ? patienceNanos / 2
                : (long) Math.min(0.85 * patienceNanos, outlastedNanos - (nowNanos - firstStoodNanos));
    }

    /** Decides once in each interval whether the line stands. Only pools with {@code overload} call it.
     *
     * @param leftAfterNanos the wait after which clients have left the endpoint itself; 0 if none has
     */
    void review(long usualNanos, long leftAfterNanos, long nowNanos) {
        intervalNanos = Math.max(MIN_INTERVAL_NANOS, 2 * usualNanos);
        EndpointSlot oldest = oldest();
        long longestNanos = oldest == null ? 0 : oldest.waitedNanos(nowNanos);
        boolean doomed =
                leftAfterNanos > 0 && longestNanos > Math.max(leftAfterNanos / 4, leftAfterNanos - 2 * usualNanos);
        patienceNanos = Math.max(patienceNanos, leftAfterNanos);
        boolean loses = doomed || lost >= Math.max(Math.min(FEW, 1 + joined / 2), joined / 10);
        if (nowNanos - intervalStartNanos < (loses ? MIN_INTERVAL_NANOS / 4 : intervalNanos)) {
            return;
        }
        boolean lately = hasStood && nowNanos - stoodNanos < RELAPSE_INTERVALS * intervalNanos;
        standing = loses || (lately && (lost > 0 || longestNanos > intervalNanos / 2));
        firstStoodNanos = lately ? firstStoodNanos : nowNanos;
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
