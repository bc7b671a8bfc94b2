package io.millrace.proxy.feature.capacity;

import io.millrace.healthcheck.Availability;
import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.pool.MemberPlan;
import io.millrace.healthcheck.pool.MemberStatus;
import io.millrace.healthcheck.pool.PoolPlan;
import io.millrace.healthcheck.pool.RoutingForecast;
import io.millrace.proxy.config.EndpointConfig;
import io.millrace.proxy.config.ZoneConfig;
import io.millrace.proxy.config.value.Workload;
import io.millrace.proxy.control.report.Percent;
import io.millrace.proxy.feature.capacity.Prediction.Destination;
import io.millrace.proxy.feature.capacity.Prediction.PoolShift;
import io.millrace.proxy.feature.capacity.Prediction.Shortfall;
import io.millrace.proxy.feature.capacity.Situation.PoolState;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Predicts the shares and loads of one pool's zones and endpoints. */
@NullMarked
final class PoolForecast {
    private static final double EPSILON = 1e-6;
    private static final String IMPLICIT_ZONE = "default";

    private final PoolState pool;
    private final String name;
    private final List<MemberStatus> members;
    private final List<EndpointConfig> endpoints;
    private final CapacityConfig capacity;
    private final Map<String, Double> learned;
    private final Workload demand;
    private final Map<String, Double> nodeZones;
    private final double[] now;

    PoolForecast(PoolState pool, CapacityConfig capacity, Demand demand, Map<String, Double> learned) {
        this.pool = pool;
        this.name = pool.config().name();
        this.members = pool.status().members();
        this.endpoints = pool.config().zones().stream()
                .flatMap(zone -> zone.endpoints().stream())
                .toList();
        this.capacity = capacity;
        this.learned = pool.config().connections().overload() == null ? Map.of() : learned;
        this.demand = demand.pools().getOrDefault(name, Workload.UNKNOWN);
        this.nodeZones = pool.plan().tiers().preferLocal() ? demand.nodeZones().getOrDefault(name, Map.of()) : Map.of();
        this.now = shares(Set.of());
    }

    /**
     * The zones whose loss the N-1 check judges. A pool that lists only endpoints has none. Nor has a pool with one zone
     * and no capacity: it is not meant to survive that loss, and would make the answer a permanent no.
     */
    List<String> zones() {
        List<String> zones =
                pool.config().zones().stream().map(ZoneConfig::name).toList();
        boolean exempt = zones.size() == 1 && (zones.contains(IMPLICIT_ZONE) || !hasCapacity(zones.get(0)));
        return exempt ? List.of() : zones;
    }

    private boolean hasCapacity(String zone) {
        return capacity.ofZone(name, zone).known()
                || endpoints.stream()
                        .anyMatch(
                                endpoint -> capacity.ofEndpoint(name, endpoint).known());
    }

    /** The names of the members that these losses take away. */
    Set<String> lostMembers(Collection<? extends DrillTarget> losses) {
        Set<String> lost = new HashSet<>();
        for (int i = 0; i < members.size(); i++) {
            MemberPlan member = members.get(i).plan();
            EndpointConfig endpoint = endpoints.get(i);
            if (losses.stream().anyMatch(loss -> loss.covers(name, member.zone(), endpoint))) {
                lost.add(member.name());
            }
        }
        return lost;
    }

    private static String address(MemberPlan member) {
        return member.name().substring(member.name().indexOf('/') + 1);
    }

    /** With {@code prefer-local}, the nodes of each zone route their part of the traffic differently. */
    private double[] shares(Set<String> lost) {
        PoolPlan own = pool.plan();
        if (nodeZones.isEmpty()) {
            return RoutingForecast.shares(own, pool.status(), member -> lost.contains(member.name()));
        }
        double[] total = new double[members.size()];
        nodeZones.forEach((zone, part) -> {
            PoolPlan plan =
                    new PoolPlan(name, zone, own.tiers(), own.slowStart(), own.ejection(), List.of(), own.firstCheck());
            double[] shares = RoutingForecast.shares(plan, pool.status(), member -> lost.contains(member.name()));
            for (int i = 0; i < total.length; i++) {
                total[i] += part * shares[i];
            }
        });
        return total;
    }

    /** Adds the pool's shift, and if {@code judged} also its findings. */
    void predict(Set<String> lost, boolean judged, Outcome outcome) {
        double[] after = lost.isEmpty() ? now : shares(lost);
        List<Destination> zones = new ArrayList<>();
        int first = 0;
        for (ZoneConfig zone : pool.config().zones()) {
            zones.add(zone(zone, first, lost, after));
            first += zone.endpoints().size();
        }
        outcome.pools.add(new PoolShift(name, !lost.isEmpty(), Utilization.orNull(demand), zones));
        if (judged && serves(lost, after, outcome)) {
            zones.forEach(zone -> judge(zone, outcome));
        }
    }

    private boolean works(int member, Set<String> lost) {
        MemberStatus status = members.get(member);
        return !lost.contains(status.plan().name())
                && status.health() != Health.DOWN
                && !status.drilled()
                && status.availability() != Availability.CLOSED;
    }

    private Destination zone(ZoneConfig zone, int first, Set<String> lost, double[] after) {
        List<Destination> ofZone = new ArrayList<>();
        List<Workload> working = new ArrayList<>();
        ZoneEstimate estimate = new ZoneEstimate();
        double weight = 0;
        double workingWeight = 0;
        for (int i = first; i < first + zone.endpoints().size(); i++) {
            MemberStatus member = members.get(i);
            Workload own = capacity.ofEndpoint(name, endpoints.get(i));
            boolean works = works(i, lost) && (member.availability() != Availability.UNAVAILABLE || after[i] > 0);
            boolean isLost = lost.contains(member.plan().name());
            ofZone.add(destination(
                    address(member.plan()), isLost, now[i], after[i], works ? own : Workload.UNKNOWN, false, null));
            int ownWeight = endpoints.get(i).weight() > 0
                    ? endpoints.get(i).weight()
                    : member.plan().weight();
            weight += ownWeight;
            if (!learned.isEmpty()) {
                estimate.add(
                        own.requests(),
                        learned.get(LearnedCapacity.key(name, address(member.plan()))),
                        ownWeight,
                        works);
            }
            if (works) {
                workingWeight += ownWeight;
                working.add(own);
            }
        }
        // A zone loses its capacity with its endpoints: by their own capacities if they have any, else by weight.
        Workload declared = capacity.ofZone(name, zone.name());
        Workload sum = Workload.sumOfAll(working);
        Workload scaled = declared.times(weight == 0 ? 0 : workingWeight / weight);
        Workload remaining = working.isEmpty()
                ? Workload.UNKNOWN
                : Workload.of(measure -> (sum.amount(measure) == null ? scaled : declared.min(sum)).amount(measure));
        Workload estimated = remaining.known() ? Workload.UNKNOWN : estimate.capacity();
        return destination(
                zone.name(),
                !ofZone.isEmpty() && ofZone.stream().allMatch(Destination::lost),
                ofZone.stream().mapToDouble(Destination::shareNow).sum(),
                ofZone.stream().mapToDouble(Destination::shareAfter).sum(),
                estimated.known() ? estimated : remaining,
                estimated.known(),
                ofZone);
    }

    private Destination destination(
            String label,
            boolean lost,
            double shareNow,
            double shareAfter,
            Workload limit,
            boolean isLearned,
            @Nullable List<Destination> parts) {
        Workload loadAfter = demand.times(shareAfter);
        return new Destination(
                label,
                lost,
                shareNow,
                shareAfter,
                Utilization.growth(shareNow, shareAfter),
                Utilization.orNull(demand.times(shareNow)),
                Utilization.orNull(loadAfter),
                Utilization.orNull(limit),
                isLearned ? Boolean.TRUE : null,
                Utilization.ratio(loadAfter, limit),
                parts);
    }

    /** Returns whether any working endpoint gets traffic. */
    private boolean serves(Set<String> lost, double[] after, Outcome outcome) {
        double working = IntStream.range(0, after.length)
                .filter(member -> works(member, lost))
                .mapToDouble(member -> after[member])
                .sum();
        if (working < EPSILON) {
            outcome.unserved(
                    "pool " + name,
                    "would be left with nothing: none of its %d endpoints could serve%s"
                            .formatted(
                                    members.size(),
                                    demand.known() ? " its peak of " + PredictionText.firstMeasure(demand) : ""));
            return false;
        }
        if (working < 1 - EPSILON) {
            outcome.unserved(
                    "pool " + name,
                    "would be below its panic threshold and send %s of its traffic to failed endpoints"
                            .formatted(Percent.compact(1 - working)));
        }
        return true;
    }

    /** Reports the zone if it is overloaded as a whole, else its most overloaded endpoint. */
    private void judge(Destination zone, Outcome outcome) {
        List<Destination> ofZone = Objects.requireNonNull(zone.endpoints());
        Shortfall finding = Utilization.overload("zone " + zone.name() + " of pool " + name, zone);
        if (finding == null) {
            finding = ofZone.stream()
                    .filter(endpoint -> endpoint.utilization() != null)
                    .max(Comparator.comparingDouble(endpoint -> Objects.requireNonNull(endpoint.utilization())))
                    .map(worst -> Utilization.overload("endpoint " + worst.name() + " of pool " + name, worst))
                    .orElse(null);
        }
        if (finding != null) {
            outcome.add(finding);
        } else if (zone.utilization() == null
                && ofZone.stream()
                        .anyMatch(endpoint -> endpoint.utilization() == null
                                && endpoint.shareAfter() > endpoint.shareNow() + EPSILON)) {
            outcome.undecided();
        }
    }
}
