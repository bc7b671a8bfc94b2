package io.millrace.healthcheck.pool;

import io.millrace.healthcheck.tier.Selection;
import io.millrace.healthcheck.tier.TierState;
import java.util.List;

/**
 * How a pool stands, for display.
 *
 * @param selection the share of each tier, and on what ground
 * @param heldBack whether a tier that is well again waits for its traffic: for its hold-down, its ramp, or the operator
 * @param mayFailBack whether the operator's word would let one return now: it waits, and its ramp has not begun
 * @param members in the order of the plan
 * @param tiers the state of each tier at {@code atNanos}
 */
public record PoolStatus(
        String name,
        Selection selection,
        boolean heldBack,
        boolean mayFailBack,
        List<MemberStatus> members,
        List<TierState> tiers,
        long atNanos) {
    public PoolStatus {
        members = List.copyOf(members);
    }
}
