package io.millrace.proxy.feature.discovery;

import io.millrace.healthcheck.event.Cause;
import io.millrace.healthcheck.event.Change;
import io.millrace.healthcheck.event.Times;
import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.proxy.backend.health.NodeHealth;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** Records the events that raise and end the alarm about stale endpoints. Threading: any thread. */
@NullMarked
final class StaleAlarms {
    private final NodeHealth health;

    /** The source of each pool whose alarm is raised. */
    private final Map<String, String> open = new ConcurrentHashMap<>();

    StaleAlarms(NodeHealth health) {
        this.health = health;
        health.alsoTrackProblems(
                event -> event.kind() == Kind.DISCOVERY_STALE && event.subject().equals(open.get(event.pool())));
    }

    /** @param all the pools with discovery */
    synchronized void follow(List<DiscoveryStatus> all) {
        Map<String, DiscoveryStatus> byPool =
                all.stream().collect(Collectors.toMap(DiscoveryStatus::pool, each -> each));
        Map.copyOf(open).forEach((pool, source) -> {
            DiscoveryStatus status = byPool.get(pool);
            boolean removed = status == null || !status.source().equals(source);
            if (removed || (status != null && !status.troubled())) {
                open.remove(pool);
                health.record(new Change(
                        Kind.DISCOVERY_BACK,
                        pool,
                        source,
                        "stale",
                        removed ? "removed" : "current",
                        List.of(),
                        Times.UNKNOWN));
            }
        });
        for (DiscoveryStatus status : all) {
            if (status.stale() && open.putIfAbsent(status.pool(), status.source()) == null) {
                health.record(new Change(
                        Kind.DISCOVERY_STALE,
                        status.pool(),
                        status.source(),
                        "current",
                        "keeps " + status.endpoints() + " endpoints",
                        List.of(Cause.seen(status.cause())),
                        Times.UNKNOWN));
            }
        }
    }
}
