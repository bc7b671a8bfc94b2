package io.millrace.proxy.node.problems;

import io.millrace.proxy.backend.pool.ClientCensus;
import io.millrace.proxy.stats.outcome.Cause;
import io.millrace.proxy.stats.outcome.Outcome;
import io.millrace.proxy.stats.outcome.OutcomeSnapshot;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The decision that a pool serves nearly nobody, for {@code /ready?pool=}. A pool that has lost its traffic cannot show
 * its recovery, so the decision expires.
 *
 * <p>Threading: one thread, but any for {@link #active}.
 */
@NullMarked
final class ServiceOutage {

    private static final int FIRST_HOLD_SECONDS = 20;
    private static final int MAX_HOLD_SECONDS = 160;
    private static final int FAILED_PER_SERVED = 9;

    /** A pool that is full of long requests may complete none for a while. */
    private static final int MIN_FAILED = 3;

    private final AtomicReference<@Nullable ClientCensus> census;
    private int holdSeconds = FIRST_HOLD_SECONDS;
    private int quietSeconds;
    private volatile boolean active;

    ServiceOutage(AtomicReference<@Nullable ClientCensus> census) {
        this.census = census;
    }

    /** To be called once a second. */
    void sample(boolean hasProblem, OutcomeSnapshot recent) {
        ClientCensus clients = census.get();
        if (clients != null) {
            clients.advance(Place.RECENT_SECONDS);
        }
        if (hasProblem != (clients != null)) {
            census.set(hasProblem ? new ClientCensus() : null);
        }
        long served = recent.count(Cause.SERVED) + recent.count(Cause.STALE);
        if (clients != null && clients.showsOutage() && failed(recent) >= MIN_FAILED + FAILED_PER_SERVED * served) {
            active = true;
            quietSeconds = 0;
        } else if (served > 0 && served > failed(recent)) {
            active = false;
            holdSeconds = FIRST_HOLD_SECONDS;
        } else if (active && ++quietSeconds >= holdSeconds) {
            active = false;
            holdSeconds = Math.min(2 * holdSeconds, MAX_HOLD_SECONDS);
        }
    }

    /** Without the excess that was shed or left the queue. */
    private static long failed(OutcomeSnapshot recent) {
        return recent.count(Outcome.FAILED) + recent.count(Outcome.ABANDONED) - recent.count(Cause.QUEUED);
    }

    boolean active() {
        return active;
    }
}
