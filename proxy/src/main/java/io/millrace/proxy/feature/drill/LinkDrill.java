package io.millrace.proxy.feature.drill;

import io.millrace.healthcheck.event.Journal;
import io.millrace.healthcheck.event.Transition;
import io.millrace.healthcheck.link.LinkMonitor;
import io.millrace.healthcheck.link.ZoneLinkStatus;
import io.millrace.proxy.feature.links.LinkHealth;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Takes the links of a drill out, and reports when a link that stands in for them really fails or degrades. */
@NullMarked
final class LinkDrill implements Journal.Listener {

    private record Running(Set<String> links, Consumer<String> onRealFailure) {}

    private final LinkHealth health;
    private volatile @Nullable Running running;

    LinkDrill(LinkHealth health) {
        this.health = health;
    }

    /** {@code onRealFailure} runs on the health thread. */
    void start(DrillPlan plan, boolean byProbes, Consumer<String> onRealFailure) {
        Set<String> links = Set.copyOf(plan.links());
        if (!links.isEmpty()) {
            running = new Running(links, onRealFailure);
            health.setDrill(plan.name(), byProbes ? Set.of() : links, byProbes ? links : Set.of());
        }
    }

    void end() {
        if (running != null) {
            running = null;
            health.setDrill("", Set.of(), Set.of());
        }
    }

    @Override
    public void onTransition(Transition event) {
        Running now = running;
        boolean degraded = event.kind() == Transition.Kind.LINK_DEGRADED;
        if (now == null || !(degraded || event.kind() == Transition.Kind.LINK_DOWN) || event.drill() != null) {
            return;
        }
        List<ZoneLinkStatus> all = health.zones();
        for (ZoneLinkStatus failed : all) {
            boolean affected = degraded
                    ? LinkMonitor.poolOf(failed.link()).equals(event.pool())
                    : failed.pool().equals(event.pool()) && failed.subject().equals(event.subject());
            if (affected
                    && !now.links().contains(failed.link())
                    && all.stream()
                            .anyMatch(other -> other.pool().equals(failed.pool())
                                    && other.zone().equals(failed.zone())
                                    && now.links().contains(other.link()))) {
                String what = degraded ? " is degraded" : " has really failed";
                now.onRealFailure().accept(failed.subject() + " of pool " + failed.pool() + what);
                return;
            }
        }
    }
}
