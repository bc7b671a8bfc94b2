package io.millrace.healthcheck.pool;

import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.tier.FailbackProgress;
import io.millrace.healthcheck.tier.TierSelection;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Makes all traffic of a pool wait while its health is in doubt, and after a restart until it can continue the
 * failbacks of other nodes. See {@link Monitor#pause} and {@link Monitor#restart}.
 *
 * <p>Threading: the health loop.
 */
@NullMarked
final class RestartGate {

    private boolean paused;
    private boolean pausesOnRecovery;

    /** Whether it has paused by itself, which only a restart ends. */
    private boolean recovering;

    private List<FailbackProgress> adopted = List.of();
    private long adoptedNanos;

    /** Returns whether this begins or ends a pause. */
    boolean set(boolean pause, boolean onRecovery) {
        boolean before = paused();
        paused = pause;
        pausesOnRecovery = onRecovery;
        return before != paused();
    }

    /** A member has passed a check. Returns whether this begins a pause. */
    boolean onPassed(Member member) {
        boolean before = paused();
        recovering |= pausesOnRecovery
                && member.health() == Health.DOWN
                && member.plan().open();
        return before != paused();
    }

    boolean paused() {
        return paused || recovering;
    }

    boolean recovering() {
        return recovering;
    }

    void restart(List<FailbackProgress> progress, long nowNanos) {
        paused = false;
        pausesOnRecovery = false;
        recovering = false;
        adopted = progress;
        adoptedNanos = nowNanos;
    }

    /**
     * Whether traffic may flow; call it before each selection. The failbacks are adopted only when all first results
     * are in, because a tier without a result would begin its hold-down anew.
     */
    boolean tryOpen(List<Member> members, TierSelection shares) {
        if (paused() || (!adopted.isEmpty() && members.stream().anyMatch(FirstCheckGate::mayBecomeAvailable))) {
            return false;
        }
        adopted.forEach(progress -> shares.adopt(progress, adoptedNanos));
        adopted = List.of();
        return true;
    }
}
