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
        AdminState own) {

    /** A member that no registry reports as down. */
    public MemberPlan(
            String name,
            String zone,
            int tier,
            int weight,
            AdminState admin,
            Check check,
            PassOver passOver,
            Traffic traffic) {
        this(name, zone, tier, weight, admin, check, passOver, traffic, false, admin);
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
        return new MemberPlan(name, zone, tier, weight, admin, other, passOver, traffic, reportedDown, own);
    }

    /** The same member as an operator wants it. */
    MemberPlan with(AdminState otherAdmin, int otherWeight) {
        return new MemberPlan(name, zone, tier, otherWeight, otherAdmin, check, passOver, traffic, reportedDown, own);
    }
}
