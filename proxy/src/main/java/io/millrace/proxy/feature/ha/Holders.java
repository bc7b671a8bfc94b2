package io.millrace.proxy.feature.ha;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.control.decision.NodeCondition;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Who holds each virtual address, and which VRRP addresses have had no holder or several for too long. One thread. */
@NullMarked
final class Holders {

    /** Keepalived's readiness check takes up to 3 s, and the reports of the nodes up to a second. */
    private static final Duration HANDOVER = Duration.ofSeconds(5);

    /** An election takes less than this many VRRP intervals. */
    private static final int ELECTION_INTERVALS = 4;

    /** What is wrong with a VRRP address. */
    enum Fault {
        VACANT,
        DUPLICATE
    }

    /** A virtual address and its holders. */
    record VirtualAddressReport(
            String address,

            @JsonPropertyDescription("Whether VRRP moves it, so that it should have exactly one holder")
            boolean vrrp,

            @JsonPropertyDescription("The reachable nodes that hold it; with BGP, those that are also ready")
            List<String> holders,

            @JsonPropertyDescription("It has had no holder, or several, for longer than a handover takes; else missing")
            @Nullable
            Fault fault) {}

    /**
     * The holders at one instant.
     *
     * @param unknown the peers whose release does not report its addresses
     * @param complete whether all nodes that could hold an address report to this one, if they are reachable
     */
    record View(List<VirtualAddressReport> addresses, List<String> unknown, boolean complete) {
        static final View NONE = new View(List.of(), List.of(), false);

        /** The VRRP addresses that no other node is known to hold, although it would be known. */
        List<String> notTakenOverFrom(String node) {
            return addresses.stream()
                    .filter(each ->
                            complete && each.vrrp() && each.holders().stream().allMatch(node::equals))
                    .map(VirtualAddressReport::address)
                    .toList();
        }

        boolean hasVacancy() {
            return addresses.stream().anyMatch(each -> each.fault() == Fault.VACANT);
        }
    }

    private record Suspicion(InetAddress address, Fault fault) {}

    private final String node;
    private final boolean inCluster;
    private Map<Suspicion, Long> sinceNanos = Map.of();

    Holders(String node, boolean inCluster) {
        this.node = node;
        this.inCluster = inCluster;
    }

    View update(HaConfig ha, List<InetAddress> own, Map<String, NodeCondition> peers, long nowNanos) {
        List<String> unknown = peers.entrySet().stream()
                .filter(peer -> peer.getValue().mayHoldUnreported())
                .map(Map.Entry::getKey)
                .toList();
        boolean complete = inCluster && unknown.isEmpty();
        Map<Suspicion, Long> next = new HashMap<>();
        List<VirtualAddressReport> addresses = ha.ips().stream()
                .map(ip -> {
                    List<String> holders = holdersOf(ip, own, peers);
                    HaConfig.Vrrp vrrp = ha.instanceOf(ip);
                    Fault fault = suspect(holders, complete);
                    boolean lasts =
                            vrrp != null && fault != null && lasts(new Suspicion(ip, fault), vrrp, next, nowNanos);
                    return new VirtualAddressReport(IpLiteral.text(ip), vrrp != null, holders, lasts ? fault : null);
                })
                .toList();
        sinceNanos = next;
        return new View(addresses, unknown, complete);
    }

    private List<String> holdersOf(InetAddress ip, List<InetAddress> own, Map<String, NodeCondition> peers) {
        SortedSet<String> holders = new TreeSet<>(own.contains(ip) ? List.of(node) : List.of());
        peers.forEach((name, peer) -> {
            List<InetAddress> held = peer.held();
            if (held != null && held.contains(ip)) {
                holders.add(name);
            }
        });
        return List.copyOf(holders);
    }

    private static @Nullable Fault suspect(List<String> holders, boolean complete) {
        if (holders.size() > 1) {
            return Fault.DUPLICATE;
        }
        return holders.isEmpty() && complete ? Fault.VACANT : null;
    }

    private boolean lasts(Suspicion suspicion, HaConfig.Vrrp vrrp, Map<Suspicion, Long> next, long nowNanos) {
        long beganNanos = sinceNanos.getOrDefault(suspicion, nowNanos);
        next.put(suspicion, beganNanos);
        Duration handover = HANDOVER.plus(vrrp.interval().multipliedBy(ELECTION_INTERVALS));
        return nowNanos - beganNanos >= handover.toNanos();
    }
}
