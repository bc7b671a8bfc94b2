package io.millrace.proxy.feature.drill;

import io.millrace.healthcheck.pool.AdminOverride.Origin;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The running or last drill of a node, as it passes to the successor in an upgrade.
 *
 * @param lease the text of its lease
 * @param end null while it runs
 * @param startNanos when it began on this node, if it runs
 * @param targets those of its targets that the node's configuration has
 * @param failsNode whether it keeps this node unready
 */
@NullMarked
record SavedDrill(
        String id,
        String lease,
        String node,
        Origin origin,
        @Nullable DrillEnd end,
        @Nullable String alarm,
        long startNanos,
        List<String> targets,
        boolean failsNode) {

    /** Empty if this release cannot read the plan. */
    Optional<Drill> drill() {
        return DrillLeases.parse(id, lease, node, origin);
    }
}
