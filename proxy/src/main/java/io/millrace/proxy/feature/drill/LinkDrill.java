package io.millrace.proxy.feature.drill;

import io.millrace.healthcheck.event.Journal;
import io.millrace.healthcheck.event.Transition;
import io.millrace.healthcheck.link.ZoneLinkStatus;
import io.millrace.proxy.feature.links.LinkHealth;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Takes the links of a drill out, and reports the real failure of a link that stands in for them. */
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
        if (now == null || event.kind() != Transition.Kind.LINK_DOWN || event.drill() != null) {
            return;
        }
        List<ZoneLinkStatus> ofPool = health.zonesOf(event.pool());
        for (ZoneLinkStatus failed : ofPool) {
            if (failed.subject().equals(event.subject())
                    && !now.links().contains(failed.link())
                    && ofPool.stream()
                            .anyMatch(other -> other.zone().equals(failed.zone())
                                    && now.links().contains(other.link()))) {
                now.onRealFailure().accept(failed.subject() + " of pool " + failed.pool() + " has really failed");
            }
        }
    }
}
