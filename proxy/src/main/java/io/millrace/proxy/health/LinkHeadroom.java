package io.millrace.proxy.health;

import io.millrace.healthcheck.link.ZoneLinkStatus;
import io.millrace.proxy.health.LinkRates.Traffic;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * The 50 % rule: could the remaining links carry the recent traffic if some were lost? Immutable.
 *
 * <p>It adds up the links at each instant and then takes the peak. A sum of peaks would count traffic twice that has
 * moved from one link to another. Bytes are not counted by zone, so all of a lost link's traffic is assumed to belong
 * to each zone that uses it.
 */
@NullMarked
public final class LinkHeadroom {

    public static final LinkHeadroom NONE = new LinkHeadroom(List.of(), Map.of(), List.of());

    private static final Comparator<LinkLoss> WORST_FIRST = Comparator.comparing(LinkLoss::overloads)
            .thenComparing(loss -> loss.remaining().isEmpty())
            .thenComparingDouble(loss -> loss.bitsPerSecond() == 0 ? -1 : loss.load())
            .reversed();

    /** All links of a zone, and those of each role that are usable now. */
    private record Via(List<String> all, List<String> primary, List<String> backup) {

        static Via of(List<ZoneLinkStatus> links) {
            return new Via(
                    names(links, link -> true),
                    names(links, link -> link.usable() && !link.backup()),
                    names(links, link -> link.usable() && link.backup()));
        }

        private static List<String> names(List<ZoneLinkStatus> links, Predicate<ZoneLinkStatus> wanted) {
            return links.stream().filter(wanted).map(ZoneLinkStatus::link).toList();
        }

        List<String> activeWithout(Set<String> lost) {
            List<String> left = without(primary, lost);
            return left.isEmpty() ? without(backup, lost) : left;
        }

        private static List<String> without(List<String> links, Set<String> lost) {
            return links.stream().filter(link -> !lost.contains(link)).toList();
        }
    }

    private final Map<Via, List<String>> zonesByVia = new LinkedHashMap<>();
    private final Map<String, Long> bandwidths;
    private final List<Map<String, Traffic>> samples;

    /** {@code bandwidths} are bits a second by link, 0 where none is configured. */
    LinkHeadroom(List<ZoneLinkStatus> status, Map<String, Long> bandwidths, List<Map<String, Traffic>> samples) {
        this.bandwidths = bandwidths;
        this.samples = samples;
        Map<String, List<ZoneLinkStatus>> byZone = new LinkedHashMap<>();
        for (ZoneLinkStatus link : status) {
            if (!link.zone().isEmpty()) {
                byZone.computeIfAbsent(link.pool() + "/" + link.zone(), zone -> new ArrayList<>())
                        .add(link);
            }
        }
        byZone.forEach((zone, links) -> zonesByVia
                .computeIfAbsent(Via.of(links), via -> new ArrayList<>())
                .add(zone));
    }

    /** The links that get new connections now. */
    public List<String> activeLinks() {
        return zonesByVia.keySet().stream()
                .flatMap(via -> via.activeWithout(Set.of()).stream())
                .distinct()
                .toList();
    }

    /** The load on the active links of each zone, without any loss. */
    public List<LinkLoss> present() {
        List<LinkLoss> results = new ArrayList<>();
        zonesByVia.forEach((via, zones) -> {
            List<String> active = via.activeWithout(Set.of());
            if (!active.isEmpty()) {
                results.add(result(zones, active, active));
            }
        });
        return results;
    }

    /** The result for the zones that use one of these links now, worst first. */
    public List<LinkLoss> without(Set<String> lost) {
        return without(lost, via -> true);
    }

    /** The same for zones with more than one link. A single link only chooses a route or source addresses. */
    List<LinkLoss> ofRedundantZones(String lost) {
        return without(Set.of(lost), via -> via.all().size() > 1);
    }

    private List<LinkLoss> without(Set<String> lost, Predicate<Via> wanted) {
        Set<String> stillActive = new HashSet<>();
        zonesByVia.keySet().forEach(via -> stillActive.addAll(via.activeWithout(lost)));
        List<LinkLoss> losses = new ArrayList<>();
        zonesByVia.forEach((via, zones) -> {
            if (wanted.test(via) && !Collections.disjoint(via.activeWithout(Set.of()), lost)) {
                List<String> remaining = via.activeWithout(lost);
                List<String> carried = via.all().stream()
                        .filter(link -> remaining.contains(link) || !stillActive.contains(link))
                        .toList();
                losses.add(result(zones, remaining, carried));
            }
        });
        losses.sort(WORST_FIRST);
        return losses;
    }

    /** {@code carried} are the links whose traffic the remaining ones would carry. */
    private LinkLoss result(List<String> zones, List<String> remaining, List<String> carried) {
        Traffic peak = peakOf(carried);
        Traffic former = peakOf(remaining);
        boolean sent = peak.sent() > peak.received();
        return new LinkLoss(
                List.copyOf(zones),
                remaining,
                sent,
                sent ? peak.sent() : peak.received(),
                sent ? former.sent() : former.received(),
                bandwidthOf(remaining));
    }

    private Traffic peakOf(List<String> links) {
        Traffic peak = Traffic.NONE;
        for (Map<String, Traffic> sample : samples) {
            Traffic sum = Traffic.NONE;
            for (String link : links) {
                sum = sum.plus(sample.getOrDefault(link, Traffic.NONE));
            }
            peak = peak.max(sum);
        }
        return peak;
    }

    private long bandwidthOf(List<String> links) {
        var rates = links.stream()
                .mapToLong(link -> bandwidths.getOrDefault(link, 0L))
                .summaryStatistics();
        return rates.getMin() == 0 ? 0 : rates.getSum();
    }
}
