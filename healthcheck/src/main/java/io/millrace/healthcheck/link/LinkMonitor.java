package io.millrace.healthcheck.link;

import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.event.Journal;
import io.millrace.healthcheck.schedule.Check;
import io.millrace.healthcheck.schedule.CheckStatus;
import io.millrace.healthcheck.schedule.Checker;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Decides the health of each link towards each zone from the results of a {@link LinkAwareChecker}, and publishes which
 * links each endpoint uses. Without links it does nothing. Threading: the health loop.
 */
@NullMarked
public final class LinkMonitor {

    /**
     * What operators and drills have done to links, by name.
     *
     * @param drained get new connections only while no other link works
     * @param drill the name of the running drill; empty for none
     * @param failed are taken out by that drill
     * @param failingProbes are taken out by a drill when enough of their probes have ended for a verdict
     */
    public record Overrides(Set<String> drained, String drill, Set<String> failed, Set<String> failingProbes) {
        public static final Overrides NONE = new Overrides(Set.of(), "", Set.of(), Set.of());
    }

    private record ZoneKey(String pool, String zone) {}

    private record PathKey(String link, String target) {}

    private final EventLoop loop;
    private final LongSupplier nanoClock;
    private final Journal journal;
    private final LinkAwareChecker checker;
    private final LinkQualities qualities;
    private List<LinkPlan> linkPlans = List.of();
    private List<ZonePlan> zonePlans = List.of();
    private Overrides overrides = Overrides.NONE;
    private Map<Check, MultiLinkCheck> checks = Map.of();
    private Map<String, MonitoredLink> links = Map.of();
    private Map<ZoneKey, ZoneLinks> zones = Map.of();
    private Map<LinkResults, List<ZoneLinks>> zonesByResults = Map.of();
    private final Set<ZoneLinks> undecided = new LinkedHashSet<>();
    private final Set<ZoneLinks> holding = new LinkedHashSet<>();
    private @Nullable ScheduledFuture<?> holdDownTimer;
    private final Map<PathKey, SavedLinks.OfPath> inheritedPaths = new HashMap<>();
    private List<SavedLinks.OfZone> inheritedZones = List.of();
    private List<SavedLinks.OfLink> inheritedQualities = List.of();

    /**
     * @param newChecker makes the checker that runs the probes
     * @param listener receives the results of checks, combined over their links
     */
    public LinkMonitor(
            EventLoop loop,
            LongSupplier nanoClock,
            Journal journal,
            Function<Checker.Listener, Checker> newChecker,
            Checker.Listener listener) {
        this.loop = loop;
        this.nanoClock = nanoClock;
        this.journal = journal;
        this.qualities = new LinkQualities(journal);
        this.checker = new LinkAwareChecker(newChecker, listener, new Observer(), nanoClock);
    }

    /** What events that concern a link as a whole give as their pool. */
    public static String poolOf(String link) {
        return "link:" + link;
    }

    public LinkAwareChecker checker() {
        return checker;
    }

    /** Replaces the links and zones, with effect from the next {@link LinkAwareChecker#apply}. State is kept by name. */
    public void plan(List<LinkPlan> nextLinks, List<ZonePlan> nextZones) {
        Set<String> used = new HashSet<>();
        List<ZonePlan> all = new ArrayList<>(nextZones);
        nextZones.forEach(zone -> zone.levels().forEach(used::addAll));
        nextLinks.stream()
                .filter(link -> !used.contains(link.name()))
                .forEach(link ->
                        all.add(new ZonePlan(poolOf(link.name()), "", List.of(List.of(link.name())), List.of())));
        linkPlans = List.copyOf(nextLinks);
        zonePlans = all;
    }

    /** The verdicts and hold-downs of this moment. */
    public SavedLinks save() {
        return new SavedLinks(
                checks.values().stream()
                        .flatMap(check -> check.results().stream())
                        .map(LinkResults::save)
                        .toList(),
                zones.values().stream().flatMap(ZoneLinks::save).toList(),
                qualities.save());
    }

    /** Has the first plan with links start from what another monitor has saved. */
    public void inherit(SavedLinks saved) {
        saved.paths()
                .forEach(path -> inheritedPaths.merge(
                        new PathKey(path.link(), path.target()),
                        path,
                        (one, other) -> one.health() == Health.DOWN ? other : one));
        inheritedZones = saved.zones();
        inheritedQualities = Objects.requireNonNullElse(saved.qualities(), List.of());
    }

    private void restore() {
        inheritedQualities.forEach(saved -> qualities.of(saved.link()).restore(saved));
        for (SavedLinks.OfZone saved : inheritedZones) {
            ZoneLinks zone = zones.get(new ZoneKey(saved.pool(), saved.zone()));
            if (zone != null) {
                zone.restore(saved);
            }
        }
        inheritedZones = List.of();
        inheritedQualities = List.of();
        inheritedPaths.clear();
    }

    /** Replaces the overrides. Those of unknown links apply once the links exist. */
    public void setOverrides(Overrides next) {
        overrides = next;
        checks.values().stream()
                .flatMap(check -> check.results().stream())
                .filter(results -> !next.failingProbes().contains(results.link()))
                .forEach(LinkResults::endDrill);
        configure();
        decideAll();
    }

    /** Probes a link and the other links of a zone at once, because a connect over it has failed. */
    public void suspect(String pool, String zone, String link) {
        ZoneLinks found = zones.get(new ZoneKey(pool, zone));
        if (found != null) {
            for (ZoneLink each : found.links()) {
                if (each.link().name().equals(link) && !each.failed()) {
                    probeSoon(each);
                }
            }
        }
    }

    private void probeSoon(ZoneLink link) {
        link.results().forEach(checker::probeSoon);
        LinkResults own = link.link().own();
        if (own != null) {
            checker.probeSoon(own);
        }
    }

    /** Each link towards each of its zones, and once for a link that no zone uses. */
    public List<ZoneLinkStatus> status() {
        long nowNanos = nanoClock.getAsLong();
        return zones.values().stream().flatMap(zone -> zone.status(nowNanos)).toList();
    }

    /** The loss and delay of a link. */
    public QualityStatus quality(String link) {
        MonitoredLink found = links.get(link);
        return found == null ? QualityStatus.UNKNOWN : found.quality().status();
    }

    private void configure() {
        Map<String, MonitoredLink> nextLinks = new HashMap<>();
        for (LinkPlan plan : linkPlans) {
            MultiLinkCheck own = plan.check() == null ? null : checks.get(plan.check());
            LinkResults results = own == null ? null : own.over(plan.name());
            nextLinks.put(plan.name(), new MonitoredLink(plan, results, qualities.of(plan.name()), overrides));
        }
        links = nextLinks;
        Map<ZoneKey, ZoneLinks> nextZones = new LinkedHashMap<>();
        zonesByResults = new HashMap<>();
        for (ZonePlan plan : zonePlans) {
            ZoneKey key = new ZoneKey(plan.pool(), plan.zone());
            ZoneLinks zone = zones.getOrDefault(key, new ZoneLinks(plan.pool(), plan.zone(), journal));
            zone.configure(plan, links, checks);
            nextZones.put(key, zone);
            for (ZoneLink link : zone.links()) {
                link.results().forEach(results -> index(results, zone));
                index(link.link().own(), zone);
            }
        }
        zones = nextZones;
    }

    private void index(@Nullable LinkResults results, ZoneLinks zone) {
        if (results != null) {
            zonesByResults
                    .computeIfAbsent(results, unused -> new ArrayList<>(1))
                    .add(zone);
        }
    }

    private void decideAll() {
        holding.clear();
        undecided.clear();
        undecided.addAll(zones.values());
        decide();
    }

    private void decide() {
        long nowNanos = nanoClock.getAsLong();
        undecided.addAll(holding);
        List<ZoneLinks> due = List.copyOf(undecided);
        undecided.clear();
        holding.clear();
        long nextNanos = Long.MAX_VALUE;
        for (ZoneLinks zone : due) {
            long remainingNanos = zone.decide(nowNanos);
            if (remainingNanos > 0) {
                holding.add(zone);
                nextNanos = Math.min(nextNanos, remainingNanos);
            }
            for (ZoneLink link : zone.links()) {
                if (link.takeDisagreement()) {
                    probeSoon(link);
                }
            }
        }
        if (holdDownTimer != null) {
            holdDownTimer.cancel(false);
        }
        holdDownTimer = holding.isEmpty() ? null : loop.schedule(this::decide, nextNanos, TimeUnit.NANOSECONDS);
    }

    private final class Observer implements LinkAwareChecker.Observer {

        @Override
        public List<Check> linkChecks() {
            List<Check> all = new ArrayList<>();
            for (LinkPlan link : linkPlans) {
                if (link.check() != null) {
                    all.add(link.check());
                }
            }
            for (ZonePlan zone : zonePlans) {
                for (ZonePlan.Endpoint endpoint : zone.endpoints()) {
                    if (endpoint.check() != null && !endpoint.healthCheck()) {
                        all.add(endpoint.check());
                    }
                }
            }
            return all;
        }

        @Override
        public SavedLinks.@Nullable OfPath inherited(LinkResults results) {
            return inheritedPaths.isEmpty() ? null : inheritedPaths.get(new PathKey(results.link(), results.target()));
        }

        @Override
        public void onChecks(Map<Check, MultiLinkCheck> next) {
            checks = next;
            configure();
            if (!linkPlans.isEmpty()) {
                restore();
            }
            qualities.configure(linkPlans, checks.values(), nanoClock.getAsLong());
            decideAll();
        }

        @Override
        public void onRoundTrips(LinkResults results, List<Long> roundTripsNanos, CheckStatus status) {
            if (qualities.add(results, roundTripsNanos, status, nanoClock.getAsLong())) {
                decideAll();
            }
        }

        /* All changes of one turn of the loop make one decision. */
        @Override
        public void onChange(MultiLinkCheck check) {
            boolean scheduled = !undecided.isEmpty();
            check.results().forEach(results -> undecided.addAll(zonesByResults.getOrDefault(results, List.of())));
            if (!scheduled && !undecided.isEmpty()) {
                loop.execute(LinkMonitor.this::decide);
            }
        }

        @Override
        public boolean failsProbes(String link) {
            return overrides.failingProbes().contains(link);
        }
    }
}
