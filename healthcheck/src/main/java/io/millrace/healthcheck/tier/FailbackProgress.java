package io.millrace.healthcheck.tier;

import org.jspecify.annotations.NullMarked;

/**
 * How far a tier that lost traffic has got towards having it back.
 *
 * @param parts the share of {@link Selection#WHOLE} that it may take now
 * @param remainingNanos the time until its next step; 0 while it is {@link Phase#STOPPED}
 */
@NullMarked
public record FailbackProgress(int tier, int parts, Phase phase, long remainingNanos) {

    /** What the tier waits for. */
    public enum Phase {
        /** For its endpoints to recover, or for the operator. */
        STOPPED,
        HOLD_DOWN,
        RAMP
    }

    public FailbackProgress {
        if (tier < 0 || parts < 0 || parts > Selection.WHOLE || remainingNanos < 0) {
            throw new IllegalArgumentException("tier " + tier + " with " + parts + " parts and " + remainingNanos
                    + " ns left (expected: no negative number, and at most " + Selection.WHOLE + " parts)");
        }
    }
}
