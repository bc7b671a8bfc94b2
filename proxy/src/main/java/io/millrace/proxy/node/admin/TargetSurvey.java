package io.millrace.proxy.node.admin;

import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.outlier.Traffic;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.control.Handover;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.decision.ClusterCall;
import io.millrace.proxy.control.decision.Decisions;
import io.millrace.proxy.control.report.InForce;
import io.millrace.proxy.control.report.TargetReport;
import io.millrace.proxy.net.loop.NanoClock;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * Asks all nodes what some endpoints have in flight and how their health checks end, and replies to such queries.
 * Nodes exchange nothing until one asks, so a count is never older than its query.
 *
 * <p>Threading: any thread that may wait.
 */
@NullMarked
final class TargetSurvey {

    private static final int MAX_NAMES = 20;
    private static final Duration ROUND = Duration.ofMillis(100);

    /** The endpoints to report on. {@code health} also asks for their check results. */
    record Query(EndpointFilter target, boolean health) {}

    private final NodeContext node;
    private final Decisions decisions;
    private final ClusterCall<Query, TargetReport> call;

    TargetSurvey(NodeContext node) {
        this.node = node;
        this.decisions = node.decisions().store();
        this.call = node.decisions().calls().register("endpoints/1", Query.class, TargetReport.class, this::report);
    }

    /** One report for each node, by name. A node is asked again until its checks have finished, or time is up. */
    List<TargetReport> ask(Query query, long deadlineNanos) throws InterruptedException {
        Map<String, TargetReport> reports = new TreeMap<>();
        Set<String> awaited = new HashSet<>(call.nodes());
        awaited.forEach(name -> reports.put(name, TargetReport.unknown(name)));
        while (true) {
            Map<String, TargetReport> replies = call.ask(awaited, query).byNode();
            reports.putAll(replies);
            awaited.removeIf(name ->
                    !replies.containsKey(name) || replies.get(name).checking().isEmpty());
            if (awaited.isEmpty() || NanoClock.now() - deadlineNanos >= 0) {
                return List.copyOf(reports.values());
            }
            Handover.pause(ROUND);
        }
    }

    private TargetReport report(Query query) {
        InForce active = node.active();
        String pool = query.target().pool();
        EndpointFilter target = query.target()
                .inPool(pool == null ? null : node.decisions().overrides().localName(pool));
        long inFlight = target.inFlight(active);
        if (pool != null && inFlight == 0 && active.pools().stream().noneMatch(each -> target.hasPool(each.name()))) {
            // It may serve the same endpoints under a name that no rename links to this one.
            return TargetReport.unknown(decisions.node());
        }
        List<Endpoint> endpoints = target.endpoints(active);
        Map<Traffic, Health> health = query.health()
                ? node.health()
                        .settledHealth(endpoints.stream().map(Endpoint::traffic).toList())
                : Map.of();
        return new TargetReport(
                decisions.node(),
                inFlight,
                names(endpoints, health, Health.DOWN),
                names(endpoints, health, Health.UNKNOWN));
    }

    private static List<String> names(List<Endpoint> endpoints, Map<Traffic, Health> health, Health wanted) {
        return endpoints.stream()
                .filter(each -> health.get(each.traffic()) == wanted)
                .limit(MAX_NAMES)
                .map(each -> each.identity().poolAndAddress())
                .toList();
    }
}
