package io.millrace.healthcheck.tier;

import static io.millrace.healthcheck.tier.Selection.WHOLE;
import static io.millrace.healthcheck.tier.TierState.SERVING;

import io.millrace.healthcheck.tier.FailbackProgress.Phase;
import io.millrace.healthcheck.tier.TierEvent.Signal;
import io.millrace.healthcheck.tier.TierState.Failed;
import io.millrace.healthcheck.tier.TierState.Held;
import io.millrace.healthcheck.tier.TierState.HoldDown;
import io.millrace.healthcheck.tier.TierState.Ramp;
import io.millrace.healthcheck.tier.TierState.Released;
import org.jspecify.annotations.NullMarked;

/**
 * The state machine that decides how much traffic a tier may take. It is pure: a policy, an instant, and functions.
 *
 * <pre>
 *   Serving --weaker--> Failed --stronger--> HoldDown --time--> Ramp --time--> Serving
 *                         |                     |                 ^
 *                         '--manual failback, and a later         | stronger
 *                            tier has traffic--> Held --operator--> Released
 * </pre>
 *
 * A share falls at once with the tier's strength, and rises by one step at a time, never above that strength. So a
 * flapping tier moves traffic once, and does not get all of it back cold, as it would with shares that follow the
 * strength alone. A share that a tier took because no other could stays, since moving it again would gain nothing.
 */
@NullMarked
record Failback(TierPolicy policy, long nowNanos) {

    TierState next(TierState state, TierEvent event) {
        TierState next = switch (event) {
            case TierEvent.Strength strength -> stepIfDue(observe(state, strength), strength.full());
            case TierEvent.Selected selected -> onSelected(state, selected);
            case TierEvent.Served served -> onServed(state, served);
            case TierEvent.Recorded recorded -> onRecorded(state, recorded);
            case FailbackProgress progress -> state instanceof Held ? state : resume(progress);
            case Signal.FAILBACK -> mayFailBack(state) ? new Released(state.share()) : state;
            case Signal.RELEASED -> state instanceof Held ? new Released(state.share()) : state;
            case Signal.SKIP_HOLD_DOWN -> state instanceof Held ? state : SERVING;
            case Signal.OUTAGE_ENDED ->
                state instanceof Held held ? new Held(held.confirmed(), held.confirmed(), 0, null) : state;
            case Signal.REPLACED -> SERVING;
        };
        return next.share() == WHOLE ? SERVING : next;
    }

    /** Whether the tier gets no traffic at all, even if no other can serve: it lacks the writes of the standby. */
    boolean isFenced(TierState state) {
        return policy.hasStandby() && state instanceof Held held && held.isConfirmed();
    }

    /** Whether the tier is healthy, and its ramp has not begun. */
    static boolean mayFailBack(TierState state) {
        return state instanceof HoldDown || (state instanceof Held held && held.healthySinceNanos() != null);
    }

    /** The time until the next step, or {@link TierSelection#NEVER}. With automatic failback, a hold is a hold-down. */
    long dueInNanos(TierState state) {
        long holdDownNanos = policy.holdDown().toNanos();
        return switch (state) {
            case Ramp ramp -> left(policy.rampInterval().toNanos(), ramp.sinceNanos());
            case HoldDown holdDown -> left(holdDownNanos, holdDown.sinceNanos());
            case Held held -> {
                Long sinceNanos = held.healthySinceNanos();
                yield sinceNanos == null || policy.manualFailback()
                        ? TierSelection.NEVER
                        : left(holdDownNanos, sinceNanos);
            }
            default -> TierSelection.NEVER;
        };
    }

    private long left(long waitNanos, long sinceNanos) {
        return Math.max(0, sinceNanos + waitNanos - nowNanos);
    }

    /** The state as peers and a successor process get it. */
    FailbackProgress progress(int tier, TierState state) {
        long dueInNanos = dueInNanos(state);
        return dueInNanos == TierSelection.NEVER
                ? new FailbackProgress(tier, state.share(), mayFailBack(state) ? Phase.OPERATOR : Phase.FAILED, 0)
                : new FailbackProgress(
                        tier, state.share(), state instanceof Ramp ? Phase.RAMP : Phase.HOLD_DOWN, dueInNanos);
    }

    private TierState resume(FailbackProgress progress) {
        long waitNanos = (progress.phase() == Phase.RAMP ? policy.rampInterval() : policy.holdDown()).toNanos();
        long sinceNanos = nowNanos - Math.max(0, waitNanos - progress.remainingNanos());
        return switch (progress.phase()) {
            case FAILED -> new Failed(progress.parts());
            case OPERATOR -> new Held(progress.parts(), WHOLE, 0, sinceNanos);
            case HOLD_DOWN -> new HoldDown(progress.parts(), sinceNanos);
            case RAMP -> new Ramp(progress.parts(), sinceNanos);
        };
    }

    private TierState observe(TierState state, TierEvent.Strength strength) {
        int before = rounded(state.share());
        int share = Math.min(before, strength.lasting());
        boolean healthy = strength.full() > share;
        if (state instanceof Held held) {
            Long since = held.healthySinceNanos() == null ? Long.valueOf(nowNanos) : held.healthySinceNanos();
            return new Held(share, rounded(held.confirmed()), held.offered(), healthy ? since : null);
        }
        if (!healthy) {
            return share == before && isReturning(state) ? paused(share) : new Failed(share);
        }
        return switch (state) {
            case Released _ -> new Ramp(share, nowNanos - policy.rampInterval().toNanos());
            case Ramp ramp -> new Ramp(share, ramp.sinceNanos());
            case HoldDown holdDown -> new HoldDown(share, holdDown.sinceNanos());
            default -> new HoldDown(share, nowNanos);
        };
    }

    /** A reload may switch overprovisioning off in the middle of a split. The larger side then gets all. */
    private int rounded(int share) {
        if (policy.overprovisioning() > 0) {
            return share;
        }
        return share >= WHOLE / 2 ? WHOLE : 0;
    }

    private static boolean isReturning(TierState state) {
        return state instanceof Ramp || state instanceof Released;
    }

    /** A manual failback lasts until the next failure, also for a part of the tier that recovers later. */
    private TierState paused(int share) {
        return policy.manualFailback() ? new Released(share) : new Failed(share);
    }

    private TierState stepIfDue(TierState state, int full) {
        if (dueInNanos(state) > 0) {
            return state;
        }
        boolean atOnce = policy.overprovisioning() == 0 || policy.rampInterval().isZero();
        int share = atOnce ? full : Math.min(full, state.share() + policy.rampStepPercent() * WHOLE / 100);
        return share < full ? new Ramp(share, nowNanos) : paused(share);
    }

    private TierState onSelected(TierState state, TierEvent.Selected selected) {
        int share = Math.max(state.share(), selected.share());
        boolean holds = policy.manualFailback() && selected.laterTiersServe();
        return switch (state) {
            case Held held -> {
                // A backup that never worked here, such as a mistyped one, has not failed.
                boolean mayKeep = !held.isConfirmed() || selected.laterTierFailed() || held.offered() > 0;
                int offered = mayKeep && share > held.share() ? share : 0;
                yield new Held(held.share(), held.confirmed(), offered, held.healthySinceNanos());
            }
            case Failed _ -> holds ? new Held(share, WHOLE, 0, null) : new Failed(share);
            case HoldDown holdDown ->
                holds ? new Held(share, WHOLE, 0, null) : new HoldDown(share, holdDown.sinceNanos());
            case Ramp ramp -> new Ramp(share, ramp.sinceNanos());
            case Released _ -> new Released(share);
            case TierState.Serving _ -> state;
        };
    }

    private TierState onServed(TierState state, TierEvent.Served served) {
        if (!(state instanceof Held held)) {
            boolean passedOver = served.later() && (state instanceof Failed || state instanceof HoldDown);
            return passedOver && policy.manualFailback() ? new Held(state.share(), state.share(), 0, null) : state;
        }
        Held next =
                served.later() ? new Held(held.share(), held.share(), held.offered(), held.healthySinceNanos()) : held;
        return served.here() && next.offered() > 0 && !isFenced(next)
                ? new Held(next.offered(), Math.max(next.confirmed(), next.offered()), 0, null)
                : next;
    }

    private static TierState onRecorded(TierState state, TierEvent.Recorded recorded) {
        int confirmed = recorded.confirmed() ? recorded.share() : WHOLE;
        if (state instanceof Held) {
            return recorded.confirmed() ? new Held(confirmed, confirmed, 0, null) : state;
        }
        return new Held(Math.min(state.share(), recorded.share()), confirmed, 0, null);
    }
}
