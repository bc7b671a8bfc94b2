package io.millrace.proxy.backend.overload;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The concurrency limit of one endpoint. There is none until its {@link QueueDetector} calls for one, and it ends when requests no
 * longer reach it, or when it gains nothing.
 *
 * <p>Threading: any thread. Requests take its monitor only while there is a limit.
 */
@NullMarked
public final class LearnedLimit {
    /** A client that leaves sooner says nothing about the endpoint. */
    public static final long MIN_PATIENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** Null until the first request, so that pools without {@code overload} do not pay for it. */
    private volatile @Nullable QueueDetector detector;

    private volatile @Nullable Enforcement enforcement;

    private int lastLimit;
    private double saturatedPerSecond;
    private double measuredPerSecond;

    // ---- state

    public synchronized LimitState state(long nowNanos) {
        Enforcement active = active(nowNanos);
        QueueDetector known = detector;
        return known == null
                ? LimitState.UNKNOWN
                : new LimitState(
                        active != null && !active.unproven(),
                        active == null ? lastLimit : active.search.limit(),
                        known.baseline.typicalNanos(),
                        saturatedPerSecond);
    }

    /** Continues from what another process, or an earlier endpoint at the same address, has learned. */
    public synchronized void restore(LimitState learned, long nowNanos) {
        lastLimit = learned.limit();
        detector(nowNanos).baseline.restore(learned.baseNanos(), nowNanos);
        enforcement = null;
        if (learned.enforced()) {
            enforce(new Backlog(learned.limit(), 1, 0, 0, 2 * learned.baseNanos(), 0, Double.NaN, false), nowNanos);
        }
        saturatedPerSecond = learned.saturatedPerSecond();
    }

    /** Whether the endpoint is still working off requests that it got before the limit, and so may not respond in time. */
    public synchronized boolean backlogged(long nowNanos) {
        Enforcement active = active(nowNanos);
        return active != null && active.backlogged(nowNanos);
    }

    /** Whether long polls or chance still explain the limit as well as overload does, so that nothing may be shed. */
    public synchronized boolean unproven(long nowNanos) {
        Enforcement active = active(nowNanos);
        return active != null && active.unproven();
    }

    /** The rate at saturation; 0 if unknown. A restored rate does not count, because it may be older than a reset. */
    public synchronized double measuredPerSecond() {
        return measuredPerSecond;
    }

    public synchronized void forgetSaturation() {
        measuredPerSecond = 0;
    }

    public boolean enforced(long nowNanos) {
        if (enforcement == null) {
            return false;
        }
        synchronized (this) {
            return active(nowNanos) != null;
        }
    }

    /** The longest that a client has waited before it left the endpoint under this limit; 0 if none has left. */
    public synchronized long patienceNanos(long nowNanos) {
        Enforcement active = active(nowNanos);
        return active == null ? 0 : active.patienceNanos;
    }

    /** How long a request takes at present; 0 if unknown. */
    public synchronized long usualNanos(long nowNanos) {
        Enforcement active = active(nowNanos);
        return active == null ? detector(nowNanos).baseline.typicalNanos() : active.usualNanos;
    }

    // ---- admission

    /** Limits an endpoint that takes over from {@code full} once requests pile up there, or the excess of a whole pool would bury it. */
    public void limitOverflowFrom(LearnedLimit full, long nowNanos) {
        QueueDetector own = detector(nowNanos);
        long open = own.open();
        if (!enforced(nowNanos) && !own.slowed && open > 2 + 1.5 * own.steadyOpen) {
            own.baseline.borrow(full.detector(nowNanos).baseline, nowNanos);
            int limit = full.state(nowNanos).limit();
            long usualNanos = full.usualNanos(nowNanos);
            double first = Math.max(Math.max(limit, own.steadyOpen) / 2, own.fittingLimit + 1);
            double perNano = limit / (usualNanos + 1.0);
            enforce(new Backlog(first, 1, open, perNano, usualNanos, 0, Double.NaN, false), nowNanos);
        }
    }

    public synchronized boolean hasRoom(long kind, boolean urgent, long waitedNanos, long nowNanos) {
        Enforcement active = active(nowNanos);
        return active == null || active.exempts(kind) || active.hasRoom(urgent, waitedNanos, nowNanos);
    }

    /** Returns null if the request needs no permit. */
    public synchronized @Nullable Permit issue(long kind, long nowNanos) {
        Enforcement active = active(nowNanos);
        return active == null ? null : active.issue(kind, nowNanos);
    }

    /** Takes back the permit of a request that the endpoint is not working on. */
    public synchronized void cancel(Permit permit) {
        Enforcement active = enforcement;
        if (active != null && !permit.abandoned) {
            active.cancel(permit);
        }
    }

    // ---- what requests report

    public void onSent(long kind, long nowNanos) {
        QueueDetector queues = detector(nowNanos);
        Backlog backlog = enforcement == null ? queues.look(nowNanos) : null;
        if (backlog != null) {
            enforce(backlog, nowNanos);
        }
        queues.onSent(kind);
    }

    /** A request has ended before the endpoint had all of it. */
    public void onWithdrawn(long nowNanos) {
        detector(nowNanos).withdrawn.increment();
    }

    /** A response head has come. The latency of an error is ignored, because errors are often quick. */
    public void onResponse(@Nullable Permit permit, long kind, long latencyNanos, boolean success, long nowNanos) {
        QueueDetector queues = detector(nowNanos);
        queues.answered.increment();
        if (enforcement != null) {
            adjust(permit, kind, latencyNanos, success, nowNanos);
        } else if (success) {
            queues.onServed(kind, latencyNanos, nowNanos);
        }
    }

    /** The client has left, or a timeout has ended the wait, while the endpoint had the whole request. */
    public void onUnanswered(@Nullable Permit permit, long kind, long queuedNanos, long waitedNanos, long nowNanos) {
        QueueDetector queues = detector(nowNanos);
        queues.withdrawn.increment();
        boolean late = waitedNanos >= Math.max(MIN_PATIENCE_NANOS, queues.baseline.typicalNanos());
        if (late) {
            queues.onLeft(waitedNanos);
            queues.baseline.observe(kind, waitedNanos);
        }
        Enforcement active = enforcement;
        if (active != null) {
            synchronized (this) {
                active.onUnanswered(permit, late, queuedNanos, waitedNanos, nowNanos);
            }
        }
    }

    private synchronized void adjust(
            @Nullable Permit permit, long kind, long latencyNanos, boolean success, long nowNanos) {
        Enforcement active = active(nowNanos);
        if (active == null) {
            return;
        }
        if (success) {
            detector(nowNanos).baseline.observe(kind, latencyNanos);
        }
        active.onResponse(permit, kind, latencyNanos, success, nowNanos);
        double measured = active.measureSaturation(nowNanos);
        if (measured > 0) {
            measuredPerSecond = measuredPerSecond == 0 ? measured : (measuredPerSecond + measured) / 2;
            saturatedPerSecond = measuredPerSecond;
        }
    }

    // ---- start and end

    private synchronized void enforce(Backlog backlog, long nowNanos) {
        if (enforcement == null) {
            enforcement = new Enforcement(detector(nowNanos).baseline, backlog, nowNanos);
            measuredPerSecond = 0;
            saturatedPerSecond = 0;
        }
    }

    /** The enforcement, unless it is over. */
    private @Nullable Enforcement active(long nowNanos) {
        Enforcement active = enforcement;
        if (active != null && (active.useless || active.idle(nowNanos))) {
            enforcement = null;
            detector(nowNanos).restart();
            lastLimit = active.search.starting() ? lastLimit : active.search.limit();
        }
        return enforcement;
    }

    private QueueDetector detector(long nowNanos) {
        QueueDetector known = detector;
        if (known != null) {
            return known;
        }
        synchronized (this) {
            if (detector == null) {
                detector = new QueueDetector(nowNanos);
            }
            return detector;
        }
    }
}
