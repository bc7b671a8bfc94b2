package io.millrace.proxy.feature.policy.ratelimit;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.policy.Policies;
import io.millrace.proxy.config.policy.PolicyConfig;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.RollbackPart;
import io.millrace.proxy.control.StateMessage;
import io.millrace.proxy.feature.policy.ratelimit.BucketTable.UsedBucket;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.net.transfer.TransferSink;
import io.millrace.proxy.net.transfer.UpgradePart;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The buckets of all rate limits of a node. It carries them through reloads, rollbacks and upgrades.
 *
 * <p>Threading: the thread that applies a configuration or runs an upgrade.
 */
@NullMarked
final class RateLimits implements FeaturePart, RollbackPart, UpgradePart {
    private static final StateMessage<UsedBuckets> STATE = new StateMessage<>("rate-limits/1", UsedBuckets.class);
    private static final int MAX_COPIED_KEYS = 500_000;
    private static final int KEYS_PER_MESSAGE = 10_000;

    /** Clients wait while these are sent. */
    private static final int MAX_KEYS_IN_PAUSE = 2_000;

    /** Some buckets of the limit with this {@link #id}. */
    record UsedBuckets(String limit, List<UsedBucket> buckets) {}

    private final ClusterLimits cluster;
    private final ScheduledExecutorService timer;

    /** The limits of each checkpoint. There are two during a reload, and otherwise at most one. */
    private final Map<RollbackPart.Saved, Map<String, Buckets>> checkpoints = new ConcurrentHashMap<>();

    /** The predecessor's counts for limits that only a rollback would bring back. */
    private final Map<String, List<UsedBucket>> inherited = new ConcurrentHashMap<>();

    private volatile Map<String, Buckets> active = Map.of();

    /** Those that plans are compiled with: the active ones, except during a reload. */
    private Map<String, Buckets> prepared = Map.of();

    RateLimits(ClusterLimits cluster, ScheduledExecutorService timer) {
        this.cluster = cluster;
        this.timer = timer;
    }

    Buckets find(String listener, @Nullable RouteConfig route, RateLimitConfig config) {
        return Objects.requireNonNull(prepared.get(id(listener, route, config)));
    }

    /** Part of the upgrade message, so its form must not change. */
    private static String id(String listener, @Nullable RouteConfig route, RateLimitConfig config) {
        if (config.group() != null) {
            return "group " + config.group() + " " + config.keyAndRate();
        }
        return config.identityAt(listener, route) + " " + config.scope() + " " + config.maxKeys();
    }

    @Override
    public Prepared<Void> refresh(Config next) {
        return prepare(next);
    }

    @Override
    public Prepared<Void> prepare(Config next) {
        prepared = new HashMap<>();
        Map<String, Buckets> known = known();
        for (ListenerConfig listener : next.listeners()) {
            add(listener.name(), null, listener.policies(), known);
            listener.routes().forEach(route -> add(listener.name(), route, route.policies(), known));
        }
        return new Prepared<>(null, this::commit, () -> prepared = active);
    }

    /** The active limits, and then those that a rollback would bring back. */
    private Map<String, Buckets> known() {
        Map<String, Buckets> known = new LinkedHashMap<>(active);
        checkpoints.values().forEach(limits -> limits.forEach(known::putIfAbsent));
        return known;
    }

    private void add(String listener, @Nullable RouteConfig route, Policies policies, Map<String, Buckets> known) {
        for (PolicyConfig policy : policies.all()) {
            for (RateLimitConfig config : RateLimitList.in(policy)) {
                String id = id(listener, route, config);
                Buckets buckets = known.computeIfAbsent(id, absent -> {
                    Buckets shared = cluster.create(listener, route, config);
                    return shared == null ? new TokenBuckets(config) : shared;
                });
                if (config.group() != null && buckets instanceof TokenBuckets group) {
                    group.makeRoomFor(config);
                }
                inherited.getOrDefault(id, List.of()).forEach(buckets.table()::merge);
                prepared.put(id, buckets);
            }
        }
    }

    private void commit() {
        active = prepared;
        inherited.keySet().removeAll(active.keySet());
        cluster.activate(active.values());
    }

    @Override
    public RollbackPart.Saved checkpoint() {
        RollbackPart.Saved saved = new RollbackPart.Saved() {
            @Override
            public void discard() {
                checkpoints.remove(this);
            }
        };
        checkpoints.put(saved, active);
        return saved;
    }

    @Override
    public void copy(TransferSink successor) throws IOException {
        int room = MAX_COPIED_KEYS;
        for (Map.Entry<String, Buckets> limit : known().entrySet()) {
            room -= send(limit.getKey(), limit.getValue().table().used().limit(room), successor);
        }
        for (Map.Entry<String, List<UsedBucket>> limit : inherited.entrySet()) {
            room -= send(limit.getKey(), limit.getValue().stream().limit(room), successor);
        }
    }

    /** Adds the requests since the copy. */
    @Override
    public void pause(TransferSink successor) throws IOException {
        for (Map.Entry<String, Buckets> limit : active.entrySet()) {
            send(limit.getKey(), limit.getValue().table().lastUsed(MAX_KEYS_IN_PAUSE / active.size()), successor);
        }
    }

    /** Returns how many it has sent. */
    private static int send(String limit, Stream<UsedBucket> buckets, TransferSink successor) throws IOException {
        List<UsedBucket> all = buckets.toList();
        for (int from = 0; from < all.size(); from += KEYS_PER_MESSAGE) {
            successor.send(STATE.of(
                    new UsedBuckets(limit, all.subList(from, Math.min(all.size(), from + KEYS_PER_MESSAGE)))));
        }
        return all.size();
    }

    @Override
    public boolean receive(TransferMessage message) {
        return STATE.receive(message, this::inherit);
    }

    private void inherit(UsedBuckets used) {
        Buckets buckets = active.get(used.limit());
        if (buckets != null) {
            used.buckets().forEach(buckets.table()::merge);
            return;
        }
        if (inherited.isEmpty()) {
            var unused = timer.schedule(inherited::clear, KEPT_MINUTES, TimeUnit.MINUTES);
        }
        inherited.computeIfAbsent(used.limit(), first -> new ArrayList<>()).addAll(used.buckets());
    }

    @Override
    public void close() {
        cluster.close();
    }
}
