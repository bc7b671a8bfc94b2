package io.millrace.healthcheck.pool;

import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.Availability;
import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.tier.LastResort;
import io.millrace.healthcheck.tier.Mode;
import io.millrace.healthcheck.tier.Selection;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Applies a pool's {@link LastResort} when tier selection finds no endpoint. It remembers the tier that served last, so
 * that a failing health check alone never moves traffic to another tier.
 *
 * <p>Members that fail together are found one by one, so traffic passes through a backup that has failed too. A tier has
 * therefore served only if it passed a check, or served a client, after it got the traffic.
 *
 * <p>Threading: the health loop.
 */
@NullMarked
final class LastResortSelection {

    private int lastServingTier;
    private @Nullable Takeover takeover;

    /** The last time at which a member is known to have worked; null for never. */
    private @Nullable Long workedNanos;

    private boolean failsOpen;

    /** A tier that has got the traffic, and has yet to show that it works. */
    private record Takeover(int tier, List<Member> members, long successes, long atNanos) {}

    /** Returns {@code selected}, or {@link Mode#PANIC} with all traffic on one tier if the last resort applies. */
    Selection apply(LastResort policy, Selection selected, List<List<Member>> tiers, long nowNanos) {
        boolean failedOpen = failsOpen;
        failsOpen = false;
        if (takeover != null && successes(takeover.members()) > takeover.successes()) {
            confirmTakeover();
            workedNanos = nowNanos;
        }
        if (selected.mode() == Mode.RESERVE && policy == LastResort.PASSING) {
            selected = degradedOnly(tiers);
        }
        if (selected.mode() == Mode.PANIC && firstTier(tiers, Member::mayFailOpen) < 0) {
            selected = nobody(tiers);
        }
        if (selected.mode() != Mode.NONE) {
            rememberServingTier(selected, tiers, nowNanos);
            if (failedOpen) {
                // It has just passed its check.
                confirmTakeover();
            }
            return selected;
        }
        int tier = policy == LastResort.NONE ? -1 : preferredTier(tiers, LastResortSelection::passes);
        if (tier < 0 && policy == LastResort.FAIL_OPEN) {
            tier = preferredTier(tiers, Member::mayFailOpen);
            failsOpen = tier >= 0;
        }
        if (tier < 0) {
            return selected;
        }
        noteTraffic(tier, tiers, nowNanos);
        return allTo(tier, Mode.PANIC, tiers.size());
    }

    private void noteTraffic(int tier, List<List<Member>> tiers, long nowNanos) {
        if (tier == lastServingTier) {
            takeover = null;
        } else if (takeover == null || takeover.tier() != tier) {
            takeover = new Takeover(tier, tiers.get(tier), successes(tiers.get(tier)), nowNanos);
        }
    }

    /** Counts the tier that has the traffic as having served. */
    void confirmTakeover() {
        if (takeover != null) {
            lastServingTier = takeover.tier();
            takeover = null;
        }
    }

    static long successes(List<Member> members) {
        return members.stream()
                .mapToLong(member -> member.plan().traffic().ok())
                .sum();
    }

    void onPassed(Member member, long startedNanos) {
        if (!passes(member)) {
            return;
        }
        workedNanos = startedNanos;
        if (takeover != null && takeover.tier() == member.plan().tier() && startedNanos - takeover.atNanos() >= 0) {
            confirmTakeover();
        }
    }

    /** While the pool fails open, the members that no other has outlived keep their sticky clients, in any tier. */
    void addKeepers(BitSet keepers, List<Member> members) {
        if (!failsOpen) {
            return;
        }
        for (Member member : members) {
            if (member.health() == Health.DOWN
                    && !member.drilled()
                    && !member.foreign()
                    && member.plan().admin() != AdminState.MAINTENANCE
                    && (workedNanos == null || member.healthSinceNanos() - workedNanos > 0)) {
                keepers.set(member.index());
            }
        }
    }

    /** The reserve without members that never passed a check. */
    private static Selection degradedOnly(List<List<Member>> tiers) {
        int tier = firstTier(tiers, member -> passes(member) && member.availability() == Availability.RESERVE);
        return tier < 0 ? nobody(tiers) : allTo(tier, Mode.RESERVE, tiers.size());
    }

    private static Selection nobody(List<List<Member>> tiers) {
        return new Selection(Mode.NONE, Collections.nCopies(tiers.size(), 0));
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
    private void rememberServingTier(Selection selected, List<List<Member>> tiers, long nowNanos) {
        int largest = selected.parts().indexOf(Collections.max(selected.parts()));
        if (tiers.get(largest).stream().anyMatch(LastResortSelection::passes)) {
            noteTraffic(largest, tiers, nowNanos);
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
