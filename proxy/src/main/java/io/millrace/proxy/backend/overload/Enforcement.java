package io.millrace.proxy.backend.overload;

import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One period in which an endpoint has a limit. A request counts until its response head, and outlasts a client that leaves, because
 * the backend may go on working. So does the backlog from before the limit.
 *
 * <p>Threading: under the monitor of its {@link LearnedLimit}.
 */
@NullMarked
final class Enforcement {
    private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long MIN_IDLE_NANOS = 10 * SECOND_NANOS;
    private static final long MIN_MEASURING_NANOS = 3 * SECOND_NANOS;

    /** In usual latencies, when a request that later ones have overtaken is a long poll, unless there is a queue. */
    private static final int LONG_POLL_LATENCIES = 3;

    private static final int MAX_CREDITS = 32;

    final LimitSearch search;

    /** The typical latency under the limit. */
    long usualNanos;

    /** The longest that a client has waited before it left the endpoint's queue; 0 if none has left. */
    long patienceNanos;

    /** Whether the limit has turned out to gain nothing. */
    boolean useless;

    private final Baseline baseline;
    private final Backlog backlog;
    private final long sinceNanos;
    private final Set<Permit> oldestFirst = new LinkedHashSet<>();
    private Round round;
    private long backlogOpen;
    private boolean drained;
    private boolean served;
    private double stretch;
    private long slowNanos;
    private long issuedNanos;
    private long newestServedNanos;
    private long reachedNanos;
    private long measuredSinceNanos;
    private long measuredResponses;

    private boolean proven;
    private long firstServedNanos;
    private int leftWithoutQueue;

    /** By kind, how many requests may go without a permit. Only prompt responses renew it, so they cannot pile up. */
    private final int[] credits = new int[RequestKinds.COUNT];

    /** Credits for the kinds that have had no response under the limit yet. */
    private int firstCredits = MAX_CREDITS / 2;

    Enforcement(Baseline baseline, Backlog backlog, long nowNanos) {
        this.baseline = baseline;
        this.backlog = backlog;
        search = new LimitSearch(backlog, baseline.settled);
        round = new Round(search.limit(), 0);
        usualNanos = backlog.usualNanos();
        backlogOpen = backlog.open();
        drained = backlogOpen == 0;
        proven = drained;
        sinceNanos = nowNanos;
        issuedNanos = nowNanos - SECOND_NANOS / 2;
        newestServedNanos = nowNanos;
        reachedNanos = nowNanos;
        measuredSinceNanos = nowNanos;
    }

    /** Whether a queue explains the endpoint's delays. This ends by itself, even if it never responds again. */
    boolean backlogged(long nowNanos) {
        return !drained
                && backlog.perNano() * (nowNanos - sinceNanos - 2 * SECOND_NANOS) < 2 * backlog.open()
                && backlog.perNano() > 0
                && !backlog.silent();
    }

    /** Whether it may still be a false alarm. */
    boolean unproven() {
        return !proven;
    }

    boolean exempts(long kind) {
        return credits[RequestKinds.index(kind)] + firstCredits > 0
                && (baseline.cheap(kind, Math.max(usualNanos, slowNanos))
                        || (backlog.silent() && !proven && !baseline.observed(kind)));
    }

    /** Urgent requests may go beyond the limit, so that they get through a node that has less than its share of the endpoint. */
    boolean hasRoom(boolean urgent, long waitedNanos, long nowNanos) {
        long inUse = inUse(nowNanos);
        long silentNanos = Math.min((nowNanos - newestServedNanos) / 8, MIN_MEASURING_NANOS);
        long dueNanos =
                served ? usualNanos : Math.min(baseline.typicalNanos(), usualNanos / (backlog.silent() ? 8 : 1));
        // An endpoint that has lost all its requests would otherwise never show its recovery.
        if (inUse < search.limit() || nowNanos - issuedNanos > SECOND_NANOS / 2 + silentNanos + 2 * dueNanos) {
            return true;
        }
        boolean morePatient = !proven && backlog.silent() && waitedNanos > backlog.usualNanos() * 5 / 4;
        boolean beyond = morePatient
                ? oldestFirst.size() < search.limit() + MAX_CREDITS
                : urgent && served && inUse <= 2L * search.limit();
        reachedNanos = nowNanos;
        round.reached = true;
        round.urgentWaited |= urgent && !beyond;
        return beyond;
    }

    private long inUse(long nowNanos) {
        for (Iterator<Permit> permits = oldestFirst.iterator(); permits.hasNext(); ) {
            Permit permit = permits.next();
            if (!expired(permit, nowNanos)) {
                break;
            }
            permits.remove();
        }
        double unfinished = patienceNanos == 0 ? 0 : backlog.open() - backlog.perNano() * (nowNanos - sinceNanos);
        return oldestFirst.size() + (drained ? 0 : Math.max(backlogOpen, (long) Math.max(0, unfinished)));
    }

    private boolean expired(Permit permit, long nowNanos) {
        long ageNanos = nowNanos - permit.issuedNanos;
        if (!overtaken(permit)) {
            return permit.abandoned
                    && ageNanos > SECOND_NANOS + LONG_POLL_LATENCIES * Math.max(permit.waitedNanos, usualNanos);
        }
        if (permit.abandoned) {
            return ageNanos > Math.max(usualNanos, search.queued(stretch) ? 2 * permit.waitedNanos : 0);
        }
        int latencies = search.queued(stretch) ? 10 * LONG_POLL_LATENCIES : LONG_POLL_LATENCIES;
        return ageNanos > latencies * (usualNanos + Baseline.JITTER_NANOS);
    }

    private boolean overtaken(Permit permit) {
        return newestServedNanos - permit.issuedNanos > 0;
    }

    @Nullable
    Permit issue(long kind, long nowNanos) {
        if (exempts(kind)) {
            if (credits[RequestKinds.index(kind)] > 0) {
                credits[RequestKinds.index(kind)]--;
            } else {
                firstCredits--;
            }
            return null;
        }
        Permit permit = new Permit(kind, nowNanos);
        if (drained || inUse(nowNanos) < search.limit()) {
            round.add(permit, usualNanos);
        }
        oldestFirst.add(permit);
        issuedNanos = nowNanos;
        return permit;
    }

    void cancel(Permit permit) {
        permit.open = false;
        oldestFirst.remove(permit);
    }

    void onResponse(@Nullable Permit permit, long kind, long latencyNanos, boolean success, long nowNanos) {
        measuredResponses++;
        useless |= success
                && !served
                && backlog.silent()
                && QueueDetector.showsImpatience(latencyNanos, backlog.usualNanos());
        int index = RequestKinds.index(kind);
        credits[index] =
                baseline.cheap(kind, Math.max(usualNanos, slowNanos)) ? Math.min(credits[index] + 2, MAX_CREDITS) : 0;
        if (nowNanos - latencyNanos - sinceNanos < 0) {
            backlogOpen--;
            return;
        } else if (permit == null) {
            return;
        }
        boolean counted = oldestFirst.contains(permit);
        cancel(permit);
        newestServedNanos = overtaken(permit) ? newestServedNanos : permit.issuedNanos;
        drained |= backlogOpen <= 0 || !backlogged(nowNanos) || !search.queued(baseline.stretch(kind, latencyNanos));
        if (success && counted) {
            if (baseline.typicalNanos() == 0 || (!baseline.trusted() && latencyNanos < baseline.typicalNanos())) {
                baseline.learn(kind, latencyNanos, 1, nowNanos);
            }
            permit.waitedNanos = latencyNanos;
            slowNanos = Math.max(baseline.costly(kind) ? latencyNanos : 0, slowNanos - slowNanos / 32);
            int span = served ? 8 + search.limit() / 4 : 1;
            stretch += (baseline.stretch(kind, latencyNanos) - stretch) / span;
            usualNanos += (Math.min(latencyNanos, 4 * (usualNanos + Baseline.JITTER_NANOS)) - usualNanos) / span;
            if (!served && backlog.open() > search.limit() && !backlog.silent()) {
                search.onFirstServed(stretch, backlogOpen);
            }
            search.onServed(baseline.stretch(kind, latencyNanos), nowNanos - reachedNanos < latencyNanos);
            proven |= !backlog.silent();
            firstServedNanos = served ? firstServedNanos : nowNanos;
            served = true;
        }
        endRoundIfOver(nowNanos);
    }

    /** @param late whether the client has waited longer than the endpoint usually takes */
    void onUnanswered(@Nullable Permit permit, boolean late, long queuedNanos, long waitedNanos, long nowNanos) {
        backlogOpen -= nowNanos - waitedNanos - sinceNanos < 0 ? 1 : 0;
        // A request that hangs among prompt ones has waited in no queue.
        boolean byQueue = late
                && (newestServedNanos - nowNanos + waitedNanos <= 0
                        || !served
                        || search.queued(stretch)
                        || waitedNanos < 2 * LONG_POLL_LATENCIES * usualNanos);
        if (byQueue) {
            patienceNanos = Math.max(patienceNanos, queuedNanos + waitedNanos);
        }
        if (permit != null) {
            // Clients that go on leaving beside prompt responses wait in no queue.
            boolean unexplained = late
                    && !proven
                    && served
                    && permit.issuedNanos - firstServedNanos > 0
                    && waitedNanos > LONG_POLL_LATENCIES * usualNanos;
            useless |= unexplained && ++leftWithoutQueue > 2;
            permit.open = false;
            permit.abandoned = true;
            permit.waitedNanos = byQueue && waitedNanos > queuedNanos ? waitedNanos : 0;
            endRoundIfOver(nowNanos);
        }
    }

    private void endRoundIfOver(long nowNanos) {
        if (round.over(usualNanos, nowNanos)) {
            Round.Result result = round.result(baseline, nowNanos);
            search.steer(
                    result,
                    round.reached,
                    round.urgentWaited,
                    patienceNanos == 0 ? 0 : (double) usualNanos / patienceNanos);
            proven |= served && round.mostlyServed();
            round = new Round(search.limit(), result.error());
        }
    }

    boolean idle(long nowNanos) {
        return nowNanos - reachedNanos > Math.max(MIN_IDLE_NANOS, 10 * usualNanos);
    }

    /** Returns the responses per second each time that the endpoint has been saturated long enough to tell, and else 0. */
    double measureSaturation(long nowNanos) {
        long nanos = nowNanos - measuredSinceNanos;
        boolean saturated = served
                && measuredSinceNanos - firstServedNanos >= 0
                && !search.starting()
                && nowNanos - reachedNanos < 2 * usualNanos + MIN_MEASURING_NANOS / 10;
        if (saturated && nanos < Math.max(MIN_MEASURING_NANOS, 10 * usualNanos)) {
            return 0;
        }
        double perSecond = saturated ? measuredResponses * 1e9 / nanos : 0;
        measuredResponses = 0;
        measuredSinceNanos = nowNanos;
        return perSecond;
    }
}
