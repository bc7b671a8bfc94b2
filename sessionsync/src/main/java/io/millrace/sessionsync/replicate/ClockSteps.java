package io.millrace.sessionsync.replicate;

import io.millrace.sessionsync.clock.HybridClock;
import io.millrace.sessionsync.clock.VersionFilter;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The steps of the wall clock that leave wrong versions behind.
 *
 * <p>After a step back, the versions that a peer with the same time would refuse are wrong. A node cannot know whether
 * that step corrected its clock or broke it. So if a later step undoes it, the node's writes in between are wrong: they
 * would lose to older writes that its peers still have.
 *
 * <p>Threading: the replication thread.
 */
@NullMarked
final class ClockSteps {

    /** Gives the wrong versions new ones above all others, and returns the highest. */
    interface Repair {
        long restamp(VersionFilter wrong);
    }

    /** The last step back, and the version that its repair gave. */
    private record StepBack(long fromMillis, long toMillis, long restamped) {}

    private final HybridClock clock;
    private final int ownOrigin;
    private final Repair repair;
    private long lastMillis;
    private @Nullable StepBack stepBack;

    ClockSteps(HybridClock clock, int origin, Repair repair) {
        this.clock = clock;
        this.ownOrigin = origin & 0xffff;
        this.repair = repair;
    }

    /** Call it with each reading of the wall clock, before any version is made from that. */
    void onTime(long wallMillis) {
        long beforeMillis = lastMillis;
        lastMillis = wallMillis;
        StepBack back = stepBack;
        if (wallMillis < beforeMillis && clock.tooFarAhead(wallMillis)) {
            long restamped = repair.restamp((version, origin) -> !HybridClock.credible(version, wallMillis));
            stepBack = new StepBack(beforeMillis, wallMillis, restamped);
        } else if (back != null && wallMillis >= back.fromMillis() - HybridClock.CREDIBLE_LEAD_MILLIS / 2) {
            stepBack = null;
            // If the time has come without a step, the step back was right.
            if (wallMillis - beforeMillis > HybridClock.CREDIBLE_LEAD_MILLIS / 2) {
                repair.restamp((version, origin) -> origin == ownOrigin && madeSince(back, beforeMillis, version));
            }
        }
    }

    /** A write has the time as its version, or follows the version that it replaces. */
    private static boolean madeSince(StepBack back, long untilMillis, long version) {
        long millis = HybridClock.millis(version);
        return version > back.restamped()
                || (version < back.restamped() - 1 && millis >= back.toMillis() && millis <= untilMillis);
    }
}
