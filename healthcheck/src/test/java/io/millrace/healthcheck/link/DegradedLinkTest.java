package io.millrace.healthcheck.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.millrace.healthcheck.event.Transition;
import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.healthcheck.link.LinkMonitor.Overrides;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiPredicate;
import org.junit.jupiter.api.Test;

/** Link one is the primary, and two and vpn are backups in that order. Each link's own check runs every 50 ms. */
class DegradedLinkTest {

    private final LinkRig rig = new LinkRig(1);

    DegradedLinkTest() {
        rig.ownCheck = true;
        rig.limits = new QualityLimits(3, Duration.ofMillis(45));
        rig.levels = LinkRig.LINKS.stream().map(List::of).toList();
    }

    private static BiPredicate<String, Integer> everyNth(int n, int target, String... links) {
        Map<String, Integer> probes = new HashMap<>();
        return (link, endpoint) ->
                endpoint == target && List.of(links).contains(link) && probes.merge(link, 1, Integer::sum) % n == 0;
    }

    private void degrade(String... links) {
        rig.apply(2000, 1000).dropped = everyNth(5, LinkRig.ROUTER, links);
        rig.run(4000);
    }

    private void repairUntilHalfwayThroughTheHoldDown() {
        rig.dropped = (link, endpoint) -> false;
        for (int millis = 0; rig.status("one", "a").holdDownNanos() == 0; millis += 50) {
            assertThat(millis).as("time for 400 checks").isLessThan(25_000);
            rig.run(50);
        }
        rig.run(1000);
    }

    @Test
    void listedBackupsTakeOverAndGiveWayInOrder() {
        rig.apply(100, 100).deadLinks.add("one");
        rig.run(600);
        assertThat(rig.active(1)).containsOnly("two");
        rig.deadLinks.add("two");
        rig.run(600);
        assertThat(rig.active(1)).containsOnly("vpn");
        rig.deadLinks.remove("two");
        rig.run(1500);
        assertThat(rig.active(1)).containsOnly("vpn");
        rig.run(1500);
        assertThat(rig.active(1)).containsOnly("two");
        rig.deadLinks.clear();
        rig.run(3000);
        assertThat(rig.active(1)).containsOnly("one");
        assertThat(rig.events(Kind.LINK_FAILOVER)).hasSize(2);
    }

    @Test
    void aLossyLineGivesWayWithoutLosingConnectionsAndReturnsAfterItsHoldDown() {
        degrade("one");
        assertThat(rig.choice(1)).isEqualTo(new LinkChoice(Set.of("two"), Set.of("vpn"), Set.of("one"), Set.of()));
        assertThat(rig.state("one", "b")).isEqualTo(LinkState.DEGRADED);
        assertThat(rig.events(Kind.LINK_FAILOVER).getFirst().causes().toString())
                .contains("one is degraded", "max-loss is 3%");

        repairUntilHalfwayThroughTheHoldDown();
        assertThat(rig.quality("one").loss()).isZero();
        assertThat(rig.active(1)).containsOnly("two");
        rig.run(2000);
        assertThat(rig.active(1)).containsOnly("one");
        for (Kind kind : List.of(Kind.LINK_DEGRADED, Kind.LINK_RECOVERED)) {
            assertThat(rig.events(kind)).extracting(Transition::subject).containsExactly("link one");
        }
        assertThat(rig.events(Kind.LINK_FAILBACK)).hasSize(2);
        assertThat(rig.events(Kind.LINK_DOWN)).isEmpty();
    }

    @Test
    void aLossCountsOnceWhetherItTimesOutIsOvertakenOrIsRetransmitted() {
        int[][] intervalsAndTimeouts = {{200, 50}, {200, 300}, {50, 3000}, {1500, 3000}};
        for (int[] timing : intervalsAndTimeouts) {
            LinkRig each = new LinkRig(1);
            each.ownCheck = true;
            each.retransmits = true;
            each.ownIntervalMillis = timing[0];
            each.ownTimeoutMillis = timing[1];
            each.apply(2000, 1000).dropped = everyNth(20, LinkRig.ROUTER, "one");
            each.run(110 * timing[0]);
            // The extra probe after a loss may be cancelled, so that 100 results span more than 100 probes.
            assertThat(each.quality("one").loss()).as("%d ms", timing[0]).isBetween(0.05, 0.06);
            assertThat(each.quality("one").delaySeconds()).isLessThan(0.01);
            assertThat(each.active(1)).as("without limits").containsOnly("one", "two");
        }
    }

    @Test
    void aDelayLongerThanTheIntervalIsNoLoss() {
        rig.ownTimeoutMillis = 300;
        rig.apply(2000, 1000).delayMillis.put("one", 120);
        rig.run(20_000);
        assertThat(rig.quality("one").loss()).isZero();
        assertThat(rig.quality("one").delaySeconds()).isCloseTo(0.12, within(0.006));
        assertThat(rig.active(1)).containsOnly("two");
    }

    @Test
    void anOutageIsNoLoss() {
        for (int timeout : List.of(50, 300, 1500)) {
            rig.ownTimeoutMillis = timeout;
            rig.retransmits = true;
            rig.apply(2000, 1000).deadLinks.add("one");
            rig.run(3000);
            assertThat(rig.state("one", "a")).isEqualTo(LinkState.DOWN);
            rig.deadLinks.clear();
            rig.run(2000);
            assertThat(rig.quality("one").loss()).as("%d ms", timeout).isZero();
        }
    }

    @Test
    void pausesOfTheProcessAreNeitherLossNorDelay() {
        rig.ownTimeoutMillis = 300;
        rig.apply(2000, 1000).delayMillis.put("one", 10);
        for (int pause = 0; pause < 600; pause++) {
            rig.pause(2000);
            rig.run(5);
        }
        assertThat(rig.quality("one").loss()).isZero();
        assertThat(rig.quality("one").delaySeconds()).isLessThan(0.045);
    }

    @Test
    void degradedLinksServeInTheirOrderWhileNoBetterOneWorks() {
        degrade("one", "two", "vpn");
        assertThat(rig.choice(1)).isEqualTo(new LinkChoice(Set.of("one"), Set.of(), Set.of("two", "vpn"), Set.of()));
        rig.override(new Overrides(Set.of("one"), "", Set.of(), Set.of()));
        assertThat(rig.active(1)).containsOnly("two");
    }

    @Test
    void aDegradedLinkTakesOverWhenTheOthersFail() {
        degrade("one");
        rig.deadLinks.addAll(Set.of("two", "vpn"));
        rig.run(500);
        assertThat(rig.active(1)).containsOnly("one");
        assertThat(rig.events(Kind.LINK_FAILBACK)).hasSize(2);
    }

    @Test
    void aReloadKeepsTheStateUnlessItRemovesTheLimits() {
        degrade("one");
        rig.ownTimeoutMillis = 60;
        assertThat(rig.apply(100, 100).active(1)).containsOnly("two");
        rig.limits = QualityLimits.NONE;
        assertThat(rig.apply(100, 100).active(1)).containsOnly("one");
        assertThat(rig.events(Kind.LINK_RECOVERED)).hasSize(1);
    }

    @Test
    void aSuccessorContinuesWithTheChecksAndTheHoldDown() {
        degrade("one");
        assertThat(rig.successor(2000, 1000).quality("one")).isEqualTo(rig.quality("one"));
        repairUntilHalfwayThroughTheHoldDown();
        LinkRig next = rig.successor(2000, 1000);
        assertThat(next.active(1)).containsOnly("two");
        assertThat(next.events(Kind.LINK_DEGRADED)).hasSize(1);
        next.run(1500);
        assertThat(next.active(1)).containsOnly("one");
    }

    @Test
    void aLinkWithoutItsOwnCheckIsMeasuredByThoseOfTheEndpoints() {
        LinkRig plain = new LinkRig(1).apply(100, 100);
        plain.refusingEndpoints.add(2);
        plain.silentEndpoints.addAll(Set.of(3, 4));
        plain.dropped = everyNth(10, 1, "one");
        plain.run(12_000);
        assertThat(plain.quality("one").loss()).isEqualTo(0.1);
        assertThat(plain.quality("vpn").loss()).isZero();
        assertThat(plain.quality("vpn").delaySeconds()).isCloseTo(0.04, within(0.006));
    }

    @Test
    void aSlowServerIsNeitherLossNorDelayOfItsLinks() {
        LinkRig http = new LinkRig(1);
        http.serverMillis = 1200;
        http.apply(200, 2000).dropped = everyNth(2, 1, "one");
        http.run(60_000);
        assertThat(http.quality("one").loss()).isBetween(0.05, 0.25);
        assertThat(http.quality("vpn").loss()).isZero();
        assertThat(http.quality("vpn").delaySeconds()).isCloseTo(0.04, within(0.006));
    }

    @Test
    void aLineThatAlwaysNeedsARetransmissionIsDegraded() {
        rig.ownIntervalMillis = 1500;
        rig.ownTimeoutMillis = 3000;
        rig.retransmits = true;
        rig.apply(2000, 1000).dropped = everyNth(1, LinkRig.ROUTER, "one");
        rig.run(20_000);
        assertThat(rig.state("one", "a")).isEqualTo(LinkState.DEGRADED);
    }
}
