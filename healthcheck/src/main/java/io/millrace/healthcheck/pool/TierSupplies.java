package io.millrace.healthcheck.pool;

import io.millrace.healthcheck.Availability;
import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.tier.Mode;
import io.millrace.healthcheck.tier.Selection;
import io.millrace.healthcheck.tier.SlowStart;
import io.millrace.healthcheck.tier.Supply;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What each tier of a pool has to offer in one decision. Threading: the health loop.
 *
 * @param changeInNanos how long until a slow start changes a weight
 * @param warm whether no slow start makes its tier weaker
 */
@NullMarked
record TierSupplies(List<Supply> supplies, long changeInNanos, boolean warm) {

    /**
     * Brings the availability of each member up to date, and adds it up.
     *
     * @param last the shares until now; null at a start and after an outage
     */
    static TierSupplies combine(PoolPlan plan, List<List<Member>> tiers, @Nullable Selection last, long nowNanos) {
        long slowStartNanos = plan.slowStart().toNanos();
        boolean failsOver = failsOverWithoutVerdict(plan);
        List<Supply> supplies = new ArrayList<>(tiers.size());
        long changeInNanos = SlowStart.NEVER;
        boolean warm = true;
        for (List<Member> tier : tiers) {
            Supply.Tally tally = newTally(plan, tier);
            boolean otherTierServes = last != null && last.mode() != Mode.NONE && last.share(supplies.size()) < 1;
            for (Member member : tier) {
                member.combine(otherTierServes, nowNanos);
                int tierPercent = member.tierPercent(nowNanos, slowStartNanos);
                tally.add(
                        member.tierAvailability(),
                        countedHealth(member, failsOver),
                        member.plan().weight(),
                        tierPercent);
                changeInNanos = Math.min(changeInNanos, member.nextChangeInNanos(nowNanos, slowStartNanos));
                warm &= tierPercent == SlowStart.FULL_PERCENT;
            }
            supplies.add(tally.supply());
        }
        return new TierSupplies(supplies, changeInNanos, warm);
    }

    /** What the tiers would offer without the running drill. */
    static List<Supply> withoutDrill(PoolPlan plan, List<List<Member>> tiers) {
        boolean failsOver = failsOverWithoutVerdict(plan);
        List<Supply> supplies = new ArrayList<>(tiers.size());
        for (List<Member> tier : tiers) {
            Supply.Tally tally = newTally(plan, tier);
            tier.forEach(member -> tally.add(
                    member.tierAvailabilityWithoutDrill(),
                    countedHealth(member, failsOver),
                    member.plan().weight(),
                    SlowStart.FULL_PERCENT));
            supplies.add(tally.supply());
        }
        return supplies;
    }

    /** A tier without members forgets its failover, so one that discovery has emptied counts a closed member. */
    private static Supply.Tally newTally(PoolPlan plan, List<Member> tier) {
        Supply.Tally tally = new Supply.Tally();
        if (tier.isEmpty() && plan.discovered()) {
            tally.add(Availability.CLOSED, Health.DOWN, 0, SlowStart.FULL_PERCENT);
        }
        return tally;
    }

    /** A primary that is skipped without a verdict has failed over too. */
    private static boolean failsOverWithoutVerdict(PoolPlan plan) {
        return plan.tiers().hasStandby() && plan.firstCheck() != FirstCheck.SPREAD;
    }

    private static Health countedHealth(Member member, boolean failsOver) {
        boolean passedOver = failsOver && !member.awaitsResult();
        return passedOver && member.health() == Health.UNKNOWN ? Health.DEGRADED : member.health();
    }
}
