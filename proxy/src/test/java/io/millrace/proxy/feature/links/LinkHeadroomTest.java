package io.millrace.proxy.feature.links;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.link.LinkState;
import io.millrace.healthcheck.link.ZoneLinkStatus;
import io.millrace.proxy.feature.links.LinkRates.Traffic;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class LinkHeadroomTest {

    private static final Map<String, Long> BANDWIDTHS = Map.of("one", 1000L, "two", 1000L, "vpn", 200L);

    private static ZoneLinkStatus link(String name, LinkState state) {
        return new ZoneLinkStatus(
                name, "erp", "dc", name.equals("vpn") ? 1 : 0, state, true, false, false, "", 0, false);
    }

    private static LinkHeadroom headroom(LinkState ofOne, List<Map<String, Traffic>> samples) {
        return new LinkHeadroom(
                List.of(link("one", ofOne), link("two", LinkState.UP), link("vpn", LinkState.UP)), BANDWIDTHS, samples);
    }

    private static LinkLoss lossOfOne(Traffic one, Traffic two) {
        return headroom(LinkState.UP, List.of(Map.of("one", one, "two", two)))
                .ofRedundantZones("one")
                .get(0);
    }

    @Test
    void twoEqualLinesMayEachBeHalfFullInEachDirection() {
        assertThat(lossOfOne(new Traffic(500, 500), new Traffic(500, 500)).overloads())
                .isFalse();
        assertThat(lossOfOne(new Traffic(900, 0), new Traffic(0, 900)).overloads())
                .isFalse();
        LinkLoss over = lossOfOne(new Traffic(0, 600), new Traffic(0, 600));
        assertThat(over.overloads()).isTrue();
        assertThat(over.describe()).isEqualTo("two would carry a peak of 1.2kbit/s received, 120 % of 1kbit/s");
    }

    @Test
    void trafficThatHasMovedCountsOnceAndTheBackupCountsOnlyWithoutAPrimaryLink() {
        LinkHeadroom headroom = headroom(
                LinkState.DOWN, List.of(Map.of("one", new Traffic(300, 0)), Map.of("two", new Traffic(300, 0))));
        assertThat(headroom.without(Set.of("two")))
                .containsExactly(new LinkLoss(List.of("erp/dc"), List.of("vpn"), true, 300, 0, 200));
        assertThat(headroom.without(Set.of("one", "vpn"))).isEmpty();
        assertThat(headroom.without(Set.of("two", "vpn")).get(0).describe()).contains("erp/dc would have no link");
    }

    @Test
    void onlyTheNextListedBackupTakesOverAndADegradedLinkComesLast() {
        LinkHeadroom headroom = new LinkHeadroom(
                List.of(
                        link("one", LinkState.DEGRADED),
                        link("vpn", LinkState.UP),
                        new ZoneLinkStatus("two", "erp", "dc", 2, LinkState.UP, false, false, false, "", 0, true)),
                BANDWIDTHS,
                List.of(Map.of("vpn", new Traffic(100, 0))));
        assertThat(headroom.activeLinks()).containsExactly("vpn");
        assertThat(headroom.without(Set.of("one"))).isEmpty();
        assertThat(headroom.without(Set.of("vpn")).get(0).remaining()).containsExactly("two");
        assertThat(headroom.without(Set.of("vpn", "two")))
                .containsExactly(new LinkLoss(List.of("erp/dc"), List.of("one"), true, 100, 0, 1000));
    }

    private static Stream<ZoneLinkStatus> zone(String name, String... links) {
        return Stream.of(links)
                .map(link -> new ZoneLinkStatus(
                        link, "erp", name, link.equals("vpn") ? 1 : 0, LinkState.UP, true, false, false, "", 0, false));
    }

    @Test
    void anIdleZoneIsNotChargedWithTheTrafficOfABusyOneOnTheSameLink() {
        Traffic busy = new Traffic(400, 0);
        LinkHeadroom headroom = new LinkHeadroom(
                Stream.concat(zone("idle", "one", "vpn"), zone("busy", "one", "two"))
                        .toList(),
                BANDWIDTHS,
                List.of(Map.of("one", busy, "two", busy, LinkRates.partKey("one", List.of("one", "two")), busy)));
        assertThat(headroom.ofRedundantZones("one"))
                .containsExactly(
                        new LinkLoss(List.of("erp/busy"), List.of("two"), true, 800, 400, 1000),
                        new LinkLoss(List.of("erp/idle"), List.of("vpn"), false, 0, 0, 200));
    }

    @Test
    void anIdleZoneIsNotChargedWithTrafficThatHasLeftItsBackup() {
        Traffic busy = new Traffic(400, 0);
        LinkHeadroom headroom = new LinkHeadroom(
                Stream.concat(zone("idle", "one", "vpn"), zone("busy", "two", "vpn"))
                        .toList(),
                BANDWIDTHS,
                List.of(Map.of("vpn", busy, LinkRates.partKey("vpn", List.of("two", "vpn")), busy)));
        assertThat(headroom.ofRedundantZones("one").get(0).overloads()).isFalse();
        assertThat(headroom.ofRedundantZones("two").get(0).overloads()).isTrue();
    }

    @Test
    void zonesThatAreLeftWithTheSameLinksGiveOneResult() {
        Traffic each = new Traffic(150, 0);
        LinkHeadroom headroom = new LinkHeadroom(
                Stream.concat(zone("a", "one", "vpn"), zone("b", "two", "vpn")).toList(),
                BANDWIDTHS,
                List.of(Map.of("one", each, "two", each)));
        assertThat(headroom.without(Set.of("one", "two")))
                .containsExactly(new LinkLoss(List.of("erp/a", "erp/b"), List.of("vpn"), true, 300, 0, 200));
    }

    @Test
    void aPeakLeavesTheLastMinuteButStaysForTheDay() {
        LinkRates rates = new LinkRates();
        for (int second = 0; second < 100; second++) {
            rates.add(Map.of("one", new Traffic(100L * Math.min(second, 10), 0)), TimeUnit.SECONDS.toNanos(second));
            assertThat(rates.peak("one").sent()).isEqualTo(second == 0 || second > 70 ? 0 : second == 70 ? 400 : 800);
        }
        assertThat(rates.lastDay()).contains(Map.of("one", new Traffic(800, 0)));
    }
}
