package io.millrace.healthcheck.pool;

import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Applies the percentages of a pool's agents at most once a second, because new weights rebuild its hash table.
 *
 * <p>Threading: the health loop.
 */
@NullMarked
final class AgentWeights {

    private static final long GAP_NANOS = TimeUnit.SECONDS.toNanos(1);

    private long appliedNanos;
    private boolean pending;

    AgentWeights(long nowNanos) {
        appliedNanos = nowNanos - GAP_NANOS;
    }

    void onReport(Member member) {
        pending |= member.reportedPercent() != member.agentPercent();
    }

    boolean pending() {
        return pending;
    }

    /** Returns whether it has applied the reports. */
    boolean tryApply(List<Member> members, long nowNanos) {
        if (!pending || nowNanos - appliedNanos < GAP_NANOS) {
            return false;
        }
        members.forEach(member -> member.agentPercent(member.reportedPercent()));
        appliedNanos = nowNanos;
        pending = false;
        return true;
    }
}
