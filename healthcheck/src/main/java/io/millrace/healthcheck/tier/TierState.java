package io.millrace.healthcheck.tier;

import static io.millrace.healthcheck.tier.Selection.WHOLE;

import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** All that a pool remembers about the failover of one tier. {@link Failback} has the transitions. */
@NullMarked
public sealed interface TierState {

    TierState SERVING = new Serving();

    /** The part of {@link Selection#WHOLE} that the tier may take while other tiers can serve the rest. */
    int share();

    /** It takes all that it can. */
    record Serving() implements TierState {
        @Override
        public int share() {
            return WHOLE;
        }
    }

    /** It cannot take more than its share. */
    record Failed(int share) implements TierState {}

    /** It has been able to take more since {@code sinceNanos}. */
    record HoldDown(int share, long sinceNanos) implements TierState {}

    /** Traffic is returning, and took its last step at {@code sinceNanos}. */
    record Ramp(int share, long sinceNanos) implements TierState {}

    /** Its ramp goes on without a hold-down as soon as it can take more. */
    record Released(int share) implements TierState {}

    /**
     * It waits for a manual failback.
     *
     * @param confirmed its share when a later tier last served a client; {@code WHOLE} if none has
     * @param offered a larger share that it has for lack of later tiers, and keeps if it serves a client; else 0
     * @param healthySinceNanos since when it could take more; null while it cannot
     */
    record Held(
            int share, int confirmed, int offered, @Nullable Long healthySinceNanos) implements TierState {
        public boolean isConfirmed() {
            return confirmed < WHOLE;
        }
    }
}
