package io.millrace.proxy.feature.capacity;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.PoolCounters;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.Priority;
import io.millrace.proxy.config.value.Workload;
import io.millrace.proxy.stats.outcome.ActivityScan;
import io.millrace.proxy.traffic.http.Failure;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;
import org.jspecify.annotations.NullMarked;

/**
 * Derives each pool's load from counters that the data path keeps anyway.
 *
 * <p>Threading: one thread, never a worker.
 */
@NullMarked
public final class LoadSampler {
    private record Counts(long requests, long bytesIn, long bytesOut) {
        static final Counts NONE = new Counts(0, 0, 0);
    }

    /** By endpoint, and by a pool's outcomes for requests without an endpoint. Both outlive a reload that keeps them. */
    private final Map<Object, Counts> last = new WeakHashMap<>();

    private final ActivityScan<Pool> scan =
            new ActivityScan<>(pool -> pool.counters().outcomes());

    private long lastNanos;

    public LoadSampler(long nowNanos) {
        lastNanos = nowNanos;
    }

    /** The loads since the last call, by pool. Idle pools are left out. */
    public Map<String, Workload> sample(List<Pool> pools, long nowNanos) {
        // A short interval would turn a few requests into a high rate.
        double seconds = Math.max(1, (nowNanos - lastNanos) / 1e9);
        Map<String, Workload> loads = new HashMap<>();
        scan.run(pools, index -> {
            Pool pool = pools.get(index);
            long requests = since(pool.counters().outcomes(), new Counts(turnedAway(pool.counters()), 0, 0))
                    .requests();
            long bytesIn = 0;
            long bytesOut = 0;
            long connections = 0;
            for (Endpoint endpoint : pool.endpoints()) {
                Counts now = new Counts(
                        endpoint.exchanges().sum(),
                        endpoint.tally().bytesIn(),
                        endpoint.tally().bytesOut());
                Counts added = since(endpoint, now);
                requests += added.requests();
                bytesIn += added.bytesIn();
                bytesOut += added.bytesOut();
                connections += Math.max(0, endpoint.inFlight());
            }
            double bits = 8.0 * Math.max(bytesIn, bytesOut);
            if (requests > 0 || connections > 0 || bits > 0) {
                loads.put(pool.name(), new Workload(requests / seconds, (double) connections, bits / seconds));
            }
            return loads.containsKey(pool.name());
        });
        lastNanos = nowNanos;
        return loads;
    }

    /** Requests that no endpoint got are demand too. */
    private static long turnedAway(PoolCounters counters) {
        long requests = counters.unavailable().sum()
                + counters.failures().count(Failure.QUEUE_FULL.word())
                + counters.failures().count(Failure.QUEUE_TIMEOUT.word());
        for (Priority priority : Priority.values()) {
            requests += counters.limiter().shed(priority);
        }
        return requests;
    }

    private Counts since(Object owner, Counts now) {
        Counts before = last.getOrDefault(owner, Counts.NONE);
        if (now.equals(Counts.NONE)) {
            return Counts.NONE;
        }
        last.put(owner, now);
        return new Counts(
                now.requests() - before.requests(),
                now.bytesIn() - before.bytesIn(),
                now.bytesOut() - before.bytesOut());
    }
}
