package io.millrace.healthcheck.pool;

import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Decides when the percentages of a pool's agents become its weights. New weights rebuild the pool's hash table and
 * move some clients, so they are applied together, and small changes rarely. Every change arrives in the end, so that
 * all nodes have the same table.
 *
 * <p>Threading: the health loop.
 */
@NullMarked
final class AgentWeights {

    private static final long GAP_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** For changes of less than a tenth. */
    private static final long SMALL_GAP_NANOS = TimeUnit.SECONDS.toNanos(30);

    private static final long NEVER = Long.MAX_VALUE;

    private long appliedNanos;
    private long gapNanos = NEVER;

    AgentWeights(long nowNanos) {
        appliedNanos = nowNanos - SMALL_GAP_NANOS;
    }

    void onReport(Member member) {
        int change = Math.abs(member.reportedPercent() - member.agentPercent());
        if (change > 0) {
            gapNanos = Math.min(gapNanos, 10 * change < member.agentPercent() ? SMALL_GAP_NANOS : GAP_NANOS);
        }
    }

    /** Returns whether it has applied the reports. */
    boolean tryApply(List<Member> members, long nowNanos) {
        if (nowNanos - appliedNanos < gapNanos) {
            return false;
        }
        members.forEach(member -> member.agentPercent(member.reportedPercent()));
        appliedNanos = nowNanos;
        gapNanos = NEVER;
        return true;
    }
}
