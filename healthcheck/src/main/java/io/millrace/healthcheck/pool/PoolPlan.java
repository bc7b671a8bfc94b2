package io.millrace.healthcheck.pool;

import io.millrace.healthcheck.ListDiff;
import io.millrace.healthcheck.outlier.OutlierPolicy;
import io.millrace.healthcheck.tier.TierPolicy;
import java.time.Duration;
import java.util.List;

/**
 * A pool as health decisions see it.
 *
 * @param localZone the zone this node stands in; null for none
 * @param slowStart how long a returning member takes to its full weight; zero for at once
 * @param ejection null for none
 * @param members in an order that {@link Routing} refers to by index; names are unique
 * @param firstCheck how members are treated until their health check has a result
 * @param discovered whether members come and go by themselves. A tier that loses all of them has then failed, and fails
 *     back like any other
 * @param patient whether failed connects take a member out only once they have outlasted its first backoff, because a
 *     failover costs the clients their open connections
 */
public record PoolPlan(
        String name,
        String localZone,
        TierPolicy tiers,
        Duration slowStart,
        OutlierPolicy ejection,
        List<MemberPlan> members,
        FirstCheck firstCheck,
        boolean discovered,
        boolean patient) {
    public PoolPlan {
        members = List.copyOf(members);
    }

    /** A pool whose members an operator lists. */
    public PoolPlan(
            String name,
            String localZone,
            TierPolicy tiers,
            Duration slowStart,
            OutlierPolicy ejection,
            List<MemberPlan> members,
            FirstCheck firstCheck) {
        this(name, localZone, tiers, slowStart, ejection, members, firstCheck, false, false);
    }

    /** A pool whose traffic does not wait for first checks. */
    public PoolPlan(
            String name,
            String localZone,
            TierPolicy tiers,
            Duration slowStart,
            OutlierPolicy ejection,
            List<MemberPlan> members) {
        this(name, localZone, tiers, slowStart, ejection, members, FirstCheck.SPREAD);
    }

    /** This pool with the same members in other states. */
    public PoolPlan with(List<MemberPlan> others) {
        return new PoolPlan(name, localZone, tiers, slowStart, ejection, others, firstCheck, discovered, patient);
    }

    /** The members that {@code next} has to plan again: those that differ, or all if the pool's settings do. */
    ListDiff changeTo(PoolPlan next) {
        return with(next.members).equals(next)
                ? ListDiff.of(members, next.members)
                : ListDiff.whole(members.size(), next.members.size());
    }
}
