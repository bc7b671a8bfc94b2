package io.millrace.proxy.feature.policy.ratelimit;

import io.millrace.proxy.backend.session.HashSecret;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.net.loop.Clocks;
import io.millrace.sessionsync.shared.NodeReports;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;

/** The cluster limits of one simulated node, for the rate limit of its first listener. */
public final class SimulatedLimits {
    private final SharedBuckets buckets;

    public SimulatedLimits(Config config, NodeReports reports, ScheduledExecutorService thread, Clocks clocks) {
        ClusterLimits limits = new ClusterLimits(reports, () -> HashSecret.of("site", 1), thread, clocks::nowNanos);

        ListenerConfig listener = config.listeners().get(0);
        buckets = limits.create(listener.name(), null, (RateLimitConfig)
                listener.policies().all().iterator().next());
        limits.activate(List.of(buckets));
    }

    /** Sends a request, and returns whether it was admitted. */
    public boolean admits(long key) {
        return buckets.take(0, key) == 0;
    }

    public long keys() {
        return buckets.size();
    }

    /** The reports that a node has of its peers. */
    public static Collection<ByteBuffer> heard(NodeReports reports) {
        return DemandExchange.TOPIC.current(reports).values();
    }
}
