package io.millrace.proxy.control.report;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.healthcheck.tier.Selection;
import io.millrace.proxy.config.OverrideScope;
import io.millrace.proxy.control.decision.PoolHolds;
import java.time.Instant;
import org.jspecify.annotations.NullMarked;

/** A tier that failed over and waits for a manual failback. */
@NullMarked
public record HoldReport(
        String pool,
        int tier,

        @JsonPropertyDescription("Share of new traffic that the tier keeps, in percent")
        double share,

        OverrideScope scope,

        @JsonPropertyDescription("The node that saw the failover")
        String node,

        Instant at,

        @JsonPropertyDescription(
                "Whether no client has used the backup yet; a node of a cluster may then end the hold by itself")
        boolean unused) {

    public static HoldReport of(PoolHolds.Active active) {
        return new HoldReport(
                active.applied().pool(),
                active.applied().tier(),
                100.0 * active.applied().hold().parts() / Selection.WHOLE,
                active.decision().scope(),
                active.decision().node(),
                active.decision().origin().at(),
                active.decision().unused());
    }
}
