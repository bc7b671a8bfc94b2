package io.millrace.healthcheck.pool;

import io.millrace.healthcheck.Availability;
import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.schedule.Check;
import io.millrace.healthcheck.verdict.FailedProbes;
import io.millrace.healthcheck.verdict.ProbeResult;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Applies an {@link InjectedFailure} to the members of one pool, and watches the survivors for real failures.
 *
 * <p>Threading: the health loop.
 */
@NullMarked
final class PoolDrill {

    /** More survivors than this keep their usual interval. Their checks are spread over it, so one runs soon anyway. */
    private static final int MAX_WATCHED_CLOSELY = 64;

    private final String pool;
    private final Consumer<Member> probeNow;
    private final MemberEvents events;

    /** The targets that are still in, because too few of their probes have failed. */
    private final Map<Member, FailedProbes> undetected = new HashMap<>();

    private @Nullable InjectedFailure failure;
    private Set<Member> targets = Set.of();
    private Set<Member> carrying = Set.of();
    private boolean hadSurvivor;

    PoolDrill(String pool, MemberEvents events, Consumer<Member> probeNow) {
        this.probeNow = probeNow;
        this.pool = pool;
        this.events = events;
    }

    /** Call it when the failure or the members have changed. {@code next} is null for no drill. */
    void apply(@Nullable InjectedFailure next, List<Member> members, long nowNanos) {
        if (next == null && failure == null) {
            return;
        }
        failure = next;
        targets = new HashSet<>();
        for (Member member : members) {
            if (next != null && next.targets().test(pool, member.plan())) {
                targets.add(member);
                fail(member, next, nowNanos);
            } else if (member.drilled()) {
                events.drillEnded(member, nowNanos);
                member.drill(null);
            }
        }
        undetected.keySet().retainAll(targets);
        if (targets.isEmpty()) {
            carrying = Set.of();
            hadSurvivor = false;
        }
    }

    private void fail(Member member, InjectedFailure by, long nowNanos) {
        Check check = PoolHealth.checkOrNull(member);
        if (by.byProbes() && check != null && LastResortSelection.passes(member)) {
            undetected.putIfAbsent(member, new FailedProbes(check.timing(), nowNanos));
        } else if (!member.drilled()) {
            takeOut(member, by, "marked unavailable", nowNanos, nowNanos);
        }
    }

    private void takeOut(Member member, InjectedFailure by, String how, long signNanos, long nowNanos) {
        undetected.remove(member);
        member.drill(by);
        events.drilled(member, how, signNanos, nowNanos);
    }

    /** Whether the drill has members of this pool as targets. */
    boolean active() {
        return !targets.isEmpty();
    }

    /** Takes the result of a probe. Returns whether the drill counted it as a failure. */
    boolean onResult(Member member, ProbeResult result, long startedNanos, long nowNanos) {
        FailedProbes probes = undetected.get(member);
        if (probes == null || failure == null || !probes.count(result, startedNanos)) {
            return false;
        }
        if (probes.down()) {
            takeOut(member, failure, probes.toString(), probes.firstNanos(), nowNanos);
        }
        return true;
    }

    /** Whether a survivor is checked at its fast interval, so that the rollback is quick even without traffic. */
    boolean watchesClosely(Member member) {
        return failure != null
                && failure.rehearsal()
                && carrying.size() <= MAX_WATCHED_CLOSELY
                && carrying.contains(member);
    }

    /** Call it after each decision. */
    void onDecided(List<Member> members, Routing routing) {
        if (failure == null || targets.isEmpty()) {
            return;
        }
        double[] shares = routing.shares(members.size());
        Set<Member> nowCarrying = new HashSet<>();
        boolean survivor = false;
        boolean nothingLeft = true;
        String problem = null;
        for (Member member : members) {
            if (targets.contains(member)) {
                continue;
            }
            boolean usable = member.availability() == Availability.AVAILABLE
                    || (member.availability() == Availability.RESERVE && member.health() == Health.UNKNOWN);
            survivor |= usable;
            nothingLeft &= member.health() == Health.DOWN || member.availability() == Availability.CLOSED;
            // Until the targets are out, it is not known which survivors will get their traffic.
            if (usable && (shares[member.index()] > 0 || !undetected.isEmpty())) {
                nowCarrying.add(member);
            } else if (!usable && carrying.contains(member) && member.plan().open()) {
                problem = "endpoint " + member.plan().name() + " of pool " + pool + " " + describeFailure(member);
            }
        }
        // Only the node that started the drill has checked the plan, against its own health results of that moment.
        if (problem == null && ((hadSurvivor && !survivor) || (nothingLeft && !failure.forced()))) {
            problem = "pool " + pool + " has no other available endpoint left";
        }
        Set<Member> before = carrying;
        carrying = nowCarrying;
        members.stream()
                .filter(member -> watchesClosely(member) && !before.contains(member))
                .forEach(probeNow);
        hadSurvivor = survivor;
        if (problem != null) {
            failure.onRealFailure().accept(problem);
        }
    }

    private static String describeFailure(Member member) {
        return member.health() == Health.UP ? "is ejected: " + member.ejectedBecause() : "is " + member.health();
    }
}
