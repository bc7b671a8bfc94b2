package io.millrace.proxy.control.report;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.proxy.control.decision.Decision;
import io.millrace.proxy.control.decision.NodeCondition;
import io.millrace.proxy.control.decision.NodeDecisions;
import io.millrace.proxy.control.decision.NodeDrains;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The override that drains a node. */
@NullMarked
public record NodeDrainReport(
        @JsonPropertyDescription("The drained node") String name,

        @JsonPropertyDescription("Whether it still reports ready to its cluster; missing if it does not report")
        @Nullable
        Boolean ready,

        @JsonPropertyDescription("Whether it applies even if no peer is ready")
        boolean forced,

        @JsonPropertyDescription("Who set the override") String by,

        @JsonPropertyDescription("Address from which it was set")
        String from,

        String reason,
        Instant at,

        @JsonPropertyDescription("Expiry time; missing if it never expires") @Nullable
        Instant until,

        @JsonPropertyDescription("The node that took the call")
        String node) {

    /** Oldest first. */
    public static List<NodeDrainReport> all(NodeDecisions decisions) {
        return new NodeDrains(decisions.store())
                .all().stream().map(drain -> of(drain, decisions)).toList();
    }

    private static NodeDrainReport of(Decision drain, NodeDecisions decisions) {
        String name = drain.key().subject();
        NodeCondition condition = name.equals(decisions.store().node())
                ? decisions.peers().own()
                : decisions.peers().current().get(name);
        Origin origin = drain.origin();
        return new NodeDrainReport(
                name,
                condition == null ? null : Boolean.valueOf(condition.ready()),
                NodeDrains.isForced(drain),
                origin.by(),
                origin.from(),
                origin.reason(),
                origin.at(),
                drain.until(),
                drain.node());
    }
}
