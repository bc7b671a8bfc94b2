package io.millrace.healthcheck.link;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.event.Transition;
import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.healthcheck.link.LinkMonitor.Overrides;
import io.millrace.healthcheck.verdict.ProbeResult;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class LinkMonitorTest {

    private final LinkRig rig = new LinkRig(1);

    /** Six seeds cover each combination of the timeout and the kind of failure. */
    int seeds() {
        return 6;
    }

    @Test
    void aSuccessorNeverUsesALinkThatIsKnownToBeDown() {
        for (boolean ownCheck : List.of(false, true)) {
            LinkRig old = new LinkRig(1);
            old.ownCheck = ownCheck;
            old.apply(100, 100).deadLinks.add("one");
            old.dropped = (link, endpoint) -> link.equals("two") && endpoint == 3;
            old.run(1000);

            LinkRig next = old.successor(100, 100);
            for (int step = 0; step < 50; step++) {
                assertThat(next.choice(1))
                        .isEqualTo(new LinkChoice(Set.of("two"), Set.of("vpn"), Set.of(), Set.of("one")));
                assertThat(next.choice(3))
                        .isEqualTo(new LinkChoice(Set.of("vpn"), Set.of(), Set.of(), Set.of("one", "two")));
                next.run(10);
            }
            next.deadLinks.clear();
            next.run(4000);
            assertThat(next.active(1)).containsOnly("one", "two");
        }
    }

    @Test
    void aHoldDownEndsInASuccessorAtItsOriginalTime() {
        rig.apply(100, 100).deadLinks.add("one");
        rig.run(500);
        rig.deadLinks.clear();
        rig.run(1500);
        assertThat(rig.state("one", "a")).isEqualTo(LinkState.HOLD_DOWN);

        LinkRig next = rig.successor(100, 100);
        for (int step = 0; step < 150; step++) {
            assertThat(next.active(1)).as("step %d", step).isEqualTo(rig.active(1));
            rig.run(10);
            next.run(10);
        }
        assertThat(next.active(1)).containsOnly("one", "two");
    }

    @Test
    void aRestartedPoolTakesTheFirstResultOverAnyLink() {
        rig.apply(2_000, 1_000);
        rig.deadLinks.addAll(LinkRig.LINKS);
        rig.run(20_000);
        assertThat(rig.health(1)).isEqualTo(Health.DOWN);
        rig.deadLinks.remove("two");

        rig.restart();
        assertThat(rig.health(1)).isEqualTo(Health.UNKNOWN);
        rig.run(100);

        assertThat(rig.health(1)).isEqualTo(Health.UP);
        assertThat(rig.active(1)).containsOnly("two");
    }

    @Test
    void aSilentLineLosesItsNewConnectionsWithinHalfASecondWhateverTheTimeout() {
        for (int seed = 0; seed < seeds(); seed++) {
            LinkRig each = new LinkRig(seed).apply(100, seed % 2 == 0 ? 100 : 1000);
            each.run(200 + 15 * seed);
            assertThat(each.active(1)).containsOnly("one", "two");
            each.deadLinks.add("one");
            each.run(400);
            assertThat(List.of(each.active(1), each.active(4)))
                    .as("seed %d", seed)
                    .containsOnly(Set.of("two"));
        }
    }

    @Test
    void theBackupTakesOverWithinHalfASecondWhateverTheTimeout() {
        for (int seed = 0; seed < seeds(); seed++) {
            LinkRig each = new LinkRig(seed).apply(100, 1000);
            each.run(200 + 15 * seed);
            each.deadLinks.addAll(Set.of("one", "two"));
            each.run(500);
            for (int step = 0; step < 100; step++) {
                assertThat(each.active(1)).as("seed %d, step %d", seed, step).containsOnly("vpn");
                each.run(20);
            }
        }
    }

    @Test
    void oneLostProbeOnEachLineDoesNotMoveTrafficToTheBackup() {
        for (int seed = 0; seed < seeds(); seed++) {
            LinkRig each = new LinkRig(seed).apply(100, 1000);
            each.run(200 + 15 * seed);
            each.deadLinks.addAll(Set.of("one", "two"));
            each.run(80);
            each.deadLinks.clear();
            for (int step = 0; step < 150; step++) {
                assertThat(each.active(1)).as("seed %d, step %d", seed, step).doesNotContain("vpn");
                each.run(10);
            }
        }
    }

    @Test
    void trafficMovesToTheBackupAndReturnsAfterTheHoldDown() {
        rig.apply(100, 100).deadLinks.add("one");
        rig.run(500);
        assertThat(rig.choice(1)).isEqualTo(new LinkChoice(Set.of("two"), Set.of("vpn"), Set.of(), Set.of("one")));
        rig.deadLinks.add("two");
        rig.run(500);
        assertThat(rig.active(1)).containsOnly("vpn");
        assertThat(rig.events(Kind.LINK_FAILOVER))
                .extracting(Transition::subject)
                .containsOnly("zone a", "zone b");

        rig.deadLinks.clear();
        rig.run(1500);
        assertThat(rig.state("one", "a")).isEqualTo(LinkState.HOLD_DOWN);
        assertThat(rig.active(1)).containsOnly("vpn");
        rig.run(1500);
        assertThat(rig.active(1)).containsOnly("one", "two");
        assertThat(rig.events(Kind.LINK_DOWN)).hasSize(4);
        assertThat(rig.events(Kind.LINK_UP)).hasSize(4);
        assertThat(rig.events(Kind.LINK_FAILBACK)).hasSize(2);
        assertThat(rig.events(Kind.ENDPOINT_DOWN)).isEmpty();
    }

    @Test
    void noEndpointIsDownWhileSomeLinkWorksHoweverTheLinksTakeTurns() {
        for (int seed = 0; seed < seeds(); seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            LinkRig each = new LinkRig(seed).apply(100, 100);
            for (int turn = 0; turn < 6; turn++) {
                each.deadLinks.addAll(LinkRig.LINKS);
                each.deadLinks.remove(LinkRig.LINKS.get(random.nextInt(3)));
                each.run(random.nextInt(600, 4000));
            }
            assertThat(each.events(Kind.ENDPOINT_DOWN)).as("seed %d", seed).isEmpty();
        }
    }

    @Test
    void endpointsThatDieAndReturnNeverMakeALinkDown() {
        for (int seed = 0; seed < seeds(); seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            LinkRig each = new LinkRig(seed).apply(seed % 3 == 0 ? 2000 : 100, 100);
            Set<Integer> dead = seed % 2 == 0 ? each.silentEndpoints : each.refusingEndpoints;
            for (int turn = 0; turn < 4; turn++) {
                dead.addAll(turn == 1 ? Set.of(1) : Set.of(1, 2));
                each.run(random.nextInt(4500, 5000));
                assertThat(each.health(1)).as("seed %d", seed).isEqualTo(Health.DOWN);
                dead.clear();
                each.run(random.nextInt(200, 4000));
            }
            assertThat(each.events(Kind.LINK_DOWN)).as("seed %d", seed).isEmpty();
            assertThat(each.events(Kind.LINK_FAILOVER)).isEmpty();
        }
    }

    @Test
    void aLinkMayBeDeadTowardsOneZoneOrOneEndpoint() {
        rig.apply(100, 100).dropped = (link, endpoint) -> link.equals("one") && endpoint <= 3;
        rig.run(1000);
        assertThat(rig.state("one", "a")).isEqualTo(LinkState.DOWN);
        assertThat(rig.state("one", "b")).isEqualTo(LinkState.UP);
        assertThat(rig.active(3)).containsOnly("two");
        assertThat(rig.active(4)).containsOnly("one", "two");
    }

    @Test
    void aDownEndpointShowsItsOwnFailureRatherThanThatOfADeadLink() {
        rig.apply(100, 100).deadLinks.add("one");
        rig.refusingEndpoints.add(1);
        rig.run(2000);
        assertThat(rig.health(1)).isEqualTo(Health.DOWN);
        assertThat(rig.lastResult(1).reason()).isEqualTo(ProbeResult.Reason.REFUSED);
    }

    @Test
    void anIdleBackupIsChecked() {
        rig.apply(100, 100).deadLinks.add("vpn");
        rig.run(1000);
        assertThat(rig.events(Kind.LINK_DOWN))
                .extracting(Transition::subject)
                .containsOnly("link vpn to zone a", "link vpn to zone b");
    }

    @Test
    void withAllLinksDeadTheEndpointsAreDownAndTheFirstLinkBackIsNotHeld() {
        rig.apply(100, 100).deadLinks.add("one");
        rig.run(1000);
        rig.deadLinks.addAll(LinkRig.LINKS);
        rig.run(1000);
        assertThat(rig.health(1)).isEqualTo(Health.DOWN);
        assertThat(rig.state("vpn", "a")).isEqualTo(LinkState.UNKNOWN);
        rig.deadLinks.remove("one");
        rig.run(1200);
        assertThat(rig.health(1)).isEqualTo(Health.UP);
        assertThat(rig.state("one", "a")).isEqualTo(LinkState.UP);
        assertThat(rig.active(1)).containsOnly("one");
    }

    @Test
    void aFlappingLinkIsHeldLongerAndAReloadKeepsThat() {
        rig.apply(100, 100);
        for (int flap = 0; flap < 2; flap++) {
            rig.deadLinks.add("one");
            rig.run(600);
            rig.apply(100 + 10 * flap, 100);
            assertThat(rig.state("one", "a")).isEqualTo(LinkState.DOWN);
            rig.deadLinks.clear();
            rig.run(3000);
        }
        assertThat(rig.apply(100, 100).state("one", "a")).isEqualTo(LinkState.HOLD_DOWN);
        rig.run(2000);
        assertThat(rig.state("one", "a")).isEqualTo(LinkState.UP);
    }

    @Test
    void aLinksOwnCheckIsFasterButCannotCauseAnOutage() {
        rig.ownCheck = true;
        rig.apply(2000, 1000).deadLinks.add("one");
        rig.run(300);
        assertThat(rig.choice(1).down()).containsOnly("one");
        rig.silentEndpoints.add(LinkRig.ROUTER);
        rig.run(5000);
        assertThat(rig.active(1)).containsOnly("two");
        assertThat(rig.events(Kind.ENDPOINT_DOWN)).isEmpty();
    }

    @Test
    void aDrainedLinkIsOnlyALastResort() {
        rig.apply(100, 100).override(new Overrides(Set.of("one", "two"), "", Set.of(), Set.of()));
        assertThat(rig.choice(1)).isEqualTo(new LinkChoice(Set.of("vpn"), Set.of(), Set.of(), Set.of()));
        rig.deadLinks.add("vpn");
        rig.run(600);
        assertThat(rig.active(1)).containsOnly("one", "two");
    }

    @Test
    void aDrillOfProbesTakesTheLinkOutAfterItsFallCountAndEndsWithoutAHoldDown() {
        rig.apply(2000, 1000).override(new Overrides(Set.of(), "test", Set.of(), Set.of("one")));
        rig.run(800);
        assertThat(rig.active(1)).containsOnly("one", "two");
        rig.run(2600);
        assertThat(rig.choice(1)).isEqualTo(new LinkChoice(Set.of("two"), Set.of("vpn"), Set.of(), Set.of()));
        assertThat(rig.state("one", "a")).isEqualTo(LinkState.UP);
        rig.override(Overrides.NONE);
        assertThat(rig.active(1)).containsOnly("one", "two");
        assertThat(rig.events(Kind.LINK_DOWN)).extracting(Transition::drill).containsExactly("test", "test");
        assertThat(rig.events(Kind.LINK_UP)).extracting(Transition::drill).containsExactly("test", "test");
    }
}
