package io.millrace.healthcheck.pool;

import io.millrace.healthcheck.Availability;
import io.millrace.healthcheck.Ejection;
import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.schedule.CheckStatus;

/**
 * How a member stands, for display.
 *
 * @param healthForNanos for how long its health has been what it is
 * @param ejections how often it was ejected since it is a member, for a moment, for longer, or with its zone
 * @param ejectedBecause in words; empty for one that is not ejected
 * @param share of the pool's new traffic, 0 to 1
 * @param warmPercent of its weight that slow start lets it take, 10..100
 * @param inFlight exchanges and connections under way
 * @param check how its check stands; null for a member without
 * @param drilled whether a drill has taken it out; {@code health} is its real health even then
 * @param agent null for a member without
 */
public record MemberStatus(
        MemberPlan plan,
        Health health,
        long healthForNanos,
        Ejection ejection,
        long ejections,
        String ejectedBecause,
        Availability availability,
        double share,
        int warmPercent,
        int inFlight,
        CheckStatus check,
        boolean drilled,
        AgentStatus agent) {}
