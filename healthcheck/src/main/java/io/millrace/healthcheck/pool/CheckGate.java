package io.millrace.healthcheck.pool;

import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.tier.FailbackProgress;
import io.millrace.healthcheck.tier.Mode;
import io.millrace.healthcheck.tier.Selection;
import io.millrace.healthcheck.tier.TierSelection;
import io.millrace.healthcheck.tier.TierState;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Decides whether a pool's new traffic waits for health checks. All of it waits during a {@link Monitor#pause}.
 * Otherwise it waits only while a missing first result could change which tier gets the traffic, so adding an endpoint
 * to a healthy pool delays nothing.
 *
 * <p>Threading: the health loop.
 */
@NullMarked
final class CheckGate {

    private final long inheritedNanos;
    private List<FailbackProgress> inherited;
    private boolean paused;
    private boolean pausesOnRecovery;

    /** Whether it has paused by itself, which only a restart of the pool ends. */
    private boolean recovering;

    /** The shares that traffic follows; empty while it waits. */
    private List<Integer> activeParts = List.of();

    /** The gate of a pool that starts, and continues the failbacks that stood so at {@code inheritedNanos}. */
    CheckGate(List<FailbackProgress> inherited, long inheritedNanos) {
        this.inherited = inherited;
        this.inheritedNanos = inheritedNanos;
    }

    /** Returns whether this begins or ends a pause. */
    boolean pause(boolean pause, boolean onRecovery) {
        boolean changed = !recovering && paused != pause;
        paused = pause;
        pausesOnRecovery = onRecovery;
        return changed;
    }

    /** A member has passed a check. Returns whether this begins a pause. */
    boolean onPassed(Member member) {
        boolean before = paused || recovering;
        recovering |= pausesOnRecovery
                && member.health() == Health.DOWN
                && member.plan().open();
        return recovering && !before;
    }

    boolean recovering() {
        return recovering;
    }

    /**
     * Whether any traffic may flow; call it before each selection. Inherited failbacks continue only when all first
     * results are in, because a tier without a result would begin its hold-down anew.
     */
    boolean tryOpen(List<Member> members, TierSelection shares) {
        if (paused || recovering || (!inherited.isEmpty() && members.stream().anyMatch(CheckGate::isAwaited))) {
            return false;
        }
        shares.resume(inherited, inheritedNanos);
        inherited = List.of();
        return true;
    }

    /** Returns the first tier whose results new traffic waits for, or -1 if {@code selected} may take effect. */
    int awaitedTier(FirstCheck policy, Selection selected, TierSelection shares, List<List<Member>> tiers) {
        boolean awaitsWholeTier = activeParts.isEmpty() && policy == FirstCheck.AWAIT_TIER;
        boolean heldTierGains = false;
        int onLaterTiers = Selection.WHOLE;
        for (int tier = 0; tier < tiers.size(); tier++) {
            int share = selected.parts().get(tier);
            onLaterTiers -= share;
            boolean resultMatters = selected.mode() != Mode.NORMAL
                    || (onLaterTiers > 0 && shares.limit(tier) > share)
                    || heldTierGains
                    || (awaitsWholeTier && share > 0);
            if (resultMatters && tiers.get(tier).stream().anyMatch(CheckGate::isAwaited)) {
                forgetShares();
                return tier;
            }
            heldTierGains |= shares.state(tier) instanceof TierState.Held held
                    && share > held.share()
                    && (tier >= activeParts.size() || share > activeParts.get(tier));
        }
        activeParts = selected.parts();
        return -1;
    }

    /** Call it when servers have moved between tiers. */
    void forgetShares() {
        activeParts = List.of();
    }

    static boolean isAwaited(Member member) {
        return member.pending() && member.plan().open();
    }
}
