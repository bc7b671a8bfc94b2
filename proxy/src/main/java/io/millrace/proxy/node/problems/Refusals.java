package io.millrace.proxy.node.problems;

import io.millrace.proxy.stats.outcome.Cause;
import io.millrace.proxy.stats.outcome.OutcomeSnapshot;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Notices that a place which used to serve now refuses nearly everything. A scanner differs in that it adds refusals
 * and takes no served clients away. Threading: one thread.
 */
@NullMarked
final class Refusals {

    /** A place serves steadily if it did so in half of the last ten seconds. */
    private static final int STEADY_SECONDS = Place.RECENT_SECONDS / 2;

    private static final int WATCHED_SECONDS = 20;

    private final Episode episode = new Episode(Scope.RULE, 0.8);

    /** One bit for each of the last 64 seconds in which most clients were served; the latest is the lowest. */
    private long served;

    private long servedBefore;
    private int watchedSeconds;
    private boolean active;

    /** After a reload, any service in the last minute is enough to compare with. */
    void onReload() {
        watchedSeconds = served == 0 ? 0 : Long.SIZE;
    }

    void add(OutcomeSnapshot second, OutcomeSnapshot recent) {
        long servedNow = recent.count(Cause.SERVED);
        boolean serves = second.count(Cause.SERVED) > 0 && second.count(Cause.SERVED) > Scope.RULE.count(second);
        served = (served << 1) | (serves ? 1 : 0);
        watchedSeconds = Math.max(0, watchedSeconds - 1);
        if (serves && !active) {
            servedBefore = servedNow;
            if (Long.bitCount(served << (Long.SIZE - Place.RECENT_SECONDS)) >= STEADY_SECONDS) {
                watchedSeconds = WATCHED_SECONDS;
            }
        }
        episode.add(second);
        active = episode.active()
                && (active ? 2 * servedNow <= servedBefore : watchedSeconds > 0 && 5 * servedNow < servedBefore);
    }

    boolean atRest() {
        return served == 0 && watchedSeconds == 0 && episode.atRest();
    }

    /** Null unless there is a problem. */
    @Nullable
    Episode active() {
        return active ? episode : null;
    }
}
