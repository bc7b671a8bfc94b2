package io.millrace.healthcheck.link;

import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Delays the return of a link that has failed. The delay doubles each time the link fails again soon after it
 * recovered, which damps a flapping link. Time: monotonic nanoseconds, passed in.
 */
@NullMarked
final class HoldDown {

    static final int MAX_FACTOR = 8;

    /** A link that has worked for this many of its hold-downs is stable again. */
    private static final int STABLE_AFTER = 3;

    private LinkState state = LinkState.UP;
    private int factor = 1;
    private boolean hasRecovered;
    private long recoveredNanos;

    /** UP, DOWN or HOLD_DOWN. */
    LinkState state() {
        return state;
    }

    int factor() {
        return factor;
    }

    @Nullable
    Long recoveredNanos() {
        return hasRecovered ? recoveredNanos : null;
    }

    void restore(SavedLinks.OfZone saved) {
        state = saved.state();
        factor = saved.factor();
        hasRecovered = saved.recoveredNanos() != null;
        recoveredNanos = Objects.requireNonNullElse(saved.recoveredNanos(), 0L);
    }

    void update(boolean failing, long holdDownNanos, long nowNanos) {
        if (failing && state != LinkState.DOWN) {
            boolean flapping = hasRecovered && nowNanos - recoveredNanos < holdDownNanos * factor * STABLE_AFTER;
            factor = flapping ? Math.min(MAX_FACTOR, 2 * factor) : 1;
            state = LinkState.DOWN;
        } else if (!failing && state == LinkState.DOWN) {
            hasRecovered = true;
            recoveredNanos = nowNanos;
            state = LinkState.HOLD_DOWN;
        }
        if (remainingNanos(holdDownNanos, nowNanos) == 0) {
            release();
        }
    }

    /** Ends a hold-down early. No effect in other states. */
    void release() {
        if (state == LinkState.HOLD_DOWN) {
            state = LinkState.UP;
        }
    }

    long remainingNanos(long holdDownNanos, long nowNanos) {
        return state == LinkState.HOLD_DOWN ? Math.max(0, factor * holdDownNanos - (nowNanos - recoveredNanos)) : 0;
    }
}
