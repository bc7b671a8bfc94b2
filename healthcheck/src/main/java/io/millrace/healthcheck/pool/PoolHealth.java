package io.millrace.healthcheck.pool;

import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.Availability;
import io.millrace.healthcheck.Ejection;
import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.ListDiff;
import io.millrace.healthcheck.PassOver;
import io.millrace.healthcheck.event.Cause;
import io.millrace.healthcheck.event.Journal;
import io.millrace.healthcheck.outlier.OngoingEjection;
import io.millrace.healthcheck.schedule.Check;
import io.millrace.healthcheck.schedule.CheckStatus;
import io.millrace.healthcheck.schedule.VerdictChange;
import io.millrace.healthcheck.slow.PoolSampler;
import io.millrace.healthcheck.tier.FailbackProgress;
import io.millrace.healthcheck.tier.Mode;
import io.millrace.healthcheck.tier.Selection;
import io.millrace.healthcheck.tier.SlowStart;
import io.millrace.healthcheck.tier.Supply;
import io.millrace.healthcheck.tier.TierEvent.Signal;
import io.millrace.healthcheck.tier.TierSelection;
import io.millrace.healthcheck.tier.TierState;
import io.millrace.healthcheck.verdict.ProbeResult;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * All decisions on one pool: from verdicts, pass-overs, ejections and the operator's word to where new traffic goes.
 *
 * <p>Threading: one thread, the health loop.
 * <br>Time: instants are arguments, of a monotonic clock in nanoseconds, compared by subtraction.
 * <br>Limits: a decision takes time in proportion to the number of members; without news none is made.
 */
public final class PoolHealth {

    /** What the pool needs of its surroundings. */
    record Surroundings(
            Journal journal, Supplier<long[]> picksByTier, Consumer<Check> suspect, HoldTable holds, long seed) {}

    /**
     * Between two decisions: 20 ms, and 5 µs for each member. A zone of a thousand endpoints that dies is some dozen decisions
     * instead of a thousand, each of which makes every event loop of the data path prepare its picks anew; and that takes a few
     * hundredths of its time at most, however large the pool.
     */
    static final long GAP_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private static final long GAP_PER_MEMBER_NANOS = TimeUnit.MICROSECONDS.toNanos(5);

    /** A quarter of a second without any answer is long for a server on the same continent, and cheap to ask about. */
    private static final long LONGEST_PATIENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** Members that came back one by one climb together, four times a second at most: a routing costs the data path some work. */
    private static final long SLOW_START_PACE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /*
     *   verdicts ------> health ---+
     *   live traffic --> judged ---+--> Availability --> Supply by tier --> TierSelection --> Lanes --> Routing
     *   refused -------> moment ---+    (slow start: weight)                     |
     *   operator ------> admin ----+                                             +--> Shifts: events
     *
     * News only changes a member and marks the pool; `decide` then does everything from there on, so that a thousand pieces
     * of news are one decision. What time alone changes (hold-down, ramp, slow start) is due at `dueNanos`.
     */
    private final Surroundings surroundings;
    private final String name;
    private final Measuring measuring;
    private final Shifts shifts;
    private final MemberEvents events;
    private final Outliers outliers;
    private final ResultCheck result;

    /** Whether the result check has undone ejections since the last decision. */
    private boolean undone;

    private final TierHolds holds;
    private final TierClients clients = new TierClients();
    private final PoolDrill drill;
    private final AgentWeights agentWeights;

    /** Null unless requests are sampled. */
    private SlowMembers slow;

    private PoolPlan plan;
    private TierSelection tierSelection;
    private Members members = Members.NONE;
    private final Set<Member> watched = new LinkedHashSet<>();
    private final Gone gone = new Gone();
    private final PoolConfirmation confirmation = new PoolConfirmation();
    private final FutileEjections futile = new FutileEjections();
    private PoolOutage outage = new PoolOutage();
    private LastResortSelection lastResort = new LastResortSelection();
    private CheckGate gate = new CheckGate(List.of(), 0);
    private Selection selection;
    private Routing routing;

    /** Its {@link #memory} since the last decision, if time cannot change that; else null. Each reload asks all pools. */
    private PoolMemory timeless;

    private boolean news;
    private boolean due;
    private long dueNanos;
    private long decidedNanos;

    PoolHealth(PoolPlan plan, Surroundings surroundings, long nowNanos) {
        this.name = plan.name();
        this.surroundings = surroundings;
        this.measuring = new Measuring(surroundings.journal(), surroundings.picksByTier());
        this.shifts = new Shifts(name, surroundings.journal(), measuring);
        this.events = new MemberEvents(name, surroundings.journal());
        this.result = new ResultCheck(nowNanos);
        this.outliers = new Outliers(events, result, () -> slow, surroundings.seed());
        this.holds = new TierHolds(name, surroundings.holds());
        this.drill = new PoolDrill(name, events, this::suspect);
        this.agentWeights = new AgentWeights(nowNanos);
        apply(plan, List.of(), nowNanos);
    }

    /** Where a pool's traffic goes before anything is known: those who are probed are UNKNOWN, the others UP. */
    public static Routing initial(PoolPlan plan) {
        Surroundings none = new Surroundings(new Journal(() -> Instant.EPOCH), null, check -> {}, new HoldTable(), 0);
        return new PoolHealth(plan, none, 0).decide(0);
    }

    /**
     * Takes over a plan. Members with a name that is known keep their state.
     *
     * @param why the operator's words for states and weights that differ; empty for a change of the configuration
     */
    void apply(PoolPlan next, List<Cause> why, long nowNanos) {
        boolean first = plan == null;
        if (!first && !outage.continuesWith(plan, next)) {
            releaseVerdicts(nowNanos);
        }
        ListDiff diff = first ? ListDiff.whole(0, next.members().size()) : plan.changeTo(next);
        Members before = members;
        List<Member> reopened = new ArrayList<>();
        members = before.next(diff, next.members(), (known, memberPlan, index) -> {
            Member member =
                    known == null ? new Member(memberPlan, index, memberPlan.initialHealth(), !first, nowNanos) : known;
            boolean wasChecked = known != null && checkOrNull(known) != null;
            if (known != null) {
                if (!known.plan().open() && memberPlan.open()) {
                    reopened.add(known);
                }
                change(known, memberPlan, why, nowNanos);
            }
            member.awaitFirstResult(wasChecked, next.firstCheck(), nowNanos);
            return member;
        });
        plan = next;
        futile.onMembers(members.all());
        result.onMembers(members);
        watched.removeIf(member -> !members.has(member));
        gone.retain(members::has);
        if (first) {
            tierSelection = new TierSelection(next.tiers());
        } else {
            tierSelection.apply(next.tiers());
            // When an operator promotes the standby zone, it must not inherit the hold-down of the failed primary.
            members.reassignedTiers(before, diff).forEach(tier -> {
                tierSelection.on(tier, Signal.REPLACED, nowNanos);
                gate.forgetShares();
            });
        }
        holds.onPlan(members.tiers(), next.tiers().manualFailback());
        outliers.apply(next.ejection(), members, diff, nowNanos);
        reopened.forEach(member -> outliers.detector.reopened(member.index()));
        reopened.forEach(member -> member.reopen(nowNanos));
        news = true;
    }

    private void change(Member member, MemberPlan next, List<Cause> why, long nowNanos) {
        MemberPlan before = member.plan();
        member.plan(next);
        boolean byAgent = next.agent() != null && !before.agentStates().equals(next.agentStates());
        if (before.admin() != next.admin() || before.weight() != next.weight()) {
            List<Cause> causes = byAgent && why.isEmpty() ? List.of(Cause.seen(member.agentCause())) : why;
            events.admin(member, before, causes, nowNanos);
        }
        if (next.check() == null) {
            boolean byRegistry = before.reportedDown() || next.reportedDown();
            inherit(
                    member,
                    next.initialHealth(),
                    byAgent ? member.agentCause() : byRegistry ? "reported by the registry" : "no longer probed",
                    nowNanos);
        } else if (next.admin() == AdminState.MAINTENANCE) {
            member.health(Health.UNKNOWN, nowNanos);
        }
    }

    /** Call it first on a pool that starts over in place of {@code earlier}. */
    void replace(PoolHealth earlier) {
        events.replace(earlier.members());
    }

    /** Follows each {@link #apply}. {@code sampler} is null if requests are not sampled. */
    void sample(PoolSampler sampler, long nowNanos) {
        if (slow == null && sampler != null) {
            slow = new SlowMembers(events, result, () -> news = true, nowNanos);
        }
        if (slow != null) {
            slow.apply(sampler, members.all(), plan.ejection() != null, nowNanos);
        }
        slow = sampler == null ? null : slow;
    }

    /** Whether a probe of a member timed out only because it waited behind requests. */
    boolean excuses(Member member, ProbeResult result, long startedNanos, long nowNanos) {
        return slow != null && slow.excuses(member, result, startedNanos, nowNanos);
    }

    PoolPlan plan() {
        return plan;
    }

    List<Member> members() {
        return members.all();
    }

    List<TierState> tierStates() {
        return tierSelection.states();
    }

    Routing routing() {
        return routing;
    }

    /** The check that is to be asked for a member now; null for none. */
    static Check checkOrNull(Member member) {
        return member.plan().admin() == AdminState.MAINTENANCE
                ? null
                : member.plan().check();
    }

    // News

    /** Takes over what is known of a member for another reason than that its own probes said so just now. */
    void inherit(Member member, Health health, String why, long nowNanos) {
        if (outage.holdsVerdictOf(member)) {
            return;
        }
        if (member.health() != member.healthWith(health)) {
            events.inherited(member, member.healthWith(health), why, nowNanos);
            member.health(health, nowNanos);
            news = true;
        } else {
            member.health(health, member.healthSinceNanos());
        }
    }

    /** Follows each new plan of a member. {@code agent} is null for none. */
    void useAgent(Member member, Agent agent, long nowNanos) {
        if (agent != null || member.agent() != null) {
            member.agent(agent);
            member.agentPercent(member.reportedPercent());
            String passed = member.health() == Health.UNKNOWN ? "the check has passed, and " : "";
            inherit(member, member.checked(), passed + member.agentCause(), nowNanos);
        }
    }

    /** A member's agent has news. The member's plan has the reported states already. */
    void onAgentReport(Member member, long nowNanos) {
        timeless = null;
        if (member.agent(member.agent())) {
            useAgent(member, member.agent(), nowNanos);
            news = true;
        }
        agentWeights.onReport(member);
    }

    /** The probes of a member say something else than before. */
    void verdict(Member member, VerdictChange change, long nowNanos) {
        if (!outage.tryHold(member, change, nowNanos)) {
            applyVerdict(member, change, nowNanos);
        }
    }

    private void releaseVerdicts(long nowNanos) {
        outage.release((member, change) -> {
            applyVerdict(member, change, nowNanos);
            member.endBackoff();
        });
    }

    /** Notes a conclusive result for the start and the end of an outage. {@code hurry} brings a check forward. */
    void followOutage(Member member, boolean passed, long startedNanos, Consumer<Check> hurry) {
        outage.onResult(member, passed, startedNanos, members.all(), hurry);
        if (passed) {
            lastResort.onPassed(member, startedNanos);
        }
    }

    private boolean tryEndOutage(long nowNanos) {
        if (outage.releaseDue(nowNanos)) {
            releaseVerdicts(nowNanos);
        }
        boolean ended = outage.update(members.all()) || futile.tryUndo(tierSelection, nowNanos);
        if (ended) {
            releaseVerdicts(nowNanos);
            forgetOutage(nowNanos);
        }
        futile.onDecision(members.all(), outliers.detector.anyOut(), tierSelection, nowNanos);
        if (outage.ongoing()) {
            futile.stop();
        }
        return ended;
    }

    /** Failures during an outage of the whole pool do not show that one member is worse than another. */
    private void forgetOutage(long nowNanos) {
        outliers.restart("the pool has recovered from an outage", nowNanos);
        tierSelection.on(Signal.OUTAGE_ENDED, nowNanos);
        for (Member member : members.all()) {
            if (LastResortSelection.passes(member)) {
                if (member.watch().pending()) {
                    events.passedOverNoMore(member, nowNanos);
                }
                member.endBackoff();
            }
        }
    }

    private void applyVerdict(Member member, VerdictChange change, long nowNanos) {
        if (member.health() == member.healthWith(change.after())) {
            member.health(change.after(), member.healthSinceNanos());
        } else {
            events.verdict(member, change, nowNanos);
            member.health(change.after(), change.decidedNanos());
            if (change.after() == Health.DOWN && change.cause().unanswered()) {
                gone.add(member, nowNanos);
            }
            news = true;
        }
    }

    /** Notes whether a member's check has found another service at its address. */
    void identify(Member member, boolean wrongIdentity) {
        news |= member.wrongIdentity() != wrongIdentity;
        member.wrongIdentity(wrongIdentity);
    }

    /** A probe of a member ended. Traffic waits for a second one only where a failover would be for good. */
    void stopAwaiting(Member member, boolean failed) {
        if (failed && plan.tiers().hasStandby()) {
            return;
        }
        news |= member.pending();
        member.awaitResult(false);
    }

    /** A probe of a member failed or was inconclusive. */
    void notPassed(Member member, long startedNanos) {
        news |= member.failRecheck(startedNanos);
    }

    /** A probe of a member ended, whatever it says of the verdict. */
    void probed(Member member, boolean passed, long nowNanos) {
        news |= outliers.probed(member, passed, nowNanos);
        if (passed) {
            news |= gate.onPassed(member);
            member.onPassed();
        }
    }

    /** See {@link Monitor#pause}. Returns whether the pool has paused by itself. */
    boolean pause(boolean paused, boolean onRecovery) {
        news |= gate.pause(paused, onRecovery);
        return gate.recovering();
    }

    /** See {@link Monitor#restart}. The caller restarts the checks. */
    void restart(List<FailbackProgress> progress, long nowNanos) {
        countClients(nowNanos);
        outliers.restart("the pool is checked anew", nowNanos);
        if (slow != null) {
            slow.detector.returnAll("the pool is checked anew", nowNanos);
        }
        for (Member member : members.all()) {
            member.restart();
            member.awaitFirstResult(false, FirstCheck.AWAIT, nowNanos);
        }
        watched.clear();
        futile.stop();
        outage = new PoolOutage();
        tierSelection = new TierSelection(plan.tiers());
        lastResort = new LastResortSelection();
        gate = new CheckGate(progress, nowNanos);
        holds.dropUnconfirmed(List.of());
        news = true;
    }

    PoolMemory memory(long nowNanos) {
        if (timeless != null && !news) {
            return timeless;
        }
        Map<String, PoolMemory.KnownMember> known = new HashMap<>();
        members.all()
                .forEach(member -> known.put(
                        member.plan().name(),
                        new PoolMemory.KnownMember(
                                member.checked(), member.plan().tier(), member.wrongIdentity())));
        Map<String, String> agents = new HashMap<>();
        members.all().stream()
                .filter(member -> member.agent() != null)
                .forEach(member -> agents.put(
                        member.plan().agent().id(), member.agent().report().asReply()));
        List<OngoingEjection> ejections = new ArrayList<>(outliers.detector.ongoing());
        if (slow != null) {
            ejections.addAll(slow.detector.ongoing());
        }
        PoolMemory memory = new PoolMemory(nowNanos, known, ejections, failbacks(nowNanos), agents);
        timeless = ejections.isEmpty() && memory.failbacks().isEmpty() ? memory : null;
        return memory;
    }

    /** See {@link Monitor#inherit}. Call it before the members' checks begin. */
    void inherit(PoolMemory memory, boolean returning, long nowNanos) {
        for (Member member : members.all()) {
            PoolMemory.KnownMember known = memory.members().get(member.plan().name());
            if (known != null && checkOrNull(member) != null && member.checked() == Health.UNKNOWN) {
                inherit(member, known.health(), "known already", nowNanos);
                identify(member, member.wrongIdentity() || known.wrongIdentity());
            }
        }
        if (routing == null) {
            outliers.resume(memory.ejections(), nowNanos);
            if (slow != null) {
                memory.ejections().forEach(ejection -> slow.detector.resume(ejection, nowNanos));
            }
            List<FailbackProgress> failbacks = memory.failbacksOf(plan);
            if (returning && plan.tiers().manualFailback()) {
                // A rollback undoes no failback, and no failover that a client has used.
                holds.dropUnconfirmed(failbacks);
            } else {
                holds.confirmUnrecorded(failbacks, tierSelection, nowNanos);
                gate = new CheckGate(failbacks, memory.atNanos());
            }
        }
    }

    /** See {@link Monitor#confirm}. */
    boolean confirm(boolean wanted, long nowNanos) {
        return confirmation.ask(wanted, members.all(), this::suspect, nowNanos);
    }

    PoolConfirmation confirmation() {
        return confirmation;
    }

    List<FailbackProgress> failbacks(long nowNanos) {
        return tierSelection.progress(nowNanos);
    }

    /** Applies a drill to the present members; null for none. */
    void drill(InjectedFailure failure, long nowNanos) {
        drill.apply(failure, members.all(), nowNanos);
        news = true;
    }

    /** Shows a probe's result to the drill. Returns whether the drill needs the next one soon. */
    boolean drillAwaitsProbe(Member member, ProbeResult result, long startedNanos, long nowNanos) {
        boolean counted = drill.onResult(member, result, startedNanos, nowNanos);
        news |= counted && member.drilled();
        return (counted && !member.drilled()) || drill.watchesClosely(member);
    }

    /** Live traffic saw as many failures in a row as the policy bears. */
    void failuresInARow(Member member, long nowNanos) {
        suspect(member);
        news |= outliers.urgent(member, nowNanos);
    }

    private void suspect(Member member) {
        if (checkOrNull(member) != null) {
            surroundings.suspect().accept(member.plan().check());
        }
    }

    /** Looks whether a member is passed over. */
    void lookAtPassOver(Member member, long nowNanos) {
        PassOverWatch watch = member.watch();
        boolean wasOut = watch.pending();
        PassOver passOver = member.plan().passOver();
        if (plan.patient() && !wasOut && !passOver.failedAgain()) {
            if (passOver.failedLately(nowNanos)) {
                suspect(member);
            }
            return;
        }
        if (!watch.look(passOver, nowNanos)) {
            return;
        }
        news = true;
        if (!wasOut) {
            measuring.sample(nowNanos);
            watched.add(member);
            suspect(member);
        }
        boolean speaksForItself = member.availabilityWithoutMoment().compareTo(Availability.RESERVE) > 0;
        if (!wasOut && !speaksForItself) {
            events.passedOver(member, nowNanos);
        } else if (wasOut && !watch.pending() && !speaksForItself) {
            events.passedOverNoMore(member, nowNanos);
        }
    }

    /** Asks for a probe of a member that holds exchanges and has answered nobody for a while. */
    void lookForSilence(Member member, long nowNanos) {
        Check check = checkOrNull(member);
        if (check != null && member.health() != Health.DOWN) {
            long patienceNanos = Math.min(check.timing().fastInterval().toNanos() / 2, LONGEST_PATIENCE_NANOS);
            if (member.plan().traffic().silentNanos(nowNanos) > patienceNanos) {
                surroundings.suspect().accept(check);
            }
        }
    }

    /** The operator's word that traffic may return. */
    boolean failBack(AdminOverride.Origin origin, long nowNanos) {
        boolean any = tierSelection.on(Signal.FAILBACK, nowNanos);
        shifts.letBack("failback by " + origin);
        news |= any;
        return any;
    }

    /** Takes holds from outside. {@code why} explains a failover or a failback that follows; null if a plan is the cause. */
    void onHolds(String why, long nowNanos) {
        holds.copyIn(tierSelection, why == null, nowNanos);
        if (why != null) {
            shifts.letBack(why);
        }
    }

    /** Call it before a new plan, and before another object takes over the pool. */
    void countClients(long nowNanos) {
        if (plan.tiers().manualFailback() && selection != null) {
            news |= clients.report(members.tiers(), tier -> selection.share(tier) == 0, tierSelection, nowNanos);
            holds.copyOut(tierSelection);
        }
    }

    /** This process stood still: what was seen of traffic meanwhile says nothing. */
    void stalled(long nowNanos) {
        outliers.detector.stalled(nowNanos);
        measuring.stalled();
    }

    // Time

    /** Whether traffic is worth being measured. */
    private boolean pending() {
        return measuring.active()
                || !watched.isEmpty()
                || !gone.isEmpty()
                || outage.holdsVerdicts()
                || futile.watching();
    }

    /** Whether it needs more than a slow tick. */
    boolean busy(long nowNanos) {
        return news || due && dueNanos - nowNanos < 2 * Monitor.SLOW_TICK_NANOS || pending() || agentWeights.pending();
    }

    /** Whether a hold-down, a ramp or a slow start will need a decision. */
    boolean changesInTime() {
        return due;
    }

    /** How long until {@link #tick}, or a decision, has something to do. */
    long nextTickInNanos(long nowNanos) {
        long tickNanos = Math.min(
                pending() ? Monitor.QUICK_TICK_NANOS : Monitor.SLOW_TICK_NANOS, outliers.detector.delayNanos(nowNanos));
        if (!news && !due) {
            return tickNanos;
        }
        long decisionNanos = news ? 0 : dueNanos - nowNanos;
        return Math.min(tickNanos, Math.max(decisionNanos, decidedNanos + gapNanos() - nowNanos));
    }

    /** Does what time brings, short of a decision. */
    void tick(long nowNanos) {
        if (slow != null) {
            slow.detector.tick(member -> outliers.detector.mayBeFull(member, nowNanos), nowNanos);
        }
        if (plan.ejection() != null && plan.tiers().sharesTraffic() && result.due(nowNanos)) {
            checkResult(nowNanos);
        }
        news |= futile.tick(selection);
        news |= agentWeights.tryApply(members.all(), nowNanos);
        if (!undecided(nowNanos)) {
            countClients(nowNanos);
        }
        news |= outliers.advance(nowNanos);
        watched.forEach(member -> lookAtPassOver(member, nowNanos));
        watched.removeIf(member -> !member.watch().pending());
        if (pending()) {
            measuring.sample(nowNanos);
        }
    }

    private void checkResult(long nowNanos) {
        boolean outage = futile.outage();
        String why = result.check(
                slow == null ? 0 : slow.detector.shed(),
                member -> member.slow()
                        ? slow.detector.servedShare(member.index(), nowNanos)
                        : !outage && member.judged() != Ejection.NONE && LastResortSelection.passes(member)
                                ? result.shareSinceUndo(member, nowNanos)
                                : -1,
                !outage && tierSelection.nextChangeInNanos(nowNanos) != TierSelection.NEVER,
                nowNanos);
        if (why == null) {
            return;
        }
        if (!outage) {
            outliers.restart(why, nowNanos);
        }
        if (slow != null) {
            slow.detector.returnAll(why, nowNanos);
        }
        tierSelection.on(Signal.SKIP_HOLD_DOWN, nowNanos);
        shifts.letBack(why);
        undone = true;
        news = true;
    }

    /** Whether a decision would come to something, as far as that can be known without making it. */
    boolean undecided(long nowNanos) {
        return news || outage.releaseDue(nowNanos) || due && nowNanos - dueNanos >= 0;
    }

    /** Whether the last decision was long enough ago for another one. */
    boolean mayDecide(long nowNanos) {
        return nowNanos - decidedNanos >= gapNanos();
    }

    private long gapNanos() {
        return GAP_NANOS + members.all().size() * GAP_PER_MEMBER_NANOS;
    }

    /** Decides anew. Returns the same object as before when nothing changes. */
    Routing decide(long nowNanos) {
        boolean wasOutage = outage.ongoing();
        if (plan.tiers().hasStandby()) {
            // The standby keeps the traffic even if its first client is the one that ends an outage.
            countClients(nowNanos);
        }
        boolean recovered = tryEndOutage(nowNanos);
        countClients(nowNanos);
        if (slow != null) {
            slow.detector.returnIfLast(nowNanos);
        }
        news = false;
        timeless = null;
        decidedNanos = nowNanos;
        outliers.returnLastOfTiers(nowNanos);
        List<List<Member>> tiers = members.tiers();
        if (undone) {
            members.all().forEach(member -> member.skipSlowStart(nowNanos));
        }
        TierSupplies combined = TierSupplies.combine(plan, tiers, recovered ? null : selection, nowNanos);
        List<Supply> supplies = combined.supplies();
        undone = false;
        boolean open = gate.tryOpen(members.all(), tierSelection);
        skipHoldDownsIfNoMemberPasses(wasOutage, nowNanos);
        Selection selected = tierSelection.select(
                supplies, drill.active() ? TierSupplies.withoutDrill(plan, tiers) : supplies, nowNanos);
        if (recovered && selected.share(0) == 1) {
            // The backups have no traffic to win back.
            IntStream.range(1, tiers.size()).forEach(tier -> tierSelection.on(tier, Signal.SKIP_HOLD_DOWN, nowNanos));
        }
        holds.copyOut(tierSelection);
        List<List<Member>> usable = Lanes.usable(plan, tiers, selected, tierSelection);
        int awaitedTier =
                open || tiers.isEmpty() ? gate.awaitedTier(plan.firstCheck(), selected, tierSelection, usable) : 0;
        boolean waits = awaitedTier >= 0;
        selection = waits
                ? LastResortSelection.allTo(awaitedTier, Mode.RESERVE, tiers.size())
                : lastResort.apply(plan.tiers().lastResort(), selected, usable, nowNanos);
        long nextShareInNanos = tierSelection.nextChangeInNanos(nowNanos);
        // The weight of a single member moves no traffic.
        long nextWeightInNanos =
                members.all().size() == 1 && combined.warm() ? SlowStart.NEVER : combined.changeInNanos();
        wakeIn(Math.min(nextShareInNanos, Math.max(nextWeightInNanos, SLOW_START_PACE_NANOS)), nowNanos);
        boolean settled = nextShareInNanos == TierSelection.NEVER && combined.warm();
        // Waiting moves no traffic, so it is no shift. The first decision is only the baseline for later ones.
        if (!waits || routing == null) {
            shifts.decided(new Shifts.Decided(selection, supplies, tiers, settled), nowNanos);
        }
        Routing next = waits
                ? Lanes.waiting(plan, usable, selection, !open, nowNanos)
                : Lanes.of(plan, usable, selection, nowNanos);
        Lanes.addHeld(next, tiers, usable);
        if (!waits && plan.tiers().overprovisioning() > 0) {
            lastResort.addKeepers(next.keepers(), members.all());
            futile.addKeepers(next.keepers());
        }
        routing = next.equals(routing) ? routing : next;
        drill.onDecided(members.all(), routing);
        return routing;
    }

    /** A hold-down keeps traffic on a tier that serves it. Without one, first results decide as they do at a start. */
    private void skipHoldDownsIfNoMemberPasses(boolean wasOutage, long nowNanos) {
        if (members.all().stream().noneMatch(LastResortSelection::passes)) {
            members.all().stream()
                    .filter(CheckGate::isAwaited)
                    .mapToInt(member -> member.plan().tier())
                    .forEach(tier -> {
                        tierSelection.on(tier, Signal.SKIP_HOLD_DOWN, nowNanos);
                        if (wasOutage) {
                            tierSelection.on(tier, Signal.OUTAGE_ENDED, nowNanos);
                        }
                    });
        }
    }

    private void wakeIn(long nanos, long nowNanos) {
        due = nanos != SlowStart.NEVER;
        dueNanos = nowNanos + (due ? nanos : 0);
    }

    /** Tells of the members that are gone, as far as the others of their zones are not in question too. */
    void tellGone(Predicate<Check> inQuestion, IntConsumer onGone, long nowNanos) {
        gone.tell(members.all(), inQuestion, onGone, nowNanos);
    }

    /** Ends what is being measured: the pool is gone. */
    void end(boolean replaced, long nowNanos) {
        if (!replaced) {
            countClients(nowNanos);
            surroundings.holds().remove(holds);
        }
        measuring.close(nowNanos);
    }

    PoolStatus status(Function<Check, CheckStatus> checks, long nowNanos) {
        boolean heldBack = tierSelection.holdsBack(selection, nowNanos);
        boolean mayFailBack = heldBack && tierSelection.mayFailBack();
        List<MemberStatus> statuses = new ArrayList<>(members.all().size());
        double[] shares = routing.shares(members.all().size());
        for (Member member : members.all()) {
            Check check = checkOrNull(member);
            statuses.add(new MemberStatus(
                    member.plan(),
                    member.health(),
                    nowNanos - member.healthSinceNanos(),
                    member.ejection(),
                    member.ejections(),
                    member.ejectedBecause(),
                    member.availability(),
                    shares[statuses.size()],
                    member.percent(nowNanos, plan.slowStart().toNanos()),
                    member.plan().traffic().inFlight(),
                    check == null ? null : checks.apply(check),
                    member.drilled(),
                    member.agent() == null ? null : member.agent().status(member.agentPercent())));
        }
        return new PoolStatus(name, selection, heldBack, mayFailBack, statuses, tierSelection.states(), nowNanos);
    }
}
