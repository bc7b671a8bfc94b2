package io.millrace.healthcheck.pool;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.tier.TierPolicy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The stored and replicated copies of holds in standby pools, across configurations and nodes, in simulated time. */
@ExtendWith(QuietTransitions.class)
final class HoldTableTest {

    private static final Duration SETTLING = ofSeconds(15);
    private static final TierPolicy STANDBY = new TierPolicy(
            0, MonitorRig.TIERS.minAvailable(), Duration.ofMinutes(5), 10, ofSeconds(10), true, 0, false);

    private final MonitorRig rig = new MonitorRig(10);

    /** Each pool is its name and then the one server of each tier. Clients go to the last pool. */
    private static void apply(MonitorRig node, String... pools) {
        List<PoolPlan> plans = new ArrayList<>();
        for (String pool : pools) {
            String[] words = pool.split(" ", -1);
            List<MemberPlan> members = new ArrayList<>();
            for (int word = 1; word < words.length; word++) {
                members.add(node.member(words[0] + "/" + words[word], word - 1, MonitorRig.check(words[word])));
            }
            plans.add(new PoolPlan(words[0], null, STANDBY, Duration.ZERO, null, members, FirstCheck.AWAIT));
        }
        node.apply(plans.toArray(PoolPlan[]::new));
        node.run(ofSeconds(1));
    }

    private void failOver(boolean withClient) {
        rig.kill("a");
        rig.run(SETTLING);
        if (withClient) {
            rig.sendClient();
        }
        rig.revive("a");
        rig.run(SETTLING);
    }

    private List<String> heldTiers() {
        return rig.monitor.appliedHolds().stream()
                .map(hold -> hold.pool() + "/" + hold.tier())
                .distinct()
                .toList();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aClientOfTheStandbyConfirmsTheHold(boolean withClient) {
        apply(rig, "db a b");
        failOver(withClient);
        assertThat(rig.monitor.holds()).extracting(FailbackHold::confirmed).containsExactly(withClient);

        rig.kill("b");
        rig.run(SETTLING);
        assertThat(rig.offers("db/a")).isNotEqualTo(withClient);
        rig.sendClient();
        rig.revive("b");
        rig.run(SETTLING);

        assertThat(rig.share(withClient ? 1 : 0)).isEqualTo(1);
        assertThat(rig.monitor.holds()).hasSize(withClient ? 1 : 0);
    }

    @Test
    void aUdpFlowConfirmsTheHoldOnlyIfTheStandbyThenPassesACheck() {
        apply(rig, "db a b");
        failOver(false);
        rig.kill("b");
        rig.status("db/b").plan().traffic().flows().increment();
        rig.run(SETTLING);
        assertThat(rig.monitor.holds()).noneMatch(FailbackHold::confirmed);

        rig.revive("b");
        rig.run(SETTLING);
        assertThat(rig.monitor.holds()).singleElement().matches(FailbackHold::confirmed);
    }

    @Test
    void aDrillThatIsRunningAtTheStartHoldsNothing() {
        rig.monitor.setDrill(
                new InjectedFailure("d", false, true, true, (pool, member) -> member.tier() == 0, real -> {}));
        rig.delay("a", ofMillis(300));

        apply(rig, "db a b");

        assertThat(rig.share(1)).isEqualTo(1);
        assertThat(rig.monitor.holds()).isEmpty();
    }

    @Test
    void aSlowFirstCheckOfThePrimaryIsNoFailover() {
        rig.delay("a", ofSeconds(5));
        apply(rig, "db a b");
        rig.run(ofMillis(200));
        assertThat(rig.routing.lanes()).isEmpty();

        rig.delay("a", ofMillis(10));
        rig.run(SETTLING);

        assertThat(rig.share(0)).isEqualTo(1);
        assertThat(rig.monitor.holds()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aHoldThatAPredecessorPassesOnWithoutARecordIsConfirmed(boolean recorded) {
        apply(rig, "db a b");
        failOver(false);
        MonitorRig successor = new MonitorRig(10);
        successor.monitor.changeHolds(recorded ? rig.monitor.holds() : List.of(), List.of(), "inherited");
        successor.monitor.inherit(rig.monitor.memories());

        apply(successor, "db a b");

        assertThat(successor.monitor.holds())
                .extracting(FailbackHold::confirmed)
                .containsExactly(!recorded);
    }

    @ParameterizedTest
    @ValueSource(strings = {"db a b", "orders a b"})
    void anUnconfirmedHoldUnderAnotherNameDoesNotOutlastTheFailbackOfAPeer(String pool) {
        apply(rig, "db a b");
        failOver(false);
        apply(rig, pool);
        FailbackHold own = rig.monitor.holds().getFirst();
        List<FailbackHold> ofPeer =
                List.of(new FailbackHold("orders", 0, 0, true, own.servers(), own.successors(), List.of()));

        rig.monitor.changeHolds(ofPeer, List.of(), "a peer");
        rig.monitor.changeHolds(List.of(), ofPeer, "a failback");

        assertThat(rig.share(0)).isEqualTo(1);
        assertThat(rig.monitor.holds()).isEmpty();
    }

    @Test
    void theHoldOfATierOutlastsItsLastMember() {
        apply(rig, "db a b");
        failOver(true);
        List<MemberPlan> standbyOnly = List.of(rig.status("db/b").plan());

        rig.apply(new PoolPlan("db", null, STANDBY, Duration.ZERO, null, standbyOnly, FirstCheck.AWAIT));
        apply(rig, "db a b");

        assertThat(rig.share(1)).isEqualTo(1);
    }

    @Test
    void aHeldPrimaryDoesNotKeepADrainOfTheStandbyFromEmptyingThePool() {
        apply(rig, "db a b");
        failOver(true);
        AdminOverride.Origin origin = new AdminOverride.Origin("ann", "", "", Instant.EPOCH);
        AdminOverride drain =
                new AdminOverride(AdminOverride.Scope.ofZone("db", "zone-1"), AdminState.DRAINING, null, origin, null);

        assertThat(rig.monitor.emptiedBy(List.of(drain))).containsExactly("db");
    }

    @Test
    void aHeldPrimaryThatIsDownStillCountsAsDown() {
        apply(rig, "db a b");
        failOver(true);
        rig.kill("a");
        rig.run(SETTLING);

        assertThat(rig.routing.down().stream()).containsExactly(0);
        assertThat(rig.routing.held().stream()).containsExactly(0);
    }

    @ParameterizedTest
    @CsvSource({
        "orders a b, orders/0",
        "orders a2 b, orders/0",
        "orders a b2, orders/0",
        "db x y;orders a b, orders/0",
        "db a2 b2, db/0",
        "db a, db/0",
        "db new a b, db/1",
        "db b a,",
        "db b c,",
        "orders b a,",
        "orders x y,"
    })
    void aHoldFollowsItsServersInAReloadAndAtAStartAndBack(String pools, String held) {
        apply(rig, "db a b");
        failOver(true);
        MonitorRig restarted = new MonitorRig(10);
        restarted.monitor.changeHolds(rig.monitor.holds(), List.of(), "stored");

        apply(rig, pools.split(";"));
        apply(restarted, pools.split(";"));

        assertThat(heldTiers()).isEqualTo(held == null ? List.of() : List.of(held));
        assertThat(rig.share(0)).isEqualTo(held == null || held.endsWith("1") ? 1 : 0);
        assertThat(restarted.routing).isEqualTo(rig.routing);
        apply(rig, "db a b");
        assertThat(heldTiers()).containsExactly("db/0");
        assertThat(rig.share(1)).isEqualTo(1);
    }

    @Test
    void aPoolThatAlwaysHadTheSameServersInheritsNothing() {
        apply(rig, "reports a b", "db a b");
        failOver(true);
        List<FailbackHold> ofReports =
                rig.monitor.holds().stream().filter(hold -> !hold.confirmed()).toList();
        rig.monitor.changeHolds(List.of(), ofReports, "a failback");

        apply(rig, "reports a b");

        assertThat(heldTiers()).isEmpty();
        assertThat(rig.share(0)).isEqualTo(1);
    }

    @Test
    void aPeerThatStillHasTheOldNameFollowsAFailoverAndItsEnd() {
        MonitorRig peer = new MonitorRig(10);
        apply(peer, "db a b");
        apply(rig, "orders a b");
        failOver(true);

        peer.monitor.changeHolds(rig.monitor.holds(), List.of(), "a peer");
        assertThat(peer.share(1)).isEqualTo(1);
        assertThat(peer.monitor.holds()).isEqualTo(rig.monitor.holds());

        peer.monitor.changeHolds(List.of(), rig.monitor.holds(), "a failback");
        assertThat(peer.share(0)).isEqualTo(1);
    }

    @Test
    void aHoldThatEndsBeforeThePrimaryPassesHereFailsBackOnceItDoes() {
        apply(rig, "db a b");
        rig.kill("a");
        rig.run(SETTLING);

        rig.monitor.changeHolds(List.of(), rig.monitor.holds(), "a failback");
        rig.runWithTraffic(ofMillis(50));
        assertThat(rig.share(1)).isEqualTo(1);
        rig.revive("a");
        rig.run(SETTLING);

        assertThat(rig.share(0)).isEqualTo(1);
        assertThat(rig.monitor.holds()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRollbackUndoesTheFailoverOfAMistypedPrimaryUnlessAClientHasUsedIt(boolean withClient) {
        apply(rig, "db a b");
        Map<String, PoolMemory> before = rig.monitor.memories();
        rig.kill("typo");
        apply(rig, "db typo b");
        if (withClient) {
            rig.sendClient();
        }

        rig.monitor.returnTo(before);
        apply(rig, "db a b");

        assertThat(rig.share(withClient ? 1 : 0)).isEqualTo(1);
    }

    @Test
    void aRollbackDoesNotUndoAFailback() {
        apply(rig, "db a b");
        failOver(true);
        Map<String, PoolMemory> before = rig.monitor.memories();
        apply(rig, "db a b c");
        rig.monitor.changeHolds(List.of(), rig.monitor.holds(), "a failback");

        rig.monitor.returnTo(before);
        apply(rig, "db a b");

        assertThat(rig.share(0)).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aPoolThatIsCheckedAnewKeepsOnlyAConfirmedHold(boolean withClient) {
        apply(rig, "db a b");
        failOver(withClient);

        rig.monitor.restart(Map.of("db", List.of()));
        rig.run(SETTLING);

        assertThat(rig.share(withClient ? 1 : 0)).isEqualTo(1);
        assertThat(rig.monitor.holds()).hasSize(withClient ? 1 : 0);
    }
}
