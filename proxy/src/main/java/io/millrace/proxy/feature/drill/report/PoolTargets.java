package io.millrace.proxy.feature.drill.report;

import io.millrace.healthcheck.Availability;
import io.millrace.healthcheck.pool.PoolStatus;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.EndpointConfig;
import io.millrace.proxy.config.ZoneConfig;
import io.millrace.proxy.feature.drill.DrillPlan;
import io.millrace.proxy.net.egress.EndpointLinks;
import io.millrace.proxy.net.egress.Link;
import io.millrace.proxy.net.egress.LinkUse;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The endpoints and links of one pool that a drill fails, and the share of the pool's traffic that they had. Immutable. */
@NullMarked
final class PoolTargets {
    /** With fewer requests in the baseline, the routing's share is more exact than the measured one. */
    private static final long MIN_BASELINE_REQUESTS = 50;

    private static final double SAME_SHARE = 0.99;

    private final Pool pool;
    private final BitSet targets = new BitSet();
    private final Set<String> names = new HashSet<>();
    private final Set<String> survivingZones = new HashSet<>();

    private final Set<String> links;
    /** The other endpoints that have one of those links, by their name in the pool. */
    private final Map<String, EndpointLinks> linked = new HashMap<>();

    PoolTargets(Pool pool, DrillPlan plan) {
        this.pool = pool;
        this.links = Set.copyOf(plan.links());
        int place = 0;
        for (ZoneConfig zone : pool.config().zones()) {
            for (EndpointConfig endpoint : zone.endpoints()) {
                if (plan.fails(pool.name(), zone, endpoint)) {
                    targets.set(place);
                    names.add(pool.plan().members().get(place).name());
                } else {
                    survivingZones.add(zone.name());
                    addIfLinked(pool.endpoints().get(place));
                }
                place++;
            }
        }
    }

    private void addIfLinked(Endpoint endpoint) {
        EndpointLinks own = endpoint.linksOrNull();
        if (own != null && all(own).anyMatch(link -> isTarget(link.name()))) {
            linked.put(endpoint.identity().nameInPool(), own);
        }
    }

    boolean isOf(Pool other) {
        return pool.equals(other);
    }

    boolean any() {
        return !targets.isEmpty() || !linked.isEmpty();
    }

    boolean failsLinks() {
        return !links.isEmpty();
    }

    boolean isTarget(String link) {
        return links.contains(link);
    }

    /** How many requests went to a target. */
    long atTargets(long[] assigned, Map<Counters.Hop, Long> byLink) {
        return targets.stream().mapToLong(place -> assigned[place]).sum()
                + byLink.entrySet().stream()
                        .filter(hop -> isTarget(hop.getKey().link())
                                && linked.containsKey(
                                        hop.getKey().endpoint().identity().nameInPool()))
                        .mapToLong(Map.Entry::getValue)
                        .sum();
    }

    boolean isTarget(int place) {
        return targets.get(place);
    }

    boolean survives(String zone) {
        return survivingZones.contains(zone);
    }

    /** Whether no target is in service. */
    boolean out(PoolStatus status) {
        boolean endpointsOut = status.members().stream()
                .filter(member -> names.contains(member.plan().name()))
                .allMatch(member -> member.availability() == Availability.UNAVAILABLE
                        || member.availability() == Availability.CLOSED);
        return endpointsOut
                && linked.values().stream()
                        .allMatch(own -> all(own).filter(link -> isTarget(link.name()))
                                .map(own::use)
                                .allMatch(use -> use == LinkUse.DRAINED || use == LinkUse.DOWN));
    }

    /** The share of new traffic that the routing gives the targets. */
    double routedShare(PoolStatus status) {
        return status.members().stream()
                .mapToDouble(member -> member.share() * failedPart(member.plan().name()))
                .sum();
    }

    /** The part of an endpoint's traffic that the drill affects. Active links share it by bandwidth. */
    private double failedPart(String member) {
        EndpointLinks own = linked.get(member);
        if (names.contains(member) || own == null) {
            return names.contains(member) ? 1 : 0;
        }
        double failed = 0;
        double total = 0;
        for (Link link :
                all(own).filter(each -> own.use(each) == LinkUse.ACTIVE).toList()) {
            double weight = (double) Math.max(1, link.config().bitsPerSecond());
            total += weight;
            failed += isTarget(link.name()) ? weight : 0;
        }
        return total > 0 ? failed / total : 0;
    }

    boolean restored(PoolStatus status, double formerShare) {
        return routedShare(status) >= SAME_SHARE * formerShare;
    }

    /** The share that the targets really got, which sticky clients and hashes set apart from the routed share. */
    double measuredShare(List<Counters> baseline, Counters.OfPool now, double routedShare) {
        for (Counters reading : baseline) {
            Counters.OfPool then = reading.pools().get(pool.name());
            if (then != null && then.routing.equals(now.routing)) {
                long[] assigned = now.assignedSince(then);
                long total = LongStream.of(assigned).sum();
                long atTargets = Math.min(total, atTargets(assigned, now.byLinkSince(then)));
                return total < MIN_BASELINE_REQUESTS ? routedShare : (double) atTargets / (double) total;
            }
        }
        return routedShare;
    }

    static Stream<Link> all(EndpointLinks own) {
        return Stream.concat(own.primary().stream(), own.backup().stream());
    }
}
