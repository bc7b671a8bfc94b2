package io.millrace.proxy.feature.discovery;

import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.healthcheck.pool.AdminOverride.Scope;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.decision.DecisionRefusedException;
import io.millrace.proxy.control.decision.PoolOverrides;
import io.millrace.proxy.net.loop.WallClock;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Clears the overrides of endpoints that have left a pool with discovery.
 *
 * <p>Threading: one thread. Time: monotonic nanoseconds, as arguments.
 */
@NullMarked
public final class DepartedOverrides {
    /** An endpoint that only restarts keeps its override. */
    static final long GRACE_NANOS = TimeUnit.MINUTES.toNanos(5);

    private static final Logger LOG = LoggerFactory.getLogger(DepartedOverrides.class);

    private final NodeContext node;

    /** When each endpoint with an override was last there, or its absence was last in doubt. */
    private Map<Scope, Long> seenNanos = Map.of();

    public DepartedOverrides(NodeContext node) {
        this.node = node;
    }

    /** @param pools those with discovery */
    void sweep(List<DiscoveryStatus> pools, long nowNanos) {
        Map<String, DiscoveryStatus> byName =
                pools.stream().collect(Collectors.toMap(DiscoveryStatus::pool, each -> each));
        sweep(
                byName::containsKey,
                pool -> Objects.requireNonNull(byName.get(pool)).troubled(),
                nowNanos);
    }

    /** Sweeps the followed pools. The endpoints of a troubled one may be out of date. */
    public void sweep(Predicate<String> followed, Predicate<String> troubled, long nowNanos) {
        Map<String, Set<Scope>> members = new HashMap<>();
        Map<Scope, Long> next = new HashMap<>();
        for (PoolOverrides.Active each : node.decisions().overrides().active()) {
            Scope target = each.override().scope().target();
            if (target.member() == null || !followed.test(target.pool())) {
                continue;
            }
            boolean present =
                    members.computeIfAbsent(target.pool(), this::members).contains(target);
            Long seen = seenNanos.get(target);
            // An endpoint that this node has never had may exist for the peer that made the override.
            if (present
                    || seen != null
                    || each.decision().node().equals(node.decisions().store().node())) {
                long since = seen == null || present || troubled.test(target.pool()) ? nowNanos : seen;
                next.put(target, since);
                if (nowNanos - since >= GRACE_NANOS) {
                    clear(each);
                }
            }
        }
        seenNanos = next;
    }

    private Set<Scope> members(String pool) {
        return node.active().pools().stream()
                .filter(each -> each.name().equals(pool))
                .flatMap(each -> each.endpoints().stream())
                .map(endpoint -> Scope.ofMember(pool, endpoint.nameInPool()).target())
                .collect(Collectors.toSet());
    }

    private void clear(PoolOverrides.Active active) {
        Scope target = active.override().scope();
        Origin origin = new Origin(
                "discovery",
                node.decisions().store().node(),
                "the endpoint has left",
                WallClock.source().instant());
        try {
            var unused = node.decisions()
                    .overrides()
                    .clear(List.of(target), true, origin, active.decision().scope());
            LOG.info("discovery of pool {}: {} has left, so its override ends", target.pool(), target.member());
        } catch (DecisionRefusedException clearedMeanwhile) {
            LOG.debug("discovery of pool {}: {}: {}", target.pool(), target.member(), clearedMeanwhile.getMessage());
        }
    }
}
