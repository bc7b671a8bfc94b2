package io.millrace.proxy.feature.capacity;

import io.millrace.gtm.answer.AnswerForecast;
import io.millrace.gtm.answer.AnswerTable;
import io.millrace.gtm.answer.PolicyStatus;
import io.millrace.gtm.model.AccessPolicy;
import io.millrace.gtm.model.GtmService;
import io.millrace.proxy.config.value.Workload;
import io.millrace.proxy.feature.capacity.Prediction.AnswerShare;
import io.millrace.proxy.feature.capacity.Prediction.Destination;
import io.millrace.proxy.feature.capacity.Prediction.PolicyShift;
import io.millrace.proxy.feature.capacity.Prediction.Shortfall;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Predicts the answers of DNS policies and the loads of address pools.
 *
 * <p>DNS does not see load, so a pool's load is attributed to the policies that answer with it, in proportion to its
 * share of their answers. When a policy moves answers away from a pool, that part of the load follows them.
 */
@NullMarked
final class DnsForecast {
    private static final double EPSILON = 1e-9;

    /** A policy with its shares by address pool, in normal operation and now. */
    private record Policy(PolicyStatus status, int ttlSeconds, Map<String, Double> normal, Map<String, Double> now) {
        List<String> pools() {
            return Stream.concat(status.policy().defaultPools().stream(), status.policy().backupPools().stream())
                    .distinct()
                    .toList();
        }
    }

    /** Load that moves to or from an address pool. */
    private record Move(String from, String to, Workload load) {}

    private final CapacityConfig capacity;
    private final List<Policy> policies;
    private final Map<String, List<Policy>> policiesByPool = new LinkedHashMap<>();
    private final Map<String, Double> sharesNow;
    private final Map<String, Workload> loadsNow;

    /** The pools whose load is only a lower bound, because they get clients whose demand is not known. */
    private final Set<String> incomplete = new HashSet<>();

    DnsForecast(AnswerTable table, CapacityConfig capacity, Demand demand) {
        this.capacity = capacity;
        policies = policies(table);
        for (Policy policy : policies) {
            for (String pool : policy.pools()) {
                policiesByPool.computeIfAbsent(pool, none -> new ArrayList<>()).add(policy);
            }
        }
        Map<String, Double> sharesNormal = totals(Policy::normal);
        sharesNow = totals(Policy::now);
        sharesNormal.keySet().stream()
                .filter(pool -> !demand.addressPools().containsKey(pool))
                .forEach(incomplete::add);
        List<Move> moves = new ArrayList<>();
        policies.forEach(policy -> addMoves(policy.normal(), policy.now(), sharesNormal, demand.addressPools(), moves));
        incomplete.addAll(receiversOfUnknownLoad(moves));
        loadsNow = new HashMap<>(demand.addressPools());
        loadsNow.putAll(apply(moves, demand.addressPools()));
        demand.reported().forEach((pool, load) -> loadsNow.merge(pool, load, Workload::max));
    }

    private Map<String, Double> totals(Function<Policy, Map<String, Double>> shares) {
        Map<String, Double> totals = new HashMap<>();
        policies.forEach(
                policy -> shares.apply(policy).forEach((pool, share) -> totals.merge(pool, share, Double::sum)));
        return totals;
    }

    /** The address pools that any policy uses, in the order of the policies. */
    Set<String> addressPools() {
        return policiesByPool.keySet();
    }

    static Map<String, Integer> receivingFailover(AnswerTable table) {
        Map<String, Integer> ttls = new HashMap<>();
        for (Policy policy : policies(table)) {
            policy.now().forEach((pool, share) -> {
                if (share > policy.normal().getOrDefault(pool, 0.0) + EPSILON) {
                    ttls.merge(pool, policy.ttlSeconds(), Math::max);
                }
            });
        }
        return ttls;
    }

    private static List<Policy> policies(AnswerTable table) {
        List<Policy> policies = new ArrayList<>();
        // Policies with the same pools and weights answer alike in normal operation.
        Map<List<List<?>>, Map<String, Double>> normalByPools = new HashMap<>();
        for (GtmService service : table.catalog().config().services()) {
            for (PolicyStatus status : table.policies(service.name())) {
                AccessPolicy policy = status.policy();
                Map<String, Double> normal = normalByPools.computeIfAbsent(
                        List.of(
                                policy.defaultPools(),
                                policy.defaultWeights(),
                                policy.backupPools(),
                                policy.backupWeights()),
                        pools -> AnswerForecast.shares(AnswerForecast.normal(status)));
                policies.add(new Policy(status, service.ttlSeconds(), normal, AnswerForecast.shares(status)));
            }
        }
        return policies;
    }

    private static void addMoves(
            Map<String, Double> before,
            Map<String, Double> after,
            Map<String, Double> totalsBefore,
            Map<String, Workload> loads,
            List<Move> moves) {
        Map<String, Double> gains = new HashMap<>(after);
        gains.replaceAll((pool, share) -> share - before.getOrDefault(pool, 0.0));
        gains.values().removeIf(gain -> gain < EPSILON);
        double gained = gains.values().stream().mapToDouble(Double::doubleValue).sum();
        before.forEach((from, share) -> {
            double released = (share - after.getOrDefault(from, 0.0)) / totalsBefore.getOrDefault(from, share);
            if (released > EPSILON) {
                Workload load = loads.getOrDefault(from, Workload.UNKNOWN);
                gains.forEach((to, gain) -> moves.add(new Move(from, to, load.times(released * gain / gained))));
            }
        });
    }

    /** The new loads of the pools that the moves touch. */
    private static Map<String, Workload> apply(List<Move> moves, Map<String, Workload> loads) {
        Map<String, Workload> changed = new HashMap<>();
        Function<String, Workload> load =
                pool -> changed.getOrDefault(pool, loads.getOrDefault(pool, Workload.UNKNOWN));
        for (Move move : moves) {
            changed.put(move.from(), load.apply(move.from()).plus(move.load().times(-1)));
            changed.put(move.to(), load.apply(move.to()).plus(move.load()));
        }
        // Rounding leaves a trace in a pool that has released everything.
        changed.replaceAll((pool, sum) -> Workload.of(measure ->
                sum.amount(measure) != null && sum.amountOrZero(measure) < 1e-3 ? (Double) 0.0 : sum.amount(measure)));
        return changed;
    }

    private Set<String> receiversOfUnknownLoad(List<Move> moves) {
        Set<String> receivers = new HashSet<>();
        for (Move move : moves) {
            Workload limit = capacity.ofAddressPool(move.to());
            if (incomplete.contains(move.from()) || (limit.known() && Utilization.of(move.load(), limit) == null)) {
                receivers.add(move.to());
            }
        }
        return receivers;
    }

    /** Adds the policies and address pools that {@code scope} asks for, with their findings. */
    void predict(Set<String> lost, WhatIf.Scope scope, Outcome outcome) {
        List<Policy> shown = scope != WhatIf.Scope.AFFECTED
                ? policies
                : lost.stream()
                        .flatMap(pool -> policiesByPool.getOrDefault(pool, List.of()).stream())
                        .distinct()
                        .toList();
        List<Move> moves = new ArrayList<>();
        Map<String, Double> shareChanges = new HashMap<>();
        Set<String> shownPools = new LinkedHashSet<>();
        Set<String> judgedPools = new HashSet<>();
        for (Policy policy : shown) {
            List<String> pools = policy.pools();
            boolean affected = pools.stream().anyMatch(lost::contains);
            PolicyStatus status = affected ? AnswerForecast.without(policy.status(), lost) : policy.status();
            Map<String, Double> after = affected ? AnswerForecast.shares(status) : policy.now();
            addMoves(policy.now(), after, sharesNow, loadsNow, moves);
            PolicyShift shift = shift(policy, status, after, affected, lost);
            shift.addressPools()
                    .forEach(pool -> shareChanges.merge(pool.name(), pool.shareAfter() - pool.shareNow(), Double::sum));
            outcome.policies.add(shift);
            shownPools.addAll(pools);
            if (affected || scope == WhatIf.Scope.PRESENT) {
                judgedPools.addAll(after.keySet());
                judgeAnswers(status, after, lost, outcome);
            }
        }
        Map<String, Workload> loadsAfter = apply(moves, loadsNow);
        Set<String> unknown = receiversOfUnknownLoad(moves);
        for (String pool : shownPools) {
            boolean complete = !incomplete.contains(pool) && !unknown.contains(pool);
            double change = shareChanges.getOrDefault(pool, 0.0);
            Destination destination = destination(pool, lost.contains(pool), change, loadsAfter, complete);
            outcome.addressPools.add(destination);
            if (judgedPools.contains(pool) && !destination.lost()) {
                Shortfall overload = Utilization.overload("address pool " + pool, destination);
                if (overload != null) {
                    outcome.add(overload);
                } else if (change > EPSILON && (!complete || destination.utilization() == null)) {
                    outcome.undecided();
                }
            }
        }
    }

    private static PolicyShift shift(
            Policy policy, PolicyStatus status, Map<String, Double> after, boolean affected, Set<String> lost) {
        return new PolicyShift(
                status.id().service(),
                status.id().policy(),
                policy.ttlSeconds(),
                affected,
                policy.status().reason().toString(),
                status.reason().toString(),
                policy.pools().stream()
                        .map(pool -> new AnswerShare(
                                pool,
                                lost.contains(pool),
                                policy.now().getOrDefault(pool, 0.0),
                                after.getOrDefault(pool, 0.0)))
                        .toList());
    }

    private static void judgeAnswers(
            PolicyStatus status, Map<String, Double> after, Set<String> lost, Outcome outcome) {
        Set<String> failed = new TreeSet<>(AnswerForecast.failedAnswers(status, lost));
        if (failed.isEmpty()) {
            return;
        }
        String pools = (failed.size() == 1 ? "address pool " : "address pools ") + String.join(", ", failed);
        outcome.unserved(
                "policy " + status.id().policy() + " of service " + status.id().service(),
                failed.containsAll(after.keySet())
                        ? "would be left with nothing: all its answers would point to the failed " + pools
                                + (status.pin() == null ? "" : ", because it is pinned")
                        : "would still answer some clients with the failed " + pools);
    }

    private Destination destination(
            String pool, boolean lost, double shareChange, Map<String, Workload> loadsAfter, boolean complete) {
        double shareNow = sharesNow.getOrDefault(pool, 0.0);
        double shareAfter = Math.max(0, shareNow + shareChange);
        Workload known = loadsNow.getOrDefault(pool, Workload.UNKNOWN);
        Workload after = loadsAfter.getOrDefault(pool, known);
        Workload now = complete ? after.times(0).plus(known) : known;
        Workload limit = lost ? Workload.UNKNOWN : capacity.ofAddressPool(pool);
        Double growth = Utilization.growth(shareNow, shareAfter);
        for (Workload.Measure measure : Workload.Measure.values()) {
            if (complete && now.amountOrZero(measure) > 0) {
                growth = Utilization.growth(now.amountOrZero(measure), after.amountOrZero(measure));
                break;
            }
        }
        return new Destination(
                pool,
                lost,
                shareNow / policies.size(),
                shareAfter / policies.size(),
                growth,
                Utilization.orNull(now),
                Utilization.orNull(after),
                Utilization.orNull(limit),
                null,
                Utilization.ratio(after, limit),
                null);
    }
}
