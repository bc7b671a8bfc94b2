package io.millrace.healthcheck.verdict;

import io.millrace.healthcheck.verdict.ProbeResult.Outcome;
import org.jspecify.annotations.NullMarked;

/** Counts the probes of a healthy target as failed, for a drill. The target's real {@link Verdict} is not affected. */
@NullMarked
public final class FailedProbes {

    private final int fall;
    private final long sinceNanos;
    private int failed;
    private long firstNanos;

    /** Only probes that start at {@code sinceNanos} or later count. */
    public FailedProbes(CheckTiming timing, long sinceNanos) {
        this.fall = timing.fall();
        this.sinceNanos = sinceNanos;
    }

    /** Takes the result of a real probe. Returns whether it counted as a failure. */
    public boolean count(ProbeResult result, long startedNanos) {
        if (result.outcome() == Outcome.INCONCLUSIVE || startedNanos - sinceNanos < 0) {
            return false;
        }
        if (failed++ == 0) {
            firstNanos = startedNanos;
        }
        return true;
    }

    /** Whether enough probes have failed to mark the target DOWN. */
    public boolean down() {
        return failed >= fall;
    }

    /** When the first failed probe started. */
    public long firstNanos() {
        return firstNanos;
    }

    /** For example "3 checks failed". */
    @Override
    public String toString() {
        return failed + (failed == 1 ? " check failed" : " checks failed");
    }
}
