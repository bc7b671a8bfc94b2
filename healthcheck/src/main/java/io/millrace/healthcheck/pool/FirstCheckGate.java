package io.millrace.healthcheck.pool;

import io.millrace.healthcheck.tier.Mode;
import io.millrace.healthcheck.tier.Selection;
import io.millrace.healthcheck.tier.TierSelection;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Decides whether a pool's new traffic waits for first health check results. It waits only while a missing result
 * could change which tier gets the traffic, so adding an endpoint to a healthy pool delays nothing.
 *
 * <p>Threading: the health loop.
 */
@NullMarked
final class FirstCheckGate {

    private boolean closed = true;

    /** The shares that traffic follows; empty while it waits. */
    private List<Integer> activeParts = List.of();

    /** Returns the first tier whose results new traffic waits for, or -1 if {@code selected} may take effect. */
    int awaitedTier(FirstCheck policy, Selection selected, TierSelection shares, List<List<Member>> tiers) {
        boolean awaitsWholeTier = closed && policy == FirstCheck.AWAIT_TIER;
        boolean heldTierGains = false;
        int onLowerTiers = Selection.WHOLE;
        for (int tier = 0; tier < tiers.size(); tier++) {
            int share = selected.parts().get(tier);
            onLowerTiers -= share;
            boolean resultMatters = selected.mode() != Mode.NORMAL
                    || (onLowerTiers > 0 && shares.mayTakeMore(tier))
                    || heldTierGains
                    || (awaitsWholeTier && share > 0);
            if (resultMatters && tiers.get(tier).stream().anyMatch(FirstCheckGate::mayBecomeAvailable)) {
                closed = true;
                forgetShares();
                return tier;
            }
            heldTierGains |= shares.exceedsHold(tier) && (tier >= activeParts.size() || share > activeParts.get(tier));
        }
        closed = false;
        activeParts = selected.parts();
        return -1;
    }

    /** Call it when servers have moved between tiers. */
    void forgetShares() {
        activeParts = List.of();
    }

    static boolean mayBecomeAvailable(Member member) {
        return member.pending() && member.plan().open();
    }
}
