package io.millrace.proxy.node;

import io.millrace.proxy.config.HaConfig;
import io.millrace.proxy.config.IpLiteral;
import io.millrace.proxy.decision.NodeCondition;
import io.millrace.sessionsync.key.Mix;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The rule of {@code ha.track}: when a node leaves the virtual addresses to a peer that still has its backends. */
@NullMarked
final class AddressTracking {

    private AddressTracking() {}

    /** The same on all nodes that serve the same addresses; 0 for none. */
    static long hash(HaConfig ha) {
        return ha.addresses().stream()
                .mapToLong(address -> Mix.name(IpLiteral.text(address.ip())))
                .sum();
    }

    /**
     * Returns why this node yields, or null if it does not. It yields only to a ready peer that also has every tracked pool
     * that it has itself, so two nodes never yield to each other.
     *
     * @param lacking those of {@code pools} that have no endpoint here
     */
    static @Nullable String reason(
            HaConfig ha, Set<String> pools, Set<String> lacking, Map<String, NodeCondition> peers) {
        Collection<String> tracked = ha.track() == null ? pools : ha.track();
        if (lacking.isEmpty() || (ha.track() == null && !lacking.containsAll(pools))) {
            return null;
        }
        for (Map.Entry<String, NodeCondition> each : peers.entrySet()) {
            NodeCondition peer = each.getValue();
            if (peer.ready()
                    && peer.addresses() == hash(ha)
                    && tracked.stream().allMatch(pool -> lacking.contains(pool) || peer.serves(pool))) {
                for (String pool : tracked) {
                    if (lacking.contains(pool) && peer.serves(pool)) {
                        return "pool " + pool + " has no healthy endpoint here, but has one on " + each.getKey();
                    }
                }
            }
        }
        return null;
    }
}
