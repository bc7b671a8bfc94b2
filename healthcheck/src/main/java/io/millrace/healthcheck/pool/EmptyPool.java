package io.millrace.healthcheck.pool;

import io.millrace.healthcheck.Availability;
import org.jspecify.annotations.NullMarked;

/** Predicts whether other states and weights leave a pool with nothing to serve its clients. */
@NullMarked
final class EmptyPool {

    private EmptyPool() {}

    /**
     * Whether the pool would lose its last healthy member, or else its last resort.
     *
     * @param next the same members in the same order
     */
    static boolean results(PoolHealth pool, PoolPlan next) {
        Availability before = Availability.CLOSED;
        Availability after = Availability.CLOSED;
        for (Member member : pool.members()) {
            if (pool.routing().held().get(member.index())) {
                continue;
            }
            before = better(before, availability(member, member.plan()));
            after = better(after, availability(member, next.members().get(member.index())));
        }
        return after.compareTo(before) > 0 && after.compareTo(Availability.RESERVE) > 0;
    }

    private static Availability availability(Member member, MemberPlan plan) {
        return member.drilled() && plan.open()
                ? Availability.UNAVAILABLE
                : Availability.of(member.health(), member.ejection(), plan.admin(), plan.weight());
    }

    private static Availability better(Availability one, Availability other) {
        return one.compareTo(other) <= 0 ? one : other;
    }
}
