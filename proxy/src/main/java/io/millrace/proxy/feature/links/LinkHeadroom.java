package io.millrace.proxy.feature.links;

import io.millrace.healthcheck.link.ZoneLinkStatus;
import io.millrace.proxy.feature.links.LinkRates.Traffic;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The 50 % rule: could the remaining links carry the recent traffic if some were lost? Immutable.
 *
 * <p>It adds up the links at each instant and then takes the peak. A sum of peaks would count traffic twice that has
 * moved from one link to another. All of a lost link's traffic counts, except that of zones which move to other links.
 */
@NullMarked
public final class LinkHeadroom {

    public static final LinkHeadroom NONE = new LinkHeadroom(List.of(), Map.of(), List.of());

    private static final Comparator<LinkLoss> WORST_FIRST = Comparator.comparing(LinkLoss::overloads)
            .thenComparing(loss -> loss.remaining().isEmpty())
            .thenComparingDouble(loss -> loss.bitsPerSecond() == 0 ? -1 : loss.load())
            .reversed();

    /** All links of a zone, and the groups of usable ones that share its connections, best first. */
    private record Via(List<String> all, List<List<String>> groups) {

        static Via of(List<ZoneLinkStatus> links) {
            Map<ZoneLinkStatus, List<String>> groups = new TreeMap<>(
                    Comparator.comparing(ZoneLinkStatus::degraded).thenComparingInt(ZoneLinkStatus::level));
            links.stream()
                    .filter(ZoneLinkStatus::usable)
                    .forEach(link ->
                            groups.computeIfAbsent(link, _ -> new ArrayList<>()).add(link.link()));
            return new Via(links.stream().map(ZoneLinkStatus::link).toList(), List.copyOf(groups.values()));
        }

        List<String> activeWithout(Set<String> lost) {
            return groups.stream()
                    .map(group ->
                            group.stream().filter(link -> !lost.contains(link)).toList())
                    .filter(left -> !left.isEmpty())
                    .findFirst()
                    .orElse(List.of());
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
        for (List<Via> group : byRemainingLinks(Set.of(), via -> true)) {
            if (!group.get(0).activeWithout(Set.of()).isEmpty()) {
                results.add(result(group, Set.of()));
            }
        }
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
        Predicate<Via> affected = via -> !Collections.disjoint(via.activeWithout(Set.of()), lost);
        return byRemainingLinks(lost, wanted.and(affected)).stream()
                .map(group -> result(group, lost))
                .sorted(WORST_FIRST)
                .toList();
    }

    private Collection<List<Via>> byRemainingLinks(Set<String> lost, Predicate<Via> wanted) {
        Map<Set<String>, List<Via>> groups = new LinkedHashMap<>();
        zonesByVia.keySet().stream()
                .filter(wanted)
                .forEach(via -> groups.computeIfAbsent(Set.copyOf(via.activeWithout(lost)), unused -> new ArrayList<>())
                        .add(via));
        return groups.values();
    }

    /** The zones of {@code group} are all left with the same links. */
    private LinkLoss result(List<Via> group, Set<String> lost) {
        List<String> remaining = group.get(0).activeWithout(lost);
        Set<String> vacated = new HashSet<>();
        if (!lost.isEmpty()) {
            group.forEach(via -> vacated.addAll(via.all()));
        }
        Set<List<String>> elsewhere = new HashSet<>();
        Set<List<String>> here = new HashSet<>();
        for (Via via : zonesByVia.keySet()) {
            List<String> next = via.activeWithout(lost);
            next.forEach(vacated::remove);
            (group.contains(via) || !Collections.disjoint(next, remaining) ? here : elsewhere).add(via.all());
        }
        elsewhere.removeAll(here);
        Traffic peak =
                peakOf(Stream.concat(remaining.stream(), vacated.stream()).toList(), elsewhere);
        Traffic former = peakOf(remaining, elsewhere);
        boolean sent = peak.sent() > peak.received();
        return new LinkLoss(
                group.stream()
                        .flatMap(via -> zonesByVia.getOrDefault(via, List.of()).stream())
                        .toList(),
                remaining,
                sent,
                sent ? peak.sent() : peak.received(),
                sent ? former.sent() : former.received(),
                bandwidthOf(remaining));
    }

    /** Leaves out the traffic of the zones whose links are one of {@code excludedVias}. */
    private Traffic peakOf(List<String> links, Set<List<String>> excludedVias) {
        List<String> excludedParts = links.stream()
                .flatMap(link -> excludedVias.stream().map(via -> LinkRates.partKey(link, via)))
                .toList();
        return samples.stream()
                .map(sample -> sum(sample, links).minus(sum(sample, excludedParts)))
                .reduce(Traffic.NONE, Traffic::max);
    }

    private static Traffic sum(Map<String, Traffic> sample, List<String> keys) {
        return keys.stream().map(key -> sample.getOrDefault(key, Traffic.NONE)).reduce(Traffic.NONE, Traffic::plus);
    }

    private long bandwidthOf(List<String> links) {
        var rates = links.stream()
                .mapToLong(link -> bandwidths.getOrDefault(link, 0L))
                .summaryStatistics();
        return rates.getMin() == 0 ? 0 : rates.getSum();
    }
}
