package io.millrace.proxy.drill.report;

import io.millrace.healthcheck.Availability;
import io.millrace.healthcheck.pool.MemberStatus;
import io.millrace.healthcheck.pool.PoolStatus;
import io.millrace.proxy.config.DrillPlan;
import io.millrace.proxy.config.EndpointConfig;
import io.millrace.proxy.config.ZoneConfig;
import io.millrace.proxy.pool.Pool;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The endpoints of one pool that a drill fails, and the share of the pool's traffic that they had. Immutable. */
@NullMarked
final class PoolTargets {
    /** With fewer requests in the baseline, the routing's share is more exact than the measured one. */
    private static final long MIN_BASELINE_REQUESTS = 50;

    private static final double SAME_SHARE = 0.99;

    private final Pool pool;
    private final BitSet targets = new BitSet();
    private final Set<String> names = new HashSet<>();
    private final Set<String> survivingZones = new HashSet<>();

    PoolTargets(Pool pool, DrillPlan plan) {
        this.pool = pool;
        int place = 0;
        for (ZoneConfig zone : pool.config().zones()) {
            for (EndpointConfig endpoint : zone.endpoints()) {
                if (plan.fails(pool.name(), zone.name(), endpoint)) {
                    targets.set(place);
                    names.add(pool.plan().members().get(place).name());
                } else {
                    survivingZones.add(zone.name());
                }
                place++;
            }
        }
    }

    boolean isOf(Pool other) {
        return pool.equals(other);
    }

    boolean any() {
        return !targets.isEmpty();
    }

    boolean isTarget(int place) {
        return targets.get(place);
    }

    boolean survives(String zone) {
        return survivingZones.contains(zone);
    }

    /** Whether no target is in service. */
    boolean out(PoolStatus status) {
        return members(status)
                .allMatch(member -> member.availability() == Availability.UNAVAILABLE
                        || member.availability() == Availability.CLOSED);
    }

    /** The share of new traffic that the routing gives the targets. */
    double routedShare(PoolStatus status) {
        return members(status).mapToDouble(MemberStatus::share).sum();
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
                long atTargets =
                        targets.stream().mapToLong(place -> assigned[place]).sum();
                return total < MIN_BASELINE_REQUESTS ? routedShare : (double) atTargets / (double) total;
            }
        }
        return routedShare;
    }

    private Stream<MemberStatus> members(PoolStatus status) {
        return status.members().stream()
                .filter(member -> names.contains(member.plan().name()));
    }
}
