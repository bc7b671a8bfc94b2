package io.millrace.healthcheck.link;

import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.event.Cause;
import io.millrace.healthcheck.event.Change;
import io.millrace.healthcheck.event.Journal;
import io.millrace.healthcheck.event.Times;
import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.healthcheck.schedule.Check;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Decides which links each endpoint of one zone uses, and records the changes. A reload keeps the object. */
@NullMarked
final class ZoneLinks {

    private static final class Member {
        private final ZonePlan.Endpoint plan;
        private final @Nullable MultiLinkCheck check;
        private @Nullable LinkChoice choice;

        Member(ZonePlan.Endpoint plan, @Nullable MultiLinkCheck check) {
            this.plan = plan;
            this.check = check;
        }

        @Nullable
        LinkResults over(String link) {
            return check == null ? null : check.over(link);
        }
    }

    private final String pool;
    private final String zone;
    private final Journal journal;
    private Map<String, ZoneLink> links = Map.of();
    private List<Member> members = List.of();

    /** The links whose last event was LINK_DOWN, with its cause. */
    private final Map<String, Cause> reportedDown = new HashMap<>();

    /** Why the zone uses its backup links; empty while it does not. */
    private List<Cause> failover = List.of();

    ZoneLinks(String pool, String zone, Journal journal) {
        this.pool = pool;
        this.zone = zone;
        this.journal = journal;
    }

    void configure(ZonePlan plan, Map<String, MonitoredLink> byName, Map<Check, MultiLinkCheck> checks) {
        members = plan.endpoints().stream()
                .map(each -> new Member(each, each.check() == null ? null : checks.get(each.check())))
                .toList();
        Map<String, ZoneLink> next = new LinkedHashMap<>();
        for (int level = 0; level < plan.levels().size(); level++) {
            for (String name : plan.levels().get(level)) {
                MonitoredLink link = Objects.requireNonNull(byName.get(name), name);
                ZoneLink known = links.get(name);
                ZoneLink zoneLink = known == null ? new ZoneLink(link) : known;
                List<LinkResults> results = members.stream()
                        .map(member -> member.over(name))
                        .filter(Objects::nonNull)
                        .toList();
                zoneLink.configure(link, level, results);
                next.put(name, zoneLink);
            }
        }
        links = next;
        reportedDown.keySet().retainAll(next.keySet());
    }

    Stream<SavedLinks.OfZone> save() {
        return links.values().stream().map(link -> link.save(pool, zone));
    }

    void restore(SavedLinks.OfZone saved) {
        ZoneLink link = links.get(saved.link());
        if (link != null) {
            link.restore(saved);
        }
    }

    Iterable<ZoneLink> links() {
        return links.values();
    }

    /** Decides, publishes and records. Returns how long until a hold-down ends; 0 if there is none. */
    long decide(long nowNanos) {
        links.values().forEach(link -> link.update(nowNanos));
        if (links.values().stream().noneMatch(ZoneLink::carries)) {
            links.values().forEach(ZoneLink::endHoldDown);
        }
        members.forEach(this::publish);
        links.values().forEach(link -> recordLink(link, nowNanos));
        recordRole(nowNanos);
        return links.values().stream()
                .mapToLong(link -> link.remainingHoldDownNanos(nowNanos))
                .filter(nanos -> nanos > 0)
                .min()
                .orElse(0);
    }

    private void publish(Member member) {
        List<LinkChoice.Candidate> candidates = new ArrayList<>(links.size());
        links.forEach((name, link) -> {
            if (member.plan.links().contains(name)) {
                candidates.add(new LinkChoice.Candidate(name, link.level(), link.condition(member.over(name))));
            }
        });
        LinkChoice choice = LinkChoice.of(candidates);
        if (!choice.equals(member.choice)) {
            member.choice = choice;
            member.plan.onChoice().accept(choice);
        }
    }

    private void recordLink(ZoneLink link, long nowNanos) {
        String name = link.link().name();
        String subject = ZoneLinkStatus.subject(name, zone);
        Cause reported = reportedDown.get(name);
        if (link.failed() || link.drilled()) {
            // A real failure during a drill is news too.
            if (reported == null || (reported.drill() != null && link.failed())) {
                Cause cause = whyUnusable(link);
                reportedDown.put(name, cause);
                record(Kind.LINK_DOWN, subject, "UP", "DOWN", List.of(cause), nowNanos);
            }
        } else if (reported != null) {
            reportedDown.remove(name);
            record(Kind.LINK_UP, subject, "DOWN", "UP", endOfDrill(List.of(reported)), nowNanos);
        }
    }

    private void recordRole(long nowNanos) {
        ZoneLink best = links.values().stream()
                .filter(ZoneLink::usable)
                .min(Comparator.comparing(ZoneLink::degraded).thenComparingInt(ZoneLink::level))
                .orElse(null);
        if (best == null) {
            return;
        }
        if (failover.isEmpty() && best.level() > 0) {
            failover = links.values().stream()
                    .filter(link -> link.level() == 0)
                    .map(ZoneLinks::whyUnusable)
                    .toList();
            record(Kind.LINK_FAILOVER, "zone " + zone, "primary links", "backup links", failover, nowNanos);
        } else if (!failover.isEmpty() && best.level() == 0) {
            record(Kind.LINK_FAILBACK, "zone " + zone, "backup links", "primary links", endOfDrill(failover), nowNanos);
            failover = List.of();
        }
    }

    private static Cause whyUnusable(ZoneLink link) {
        String name = link.link().name();
        if (link.failed()) {
            return Cause.seen(name + ": " + link.cause());
        }
        if (link.drilled()) {
            return Cause.ofDrill(link.link().overrides().drill(), name + " is taken out");
        }
        return Cause.seen(name + (link.link().drained() ? " is drained" : " is degraded: " + link.cause()));
    }

    /** Marks a recovery as part of the drill that caused the failure, if one did. */
    private static List<Cause> endOfDrill(List<Cause> ofFailure) {
        return ofFailure.stream()
                .filter(cause -> cause.drill() != null)
                .map(cause -> Cause.ofDrill(cause.drill(), "ended"))
                .limit(1)
                .toList();
    }

    private void record(Kind kind, String subject, String before, String after, List<Cause> causes, long nowNanos) {
        journal.record(new Change(kind, pool, subject, before, after, causes, Times.UNKNOWN), nowNanos);
    }

    Stream<ZoneLinkStatus> status(long nowNanos) {
        return links.values().stream()
                .map(link -> new ZoneLinkStatus(
                        link.link().name(),
                        pool,
                        zone,
                        link.level(),
                        link.state(),
                        isActive(link.link().name()),
                        link.link().drained(),
                        link.drilled(),
                        link.cause(),
                        link.failed()
                                ? link.remainingHoldDownNanos(nowNanos)
                                : link.link().quality().remainingNanos(nowNanos),
                        !failover.isEmpty()));
    }

    private boolean isActive(String link) {
        return members.stream()
                .filter(member ->
                        member.check == null || !member.plan.healthCheck() || member.check.health() != Health.DOWN)
                .anyMatch(member ->
                        member.choice != null && member.choice.active().contains(link));
    }
}
