package io.millrace.healthcheck.pool;

import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.Availability;
import io.millrace.healthcheck.Ejection;
import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.pool.Routing.Lane;
import io.millrace.healthcheck.tier.LastResort;
import io.millrace.healthcheck.tier.Mode;
import io.millrace.healthcheck.tier.Selection;
import io.millrace.healthcheck.tier.SlowStart;
import io.millrace.healthcheck.tier.TierSelection;
import io.millrace.healthcheck.tier.TierState;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.Predicate;

/** The lanes of one routing, drawn from how the members stand and how the tiers share. Threading: one use by one thread. */
final class Lanes {

    private static final int ALL_TIERS = -1;

    private final PoolPlan plan;
    private final long nowNanos;
    private final long slowStartNanos;
    private final List<Lane> serving = new ArrayList<>();
    private final List<Lane> spare = new ArrayList<>();

    /** The tier whose DOWN members serve because no member passes its check; -1 for none. */
    private int failOpenTier = -1;

    private Lanes(PoolPlan plan, long nowNanos) {
        this.plan = plan;
        this.nowNanos = nowNanos;
        this.slowStartNanos = plan.slowStart().toNanos();
    }

    /**
     * Where traffic goes.
     *
     * @param tiers the members by tier, in the order of the plan, combined as of now
     */
    static Routing of(PoolPlan plan, List<List<Member>> tiers, Selection selection, long nowNanos) {
        Lanes lanes = new Lanes(plan, nowNanos);
        lanes.draw(tiers, selection);
        lanes.serving.addAll(lanes.spare);
        return lanes.routing(
                tiers, selection, member -> lanes.isFallback(member) || member.standsBy() && !lanes.serving.isEmpty());
    }

    /**
     * The tiers without the members of a held tier that no client may reach, not even as a retry or a last resort. That
     * begins before the hold is confirmed, because the standby may serve its first client at any moment.
     */
    static List<List<Member>> usable(
            PoolPlan plan, List<List<Member>> tiers, Selection selected, TierSelection shares) {
        List<List<Member>> usable = new ArrayList<>(tiers);
        for (int tier = 0; tier < tiers.size() && plan.tiers().hasStandby(); tier++) {
            boolean replaced = selected.mode() == Mode.NORMAL && selected.share(tier) == 0;
            if (shares.isFenced(tier) || (replaced && shares.state(tier) instanceof TierState.Held)) {
                usable.set(tier, List.of());
            }
        }
        return usable;
    }

    /** Adds the members that {@link #usable} has left out to a routing that was made without them. */
    static void addHeld(Routing routing, List<List<Member>> tiers, List<List<Member>> usable) {
        for (int tier = 0; tier < tiers.size(); tier++) {
            for (Member member : usable.get(tier).isEmpty() ? tiers.get(tier) : List.<Member>of()) {
                routing.held().set(member.index());
                routing.down().set(member.index(), member.health() == Health.DOWN);
                add(routing.maintenance(), member, member.plan().admin() == AdminState.MAINTENANCE);
            }
        }
    }

    /** A routing without lanes, while new traffic waits for first check results. */
    static Routing waiting(
            PoolPlan plan, List<List<Member>> tiers, Selection selection, boolean forAllMembers, long nowNanos) {
        Routing routing = new Lanes(plan, nowNanos).routing(tiers, selection, member -> false);
        if (forAllMembers) {
            routing.pending().set(0, plan.members().size());
        }
        return routing;
    }

    /*
     * Who drains, or is not known well enough to get anybody new, goes on with those it has. In panic, what is known may be wrong, and
     * only the operator's word counts.
     */
    private Routing routing(List<List<Member>> tiers, Selection selection, Predicate<Member> isFallback) {
        BitSet keepers = new BitSet(plan.members().size());
        BitSet pending = new BitSet(0);
        BitSet down = new BitSet(0);
        BitSet fallback = new BitSet(0);
        BitSet maintenance = new BitSet(0);
        for (List<Member> tier : tiers) {
            for (Member member : tier) {
                add(keepers, member, member.plan().admin() != AdminState.MAINTENANCE && keeps(member, selection));
                add(pending, member, member.pending());
                add(down, member, member.health() == Health.DOWN);
                add(fallback, member, isFallback.test(member));
                add(maintenance, member, member.plan().admin() == AdminState.MAINTENANCE);
            }
        }
        return new Routing(selection.mode(), serving, keepers, pending, down, fallback, new BitSet(0), maintenance);
    }

    private static void add(BitSet indexes, Member member, boolean wanted) {
        if (wanted) {
            indexes.set(member.index());
        }
    }

    /* An explicit panic threshold alone decides whether ejected members are used. */
    private boolean isFallback(Member member) {
        boolean left = member.ejection() == Ejection.MOMENT || member.ejection() != Ejection.NONE && hasLastResort();
        return left && LastResortSelection.passes(member);
    }

    private boolean keeps(Member member, Selection selection) {
        if (member.foreign()) {
            return false;
        }
        boolean down = member.health() == Health.DOWN || member.drilled() || !member.pending() && mustPassFirst(member);
        if (selection.mode() == Mode.PANIC) {
            return !down || !hasLastResort() || member.plan().tier() == failOpenTier;
        }
        boolean serves = member.judged() == Ejection.NONE
                || member.slowButServes() && plan.tiers().sharesTraffic();
        return !down && serves && !wouldSplit(member, selection);
    }

    /** With all or nothing, sticky clients follow the traffic to the tier that serves. Draining members keep theirs. */
    private boolean wouldSplit(Member member, Selection selection) {
        return plan.tiers().overprovisioning() == 0
                && selection.mode() == Mode.NORMAL
                && member.availability() == Availability.AVAILABLE
                && selection.share(member.plan().tier()) == 0;
    }

    /** A pool that never fails open does not use a member whose checks have only timed out so far. */
    private boolean mustPassFirst(Member member) {
        return member.health() == Health.UNKNOWN && plan.tiers().lastResort() == LastResort.PASSING;
    }

    private boolean hasLastResort() {
        return plan.tiers().lastResort() != LastResort.NONE;
    }

    /*
     * What serves comes before what is spare. Spare lanes are those of the tiers that could serve too, then those in
     * reserve. Nobody who is known to be bad is in any of them, save in panic.
     */
    private void draw(List<List<Member>> tiers, Selection selection) {
        if (selection.mode() == Mode.PANIC && hasLastResort()) {
            drawLastResort(tiers, selection);
        } else if (selection.mode() == Mode.PANIC) {
            List<Member> open = new ArrayList<>();
            tiers.forEach(tier -> open.addAll(chosen(tier, Member::mayFailOpen)));
            open.sort((one, other) -> Integer.compare(one.index(), other.index()));
            add(ALL_TIERS, 1, open);
        } else if (selection.mode() != Mode.NONE) {
            boolean reserveServes = selection.mode() == Mode.RESERVE;
            for (int tier = 0; tier < tiers.size(); tier++) {
                addTier(tier, reserveServes ? 0 : selection.share(tier), tiers.get(tier), Member::mayBePicked);
            }
            for (int tier = 0; tier < tiers.size(); tier++) {
                addTier(tier, reserveServes ? selection.share(tier) : 0, tiers.get(tier), this::inReserve);
            }
        }
    }

    /* Members that pass their check back each other up across tiers. DOWN members serve in one tier only. */
    private void drawLastResort(List<List<Member>> tiers, Selection selection) {
        for (int tier = 0; tier < tiers.size(); tier++) {
            addTier(tier, selection.share(tier), tiers.get(tier), LastResortSelection::passes);
        }
        if (serving.isEmpty()) {
            failOpenTier = selection.parts().indexOf(Selection.WHOLE);
            addTier(failOpenTier, 1, tiers.get(failOpenTier), Member::mayFailOpen);
        }
    }

    private boolean inReserve(Member member) {
        return member.availability() == Availability.RESERVE
                && !member.pending()
                && !member.foreign()
                && !mustPassFirst(member);
    }

    private static List<Member> chosen(List<Member> members, Predicate<Member> wanted) {
        List<Member> chosen = new ArrayList<>();
        for (Member member : members) {
            if (wanted.test(member)) {
                chosen.add(member);
            }
        }
        return chosen;
    }

    private void addTier(int tier, double share, List<Member> members, Predicate<Member> wanted) {
        List<Member> chosen = chosen(members, wanted);
        if (!plan.tiers().preferLocal()) {
            add(tier, share, chosen);
            return;
        }
        List<Member> local = chosen(chosen, this::local);
        List<Member> others = chosen(chosen, member -> !local(member));
        double localPart = localPart(members, local);
        if (localPart == 0) {
            add(tier, share, chosen);
        } else {
            double localShare = others.stream().anyMatch(Lanes::serves) ? share * localPart : share;
            add(tier, localShare, local);
            add(tier, share - localShare, others);
        }
    }

    /** As against one that only waits for its trial. */
    private static boolean serves(Member member) {
        return member.availability() != Availability.UNAVAILABLE;
    }

    /**
     * The part of a tier's traffic that this node's zone can bear: all of it while enough of the zone's own weight serves, with
     * the same allowance for being loaded above the share as a whole tier has.
     */
    private double localPart(List<Member> ofTier, List<Member> localChosen) {
        double open = 0;
        for (Member member : ofTier) {
            open += local(member) && member.availability() != Availability.CLOSED
                    ? member.plan().weight()
                    : 0;
        }
        double serving = 0;
        for (Member member : localChosen) {
            serving += serves(member) ? weight(member) : 0;
        }
        if (serving == 0) {
            return 0;
        }
        double overprovisioning = plan.tiers().overprovisioning();
        return overprovisioning == 0 ? 1 : Math.min(1, serving / SlowStart.FULL_PERCENT / open * overprovisioning);
    }

    private boolean local(Member member) {
        return member.plan().zone().equals(plan.localZone());
    }

    private void add(int tier, double share, List<Member> members) {
        if (members.isEmpty()) {
            return;
        }
        boolean cold = false;
        int[] indexes = new int[members.size()];
        int[] weights = new int[members.size()];
        for (int i = 0; i < indexes.length; i++) {
            Member member = members.get(i);
            indexes[i] = member.index();
            int scaled = Math.min(member.plan().weight() * member.agentPercent(), AgentReport.MAX_PERCENT);
            weights[i] = Math.max(1, scaled * percent(member) / SlowStart.FULL_PERCENT);
            cold |= percent(member) != SlowStart.FULL_PERCENT || member.agentPercent() != AgentReport.FULL_PERCENT;
        }
        for (int i = 0; !cold && i < weights.length; i++) {
            weights[i] /= SlowStart.FULL_PERCENT;
        }
        (share > 0 ? serving : spare).add(new Lane(tier, share, indexes, weights));
    }

    /** In hundredths, so that a slow start's steps are whole numbers. */
    private int weight(Member member) {
        return member.plan().weight() * percent(member);
    }

    private int percent(Member member) {
        return member.percent(nowNanos, slowStartNanos);
    }
}
