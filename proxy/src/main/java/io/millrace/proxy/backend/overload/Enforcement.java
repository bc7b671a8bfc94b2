package io.millrace.proxy.backend.overload;

import io.millrace.proxy.backend.overload.QueueDetector.Backlog;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One period in which an endpoint has a limit.
 *
 * <p>Threading: under the monitor of its {@link LearnedLimit}.
 */
@NullMarked
final class Enforcement {

    enum Phase {
        /** The endpoint shows no queue, and only the requests that a full endpoint passes to it are limited. */
        OVERFLOW,
        /** The endpoint works off what it got before the limit, so latencies say nothing about the limit yet. */
        BACKLOG,
        /** All clients leave unanswered. */
        SILENT,
        LIMITING
    }

    private static final long MIN_IDLE_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long MIN_MEASURING_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** By how many the long-running responses must outnumber the others to disprove a backlog. */
    private static final int LONG_RUNNING_LEAD = 4;

    /** After so many errors in a row, errors raise the limit: nothing else would. */
    private static final int MANY_ERRORS = 16;

    final LimitSearch search;
    final Permits permits;
    final long sinceNanos;

    Phase phase;

    /** The {@link RequestKinds} that are limited. */
    long kinds;

    /** In {@code BACKLOG} and {@code SILENT}, how long a request is expected to stay. */
    long waitNanos;

    /** What called for the limit, if that was a growing queue. */
    @Nullable
    Backlog backlog;

    /** The latency when the limit took hold; 0 once the first round has been compared with it. */
    private long unlimitedNanos;

    private long latestNanos;

    /** Whether clients have left requests that were sent before the limit, which rules out a false alarm. */
    private boolean clientsLeft;

    /** The patience of the clients whose leaving called for the limit; 0 if something else did. */
    long patienceNanos;

    /** Whether a silence followed prompt responses, which load alone does not cause. */
    boolean sudden;

    private long limitingSinceNanos;
    private int leftWithoutQueue;

    private long reachedNanos;
    private long longRunningLead;
    private final InstantResponses instant = new InstantResponses();
    private int errors;
    private long measuredSinceNanos;
    private long answeredBefore;

    Enforcement(Phase phase, LimitSearch search, long kinds, long answered, long nowNanos) {
        this.phase = phase;
        this.search = search;
        this.kinds = kinds;
        this.permits = new Permits(nowNanos);
        this.sinceNanos = nowNanos;
        this.reachedNanos = nowNanos;
        beginMeasuring(answered, nowNanos);
    }

    /** Urgent requests may go beyond the limit, so that they get through a node that has less than its share of the endpoint. */
    boolean hasRoom(boolean urgent, long nowNanos) {
        boolean drained = phase == Phase.BACKLOG && nowNanos - sinceNanos > waitNanos;
        int inUse = permits.count(Math.max(drained ? 0 : waitNanos, search.usualNanos()), nowNanos);
        if (inUse < search.permits()) {
            return true;
        }
        reachedNanos = nowNanos;
        boolean beyond = urgent && phase == Phase.LIMITING && inUse < 2 * search.permits();
        search.onReached(urgent && !beyond);
        return beyond;
    }

    /** Returns false if the response shows that the limit is not needed. */
    boolean onResponse(@Nullable Permit permit, long kind, long latencyNanos, boolean success, long nowNanos) {
        latestNanos = latencyNanos;
        if (success && disprovedBy(permit, kind, latencyNanos, nowNanos)) {
            return false;
        }
        if (success && search.queued(latencyNanos) && latencyNanos > search.usualNanos() / 2) {
            kinds |= kind;
        }
        if (phase == Phase.SILENT) {
            beginLimiting(nowNanos);
        }
        if (permit == null || permit.issuedNanos - sinceNanos < 0) {
            return true;
        }
        if (!unproven() && instant.isException(latencyNanos, Math.max(waitNanos, search.usualNanos()))) {
            permits.cancel(permit);
            return true;
        }
        boolean telling = permits.answer(permit) && success;
        countResponse(success);
        if (phase == Phase.BACKLOG && success) {
            beginLimiting(nowNanos);
            unlimitedNanos = clientsLeft || backlog == null ? 0 : latencyNanos;
        } else if (telling && search.add(permit.issuedNanos, latencyNanos, nowNanos)) {
            boolean madeNoDifference = unlimitedNanos > 0 && search.stillTakes(unlimitedNanos);
            unlimitedNanos = 0;
            return !madeNoDifference;
        }
        return true;
    }

    /**
     * Returns false if this shows that the limit is not needed.
     *
     * @param late whether the client waited longer than the endpoint usually takes
     */
    boolean onUnanswered(@Nullable Permit permit, boolean late, long nowNanos) {
        if (permit == null) {
            clientsLeft |= late;
            return true;
        }
        permit.abandoned = true;
        if (late && !permits.overtaken(permit)) {
            search.onTooLate(permit.issuedNanos, nowNanos);
        }
        return !(late && leavesWithoutQueue(permit, nowNanos));
    }

    /** Whether a response shows that the backlog was none: it came too soon, or most requests take far longer by nature. */
    private boolean disprovedBy(@Nullable Permit permit, long kind, long latencyNanos, long nowNanos) {
        if (backlog == null || clientsLeft) {
            return false;
        }
        longRunningLead += backlog.outlastedBy(latencyNanos, nowNanos - sinceNanos) ? 1 : -1;
        return longRunningLead >= LONG_RUNNING_LEAD
                || (phase == Phase.BACKLOG
                        && permit == null
                        && backlog.disprovedBy(kind, latencyNanos, nowNanos - sinceNanos));
    }

    /** Whether the backlog has neither cost a client nor come back as the limit grew. */
    boolean mayBeFalseAlarm() {
        return backlog != null && !clientsLeft && search.starting();
    }

    boolean unproven() {
        return patienceNanos > 0 && search.starting();
    }

    /** Counts a client that has left. Returns whether clients keep leaving although the endpoint responds again. */
    private boolean leavesWithoutQueue(Permit permit, long nowNanos) {
        return unproven()
                && phase == Phase.LIMITING
                && permit.issuedNanos - limitingSinceNanos >= 0
                && nowNanos - permit.issuedNanos > Math.max(3 * latestNanos, patienceNanos / 2)
                && ++leftWithoutQueue > search.limit();
    }

    boolean idle(long nowNanos) {
        return nowNanos - reachedNanos > Math.max(MIN_IDLE_NANOS, 30 * search.usualNanos());
    }

    private boolean saturated(long nowNanos) {
        return phase == Phase.LIMITING
                && !search.starting()
                && nowNanos - reachedNanos < 2 * search.usualNanos() + MIN_MEASURING_NANOS / 10;
    }

    void beginLimiting(long nowNanos) {
        phase = Phase.LIMITING;
        waitNanos = 0;
        limitingSinceNanos = nowNanos;
        search.beginRound(nowNanos);
    }

    private void countResponse(boolean success) {
        errors = success ? 0 : Math.min(errors + 1, MANY_ERRORS);
        if (errors == MANY_ERRORS) {
            search.raiseByOne();
        }
    }

    private void beginMeasuring(long answered, long nowNanos) {
        answeredBefore = answered;
        measuredSinceNanos = nowNanos;
    }

    /** Returns the responses per second each time that the endpoint has been saturated long enough to tell, and else 0. */
    double measureSaturation(long answered, long nowNanos) {
        boolean saturated = saturated(nowNanos);
        boolean complete = nowNanos - measuredSinceNanos > Math.max(MIN_MEASURING_NANOS, 10 * search.usualNanos());
        double measured = saturated && complete ? perSecond(answered, nowNanos) : 0;
        if (complete || (!saturated && phase != Phase.OVERFLOW)) {
            beginMeasuring(answered, nowNanos);
        }
        return measured;
    }

    double perSecond(long answered, long nowNanos) {
        return (answered - answeredBefore) * 1e9 / Math.max(1, nowNanos - measuredSinceNanos);
    }
}
