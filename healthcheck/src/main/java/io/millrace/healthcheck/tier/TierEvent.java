package io.millrace.healthcheck.tier;

import org.jspecify.annotations.NullMarked;

/** What can change a {@link TierState}. Shares are parts of {@link Selection#WHOLE}. */
@NullMarked
public sealed interface TierEvent
        permits TierEvent.Strength,
                TierEvent.Selected,
                TierEvent.Served,
                TierEvent.Recorded,
                TierEvent.Signal,
                FailbackProgress {

    /**
     * What the tier's members can carry now.
     *
     * @param full the share, once all have finished their slow start
     * @param lasting the same if all members without a check result turn out healthy
     */
    record Strength(int full, int lasting) implements TierEvent {}

    /**
     * The pool's traffic has been divided.
     *
     * @param laterTierFailed whether a later tier has just lost members that were available
     */
    record Selected(int share, boolean laterTiersServe, boolean laterTierFailed) implements TierEvent {}

    /** Clients have been served, by this tier or by a later one. */
    record Served(boolean here, boolean later) implements TierEvent {}

    /** A hold has come from the state directory, a peer or an earlier version of the pool. */
    record Recorded(int share, boolean confirmed) implements TierEvent {}

    /** The events without data. */
    enum Signal implements TierEvent {
        /** The operator returns traffic to the tier if it is healthy. */
        FAILBACK,
        /** The record of its hold is gone, so traffic returns once it is healthy. */
        RELEASED,
        /** No other tier serves, so a hold-down would protect nothing. */
        SKIP_HOLD_DOWN,
        /** All tiers failed together, so a failover that no client has used was futile. */
        OUTAGE_ENDED,
        /** The tier consists of other servers now. */
        REPLACED
    }
}
