package io.millrace.healthcheck.slow;

import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;

/** Orders trials in a pool with {@code ejection: off}, whose detector orders none itself. */
public final class OfferedTrials {

    private OfferedTrials() {}

    /** Offers a trial of a comparison, which takes every other request. Returns whether it has counted as served. */
    public static BooleanSupplier compare(PoolSampler pool, int member) {
        Trial trial = new Trial(
                pool.members.get(member), (kind, cost) -> Duration.ofMinutes(1).toNanos(), true);
        pool.trials = List.of(trial);
        return () -> trial.sample().state == Sample.State.SERVED;
    }

    /** Offers one trial of a member, for any kind of request. {@code losing} is whether its clients would be lost. */
    public static void offer(PoolSampler pool, int member, Duration timeout, boolean losing) {
        Trial.Terms terms = (kind, cost) -> losing || cost == Trial.Cost.LOW ? timeout.toNanos() : 0;
        pool.trials = List.of(new Trial(pool.members.get(member), terms, false));
    }
}
