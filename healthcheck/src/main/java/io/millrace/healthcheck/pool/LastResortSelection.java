package io.millrace.healthcheck.pool;

import io.millrace.healthcheck.Availability;
import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.tier.LastResort;
import io.millrace.healthcheck.tier.Mode;
import io.millrace.healthcheck.tier.Selection;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * Applies a pool's {@link LastResort} when tier selection finds no endpoint. It remembers the tier that served last, so
 * that a failing health check alone never moves traffic to another tier.
 *
 * <p>Threading: the health loop.
 */
@NullMarked
final class LastResortSelection {

    private int lastServingTier;

    /** Returns {@code selected}, or {@link Mode#PANIC} with all traffic on one tier if the last resort applies. */
    Selection apply(LastResort policy, Selection selected, List<List<Member>> tiers) {
        if (selected.mode() == Mode.RESERVE && policy == LastResort.PASSING) {
            selected = degradedOnly(tiers);
        }
        if (selected.mode() != Mode.NONE) {
            rememberServingTier(selected, tiers);
            return selected;
        }
        int tier = policy == LastResort.NONE ? -1 : preferredTier(tiers, LastResortSelection::passes);
        if (tier < 0 && policy == LastResort.FAIL_OPEN) {
            tier = preferredTier(tiers, member -> member.plan().open());
        }
        if (tier < 0) {
            return selected;
        }
        lastServingTier = tier;
        return allTo(tier, Mode.PANIC, tiers.size());
    }

    /** The reserve without members that never passed a check. */
    private static Selection degradedOnly(List<List<Member>> tiers) {
        int tier = firstTier(tiers, member -> passes(member) && member.availability() == Availability.RESERVE);
        return tier < 0
                ? new Selection(Mode.NONE, Collections.nCopies(tiers.size(), 0))
                : allTo(tier, Mode.RESERVE, tiers.size());
    }

    /** Whether the member is in service and passes its health check. It may be ejected. */
    static boolean passes(Member member) {
        return member.plan().open()
                && !member.drilled()
                && (member.health() == Health.UP || member.health() == Health.DEGRADED);
    }

    /** A selection that gives all traffic to {@code tier}. */
    static Selection allTo(int tier, Mode mode, int tierCount) {
        List<Integer> parts = new ArrayList<>(Collections.nCopies(tierCount, 0));
        parts.set(tier, Selection.WHOLE);
        return new Selection(mode, parts);
    }

    /** Of a split, the tier with the largest share counts. A tier that never passed a check does not. */
    private void rememberServingTier(Selection selected, List<List<Member>> tiers) {
        int largest = selected.parts().indexOf(Collections.max(selected.parts()));
        if (tiers.get(largest).stream().anyMatch(LastResortSelection::passes)) {
            lastServingTier = largest;
        }
    }

    /** The tier that served last if it has a usable member, else the first tier that has one, else -1. */
    private int preferredTier(List<List<Member>> tiers, Predicate<Member> usable) {
        if (lastServingTier < tiers.size()
                && tiers.get(lastServingTier).stream().anyMatch(usable)) {
            return lastServingTier;
        }
        return firstTier(tiers, usable);
    }

    private static int firstTier(List<List<Member>> tiers, Predicate<Member> usable) {
        for (int tier = 0; tier < tiers.size(); tier++) {
            if (tiers.get(tier).stream().anyMatch(usable)) {
                return tier;
            }
        }
        return -1;
    }
}
