package io.millrace.healthcheck.pool;

import io.millrace.healthcheck.Availability;
import io.millrace.healthcheck.Ejection;
import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.event.Transition;
import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.healthcheck.outlier.Traffic;
import io.millrace.healthcheck.probe.Probe;
import io.millrace.healthcheck.tier.SlowStart;
import java.util.concurrent.TimeUnit;

/** One endpoint as decisions see it: what is known of it, and what follows from that. Threading: the health loop. */
final class Member {

    /**
     * How long an endpoint may have been passed over and still be warm when it returns: 3 s. Whoever refuses again when the
     * first two moments (1 s and 2 s) are over has not hiccupped, it was gone.
     */
    static final long BRIEF_NANOS = TimeUnit.SECONDS.toNanos(3);

    private MemberPlan plan;
    private int index;
    private Health health;

    /** What its check says, before its agent is considered. */
    private Health checked;

    /** Null for none. */
    private Agent agent;

    private boolean awaitsAgent;
    private int agentPercent = AgentReport.FULL_PERCENT;
    private long healthSinceNanos;
    private boolean awaitsResult;
    private boolean wrongIdentity;
    private boolean rechecking;
    private long reopenedNanos;
    private Ejection judged = Ejection.NONE;
    private String judgedBecause = "";
    private boolean judgedForOnePath;

    /** Why it is ejected as slow; null if it is not. */
    private String slowBecause;

    private boolean slowButServes;

    /** The drill that has taken it out; null for none. */
    private InjectedFailure drill;

    /** Whether it counted as available to its tier in the last decision. */
    private boolean strengthensTier;

    private PassOverWatch watch = new PassOverWatch();

    private SlowStart slowStart = SlowStart.WARM;
    private boolean fresh = true;
    private boolean addedLater;

    private Availability availability = Availability.CLOSED;
    private long leftNanos;
    private long turnedNanos;
    private long firstSignNanos;
    private long decidedNanos;
    private Transition lastTransition;
    private long ejections;
    private long countedClients;

    /** The UDP flows that it had been sent when it last passed a check. */
    private long receivedFlows;

    /** @param addedLater to a pool that was there already, as against one of its first members */
    Member(MemberPlan plan, int index, Health health, boolean addedLater, long nowNanos) {
        this.plan = plan;
        this.index = index;
        this.health = health;
        this.checked = health;
        this.addedLater = addedLater;
        this.healthSinceNanos = nowNanos;
        this.leftNanos = nowNanos;
        this.turnedNanos = nowNanos;
        onPassed();
        hasNewClients();
    }

    MemberPlan plan() {
        return plan;
    }

    /** Its place in the plan. */
    int index() {
        return index;
    }

    void index(int next) {
        index = next;
    }

    void plan(MemberPlan next) {
        boolean recounts = plan.traffic() != next.traffic();
        plan = next;
        wrongIdentity(wrongIdentity);
        if (recounts) {
            onPassed();
            hasNewClients();
        }
    }

    void onPassed() {
        receivedFlows = plan.traffic().flows().sum();
    }

    /** Whether it has served a client since the last call. A UDP flow counts once a check has passed after it. */
    boolean hasNewClients() {
        Traffic traffic = plan.traffic();
        long before = countedClients;
        countedClients = traffic.ok()
                + traffic.appFailures()
                + traffic.forwardedOk().sum()
                + (plan.check() == null ? traffic.flows().sum() : receivedFlows);
        return countedClients > before;
    }

    Health health() {
        return health;
    }

    long healthSinceNanos() {
        return healthSinceNanos;
    }

    void health(Health next, long sinceNanos) {
        checked = next;
        health = healthWith(next);
        healthSinceNanos = sinceNanos;
    }

    Health checked() {
        return checked;
    }

    /** Its health if its check says {@code verdict}. A pass counts only once the agent had its chance to object. */
    Health healthWith(Health verdict) {
        if (awaitsAgent && verdict != Health.DOWN) {
            return Health.UNKNOWN;
        }
        return verdict == Health.UP && plan.agentStates().percent() == 0 ? Health.DEGRADED : verdict;
    }

    Agent agent() {
        return agent;
    }

    /** Only a member that has yet to get traffic waits for its agent. Returns whether it has waited until now. */
    boolean agent(Agent next) {
        boolean waited = awaitsAgent;
        agent = next;
        awaitsAgent = next != null && next.awaited() && pending();
        return waited;
    }

    /** For an event. */
    String agentCause() {
        return agent == null ? "its agent check has changed" : agent.cause();
    }

    /** The part of its weight that its agent asks for. At 0 it is DEGRADED, and keeps its weight as a reserve. */
    int reportedPercent() {
        int percent = agent != null && plan.agent().weighs() ? agent.report().percent() : 0;
        return percent == 0 ? AgentReport.FULL_PERCENT : percent;
    }

    /** The {@link #reportedPercent} that is in use. */
    int agentPercent() {
        return agentPercent;
    }

    void agentPercent(int percent) {
        agentPercent = percent;
    }

    /** Whether the last identity that its check saw was that of another service. */
    boolean wrongIdentity() {
        return wrongIdentity;
    }

    void wrongIdentity(boolean wrong) {
        wrongIdentity = wrong
                && plan.check() != null
                && plan.check().probe() instanceof Probe.Http http
                && http.identity() != null;
    }

    /** Whether another service has its address, so that it gets no traffic even as a last resort. */
    boolean foreign() {
        return wrongIdentity && (health == Health.DOWN || health == Health.UNKNOWN);
    }

    /** Whether it may serve when the pool fails open or is in panic. */
    boolean mayFailOpen() {
        return plan.open() && !foreign();
    }

    /** Makes it a member of a pool that has just started, except for its health. */
    void restart() {
        endBackoff();
        availability = Availability.CLOSED;
        fresh = true;
        addedLater = false;
    }

    void endBackoff() {
        plan.passOver().succeeded();
        watch = new PassOverWatch();
    }

    /** Notes its return to service. What failed while it was out of service may have been its replacement. */
    void reopen(long nowNanos) {
        plan.passOver().succeeded();
        rechecking = true;
        reopenedNanos = nowNanos;
    }

    /** Whether it has returned to service, and has neither become healthy nor failed a check since. */
    boolean rechecking() {
        return rechecking && plan.open() && plan.check() != null;
    }

    /** Notes a check that did not pass. Returns whether that ends {@link #rechecking}. */
    boolean failRecheck(long startedNanos) {
        boolean ends = rechecking() && startedNanos - reopenedNanos >= 0;
        rechecking &= !ends;
        return ends;
    }

    /** Whether it gets no new traffic because its check has no result yet. */
    boolean pending() {
        return awaitsResult() && health == Health.UNKNOWN && !drilled();
    }

    boolean drilled() {
        return drill != null;
    }

    /** The name of the drill that has taken it out; null for none. */
    String drillName() {
        return drill == null ? null : drill.drill();
    }

    void drill(InjectedFailure next) {
        drill = next;
    }

    /** Whether only a drill keeps it out, and that drill lets it serve a request that all others have failed. */
    boolean standsBy() {
        return drilled() && drill.rehearsal() && tierAvailabilityWithoutDrill() == Availability.AVAILABLE;
    }

    /* A drill can only take away. */
    private Availability underDrill(Availability real) {
        return drilled() && real != Availability.CLOSED ? Availability.UNAVAILABLE : real;
    }

    boolean awaitsResult() {
        return awaitsResult || awaitsAgent;
    }

    void awaitResult(boolean awaits) {
        awaitsResult = awaits;
    }

    /** A member that counted as UP only because nothing checked it must pass its new check first. */
    void awaitFirstResult(boolean wasChecked, FirstCheck policy, long nowNanos) {
        if (policy == FirstCheck.SPREAD || PoolHealth.checkOrNull(this) == null) {
            awaitsResult = false;
        } else if (!wasChecked) {
            health(Health.UNKNOWN, nowNanos);
            awaitsResult = true;
        }
    }

    PassOverWatch watch() {
        return watch;
    }

    /** What the statistics of live traffic say, as against {@link #ejection}. */
    Ejection judged() {
        return judged == Ejection.NONE && slow() ? Ejection.ENDPOINT : judged;
    }

    boolean slow() {
        return slowBecause != null;
    }

    void slow(String because) {
        slowBecause = because;
        slowButServes = because != null;
    }

    void loseSessions() {
        slowButServes = false;
    }

    /** Whether it is only demoted as slow, and so keeps its sticky sessions. */
    boolean slowButServes() {
        return slowButServes && judged == Ejection.NONE;
    }

    /** A connect backoff does not count, unless it is all that shows the failure of a member without a check. */
    boolean usableIfNotSlow() {
        return health == Health.UP
                && plan.open()
                && judged == Ejection.NONE
                && !drilled()
                && (plan.check() != null || !watch.pending() || slow());
    }

    void judge(Ejection ejection, String because) {
        judged = ejection;
        judgedBecause = because;
    }

    void judgeForOnePath(boolean onePath) {
        judgedForOnePath = onePath;
    }

    /** What it counts as in its tier's strength. An ejection for failures on one path must not move traffic to another tier. */
    Availability tierAvailability() {
        return underDrill(tierAvailabilityWithoutDrill());
    }

    Availability tierAvailabilityWithoutDrill() {
        if (health == Health.DOWN && rechecking()) {
            // An outdated verdict must not cause a failover.
            return Availability.CLOSED;
        }
        Ejection counted = judgedForOnePath && !slow() && !watch.pending() ? Ejection.NONE : ejection();
        return Availability.of(health, counted, plan.admin(), plan.weight());
    }

    Ejection ejection() {
        return judged() != Ejection.NONE || !watch.pending() ? judged() : Ejection.MOMENT;
    }

    String ejectedBecause() {
        if (judged == Ejection.NONE && slow()) {
            return slowBecause;
        }
        return judged == Ejection.NONE && watch.pending() ? "connect failed" : judgedBecause;
    }

    Availability availability() {
        return availability;
    }

    /** What it would be if it were not passed over. */
    Availability availabilityWithoutMoment() {
        return underDrill(Availability.of(health, judged(), plan.admin(), plan.weight()));
    }

    /**
     * Whether picks may find it among those that are available. One whose moment is over is among them before it counts
     * as available, since only a pick can try it.
     */
    boolean mayBePicked() {
        return availability == Availability.AVAILABLE
                || watch.state() == PassOverWatch.State.TRIAL && availabilityWithoutMoment() == Availability.AVAILABLE;
    }

    /**
     * Combines all that is known anew, and begins a slow start where it comes back.
     *
     * @param otherTierServes if false, that slow start does not weaken its tier: gaining a member must not move traffic away
     */
    void combine(boolean otherTierServes, long nowNanos) {
        rechecking &= health == Health.DOWN || health == Health.UNKNOWN;
        Availability before = availability;
        availability = underDrill(Availability.of(health, ejection(), plan.admin(), plan.weight()));
        if (availability != Availability.AVAILABLE) {
            if (before == Availability.AVAILABLE || fresh && knownToBeOut()) {
                leftNanos = nowNanos;
                turnedNanos = nowNanos;
                fresh = false;
            }
        } else if (before != Availability.AVAILABLE) {
            slowStart = slowStartOnReturn(otherTierServes, nowNanos);
            turnedNanos = nowNanos;
            fresh = false;
        }
        strengthensTier = tierAvailability() == Availability.AVAILABLE;
    }

    void skipSlowStart(long nowNanos) {
        slowStart = SlowStart.WARM;
        leftNanos = nowNanos;
    }

    private boolean knownToBeOut() {
        return health != Health.UNKNOWN || availability == Availability.CLOSED;
    }

    private SlowStart slowStartOnReturn(boolean otherTierServes, long nowNanos) {
        if (fresh) {
            return addedLater ? SlowStart.added(nowNanos) : SlowStart.WARM;
        }
        if (nowNanos - leftNanos < BRIEF_NANOS) {
            return slowStart;
        }
        return strengthensTier || !otherTierServes ? SlowStart.added(nowNanos) : SlowStart.returned(nowNanos);
    }

    /** The part of its weight that it takes; all of it for one that serves without being available. */
    int percent(long nowNanos, long slowStartNanos) {
        return availability == Availability.AVAILABLE
                ? slowStart.percent(nowNanos, slowStartNanos)
                : SlowStart.FULL_PERCENT;
    }

    int tierPercent(long nowNanos, long slowStartNanos) {
        return availability == Availability.AVAILABLE
                ? slowStart.tierPercent(nowNanos, slowStartNanos)
                : SlowStart.FULL_PERCENT;
    }

    /** How long until its weight is another by itself. */
    long nextChangeInNanos(long nowNanos, long slowStartNanos) {
        return availability == Availability.AVAILABLE
                ? slowStart.nextChangeInNanos(nowNanos, slowStartNanos)
                : SlowStart.NEVER;
    }

    /** Whether it stopped being available, or became so again, at most {@code withinNanos} ago. */
    boolean turnedWithin(long withinNanos, long nowNanos) {
        return lastTransition != null && nowNanos - turnedNanos <= withinNanos;
    }

    /** The earliest sign of its last transition. */
    long firstSignNanos() {
        return firstSignNanos;
    }

    /** When its last transition was decided. */
    long decidedNanos() {
        return decidedNanos;
    }

    /** The last transition it went through; null for none. */
    Transition lastTransition() {
        return lastTransition;
    }

    long ejections() {
        return ejections;
    }

    void went(Transition transition, Evidence evidence) {
        if (transition.kind() == Kind.ENDPOINT_EJECTED || transition.kind() == Kind.ZONE_MARKED) {
            ejections++;
        }
        lastTransition = transition;
        firstSignNanos = evidence.signNanos();
        decidedNanos = evidence.decidedNanos();
    }
}
