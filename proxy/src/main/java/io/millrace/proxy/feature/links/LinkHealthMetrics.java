package io.millrace.proxy.feature.links;

import io.micrometer.core.instrument.Tags;
import io.millrace.healthcheck.link.ZoneLinkStatus;
import io.millrace.proxy.control.Registration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.NullMarked;

/** The metrics of link health and of the 50 % rule. Their values are up to half a second old. */
@NullMarked
final class LinkHealthMetrics {

    private record OfLink(String link) {}

    private record OfZone(String link, String pool, String zone) {
        boolean is(ZoneLinkStatus status) {
            return status.pool().equals(pool) && status.zone().equals(zone);
        }
    }

    private final LinkHealth health;
    private final Registration metrics;
    private final String link;
    private final Tags tags;

    private LinkHealthMetrics(LinkHealth health, Registration metrics, String link) {
        this.health = health;
        this.metrics = metrics;
        this.link = link;
        this.tags = Tags.of("link", link);
    }

    /** The groups of metrics for the current links, by a key that stays equal across reloads. */
    static Map<Object, Consumer<Registration>> of(LinkHealth health) {
        Map<Object, Consumer<Registration>> groups = new LinkedHashMap<>();
        for (LinkStatus status : health.status()) {
            String link = status.link().name();
            groups.put(new OfLink(link), metrics -> new LinkHealthMetrics(health, metrics, link).addLink());
            status.zones().stream()
                    .filter(zone -> !zone.zone().isEmpty())
                    .map(zone -> new OfZone(link, zone.pool(), zone.zone()))
                    .forEach(zone ->
                            groups.put(zone, metrics -> new LinkHealthMetrics(health, metrics, link).addZone(zone)));
        }
        return groups;
    }

    private void addLink() {
        flag(
                "millrace.link.up",
                "0 while the link is DOWN or in hold-down and works towards no zone, otherwise 1",
                tags,
                status -> status.state() != LinkStatus.State.DOWN && status.state() != LinkStatus.State.HOLD_DOWN);
        flag(
                "millrace.link.degraded",
                "1 while the link is degraded by its loss or delay",
                tags,
                status -> status.quality().degraded());
        gauge("millrace.link.loss.ratio", "Share of the link's last 100 checks that were lost", tags, LinkStatus::loss);
        gauge(
                "millrace.link.delay.seconds",
                "Median round trip of the link's last 100 checks",
                tags,
                LinkStatus::delaySeconds);
        flag("millrace.link.drained", "1 while an operator has drained the link", tags, LinkStatus::drained);
        flag(
                "millrace.link.capacity.low",
                "1 while the remaining links could not carry the last minute's peak if this link failed",
                tags,
                status -> status.warning() != null);
        gauge(
                "millrace.link.failover.utilization",
                "The last minute's peak divided by the bandwidth that would remain if this link failed",
                tags,
                status -> {
                    LinkLoss ifLost = status.ifLost();
                    return ifLost == null ? Double.NaN : ifLost.load();
                });
        String utilization = "The link's current bit rate divided by its bandwidth";
        gauge(
                "millrace.link.utilization",
                utilization,
                tags.and("direction", "sent"),
                status -> share(status.sent(), status));
        gauge(
                "millrace.link.utilization",
                utilization,
                tags.and("direction", "received"),
                status -> share(status.received(), status));
    }

    private static double share(long bitsPerSecond, LinkStatus status) {
        long bandwidth = status.link().config().bitsPerSecond();
        return bandwidth == 0 ? Double.NaN : (double) bitsPerSecond / bandwidth;
    }

    private void addZone(OfZone zone) {
        Tags ofZone = tags.and("pool", zone.pool(), "zone", zone.zone());
        flag(
                "millrace.link.zone.up",
                "0 while the link is DOWN or in hold-down towards the zone, otherwise 1",
                ofZone,
                status -> status.zones().stream().anyMatch(each -> zone.is(each) && !each.failed()));
        flag(
                "millrace.link.zone.active",
                "1 while the link gets the zone's new connections",
                ofZone,
                status -> status.zones().stream().anyMatch(each -> zone.is(each) && each.active()));
    }

    private void flag(String name, String meaning, Tags labels, Predicate<LinkStatus> value) {
        gauge(name, meaning, labels, status -> value.test(status) ? 1 : 0);
    }

    private void gauge(String name, String meaning, Tags labels, ToDoubleFunction<LinkStatus> value) {
        metrics.gauge(name, meaning, labels, health, of -> {
            LinkStatus status = of.recent(link);
            return status == null ? Double.NaN : value.applyAsDouble(status);
        });
    }
}
