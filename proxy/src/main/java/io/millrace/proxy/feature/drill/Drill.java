package io.millrace.proxy.feature.drill;

import io.millrace.healthcheck.pool.AdminOverride.Origin;
import java.time.Instant;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One run of a plan. It is the same on every node.
 *
 * @param id unique, sorts by start time, and safe as a file name: {@code 20260102-030405-a1b2c3}
 * @param hold whether it is for a real incident: no expiry and no automatic abort
 * @param forced whether {@code --force} overrode a refusal
 * @param node the node on which it was started
 * @param origin who started it, why, and when by the clock of that node
 */
@NullMarked
public record Drill(String id, DrillPlan plan, boolean hold, boolean forced, String node, Origin origin) {

    public Instant startedAt() {
        return origin.at();
    }

    /** When its time is up; null for a hold. */
    public @Nullable Instant endsAt() {
        return hold ? null : startedAt().plus(plan.duration());
    }
}
