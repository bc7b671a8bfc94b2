package io.millrace.proxy.feature.policy.ratelimit;

import com.github.benmanes.caffeine.cache.Ticker;
import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.proxy.backend.session.HashSecret;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.sessionsync.shared.NodeReports;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The rate limits with {@code scope: cluster} of a running node. Its thread runs only while there is one.
 *
 * <p>Threading: the thread that applies a configuration.
 */
@NullMarked
final class ClusterLimits {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterLimits.class);

    private final NodeReports reports;
    private final Supplier<@Nullable HashSecret> secret;
    private final ScheduledExecutorService thread;
    private final Ticker clock;

    private @Nullable DemandExchange exchange;
    private @Nullable Future<?> rounds;
    private long lastRoundNanos;
    private boolean loggedAlone;
    private volatile Map<Long, SharedBuckets> active = Map.of();

    /** {@code secret} is null on a node without a cluster. */
    ClusterLimits(
            NodeReports reports, Supplier<@Nullable HashSecret> secret, ScheduledExecutorService thread, Ticker clock) {
        this.reports = reports;
        this.secret = secret;
        this.thread = thread;
        this.clock = clock;
        lastRoundNanos = clock.read();
    }

    /** New buckets for a limit; null if this node counts it alone. */
    @Nullable
    SharedBuckets create(String listener, @Nullable RouteConfig route, RateLimitConfig config) {
        DemandExchange with = config.scope() == RateLimitConfig.Scope.CLUSTER ? exchange() : null;
        return with == null ? null : new SharedBuckets(id(with, listener, route, config), config, with, clock);
    }

    /** Nodes share a limit if it has the same settings, on the same route of a listener with the same name. */
    private static long id(
            DemandExchange exchange, String listener, @Nullable RouteConfig route, RateLimitConfig config) {
        byte[] text = config.identityAt(listener, route).getBytes(StandardCharsets.UTF_8);
        return exchange.keyedHash().hash64(text, 0, text.length);
    }

    private @Nullable DemandExchange exchange() {
        if (exchange == null) {
            HashSecret ofCluster = secret.get();
            exchange = ofCluster == null ? null : new DemandExchange(reports, ofCluster);
            if (ofCluster == null && !loggedAlone) {
                loggedAlone = true;
                LOG.info("this node has no cluster, so it counts rate limits with scope: cluster alone");
            }
        }
        return exchange;
    }

    /** From now on, exchanges the counts of the shared ones among these. */
    void activate(Collection<Buckets> all) {
        Map<Long, SharedBuckets> limits = new HashMap<>();
        for (Buckets each : all) {
            if (each instanceof SharedBuckets shared) {
                limits.put(shared.id, shared);
            }
        }
        active = limits;
        if (rounds == null && !limits.isEmpty()) {
            rounds = thread.scheduleAtFixedRate(this::round, 0, DemandExchange.ROUND_NANOS, TimeUnit.NANOSECONDS);
        } else if (rounds != null && limits.isEmpty()) {
            rounds.cancel(false);
            rounds = null;
            thread.execute(Objects.requireNonNull(exchange)::withdraw);
        }
    }

    private void round() {
        long nowNanos = clock.read();
        // After a pause, the timer runs the missed rounds at once. They would push the real one out of the report.
        if (nowNanos - lastRoundNanos < DemandExchange.ROUND_NANOS / 2) {
            return;
        }
        lastRoundNanos = nowNanos;
        try {
            Objects.requireNonNull(exchange).round(active, nowNanos);
        } catch (RuntimeException e) {
            LOG.error("cannot exchange the demand of the cluster's rate limits", e);
        }
    }

    void close() {
        OnDemandThread.finish(thread);
    }
}
