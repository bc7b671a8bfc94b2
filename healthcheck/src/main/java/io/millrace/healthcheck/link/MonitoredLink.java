package io.millrace.healthcheck.link;

import io.millrace.healthcheck.Health;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What applies to a link in all zones: its own check, its quality, a drain and a drill. */
@NullMarked
record MonitoredLink(LinkPlan plan, @Nullable LinkResults own, LinkQuality quality, LinkMonitor.Overrides overrides) {

    String name() {
        return plan.name();
    }

    boolean down() {
        return own != null && own.health() == Health.DOWN;
    }

    boolean drained() {
        return overrides.drained().contains(name());
    }

    /** Whether a drill has taken it out. Without any probe to fail, a drill takes it out at once. */
    boolean drilled(List<LinkResults> ofEndpoints) {
        if (own == null && ofEndpoints.isEmpty() && overrides.failingProbes().contains(name())) {
            return true;
        }
        return overrides.failed().contains(name())
                || (own != null && own.drilled())
                || ofEndpoints.stream().anyMatch(LinkResults::drilled);
    }
}
