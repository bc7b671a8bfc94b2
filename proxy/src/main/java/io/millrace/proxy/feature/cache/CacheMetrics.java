package io.millrace.proxy.feature.cache;

import io.micrometer.core.instrument.Tags;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.PoolCounters;
import io.millrace.proxy.control.Registration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** The metrics of a node that has a cache. */
@NullMarked
final class CacheMetrics {

    /** The key of one pool's group. A pool that is removed and added again has new counters. */
    private record OfPool(String name, PoolCounters counters) {}

    private CacheMetrics() {}

    static Map<Object, Consumer<Registration>> of(CacheStore store, Collection<Pool> pools) {
        Map<Object, Consumer<Registration>> groups = new HashMap<>();
        groups.put(store, metrics -> addStore(metrics, store));
        pools.forEach(pool -> groups.put(new OfPool(pool.name(), pool.counters()), metrics -> addPool(metrics, pool)));
        return groups;
    }

    private static void addStore(Registration metrics, CacheStore store) {
        CacheCounters counters = store.counters;
        Tags none = Tags.empty();
        for (CacheOutcome outcome : CacheOutcome.values()) {
            metrics.counter(
                    "millrace.cache.requests",
                    "Requests on routes with a cache: hit, stale, stale_on_error, collapsed, revalidated, miss or bypass",
                    Tags.of("outcome", outcome.label()),
                    counters.requests(outcome));
        }
        metrics.gauge("millrace.cache.entries", "Responses in the cache", none, counters.entries, LongAdder::sum);
        metrics.gauge("millrace.cache.bytes", "Memory used by the cache", none, store.memory, CacheMemory::usedBytes);
        metrics.gauge(
                "millrace.cache.limit.bytes",
                "Limit on the cache's memory",
                none,
                store.memory,
                CacheMemory::limitBytes);
        metrics.counter("millrace.cache.evictions", "Responses evicted to make room", none, counters.evictions);
        metrics.counter(
                "millrace.cache.served.bytes",
                "Body bytes sent from the cache in place of a backend, before compression",
                none,
                counters.servedBytes);
    }

    private static void addPool(Registration metrics, Pool pool) {
        Tags tags = Tags.of("pool", pool.name());
        metrics.counter(
                "millrace.cache.pool.served",
                "Requests for the pool that the cache served: hit, stale, stale_on_error or collapsed",
                tags,
                pool.counters().cacheServed());
        metrics.counter(
                "millrace.cache.pool.stale.on.error",
                "Requests that got a stale response because the pool failed",
                tags,
                pool.counters().cacheStaleOnError());
    }
}
