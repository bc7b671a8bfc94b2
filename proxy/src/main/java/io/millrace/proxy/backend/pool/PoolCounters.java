package io.millrace.proxy.backend.pool;

import io.millrace.proxy.stats.outcome.OutcomeCounts;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * What has happened in a {@link LivePool}. Threading: any thread.
 *
 * @param cacheServed requests for the pool that the cache served without sending one for them
 * @param cacheStaleOnError requests that got a stale response because the pool failed; they count in no failure
 * @param census holds null unless the pool has a problem
 */
public record PoolCounters(
        LongAdder unavailable,
        LongAdder connectFailovers,
        AtomicInteger connectsWaiting,
        LongAdder replays,
        LongAdder replaysDelayed,
        LongAdder replaysRefused,
        LongAdder replaysWaiting,
        LongAdder idleFull,
        LongAdder cacheServed,
        LongAdder cacheStaleOnError,
        FailureCounts failures,
        OutcomeCounts outcomes,
        AtomicReference<@Nullable ClientCensus> census,
        TierPicks picks,
        AffinityCounters affinity,
        EndpointLimiter limiter) {

    PoolCounters(int workers) {
        this(
                new LongAdder(),
                new LongAdder(),
                new AtomicInteger(),
                new LongAdder(),
                new LongAdder(),
                new LongAdder(),
                new LongAdder(),
                new LongAdder(),
                new LongAdder(),
                new LongAdder(),
                new FailureCounts(),
                new OutcomeCounts(),
                new AtomicReference<>(),
                new TierPicks(workers),
                new AffinityCounters(),
                new EndpointLimiter());
    }

    /** Counts a cache hit. It has no outcome at the pool, but periodic work must not take the pool for idle. */
    public void countCacheServed() {
        cacheServed.increment();
        outcomes.touch();
    }
}
