package io.millrace.healthcheck.link;

import io.millrace.healthcheck.event.Cause;
import io.millrace.healthcheck.event.Change;
import io.millrace.healthcheck.event.Journal;
import io.millrace.healthcheck.event.Times;
import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.healthcheck.schedule.Check;
import io.millrace.healthcheck.schedule.CheckStatus;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * The {@link LinkQuality} of each link, kept by name, and its events. A link is measured by its own check, or else by
 * the checks of the endpoints.
 */
@NullMarked
final class LinkQualities {

    private final Journal journal;
    private final Map<String, LinkQuality> byLink = new HashMap<>();
    private Map<Check, ProbeSampler> samplers = Map.of();

    /** The links whose last event was LINK_DEGRADED. */
    private final Set<String> reported = new HashSet<>();

    LinkQualities(Journal journal) {
        this.journal = journal;
    }

    LinkQuality of(String link) {
        return byLink.computeIfAbsent(link, _ -> new LinkQuality());
    }

    void configure(List<LinkPlan> plans, Collection<MultiLinkCheck> checks, long nowNanos) {
        Map<String, List<LinkResults>> measuring = checks.stream()
                .flatMap(check -> check.results().stream())
                .collect(Collectors.groupingBy(LinkResults::link));
        Map<Check, ProbeSampler> next = new HashMap<>();
        for (LinkPlan plan : plans) {
            Check own = plan.check() == null
                    ? null
                    : plan.check().over(plan.check().links().getFirst());
            LinkQuality quality = of(plan.name());
            String source = "";
            for (LinkResults results : measuring.getOrDefault(plan.name(), List.of())) {
                Check check = results.check();
                if (own == null || own.equals(check)) {
                    source = own == null ? "endpoints" : results.target();
                    next.put(check, samplers.getOrDefault(check, new ProbeSampler(quality)));
                }
            }
            quality.configure(source, plan.limits(), plan.holdDown());
            report(plan.name(), nowNanos);
        }
        samplers = next;
        byLink.keySet().retainAll(plans.stream().map(LinkPlan::name).collect(Collectors.toSet()));
        reported.retainAll(byLink.keySet());
    }

    /** Returns whether the round trips have degraded their link or ended that. */
    boolean add(LinkResults results, List<Long> roundTripsNanos, CheckStatus status, long nowNanos) {
        ProbeSampler sampler = samplers.get(results.check());
        if (sampler == null) {
            return false;
        }
        sampler.add(roundTripsNanos, status, nowNanos);
        return report(results.link(), nowNanos);
    }

    private boolean report(String link, long nowNanos) {
        LinkQuality quality = of(link);
        boolean degraded = quality.degraded();
        boolean changed = degraded ? reported.add(link) : reported.remove(link);
        if (changed) {
            journal.record(
                    new Change(
                            degraded ? Kind.LINK_DEGRADED : Kind.LINK_RECOVERED,
                            LinkMonitor.poolOf(link),
                            ZoneLinkStatus.subject(link, ""),
                            degraded ? "UP" : "DEGRADED",
                            degraded ? "DEGRADED" : "UP",
                            degraded ? List.of(Cause.seen(quality.cause())) : List.of(),
                            Times.UNKNOWN),
                    nowNanos);
        }
        return changed;
    }

    List<SavedLinks.OfLink> save() {
        return byLink.entrySet().stream()
                .map(entry -> entry.getValue().save(entry.getKey()))
                .toList();
    }
}
