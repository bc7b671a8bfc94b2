package io.millrace.proxy.feature.cache;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** What the cache of a node holds, and what it has served since the process started. */
@NullMarked
record CacheReport(
        @JsonPropertyDescription("Stored responses") long entries,
        long usedBytes,
        long sizeBytes,
        long evictions,

        @JsonPropertyDescription("Requests on routes with a cache")
        long requests,

        @JsonPropertyDescription("Those that the cache served in place of a backend")
        long served,

        @JsonPropertyDescription("Those of the served that got a stale response in place of an error")
        long staleOnError,

        long servedBytes,

        @JsonPropertyDescription("Pools whose errors the cache has covered in the last 10 s")
        List<String> failingPools) {

    private static final long RECENT_NANOS = TimeUnit.SECONDS.toNanos(10);

    static CacheReport of(CacheStore store, long nowNanos) {
        CacheCounters counters = store.counters;
        // Each sum is read once, so that no part exceeds its whole.
        long staleOnError = sum(counters, CacheOutcome.STALE_ON_ERROR);
        long served = staleOnError + sum(counters, CacheOutcome.HIT, CacheOutcome.STALE, CacheOutcome.COLLAPSED);
        long requests = served + sum(counters, CacheOutcome.REVALIDATED, CacheOutcome.MISS, CacheOutcome.BYPASS);
        return new CacheReport(
                counters.entries.sum(),
                store.memory.usedBytes(),
                store.memory.limitBytes(),
                counters.evictions.sum(),
                requests,
                served,
                staleOnError,
                counters.servedBytes.sum(),
                store.fills.breakers().entrySet().stream()
                        .filter(pool -> pool.getValue().servedStaleSince(nowNanos - RECENT_NANOS))
                        .map(Map.Entry::getKey)
                        .sorted()
                        .toList());
    }

    private static long sum(CacheCounters counters, CacheOutcome... outcomes) {
        return Stream.of(outcomes)
                .mapToLong(each -> counters.requests(each).sum())
                .sum();
    }
}
