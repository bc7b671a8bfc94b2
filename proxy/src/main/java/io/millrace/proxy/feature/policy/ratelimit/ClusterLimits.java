package io.millrace.proxy.feature.policy.ratelimit;

import com.github.benmanes.caffeine.cache.Ticker;
import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.proxy.backend.session.HashSecret;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.policy.Policies;
import io.millrace.proxy.config.policy.PolicyConfig;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.sessionsync.shared.NodeReports;
import java.nio.charset.StandardCharsets;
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
final class ClusterLimits implements FeaturePart {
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

    /** Those that plans are compiled with: the active ones, except during a reload. */
    private Map<Long, SharedBuckets> prepared = Map.of();

    /** {@code secret} is null on a node without a cluster. */
    ClusterLimits(
            NodeReports reports, Supplier<@Nullable HashSecret> secret, ScheduledExecutorService thread, Ticker clock) {
        this.reports = reports;
        this.secret = secret;
        this.thread = thread;
        this.clock = clock;
        lastRoundNanos = clock.read();
    }

    /** The buckets of a limit of the prepared configuration; null if this node counts it alone. */
    @Nullable
    SharedBuckets find(String listener, @Nullable RouteConfig route, RateLimitConfig config) {
        return exchange == null ? null : prepared.get(id(exchange, listener, route, config));
    }

    /** Nodes share a limit if it has the same settings, on the same route of a listener with the same name. */
    private static long id(
            DemandExchange exchange, String listener, @Nullable RouteConfig route, RateLimitConfig config) {
        Object place = route == null ? "" : Objects.requireNonNullElse(route.name(), route.match());
        byte[] text = (listener + "\n" + place + "\n" + config.identity()).getBytes(StandardCharsets.UTF_8);
        return exchange.keyedHash().hash64(text, 0, text.length);
    }

    @Override
    public Prepared<Void> prepare(Config next) {
        Map<Long, SharedBuckets> limits = new HashMap<>();
        for (ListenerConfig listener : next.listeners()) {
            add(listener.name(), null, listener.policies(), limits);
            listener.routes().forEach(route -> add(listener.name(), route, route.policies(), limits));
        }
        prepared = limits;
        return new Prepared<>(null, () -> commit(limits), () -> prepared = active);
    }

    private void add(String listener, @Nullable RouteConfig route, Policies policies, Map<Long, SharedBuckets> limits) {
        for (PolicyConfig policy : policies.all()) {
            if (policy instanceof RateLimitConfig config && config.scope() == RateLimitConfig.Scope.CLUSTER) {
                DemandExchange with = exchange();
                if (with != null) {
                    long id = id(with, listener, route, config);
                    SharedBuckets kept = active.get(id);
                    limits.put(
                            id,
                            kept != null && kept.config.equals(config)
                                    ? kept
                                    : new SharedBuckets(id, config, with, clock));
                }
            }
        }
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

    private void commit(Map<Long, SharedBuckets> limits) {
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

    @Override
    public void close() {
        OnDemandThread.finish(thread);
    }
}
