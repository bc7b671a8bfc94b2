package io.millrace.healthcheck.pool;

import io.millrace.healthcheck.Availability;
import io.millrace.healthcheck.outlier.Traffic;
import io.millrace.healthcheck.tier.Mode;
import io.millrace.healthcheck.tier.Selection;
import io.millrace.healthcheck.tier.Supply;
import io.millrace.healthcheck.tier.TierSelection;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * What other overrides would do to a pool.
 *
 * @param failsOver whether traffic would move to a later tier at once
 * @param opened the members that would return to service
 */
@NullMarked
public record OverrideEffect(String pool, boolean failsOver, Set<Traffic> opened) {

    /** {@code next} has the same members in the same order. Threading: the health loop. */
    static OverrideEffect of(PoolHealth pool, PoolPlan next, long nowNanos) {
        Set<Traffic> opened = pool.members().stream()
                .filter(member -> !member.plan().open()
                        && next.members().get(member.index()).open())
                .map(member -> member.plan().traffic())
                .collect(Collectors.toSet());
        return new OverrideEffect(
                next.name(), movesDown(select(pool, pool.plan(), nowNanos), select(pool, next, nowNanos)), opened);
    }

    /** A member that returns counts for nothing until it is checked, so only those that leave matter. */
    private static Selection select(PoolHealth pool, PoolPlan plan, long nowNanos) {
        List<Supply.Tally> tiers = Stream.generate(Supply.Tally::new)
                .limit(pool.tierStates().size())
                .toList();
        for (Member member : pool.members()) {
            MemberPlan planned = plan.members().get(member.index());
            tiers.get(planned.tier())
                    .add(
                            planned.open() ? member.tierAvailability() : Availability.CLOSED,
                            member.health(),
                            planned.weight(),
                            member.tierPercent(nowNanos, plan.slowStart().toNanos()));
        }
        return new TierSelection(plan.tiers(), pool.tierStates())
                .select(tiers.stream().map(Supply.Tally::supply).toList(), nowNanos);
    }

    private static boolean movesDown(Selection before, Selection after) {
        int lost = 0;
        for (int tier = 0; tier < before.parts().size() && lost <= 0; tier++) {
            lost += before.parts().get(tier) - after.parts().get(tier);
        }
        return lost > 0 && after.mode() != Mode.NONE;
    }
}
