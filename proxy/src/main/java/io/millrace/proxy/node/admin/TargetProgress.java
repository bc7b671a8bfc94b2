package io.millrace.proxy.node.admin;

import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.Availability;
import io.millrace.healthcheck.Ejection;
import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.outlier.Traffic;
import io.millrace.healthcheck.pool.MemberPlan;
import io.millrace.healthcheck.pool.MemberStatus;
import io.millrace.healthcheck.pool.OverrideEffect;
import io.millrace.healthcheck.pool.PoolStatus;
import io.millrace.proxy.backend.health.TrialChecks;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.admin.Steering;
import io.millrace.proxy.control.report.InForce;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One node's replies to {@link OverrideWaits}: what stands between some endpoints and the goal of a wait.
 *
 * <p>Threading: any thread that may wait briefly. Limits: the trial checks of the last {@value #MAX_TRIALS} waits.
 */
@NullMarked
final class TargetProgress {

    private static final int MAX_TRIALS = 64;
    private static final int MAX_FINDINGS = 20;

    enum Goal {
        /** Before a drain or maintenance: it would do no harm. */
        HARMLESS,
        /** Instead of it: some node has refused. */
        WITHDRAWN,
        /** After it: nothing is in flight, and nothing more comes. */
        IDLE,
        /** Before a restore: the endpoints pass their checks. */
        HEALTHY,
        /** After it: they are UP and take traffic. */
        SERVING
    }

    /**
     * A question to each node.
     *
     * @param state of the override; READY for a restore
     * @param asker the node that has the call
     * @param id the same for all queries of one wait
     */
    record Query(Goal goal, EndpointFilter target, AdminState state, String asker, long id) {}

    /**
     * One node's reply.
     *
     * @param pending what time may mend
     * @param obstacles what only another change can mend
     * @param forwarded whether the kernel forwards to the endpoints, so that their counts are late
     */
    record Findings(List<String> pending, List<String> obstacles, boolean forwarded) {
        Findings {
            pending = pending.stream().limit(MAX_FINDINGS).toList();
            obstacles = obstacles.stream().limit(MAX_FINDINGS).toList();
        }

        static Findings pending(List<String> pending) {
            return new Findings(pending, List.of(), false);
        }
    }

    private record Member(PoolStatus pool, MemberStatus status) {
        MemberPlan plan() {
            return status.plan();
        }

        String name() {
            return pool.name() + plan().name().substring(plan().zone().length());
        }
    }

    private final NodeContext node;
    private final Steering steering;
    private final ApprovedChanges approved;
    private final SequencedMap<Long, TrialChecks> trials = new LinkedHashMap<>();

    TargetProgress(NodeContext node, Steering steering) {
        this.node = node;
        this.steering = steering;
        this.approved = new ApprovedChanges(steering);
    }

    Findings reply(Query query) {
        if (!node.serving() && !node.stopping()) {
            return Findings.pending(List.of("it is starting"));
        }
        InForce active = node.active();
        EndpointFilter target = local(query.target(), active);
        List<Pool> pools = target.pools(active);
        boolean expected = query.asker().equals(node.decisions().store().node())
                || target.departed(active).findAny().isPresent();
        if (query.state() == AdminState.READY && pools.isEmpty()) {
            return Findings.pending(
                    expected ? List.of("no pool has " + query.target().text()) : List.of());
        }
        return switch (query.goal()) {
            case HARMLESS ->
                new Findings(List.of(), approved.judge(query.id(), target.scopes(active), query.state()), false);
            case WITHDRAWN -> {
                approved.forget(query.id());
                yield Findings.pending(List.of());
            }
            case IDLE -> idle(target, pools, query);
            case HEALTHY -> Findings.pending(unhealthy(target, pools, trialsOf(query.id()), active));
            case SERVING -> serving(target, members(target, pools));
        };
    }

    /** A node without the pool may serve the same endpoints under a name that no rename links to it. */
    private EndpointFilter local(EndpointFilter target, InForce active) {
        String name =
                target.pool() == null ? null : node.decisions().overrides().localName(target.pool());
        return target.inPool(
                active.pools().stream().anyMatch(pool -> pool.name().equals(name)) ? name : null);
    }

    private List<Member> members(EndpointFilter target, List<Pool> pools) {
        return node.health().pools(pools.stream().map(Pool::name).toList()).stream()
                .flatMap(pool -> pool.members().stream().map(status -> new Member(pool, status)))
                .filter(member ->
                        target.matches(member.pool().name(), member.plan().name()))
                .toList();
    }

    private Findings idle(EndpointFilter target, List<Pool> pools, Query query) {
        List<String> obstacles = members(target, pools).stream()
                .filter(member -> member.plan().admin().compareTo(query.state()) < 0)
                .map(member -> member.name() + " is " + words(member.plan().admin()))
                .toList();
        if (obstacles.isEmpty()) {
            approved.forget(query.id());
        }
        // A worker counts a request in the same turn in which it picks. After this, all earlier picks are counted.
        node.workers().onEach(_ -> {});
        InForce active = node.active();
        List<String> pending = new ArrayList<>();
        long inFlight = target.inFlight(active);
        if (inFlight > 0) {
            pending.add(inFlight + " in flight");
        }
        if (node.inheritance().predecessorDrains()) {
            pending.add("the old process of an upgrade is still draining");
        }
        Set<String> forwarded = active.listeners().stream()
                .filter(bound -> bound.listener().forwards())
                .map(bound -> bound.config().pool())
                .collect(Collectors.toSet());
        Set<String> present = pools.stream().map(Pool::name).collect(Collectors.toSet());
        target.departed(active)
                .filter(each -> forwarded.contains(each.pool()) && !present.contains(each.pool()))
                .map(each -> each.poolAndAddress() + " was removed, so its forwarded connections cannot be counted")
                .distinct()
                .forEach(pending::add);
        return new Findings(pending, obstacles, present.stream().anyMatch(forwarded::contains));
    }

    private static String words(AdminState state) {
        return switch (state) {
            case READY -> "in service";
            case DRAINING -> "draining";
            case MAINTENANCE -> "in maintenance";
        };
    }

    private synchronized TrialChecks trialsOf(long id) {
        TrialChecks known = Objects.requireNonNullElseGet(trials.get(id), () -> new TrialChecks(node.health()));
        trials.putLast(id, known);
        if (trials.size() > MAX_TRIALS) {
            trials.pollFirstEntry();
        }
        return known;
    }

    private List<String> unhealthy(EndpointFilter target, List<Pool> pools, TrialChecks checks, InForce active) {
        Map<String, Pool> byName = pools.stream().collect(Collectors.toMap(Pool::name, pool -> pool));
        Set<String> udp = active.config().udpPools();
        List<String> pending = new ArrayList<>();
        for (OverrideEffect effect :
                node.health().monitor().effectsOf(steering.without(target.scopes(active)), byName::containsKey)) {
            Pool pool = Objects.requireNonNull(byName.get(effect.pool()));
            pending.addAll(checks.advance(pool, effect.opened(), udp.contains(pool.name())));
        }
        return pending;
    }

    /** The restore of a zone does not speak for endpoints that are out of service one by one. */
    private Findings serving(EndpointFilter target, List<Member> members) {
        List<Member> open =
                members.stream().filter(member -> member.plan().open()).toList();
        List<String> obstacles = members.stream()
                .filter(member -> !member.plan().open() && (target.zone() == null || open.isEmpty()))
                .map(member -> member.name()
                        + (member.plan().weight() == 0
                                ? " has weight 0"
                                : " is " + words(member.plan().admin()))
                        + " by another override or by the file"
                        + (member.plan().agent() == null ? "" : " or its agent"))
                .toList();
        Map<Traffic, Health> settled = node.health()
                .settledHealth(
                        open.stream().map(member -> member.plan().traffic()).toList());
        List<String> pending = new ArrayList<>();
        for (Member member : open) {
            String problem = problem(member, settled.get(member.plan().traffic()));
            if (problem != null) {
                pending.add(member.name() + " " + problem);
            }
        }
        open.stream()
                .filter(member -> member.status().health() == Health.DOWN)
                .map(member -> member.pool().name())
                .distinct()
                .forEach(node.health().monitor()::probeDownMembers);
        return new Findings(pending, obstacles, false);
    }

    private static @Nullable String problem(Member member, @Nullable Health settled) {
        MemberStatus status = member.status();
        if (settled == null || settled == Health.UNKNOWN || settled != status.health()) {
            return "is being checked";
        }
        if (settled != Health.UP) {
            return "is " + settled.name();
        }
        if (status.drilled()) {
            return "is taken out by a drill";
        }
        if (status.ejection() != Ejection.NONE) {
            return "is ejected (" + status.ejectedBecause() + ")";
        }
        if (status.availability() != Availability.AVAILABLE) {
            return "is being checked";
        }
        List<Integer> shares = member.pool().selection().parts();
        int tier = member.plan().tier();
        boolean failedOver =
                shares.get(tier) == 0 && IntStream.range(tier, shares.size()).anyMatch(later -> shares.get(later) > 0);
        return failedOver ? "gets no traffic until its zone fails back" : null;
    }
}
