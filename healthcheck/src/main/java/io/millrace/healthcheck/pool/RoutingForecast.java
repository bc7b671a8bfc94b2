package io.millrace.healthcheck.pool;

import io.millrace.healthcheck.Ejection;
import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.tier.Selection;
import io.millrace.healthcheck.tier.Supply;
import io.millrace.healthcheck.tier.TierSelection;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * Predicts where a pool's traffic would go if some members were DOWN. It runs the pool's own tier selection, last resort
 * and lanes on a copy of its members, and changes nothing. Slow starts count as finished.
 *
 * <p>Threading: any thread.
 */
@NullMarked
public final class RoutingForecast {
    private RoutingForecast() {}

    /**
     * Returns each member's share of the new traffic, in the order of {@code status}. All are 0 if nobody may serve.
     *
     * @param plan the pool's policies; its members are ignored
     */
    public static double[] shares(PoolPlan plan, PoolStatus status, Predicate<MemberPlan> lost) {
        List<List<Member>> present = tiers(status, member -> false);
        TierSelection shares = new TierSelection(plan.tiers(), status.tiers());
        LastResortSelection lastResort = new LastResortSelection();
        if (status.selection().parts().size() == present.size()) {
            // Only to record the tier that serves now.
            lastResort.apply(plan.tiers().lastResort(), status.selection(), present, 0);
            lastResort.confirmTakeover();
        }
        List<List<Member>> tiers = tiers(status, lost);
        Selection selected = shares.select(supplies(tiers), status.atNanos());
        List<List<Member>> usable = Lanes.usable(plan, tiers, selected, shares);
        Selection selection = lastResort.apply(plan.tiers().lastResort(), selected, usable, 0);
        return Lanes.of(plan, usable, selection, 0).shares(status.members().size());
    }

    private static List<List<Member>> tiers(PoolStatus status, Predicate<MemberPlan> lost) {
        List<List<Member>> tiers = new ArrayList<>();
        for (int index = 0; index < status.members().size(); index++) {
            MemberStatus known = status.members().get(index);
            MemberPlan plan = known.plan();
            Health health = lost.test(plan) || known.drilled() ? Health.DOWN : known.health();
            Member member = new Member(plan, index, health, false, 0);
            member.wrongIdentity(known.check() != null
                    && known.check().lastResult() != null
                    && known.check().lastResult().wrongIdentity(false));
            if (known.ejection() != Ejection.NONE) {
                member.judge(known.ejection(), known.ejectedBecause());
            }
            if (known.agent() != null) {
                member.agentPercent(known.agent().weightPercent());
            }
            member.combine(false, 0);
            while (tiers.size() <= plan.tier()) {
                tiers.add(new ArrayList<>());
            }
            tiers.get(plan.tier()).add(member);
        }
        return tiers;
    }

    private static List<Supply> supplies(List<List<Member>> tiers) {
        List<Supply> supplies = new ArrayList<>();
        for (List<Member> tier : tiers) {
            Supply.Tally tally = new Supply.Tally();
            tier.forEach(member -> tally.add(
                    member.tierAvailability(), member.health(), member.plan().weight(), 100));
            supplies.add(tally.supply());
        }
        return supplies;
    }
}
