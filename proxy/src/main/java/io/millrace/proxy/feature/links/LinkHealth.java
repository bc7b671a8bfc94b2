package io.millrace.proxy.feature.links;

import io.millrace.healthcheck.event.Cause;
import io.millrace.healthcheck.event.Change;
import io.millrace.healthcheck.event.Times;
import io.millrace.healthcheck.event.Transition;
import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.healthcheck.link.LinkMonitor;
import io.millrace.healthcheck.link.SavedLinks;
import io.millrace.healthcheck.link.ZoneLinkStatus;
import io.millrace.healthcheck.link.ZonePlan;
import io.millrace.healthcheck.pool.Monitor;
import io.millrace.healthcheck.pool.WatchedPool;
import io.millrace.proxy.backend.health.LinkPlans;
import io.millrace.proxy.backend.health.NodeHealth;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.feature.links.LinkRates.Traffic;
import io.millrace.proxy.net.egress.EndpointLinks;
import io.millrace.proxy.net.egress.Link;
import io.millrace.proxy.net.egress.Links;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.socket.EphemeralPorts;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The health and load of a node's links: it joins them with the health check library, measures their traffic and raises
 * the alarm of the 50 % rule. Threading: any thread but a worker; the work runs on the health thread.
 */
@NullMarked
public final class LinkHealth {

    private static final long RECENT_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private record Recent(long readNanos, Map<String, LinkStatus> byLink) {}

    /** What passes to the successor in an upgrade. */
    record SavedHealth(SavedLinks verdicts, LinkRates.SavedRates rates) {}

    private record Suspicion(String pool, String zone, String link) {}

    private final Monitor monitor;
    private final EventLoop loop;
    private final Links registry;
    private final Set<Suspicion> suspicions = ConcurrentHashMap.newKeySet();

    /** The links with an open LINK_CAPACITY_LOW. */
    private final Set<String> warned = ConcurrentHashMap.newKeySet();

    private volatile List<Link> links = List.of();
    private volatile Map<EndpointLinks, Endpoint.Identity> endpoints = Map.of();
    private volatile @Nullable Recent recent;

    // Owned by the health thread.
    private final LinkRates rates = new LinkRates();
    private final PortAlarm portAlarm = new PortAlarm();
    private LinkMonitor.Overrides overrides = LinkMonitor.Overrides.NONE;
    private @Nullable ScheduledFuture<?> sampling;

    LinkHealth(NodeHealth health, Links registry) {
        this.monitor = health.monitor();
        this.loop = health.wire().loop();
        this.registry = registry;
        registry.listener((endpoint, link, reason) -> suspect(endpoint, link));
        health.applyThrough(this::apply);
        health.alsoTrackProblems(this::isOpen);
    }

    /** Null without links. */
    @Nullable
    SavedHealth save() {
        return links.isEmpty()
                ? null
                : monitor.withLinks(monitored -> new SavedHealth(monitored.save(), rates.save()), null);
    }

    /** Call it before the first pools are applied. */
    void inherit(SavedHealth saved) {
        monitor.withLinks(
                monitored -> {
                    monitored.inherit(saved.verdicts());
                    rates.restore(saved.rates());
                    return true;
                },
                false);
    }

    /** Hands the pools to the monitor, together with their links. */
    void apply(Collection<Pool> pools, List<WatchedPool> watched) {
        List<Link> next = registry.all();
        Collection<Pool> linked = next.isEmpty() ? List.of() : pools;
        List<ZonePlan> zones = linked.stream().flatMap(LinkPlans::zonesOf).toList();
        Map<EndpointLinks, Endpoint.Identity> identities = new HashMap<>();
        for (Pool pool : linked) {
            for (Endpoint endpoint : pool.endpoints()) {
                if (endpoint.linksOrNull() != null) {
                    identities.put(endpoint.linksOrNull(), endpoint.identity());
                }
            }
        }
        endpoints = identities;
        monitor.apply(watched, next.stream().map(LinkPlans::of).toList(), zones);
        links = next;
        recent = null;
        loop.execute(this::sampleWhileNeeded);
    }

    /* Runs on a worker. At most one task waits for each link and zone. */
    private void suspect(EndpointLinks endpoint, Link link) {
        Endpoint.Identity identity = endpoints.get(endpoint);
        if (identity == null) {
            return;
        }
        Suspicion suspicion = new Suspicion(identity.pool(), identity.zone(), link.name());
        if (suspicions.add(suspicion) && !loop.isShuttingDown()) {
            loop.execute(() -> {
                suspicions.remove(suspicion);
                monitor.withLinks(
                        monitored -> {
                            monitored.suspect(suspicion.pool(), suspicion.zone(), suspicion.link());
                            return true;
                        },
                        false);
            });
        }
    }

    /** Replaces the set of drained links. {@code why} gives the cause of the change of a link, for its event. */
    public void setDrained(Set<String> drained, UnaryOperator<String> why) {
        monitor.withLinks(
                monitored -> {
                    for (Link link : links) {
                        recordDrain(link.name(), drained.contains(link.name()), why);
                    }
                    return override(
                            monitored,
                            new LinkMonitor.Overrides(
                                    drained, overrides.drill(), overrides.failed(), overrides.failingProbes()));
                },
                false);
    }

    private void recordDrain(String link, boolean drained, UnaryOperator<String> why) {
        if (drained != overrides.drained().contains(link)) {
            List<Cause> causes = List.of(Cause.seen(why.apply(link)));
            record(
                    Kind.ADMIN_CHANGED,
                    link,
                    drained ? "READY" : "DRAINING",
                    drained ? "DRAINING" : "READY",
                    causes,
                    NanoClock.now());
        }
    }

    /** Replaces what a drill does to links; the arguments are those of {@link LinkMonitor.Overrides}. */
    public void setDrill(String drill, Set<String> failed, Set<String> failingProbes) {
        monitor.withLinks(
                monitored -> override(
                        monitored, new LinkMonitor.Overrides(overrides.drained(), drill, failed, failingProbes)),
                false);
    }

    private boolean override(LinkMonitor monitored, LinkMonitor.Overrides next) {
        overrides = next;
        monitored.setOverrides(next);
        recent = null;
        return true;
    }

    /** All links, in the order of the configuration. */
    public List<LinkStatus> status() {
        return links.isEmpty() ? List.of() : monitor.withLinks(this::status, List.of());
    }

    /** The status of a link within the last half second, for metrics; null for an unknown link. */
    public @Nullable LinkStatus recent(String link) {
        Recent last = recent;
        if (last == null || NanoClock.now() - last.readNanos() >= RECENT_NANOS) {
            last = new Recent(
                    NanoClock.now(),
                    status().stream()
                            .collect(Collectors.toMap(status -> status.link().name(), status -> status)));
            recent = last;
        }
        return last.byLink().get(link);
    }

    /** What the loss of links would do now, at the peak of the last 24 hours. */
    public LinkHeadroom headroom() {
        return links.isEmpty()
                ? LinkHeadroom.NONE
                : monitor.withLinks(monitored -> headroom(monitored.status(), rates.lastDay()), LinkHeadroom.NONE);
    }

    /** One sentence for each group of zones that would move to degraded links without those in {@code lost}. */
    public List<String> leftDegraded(List<String> lost) {
        Set<String> degraded = zones().stream()
                .filter(ZoneLinkStatus::degraded)
                .map(ZoneLinkStatus::link)
                .collect(Collectors.toSet());
        return headroom().without(Set.copyOf(lost)).stream()
                .filter(loss -> loss.remaining().stream().anyMatch(degraded::contains))
                .map(loss -> "without " + String.join(" and ", lost) + ", " + loss.describeZones()
                        + " has only degraded links")
                .toList();
    }

    private LinkHeadroom headroom(List<ZoneLinkStatus> zones, List<Map<String, Traffic>> samples) {
        Map<String, Long> bandwidths = links.stream()
                .collect(Collectors.toMap(Link::name, link -> link.config().bitsPerSecond()));
        return new LinkHeadroom(zones, bandwidths, samples);
    }

    private List<LinkStatus> status(LinkMonitor monitored) {
        List<ZoneLinkStatus> zones = monitored.status();
        Map<String, List<ZoneLinkStatus>> byLink = zones.stream().collect(Collectors.groupingBy(ZoneLinkStatus::link));
        LinkHeadroom headroom = headroom(zones, rates.lastMinute());
        return links.stream()
                .map(link -> {
                    Traffic now = rates.current(link.name());
                    Traffic peak = rates.peak(link.name());
                    List<LinkLoss> losses = headroom.ofRedundantZones(link.name());
                    return new LinkStatus(
                            link,
                            byLink.getOrDefault(link.name(), List.of()),
                            monitored.quality(link.name()),
                            now.sent(),
                            now.received(),
                            peak.sent(),
                            peak.received(),
                            losses.isEmpty() ? null : losses.get(0));
                })
                .toList();
    }

    private void sampleWhileNeeded() {
        if (sampling == null && !links.isEmpty()) {
            sampling = loop.scheduleWithFixedDelay(this::sample, 0, 1, TimeUnit.SECONDS);
        } else if (sampling != null && links.isEmpty()) {
            sampling.cancel(false);
            sampling = null;
            warned.clear();
            portAlarm.clear();
        }
    }

    private void sample() {
        long nowNanos = NanoClock.now();
        Map<String, Traffic> bytes = LinkRates.readBytes(links);
        rates.add(bytes, nowNanos);
        portAlarm
                .sample(registry, EphemeralPorts.count(), nowNanos)
                .forEach(change -> monitor.journal().record(change, nowNanos));
        warned.retainAll(bytes.keySet());
        for (LinkStatus status : status()) {
            String name = status.link().name();
            String warning = status.warning();
            if (warning != null && warned.add(name)) {
                Cause cause =
                        overrides.drill().isEmpty() ? Cause.seen(warning) : Cause.ofDrill(overrides.drill(), warning);
                record(Kind.LINK_CAPACITY_LOW, name, "redundant", "not redundant", List.of(cause), nowNanos);
            } else if (warning == null && !isOut(status) && warned.remove(name)) {
                record(Kind.LINK_CAPACITY_OK, name, "not redundant", "redundant", List.of(), nowNanos);
            }
        }
    }

    /** A link that is out or degraded has no load to lose, which must not be reported as regained redundancy. */
    private static boolean isOut(LinkStatus status) {
        return status.zones().stream().noneMatch(zone -> zone.usable() && !zone.degraded());
    }

    private void record(Kind kind, String link, String before, String after, List<Cause> causes, long nowNanos) {
        Change change =
                new Change(kind, LinkMonitor.poolOf(link), "link " + link, before, after, causes, Times.UNKNOWN);
        monitor.journal().record(change, nowNanos);
    }

    /** Whether {@code event} reports a problem of a link that still exists. Alertmanager alerts resolve when it does not. */
    boolean isOpen(Transition event) {
        return switch (event.kind()) {
            case LINK_DOWN ->
                zonesOf(event.pool()).stream()
                        .anyMatch(zone -> (zone.failed() || zone.drilled())
                                && zone.subject().equals(event.subject()));
            case LINK_DEGRADED ->
                status().stream()
                        .anyMatch(status -> status.quality().degraded()
                                && LinkMonitor.poolOf(status.link().name()).equals(event.pool()));
            case LINK_FAILOVER ->
                zonesOf(event.pool()).stream()
                        .anyMatch(zone -> zone.onBackup() && event.subject().equals("zone " + zone.zone()));
            case LINK_CAPACITY_LOW -> warned.stream().map(LinkMonitor::poolOf).anyMatch(event.pool()::equals);
            case PORTS_LOW -> portAlarm.isOpen(event);
            default -> false;
        };
    }

    private List<ZoneLinkStatus> zonesOf(String pool) {
        return zones().stream().filter(zone -> zone.pool().equals(pool)).toList();
    }

    /** Each link towards each of its zones. */
    public List<ZoneLinkStatus> zones() {
        return monitor.withLinks(LinkMonitor::status, List.of());
    }
}
