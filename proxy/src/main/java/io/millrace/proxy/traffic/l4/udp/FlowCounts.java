package io.millrace.proxy.traffic.l4.udp;

import io.millrace.proxy.backend.pool.SourceKey;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * How many flows the workers of one listener have, in all and of each client.
 *
 * <p>Threading: any worker. Limits: an entry for each client that has a flow. Why not by worker: the kernel spreads the ports of a client
 * over the workers by chance, and a share of a small limit would be reached long before the limit is.
 */
public final class FlowCounts {

    private final AtomicInteger flows = new AtomicInteger();
    private final ConcurrentMap<SourceKey, Integer> bySource = new ConcurrentHashMap<>();

    /** Flows of all clients. */
    public int flows() {
        return flows.get();
    }

    int of(SourceKey source) {
        return bySource.getOrDefault(source, 0);
    }

    void add(SourceKey source) {
        flows.incrementAndGet();
        bySource.merge(source, 1, Integer::sum);
    }

    void remove(SourceKey source) {
        flows.decrementAndGet();
        bySource.computeIfPresent(source, (known, count) -> count == 1 ? null : count - 1);
    }
}
