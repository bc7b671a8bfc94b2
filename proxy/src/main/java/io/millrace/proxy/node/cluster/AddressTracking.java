package io.millrace.proxy.node.cluster;

import io.millrace.proxy.backend.health.NodeHealth;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.config.VirtualAddresses;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.control.decision.NodeCondition;
import io.millrace.proxy.control.decision.NodeConditions;
import io.millrace.sessionsync.key.Mix;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The rule of {@code ha.track}: when a node leaves the virtual addresses to a peer that still has its backends. Nodes
 * notice a failure or recovery of the backends themselves at different times, which must not move the addresses.
 *
 * <p>Threading: the lock of the decisions.
 */
@NullMarked
final class AddressTracking {

    /** For this node's own checks to show a recovery that a peer has seen first. */
    private static final long RECOVERY_NANOS = TimeUnit.SECONDS.toNanos(3);

    private final NodeConditions peers;
    private final NodeHealth health;
    private final PoolRestarts restarts;

    /** Pools that all nodes lacked, each with the last time at which that was so. */
    private final Map<String, Long> lackedByAllNanos = new HashMap<>();

    /** The pools for which this node yields. */
    private final Set<String> yielded = new HashSet<>();

    AddressTracking(NodeConditions peers, NodeHealth health, PoolRestarts restarts) {
        this.peers = peers;
        this.health = health;
        this.restarts = restarts;
    }

    /** The same on all nodes that serve the same addresses; 0 for none. */
    static long hash(VirtualAddresses ha) {
        return ha.ips().stream().mapToLong(ip -> Mix.name(IpLiteral.text(ip))).sum();
    }

    private static List<Pool> tracked(VirtualAddresses ha, Collection<Pool> pools) {
        List<String> track = ha.track();
        return pools.stream()
                .filter(pool -> track == null || track.contains(pool.name()))
                .toList();
    }

    private Map<String, NodeCondition> partners(VirtualAddresses ha) {
        Map<String, NodeCondition> partners = new TreeMap<>(peers.current());
        long addresses = hash(ha);
        partners.values().removeIf(peer -> !peer.settled() || peer.addresses() != addresses);
        return partners;
    }

    /** Checks the tracked pools that a peer lacks. Returns those that have passed a check since, by their IDs. */
    Set<Long> confirm(VirtualAddresses ha, Collection<Pool> pools) {
        Collection<NodeCondition> partners = partners(ha).values();
        Set<String> doubted = tracked(ha, pools).stream()
                .map(Pool::name)
                .filter(pool ->
                        !restarts.lacking().contains(pool) && !partners.stream().allMatch(peer -> peer.serves(pool)))
                .collect(Collectors.toSet());
        return health.confirm(doubted).stream().map(NodeCondition::id).collect(Collectors.toSet());
    }

    /**
     * Returns why this node yields, or null if it does not. It yields only to a ready peer that also has every tracked pool
     * that it has itself, so two nodes never yield to each other.
     */
    @Nullable
    String reason(VirtualAddresses ha, Collection<Pool> pools, long nowNanos) {
        Set<String> lacking = restarts.lacking();
        List<Pool> tracked = tracked(ha, pools);
        Map<String, NodeCondition> partners = partners(ha);
        lackedByAllNanos.keySet().retainAll(lacking);
        yielded.retainAll(lacking);
        tracked.stream()
                .filter(pool -> lacking.contains(pool.name()))
                .forEach(pool -> update(pool, partners.values(), nowNanos));
        if (yielded.isEmpty() || (ha.track() == null && lacking.size() < pools.size())) {
            return null;
        }
        List<String> names = tracked.stream().map(Pool::name).toList();
        for (Map.Entry<String, NodeCondition> each : partners.entrySet()) {
            NodeCondition peer = each.getValue();
            if (peer.ready() && names.stream().allMatch(pool -> lacking.contains(pool) || peer.serves(pool))) {
                for (String pool : names) {
                    if (yielded.contains(pool) && peer.confirms(pool)) {
                        return "pool " + pool + " has no healthy endpoint here, but has one on " + each.getKey();
                    }
                }
            }
        }
        return null;
    }

    private void update(Pool pool, Collection<NodeCondition> partners, long nowNanos) {
        String name = pool.name();
        Long lackedNanos = lackedByAllNanos.get(name);
        if (partners.stream().noneMatch(peer -> peer.serves(name))) {
            yielded.remove(name);
            if (!partners.isEmpty()) {
                lackedByAllNanos.put(name, nowNanos);
            }
        } else if (lackedNanos != null && nowNanos - lackedNanos < RECOVERY_NANOS) {
            pool.live().downEndpoints().requestProbes(nowNanos);
        } else if (health.reachability().silence().lasting() || !(restarts.pending(name) || pool.awaitsChecks())) {
            yielded.add(name);
        }
    }
}
