package io.millrace.healthcheck.pool;

import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.PassOver;
import io.millrace.healthcheck.outlier.Traffic;
import io.millrace.healthcheck.schedule.Check;

/**
 * One endpoint of a pool.
 *
 * @param name as in logs and events; the same name in the next plan of the pool is the same member, whose state is kept
 * @param tier failover priority, 0 first
 * @param weight 0..256; 0 for no new traffic
 * @param check null for an endpoint that nobody probes and that counts as UP
 * @param reportedDown whether such an endpoint counts as DOWN instead, because its registry reports it so
 * @param own its configured state without that of its zone
 * @param agent null for none
 */
public record MemberPlan(
        String name,
        String zone,
        int tier,
        int weight,
        AdminState admin,
        Check check,
        PassOver passOver,
        Traffic traffic,
        boolean reportedDown,
        AdminState own,
        AgentPlan agent) {

    /** A member without an agent that no registry reports as down. */
    public MemberPlan(
            String name,
            String zone,
            int tier,
            int weight,
            AdminState admin,
            Check check,
            PassOver passOver,
            Traffic traffic) {
        this(name, zone, tier, weight, admin, check, passOver, traffic, false, admin, null);
    }

    /** Whether the operator wants it to get new traffic. */
    public boolean open() {
        return admin == AdminState.READY && weight > 0;
    }

    /** Its health before any check result. */
    Health initialHealth() {
        if (check != null) {
            return Health.UNKNOWN;
        }
        return reportedDown ? Health.DOWN : Health.UP;
    }

    /** The same member with another check. */
    public MemberPlan withCheck(Check other) {
        return new MemberPlan(name, zone, tier, weight, admin, other, passOver, traffic, reportedDown, own, agent);
    }

    public MemberPlan withAgent(AgentPlan other) {
        return new MemberPlan(name, zone, tier, weight, admin, check, passOver, traffic, reportedDown, own, other);
    }

    /**
     * The same member as its agent reports it. One that is down is not checked, as if a registry had reported that.
     *
     * @param fixedWeight whether the percentage is ignored, even if it is 0
     */
    MemberPlan reporting(AgentReport report, boolean fixedWeight) {
        // Other percentages than 0 need no new plan.
        int percent = report.percent() == 0 && !fixedWeight ? 0 : AgentReport.FULL_PERCENT;
        AgentReport states = new AgentReport(percent, report.state(), report.down(), "", "");
        return new MemberPlan(
                name,
                zone,
                tier,
                weight,
                Overrides.stronger(admin, states.state()),
                states.down() ? null : check,
                passOver,
                traffic,
                reportedDown || states.down(),
                Overrides.stronger(own, states.state()),
                new AgentPlan(agent.check(), agent.weighs() && !fixedWeight, states));
    }

    /** The states that it has from its agent. */
    AgentReport agentStates() {
        return agent == null ? AgentReport.INITIAL : agent.applied();
    }

    /** The same member as an operator wants it. */
    MemberPlan with(AdminState otherAdmin, int otherWeight) {
        return new MemberPlan(
                name, zone, tier, otherWeight, otherAdmin, check, passOver, traffic, reportedDown, own, agent);
    }
}
