package io.millrace.healthcheck.pool;

import io.millrace.healthcheck.Ejection;
import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.ListDiff;
import io.millrace.healthcheck.outlier.Decision;
import io.millrace.healthcheck.outlier.OngoingEjection;
import io.millrace.healthcheck.outlier.OutlierDetector;
import io.millrace.healthcheck.outlier.OutlierPolicy;
import io.millrace.healthcheck.outlier.Siblings;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/** The judge of a pool's live traffic, whose decisions it carries over to the members. Threading: the health loop. */
final class Outliers {

    private final MemberEvents events;
    /** Calls that return decisions must go through this class. */
    final OutlierDetector detector;

    /** They are looked at again with each tick, because their failures are reported only once. */
    private final Set<Member> spared = new LinkedHashSet<>();

    private List<Member> members = List.of();

    /** @param slow gives null unless requests are sampled */
    Outliers(MemberEvents events, ResultCheck result, Supplier<SlowMembers> slow, long seed) {
        this.events = events;
        this.detector = new OutlierDetector(seed, new Siblings() {
            @Override
            public boolean well(int member) {
                Member known = members.get(member);
                return known.health() == Health.UP && known.plan().open();
            }

            @Override
            public boolean passedOver(int member) {
                return members.get(member).watch().pending();
            }

            @Override
            public boolean spared(int member, Decision.Cause cause, long sinceNanos, long nowNanos) {
                SlowMembers sampled = slow.get();
                boolean spares = result.spares(members.get(member), nowNanos)
                        || (cause == Decision.Cause.LATENCY
                                ? sampled != null && sampled.detector.saturated(member, sinceNanos)
                                : detector.stillServes(member, cause, sampled != null, nowNanos));
                if (spares) {
                    spared.add(members.get(member));
                }
                return spares;
            }
        });
    }

    /**
     * Takes over a plan, in which only the members that {@code diff} adds are new or have changed.
     *
     * @param policy null for no ejections
     */
    void apply(OutlierPolicy policy, Members next, ListDiff diff, long nowNanos) {
        List<Decision> decisions =
                detector.apply(policy, diff, index -> toMember(next.all().get(index)), nowNanos);
        // These are about those who were members until now, some of whom may be gone.
        decisions.forEach(decision -> tell(decision, nowNanos));
        members = next.all();
        spared.removeIf(member -> !next.has(member));
        diff.added(members).forEach(member -> judge(member, member.ejectedBecause()));
    }

    private static OutlierDetector.Member toMember(Member member) {
        MemberPlan plan = member.plan();
        return new OutlierDetector.Member(plan.name(), plan.zone(), plan.tier(), plan.traffic());
    }

    /** Returns whether anything is decided, as all methods here do that follow. */
    boolean urgent(Member member, long nowNanos) {
        return carryOver(detector.urgent(member.index(), nowNanos), nowNanos);
    }

    boolean probed(Member member, boolean passed, long nowNanos) {
        return carryOver(detector.probed(member.index(), passed, nowNanos), nowNanos);
    }

    boolean advance(long nowNanos) {
        boolean decided = false;
        for (Member member : List.copyOf(spared)) {
            spared.remove(member);
            decided |= urgent(member, nowNanos);
        }
        return detector.delayNanos(nowNanos) == 0 && carryOver(detector.advance(nowNanos), nowNanos) || decided;
    }

    void returnLastOfTiers(long nowNanos) {
        carryOver(detector.returnLastOfTiers(nowNanos), nowNanos);
    }

    void restart(String words, long nowNanos) {
        carryOver(detector.restart(words, nowNanos), nowNanos);
    }

    private boolean carryOver(List<Decision> decisions, long nowNanos) {
        for (Decision decision : decisions) {
            tell(decision, nowNanos).forEach(member -> judge(member, decision.words()));
        }
        return !decisions.isEmpty();
    }

    /** Returns whom the decision concerns. */
    private List<Member> tell(Decision decision, long nowNanos) {
        return switch (decision.kind()) {
            case EJECTED, RETURNED -> {
                Member member = members.get(decision.member());
                events.ejection(member, decision, nowNanos);
                yield List.of(member);
            }
            case ZONE_MARKED, ZONE_CLEARED -> {
                List<Member> zone = members.stream()
                        .filter(member -> member.plan().zone().equals(decision.zone()))
                        .toList();
                events.zone(zone, decision, nowNanos);
                yield zone;
            }
        };
    }

    private void judge(Member member, String words) {
        Ejection ejection = detector.ejection(member.index());
        member.judge(ejection, ejection == Ejection.NONE ? "" : words);
        member.judgeForOnePath(detector.ejectedForOnePath(member.index()));
    }

    void resume(List<OngoingEjection> ejections, long nowNanos) {
        ejections.stream()
                .filter(each -> nowNanos - each.beganNanos() < each.lastingNanos())
                .forEach(each -> carryOver(detector.resume(each), nowNanos));
    }
}
