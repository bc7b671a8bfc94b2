package io.millrace.proxy.backend.overload;

import io.millrace.proxy.backend.overload.Enforcement.Phase;
import io.millrace.proxy.backend.overload.QueueDetector.Backlog;
import io.millrace.proxy.backend.overload.SilenceDetector.Silence;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The concurrency limit of one endpoint. There is none until a {@link QueueDetector} or a {@link SilenceDetector} calls for one, and it ends
 * when requests no longer reach it.
 *
 * <p>Threading: any thread. Requests take its monitor only while there is a limit.
 */
@NullMarked
public final class LearnedLimit {

    /** A client that leaves sooner says nothing about the endpoint. */
    public static final long MIN_PATIENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** A client that waits longer than this, while responses have not come close, is taken for a long poll. */
    private static final long LONG_POLL_NANOS = TimeUnit.SECONDS.toNanos(4);

    /** Enough requests to notice that a silent endpoint responds again. */
    private static final int SILENT_LIMIT = 2;

    private static final long BACKLOG_MARGIN_NANOS = TimeUnit.SECONDS.toNanos(2);

    private record Detectors(QueueDetector queue, SilenceDetector silence) {}

    /** Null until the first request, so that pools without {@code overload} do not pay for it. */
    private volatile @Nullable Detectors detectors;

    private volatile @Nullable Enforcement enforcement;

    private int lastLimit;
    private double saturatedPerSecond;
    private double measuredPerSecond;

    // ---- state

    public synchronized LimitState state(long nowNanos) {
        Enforcement active = active(nowNanos);
        if (active != null && active.phase != Phase.OVERFLOW) {
            return new LimitState(
                    !active.unproven(), active.search.limit(), active.search.baseNanos(), saturatedPerSecond);
        }
        Detectors known = detectors;
        return known == null
                ? LimitState.UNKNOWN
                : new LimitState(false, lastLimit, known.queue.baseNanos(), saturatedPerSecond);
    }

    /** Continues from what another process, or an earlier endpoint at the same address, has learned. */
    public synchronized void restore(LimitState learned, long nowNanos) {
        lastLimit = learned.limit();
        detector(nowNanos).restart(learned.baseNanos());
        enforcement = null;
        if (learned.enforced()) {
            enforce(Phase.LIMITING, learned.limit(), 2 * learned.baseNanos(), RequestKinds.ALL, nowNanos);
        }
        saturatedPerSecond = learned.saturatedPerSecond();
    }

    /**
     * Whether the endpoint is still working off requests that it got before the limit took hold. Until then it is slow
     * because of load, and may not respond in time. This ends by itself, even if the endpoint never responds again.
     */
    public boolean backlogged(long nowNanos) {
        return phase(nowNanos) == Phase.BACKLOG;
    }

    /** Whether long polls or chance still explain the limit as well as overload does, so that nothing may be shed. */
    public synchronized boolean unproven(long nowNanos) {
        Enforcement active = active(nowNanos);
        return active != null && (active.unproven() || active.mayBeFalseAlarm());
    }

    /** The rate at saturation; 0 if unknown. A restored rate does not count, because it may be older than a reset. */
    public synchronized double measuredPerSecond() {
        return measuredPerSecond;
    }

    public synchronized void forgetSaturation() {
        measuredPerSecond = 0;
    }

    public boolean enforced(long nowNanos) {
        Phase phase = phase(nowNanos);
        return phase != null && phase != Phase.OVERFLOW;
    }

    /** Whether the limit may be far below what the endpoint can take, so that a queue in front of it proves no overload. */
    public synchronized boolean provisional(long nowNanos) {
        Enforcement active = active(nowNanos);
        return active != null && (active.phase == Phase.BACKLOG || active.search.starting());
    }

    /** How long a request takes at present; 0 if unknown. */
    public synchronized long usualNanos(long nowNanos) {
        Enforcement active = active(nowNanos);
        return active == null ? detector(nowNanos).baseNanos() : active.search.usualNanos();
    }

    // ---- admission

    /** Whether a request that the balancer sends here, and that has waited so long, needs a permit. */
    public synchronized boolean applies(long kind, long waitedNanos, long nowNanos) {
        Enforcement active = active(nowNanos);
        if (active == null || active.phase == Phase.OVERFLOW) {
            return false;
        }
        boolean morePatient = active.unproven() && waitedNanos > active.patienceNanos * 3 / 2;
        return !morePatient && RequestKinds.covers(active.kinds, kind);
    }

    /** Limits what the endpoint takes over from {@code full}, or the excess of a whole pool would bury it. */
    public void limitOverflowFrom(LearnedLimit full, long nowNanos) {
        if (phase(nowNanos) != null) {
            return;
        }
        int limit = full.state(nowNanos).limit();
        long usualNanos = full.usualNanos(nowNanos);
        synchronized (this) {
            if (enforcement == null) {
                enforce(Phase.OVERFLOW, Math.max(limit / 4, lastLimit / 2), usualNanos, 0, nowNanos);
            }
        }
    }

    public synchronized boolean hasRoom(boolean urgent, long nowNanos) {
        Enforcement active = active(nowNanos);
        return active == null || active.hasRoom(urgent, nowNanos);
    }

    /** Returns null if there is no limit. */
    public synchronized @Nullable Permit issue(long nowNanos) {
        Enforcement active = active(nowNanos);
        return active == null ? null : active.permits.issue(nowNanos);
    }

    /** Takes back the permit of a request that the endpoint is not working on. */
    public synchronized void cancel(Permit permit) {
        Enforcement active = enforcement;
        if (active != null && !permit.abandoned) {
            active.permits.cancel(permit);
        }
    }

    // ---- what requests report

    public void onSent(long nowNanos) {
        detector(nowNanos).countSent();
    }

    /** A request has ended before the endpoint had all of it. */
    public void onWithdrawn(long nowNanos) {
        detector(nowNanos).countWithdrawn();
    }

    /** A response head has come. The latency of an error is ignored, because errors are often quick. */
    public void onResponse(@Nullable Permit permit, long kind, long latencyNanos, boolean success, long nowNanos) {
        QueueDetector queues = detector(nowNanos);
        queues.countAnswered();
        silence(nowNanos).onResponse(latencyNanos, enforcement != null, nowNanos);
        endIfSlowByNature(latencyNanos, nowNanos);
        boolean limited = enforcement != null && adjust(permit, kind, latencyNanos, success, nowNanos);
        if (!limited && success) {
            Backlog backlog = queues.sample(kind, latencyNanos, nowNanos);
            if (backlog != null) {
                onBacklog(backlog, nowNanos);
            }
        }
    }

    /** The client has left, or a timeout has ended the wait, while the endpoint had the whole request. */
    public void onUnanswered(@Nullable Permit permit, long kind, long queuedNanos, long waitedNanos, long nowNanos) {
        detector(nowNanos).countWithdrawn();
        boolean late = waitedNanos >= MIN_PATIENCE_NANOS
                && waitedNanos > detector(nowNanos).baseNanos();
        if (enforcement != null) {
            boolean byNature = detector(nowNanos).answeredSince(nowNanos - waitedNanos)
                    || detector(nowNanos).longPoll(kind, waitedNanos, nowNanos);
            abandon(permit, late && (permit != null || !byNature), nowNanos);
        }
        if (late && !longPoll(kind, waitedNanos, nowNanos)) {
            Silence lasting = silence(nowNanos)
                    .onLeft(kind, queuedNanos + waitedNanos, detector(nowNanos).gapNanos(), nowNanos);
            if (lasting != null && (enforcement != null || !silence(nowNanos).excused(nowNanos))) {
                onSilence(lasting, nowNanos);
            }
        }
    }

    /** Whether only responses to requests as old as this one can tell a sudden slowdown from a queue. */
    public synchronized boolean awaitsLateResponse(long sentNanos, long nowNanos) {
        Enforcement active = active(nowNanos);
        return active != null && active.sudden && sentNanos - active.sinceNanos < 0;
    }

    /** A response has come after {@link #onUnanswered}. */
    public void onLateResponse(long latencyNanos, long nowNanos) {
        silence(nowNanos).renewExcuse(latencyNanos, nowNanos);
        endIfSlowByNature(latencyNanos, nowNanos);
    }

    private void endIfSlowByNature(long latencyNanos, long nowNanos) {
        if (enforcement == null) {
            return;
        }
        synchronized (this) {
            Enforcement active = enforcement;
            if (active != null
                    && active.sudden
                    && latencyNanos > Math.max(active.patienceNanos, nowNanos - active.sinceNanos)
                    && silence(nowNanos).showsNoQueue(latencyNanos, active.sinceNanos, nowNanos)) {
                end(active, nowNanos);
            }
        }
    }

    private synchronized void abandon(@Nullable Permit permit, boolean late, long nowNanos) {
        Enforcement active = active(nowNanos);
        if (active != null && !active.onUnanswered(permit, late, nowNanos)) {
            end(active, nowNanos);
            silence(nowNanos).excuse(nowNanos);
        }
    }

    private boolean longPoll(long kind, long waitedNanos, long nowNanos) {
        QueueDetector queues = detector(nowNanos);
        boolean patient = waitedNanos > LONG_POLL_NANOS && waitedNanos > 2 * queues.inOrderNanos();
        return enforcement == null && (patient || queues.longPoll(kind, waitedNanos, nowNanos));
    }

    // ---- changes of phase

    private synchronized void onBacklog(Backlog backlog, long nowNanos) {
        if (!enforced(nowNanos)) {
            Enforcement active =
                    enforce(Phase.BACKLOG, backlog.limit(), backlog.serviceNanos(), backlog.kinds(), nowNanos);
            active.waitNanos = backlog.waitNanos();
            active.backlog = backlog;
        }
    }

    private synchronized void onSilence(Silence seen, long nowNanos) {
        Enforcement active = active(nowNanos);
        if (active != null && active.unproven() && active.search.limit() <= SILENT_LIMIT) {
            active.phase = Phase.SILENT;
            active.waitNanos = active.patienceNanos;
        } else if (active == null || active.phase != Phase.BACKLOG) {
            long lastNanos = detector(nowNanos).inOrderNanos();
            boolean sudden = !enforced(nowNanos) && lastNanos > 0 && lastNanos < seen.patienceNanos() / 2;
            int limit = 3 * detector(nowNanos).baseNanos() > seen.patienceNanos() ? 1 : SILENT_LIMIT;
            active = enforce(Phase.SILENT, limit, usualNanos(nowNanos), 0, nowNanos);
            active.waitNanos = seen.patienceNanos();
            active.sudden = sudden;
            active.patienceNanos = seen.patienceNanos();
        }
        active.kinds |= seen.kinds();
    }

    /** Returns whether the endpoint's own requests are limited. */
    private synchronized boolean adjust(
            @Nullable Permit permit, long kind, long latencyNanos, boolean success, long nowNanos) {
        Enforcement active = active(nowNanos);
        if (active == null) {
            return false;
        }
        if (!active.onResponse(permit, kind, latencyNanos, success, nowNanos)) {
            end(active, nowNanos);
            return false;
        }
        long answered = detector(nowNanos).answered();
        if (active.phase == Phase.OVERFLOW && !active.search.starting()) {
            // The overflow has made this endpoint queue too.
            long serviceNanos = Math.max(active.search.baseNanos(), active.search.usualNanos() / 2);
            double limit = LimitSearch.limitFor(active.perSecond(answered, nowNanos), serviceNanos);
            Enforcement next = enforce(
                    Phase.BACKLOG, Math.max(limit, active.search.limit()), serviceNanos, active.kinds, nowNanos);
            next.waitNanos = latencyNanos;
            return true;
        }
        double measured = active.measureSaturation(answered, nowNanos);
        if (measured > 0) {
            measuredPerSecond = measuredPerSecond == 0 ? measured : (measuredPerSecond + measured) / 2;
            saturatedPerSecond = measuredPerSecond;
        }
        return active.phase != Phase.OVERFLOW;
    }

    private Enforcement enforce(Phase phase, double limit, long usualNanos, long kinds, long nowNanos) {
        QueueDetector queues = detector(nowNanos);
        LimitSearch search = new LimitSearch(limit, queues.baseNanos(), usualNanos, nowNanos);
        Enforcement next = new Enforcement(phase, search, kinds, queues.answered(), nowNanos);
        enforcement = next;
        if (phase != Phase.OVERFLOW) {
            measuredPerSecond = 0;
            saturatedPerSecond = 0;
        }
        return next;
    }

    private void end(Enforcement ended, long nowNanos) {
        enforcement = null;
        if (ended.phase != Phase.OVERFLOW) {
            detector(nowNanos).restart(ended.search.baseNanos());
            lastLimit = ended.search.starting() ? lastLimit : ended.search.limit();
        }
    }

    /** The enforcement after the changes that time alone brings. */
    private @Nullable Enforcement active(long nowNanos) {
        Enforcement active = enforcement;
        if (active != null && active.idle(nowNanos)) {
            end(active, nowNanos);
        } else if (active != null
                && active.phase == Phase.BACKLOG
                && nowNanos - active.sinceNanos > 2 * active.waitNanos + BACKLOG_MARGIN_NANOS) {
            active.beginLimiting(nowNanos);
        }
        return enforcement;
    }

    private @Nullable Phase phase(long nowNanos) {
        if (enforcement == null) {
            return null;
        }
        synchronized (this) {
            Enforcement active = active(nowNanos);
            return active == null ? null : active.phase;
        }
    }

    private QueueDetector detector(long nowNanos) {
        return detectors(nowNanos).queue;
    }

    private SilenceDetector silence(long nowNanos) {
        return detectors(nowNanos).silence;
    }

    private Detectors detectors(long nowNanos) {
        Detectors known = detectors;
        if (known != null) {
            return known;
        }
        synchronized (this) {
            if (detectors == null) {
                detectors = new Detectors(new QueueDetector(nowNanos), new SilenceDetector(nowNanos));
            }
            return detectors;
        }
    }
}
