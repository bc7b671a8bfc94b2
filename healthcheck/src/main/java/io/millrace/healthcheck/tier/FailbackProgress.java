package io.millrace.healthcheck.tier;

import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * How far a tier that lost traffic has got towards having it back. As an event, it continues that failback.
 *
 * @param parts the share of {@link Selection#WHOLE} that it may take now
 * @param remainingNanos the time until its next step; 0 unless a hold-down or a ramp is running
 */
@NullMarked
public record FailbackProgress(int tier, int parts, Phase phase, long remainingNanos) implements TierEvent {

    /** What the tier waits for. */
    public enum Phase {
        /** For its endpoints to recover. */
        FAILED,
        /** For a manual failback, with healthy endpoints. */
        OPERATOR,
        HOLD_DOWN,
        RAMP
    }

    public FailbackProgress {
        if (tier < 0 || parts < 0 || parts > Selection.WHOLE || remainingNanos < 0) {
            throw new IllegalArgumentException("tier " + tier + " with " + parts + " parts and " + remainingNanos
                    + " ns left (expected: no negative number, and at most " + Selection.WHOLE + " parts)");
        }
    }

    /** Finds the progress of a tier; null if it has lost no traffic. */
    public static @Nullable FailbackProgress of(int tier, List<FailbackProgress> all) {
        return all.stream().filter(each -> each.tier() == tier).findFirst().orElse(null);
    }
}
