package io.millrace.proxy.stats.outcome;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongFieldUpdater;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A route's usual time to a response, which tells a client that gave up from one that changed its mind.
 *
 * <p>It is the lowest recent mean. It falls at once but at most doubles in a day, so an outage or a creeping overload
 * does not become normal. Long polls differ from both in that later requests overtake them at the same endpoint. An
 * endpoint's instance serves only to notice that.
 *
 * <p>Threading: any thread, without a lock. It takes at most one sample in 10 ms, so a busy route's requests only read.
 */
@NullMarked
public final class UsualTime {

    /** A client that leaves sooner has cancelled, unless its declared deadline has passed. */
    public static final long MIN_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private static final int OVERDUE_FACTOR = 3;
    private static final long SAMPLE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final double GROWTH_PER_NANO = Math.log(2) / TimeUnit.DAYS.toNanos(1);
    private static final long MAX_GROWTH_STEP_NANOS = TimeUnit.HOURS.toNanos(1);
    private static final long LONG_POLL_MEMORY_NANOS = TimeUnit.MINUTES.toNanos(10);
    /** The default of {@code timeouts.response-head}, within which a long poll completes. */
    private static final long FIRST_POLL_NANOS = TimeUnit.SECONDS.toNanos(60);

    private static final int WARM_UP_SAMPLES = 16;
    private static final int MANY_IN_A_ROW = 5;
    private static final int MEAN_SAMPLES = 64;
    private static final long NEVER = Long.MIN_VALUE;

    // Not atomic objects, because a node may have 100,000 routes.
    private static final AtomicLongFieldUpdater<UsualTime> SAMPLED =
            AtomicLongFieldUpdater.newUpdater(UsualTime.class, "sampledNanos");
    private static final AtomicLongFieldUpdater<UsualTime> LEFT =
            AtomicLongFieldUpdater.newUpdater(UsualTime.class, "leftInARow");

    /** The thread that advances it writes the next four fields. A lost update costs one sample. */
    private volatile long sampledNanos = NEVER;

    private int samples;
    private double meanNanos;
    private double abandonedShare;
    private volatile double usualNanos = -1;

    /** When the newest request that has a response began to wait. */
    private volatile long newestServedNanos = NEVER;

    /** Clients that left after more than the usual time, since the last response within it. */
    private volatile long leftInARow;

    private volatile long longPollNanos;
    private volatile long longPollSeenNanos;

    /** One bit for each kind of path that has had a quick response. */
    private volatile long quickKinds;

    /** When the first request was excused since a long poll last completed. */
    private volatile long excusedSinceNanos = NEVER;

    /** Negative until the route has had a response. */
    public long nanos() {
        return (long) usualNanos;
    }

    /** Notes a successful response of {@code endpoint} to a client that has waited since {@code sinceNanos}. */
    public void responded(UsualTime endpoint, long sinceNanos, long nowNanos) {
        long waitNanos = nowNanos - sinceNanos;
        // A shorter poll replaces the longest one halfway to its expiry.
        if (waitNanos >= MIN_WAIT_NANOS
                && waitNanos > longPollNanos(nowNanos + LONG_POLL_MEMORY_NANOS / 2)
                && overtook(sinceNanos, nowNanos)
                && endpoint.overtook(sinceNanos, nowNanos)) {
            longPollNanos = waitNanos;
            longPollSeenNanos = nowNanos;
            excusedSinceNanos = NEVER;
        }
        if (leftInARow > 0 && waitNanos <= usualNanos) {
            leftInARow = 0;
        }
        noteServed(sinceNanos);
        endpoint.noteServed(sinceNanos);
        long elapsedNanos = trySample(nowNanos);
        if (elapsedNanos > 0) {
            learn(waitNanos, elapsedNanos);
        }
    }

    private void learn(long waitNanos, long elapsedNanos) {
        abandonedShare -= abandonedShare / WARM_UP_SAMPLES;
        // While most clients give up, the few patient ones do not show what is usual.
        if (abandonedShare > 0.5) {
            return;
        }
        samples = Math.min(samples + 1, MEAN_SAMPLES);
        meanNanos += (waitNanos - meanNanos) / samples;
        double ceiling = Math.max(usualNanos, (double) SAMPLE_NANOS)
                * (1 + GROWTH_PER_NANO * Math.min(elapsedNanos, MAX_GROWTH_STEP_NANOS));
        usualNanos = samples <= WARM_UP_SAMPLES ? meanNanos : Math.min(meanNanos, ceiling);
    }

    /**
     * Notes a client that has left without a response. Returns whether it has abandoned the request.
     *
     * @param endpoint null if none has the request
     * @param atDeadline whether the time that the client declared has passed
     */
    public boolean left(@Nullable UsualTime endpoint, long sinceNanos, boolean atDeadline, long nowNanos) {
        long waitNanos = nowNanos - sinceNanos;
        long usual = nanos();
        if (waitNanos < Math.max(atDeadline ? 0 : MIN_WAIT_NANOS, usual)) {
            return false;
        }
        if (waitNanos < OVERDUE_FACTOR * usual
                && (overtook(sinceNanos, nowNanos) || LEFT.incrementAndGet(this) < MANY_IN_A_ROW)) {
            return false;
        }
        boolean mayBeLongPoll =
                usual < 0 || (waitNanos < OVERDUE_FACTOR * longPollNanos(nowNanos) && overtook(sinceNanos, nowNanos));
        if (mayBeLongPoll && endpoint != null && endpoint.overtook(sinceNanos, nowNanos)) {
            return false;
        }
        if (trySample(nowNanos) > 0) {
            abandonedShare += (1 - abandonedShare) / WARM_UP_SAMPLES;
        }
        return true;
    }

    /** Notes a successful response to a kind of path, which is one bit. */
    public void respondedTo(long kind, long waitNanos) {
        long known = quickKinds;
        if ((known & kind) != kind && waitNanos < Math.max(MIN_WAIT_NANOS, OVERDUE_FACTOR * nanos())) {
            quickKinds = known | kind;
        }
    }

    /** Whether this kind of path has ever had a quick response. */
    public boolean hasBeenQuick(long kind) {
        return (quickKinds & kind) != 0;
    }

    /**
     * Whether a request that seems abandoned may be a long poll, of which none could complete yet. A path that has always hung looks the
     * same, so the doubt lasts only a minute.
     */
    public boolean excusesAsFirstPoll(UsualTime endpoint, long kind, long sinceNanos, long nowNanos) {
        if (hasBeenQuick(kind) || !overtook(sinceNanos, nowNanos) || !endpoint.overtook(sinceNanos, nowNanos)) {
            return false;
        }
        long firstNanos = excusedSinceNanos;
        if (firstNanos == NEVER) {
            excusedSinceNanos = nowNanos;
        }
        return firstNanos == NEVER || nowNanos - firstNanos < FIRST_POLL_NANOS;
    }

    private long longPollNanos(long nowNanos) {
        return nowNanos - longPollSeenNanos < LONG_POLL_MEMORY_NANOS ? longPollNanos : 0;
    }

    /** Whether a request that came in the second half of this wait already has its response. */
    public boolean overtook(long sinceNanos, long nowNanos) {
        long newest = newestServedNanos;
        return newest != NEVER && newest - sinceNanos > (nowNanos - sinceNanos) / 2;
    }

    private void noteServed(long sinceNanos) {
        long newest = newestServedNanos;
        if (newest == NEVER || sinceNanos - newest >= SAMPLE_NANOS) {
            newestServedNanos = sinceNanos;
        }
    }

    /** Returns the time since the last sample, or 0 if none is due. */
    private long trySample(long nowNanos) {
        long last = sampledNanos;
        long elapsedNanos = last == NEVER ? SAMPLE_NANOS : nowNanos - last;
        return elapsedNanos >= SAMPLE_NANOS && SAMPLED.compareAndSet(this, last, nowNanos) ? elapsedNanos : 0;
    }
}
