package io.millrace.healthcheck.slow;

import java.time.Duration;
import java.util.List;

/** Orders trials in a pool with {@code ejection: off}, whose detector orders none itself. */
public final class OfferedTrials {

    private OfferedTrials() {}

    /** Offers one trial of a member, for any kind of request. {@code losing} is whether its clients would be lost. */
    public static void offer(PoolSampler pool, int member, Duration timeout, boolean losing, long nowNanos) {
        ClientWaits waits = new ClientWaits(losing, timeout.toNanos());
        long sinceNanos = nowNanos - Duration.ofMinutes(1).toNanos();
        pool.trials = List.of(
                new Trial(pool.members.get(member), new Trial.Terms(Kinds.ALL, kind -> waits, sinceNanos, false)));
    }
}
