package io.millrace.healthcheck.pool;

import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.outlier.OngoingEjection;
import io.millrace.healthcheck.tier.FailbackProgress;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * What a {@link Monitor} knows of one pool, for a monitor that continues its work on the same monotonic clock.
 *
 * @param atNanos when it was so
 * @param members by name
 * @param agents the reports of its agents, each {@linkplain AgentReport#asReply as a reply}, by the agent's identity
 */
@NullMarked
public record PoolMemory(
        long atNanos,
        Map<String, KnownMember> members,
        List<OngoingEjection> ejections,
        List<FailbackProgress> failbacks,
        Map<String, String> agents) {

    /**
     * The verdict of a member's checks, and the tier that it was in.
     *
     * @param wrongIdentity whether its check has found another service at its address
     */
    public record KnownMember(Health health, int tier, boolean wrongIdentity) {
        public KnownMember(Health health, int tier) {
            this(health, tier, false);
        }
    }

    public PoolMemory {
        members = Map.copyOf(members);
        ejections = List.copyOf(ejections);
        failbacks = List.copyOf(failbacks);
        agents = Map.copyOf(agents);
    }

    /** The failbacks of the tiers that still have one of their members. A promoted zone inherits no hold-down. */
    List<FailbackProgress> failbacksOf(PoolPlan plan) {
        Set<Integer> kept = new HashSet<>();
        for (MemberPlan member : plan.members()) {
            KnownMember known = members.get(member.name());
            if (known != null && known.tier() == member.tier()) {
                kept.add(member.tier());
            }
        }
        return failbacks.stream().filter(each -> kept.contains(each.tier())).toList();
    }
}
