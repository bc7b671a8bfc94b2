package io.millrace.healthcheck.pool;

import io.millrace.healthcheck.ListDiff;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The members of a pool under one plan. Threading: the health loop.
 *
 * @param all in the order of the plan
 * @param tiers the same by tier
 */
@NullMarked
record Members(List<Member> all, List<List<Member>> tiers) {

    static final Members NONE = new Members(List.of(), List.of());

    /** Gives a plan to the member with its name, or to a new one if {@code known} is null. */
    interface Planner {
        Member plan(@Nullable Member known, MemberPlan plan, int index);
    }

    /** The members of the next plan. Only those that {@code diff} adds go through the planner. */
    Members next(ListDiff diff, List<MemberPlan> plans, Planner planner) {
        Map<String, Member> known = new HashMap<>();
        diff.removed(all).forEach(member -> known.put(member.plan().name(), member));
        List<Member> next = diff.carry(all, index -> {
            MemberPlan plan = plans.get(index);
            return planner.plan(known.get(plan.name()), plan, index);
        });
        List<List<Member>> byTier = new ArrayList<>(1);
        for (int index = 0; index < next.size(); index++) {
            Member member = next.get(index);
            member.index(index);
            int tier = member.plan().tier();
            while (byTier.size() <= tier) {
                byTier.add(new ArrayList<>(byTier.isEmpty() ? next.size() : 0));
            }
            byTier.get(tier).add(member);
        }
        return new Members(next, byTier.size() == 1 ? List.of(next) : byTier);
    }

    /** Valid for the latest members of a pool only. */
    boolean has(Member member) {
        return member.index() < all.size() && all.get(member.index()).equals(member);
    }

    /** The tiers that have got servers of other tiers, and have kept none of their own. */
    IntStream reassignedTiers(Members before, ListDiff diff) {
        if (before.tiers.size() < 2) {
            return IntStream.empty();
        }
        int[] planned = new int[tiers.size()];
        diff.added(all).forEach(member -> planned[member.plan().tier()]++);
        // A tier with an unchanged member has kept a server, which spares the hashing.
        return IntStream.range(0, Math.min(tiers.size(), before.tiers.size()))
                .filter(tier ->
                        planned[tier] > 0 && planned[tier] == tiers.get(tier).size())
                .filter(tier -> {
                    Set<String> now = TierHolds.servers(tiers.get(tier));
                    return Collections.disjoint(now, TierHolds.servers(before.tiers.get(tier)))
                            && !Collections.disjoint(now, TierHolds.servers(before.all));
                });
    }
}
