package io.millrace.healthcheck.pool;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.event.Cause;
import io.millrace.healthcheck.event.Times;
import io.millrace.healthcheck.event.Transition;
import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.healthcheck.tier.LastResort;
import io.millrace.healthcheck.tier.Mode;
import io.millrace.healthcheck.tier.TierPolicy;
import io.millrace.healthcheck.tier.TierPolicy.MinAvailable;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Failovers and failbacks as operators meet them, in simulated time, with the policy of a layer-4 pool. */
@ExtendWith(QuietTransitions.class)
class FailoverCasesTest {

    private static final AdminOverride.Origin ALICE = new AdminOverride.Origin("alice", "10.0.0.9", "", Instant.EPOCH);
    private static final TierPolicy SPILL = policy(1.4, false);
    private static final TierPolicy ALL_OR_NOTHING = policy(0, false);
    private static final FailbackHold HOLD = new FailbackHold("db", 0, 0, true, List.of(), List.of(), List.of());

    private final MonitorRig rig = new MonitorRig();

    private static TierPolicy policy(double overprovisioning, boolean manual) {
        return policy(overprovisioning, manual, 0);
    }

    private static TierPolicy policy(double overprovisioning, boolean manual, int panicPercent) {
        return new TierPolicy(
                overprovisioning,
                new MinAvailable(1, false),
                ofSeconds(30),
                10,
                ofSeconds(10),
                manual,
                panicPercent,
                false,
                panicPercent == 0 ? LastResort.PASSING : LastResort.NONE);
    }

    /** Each of {@code tiers} lists its servers, separated by spaces. A leading minus drains one. */
    private void apply(TierPolicy policy, String... tiers) {
        List<MemberPlan> members = new ArrayList<>();
        for (int tier = 0; tier < tiers.length; tier++) {
            for (String word : tiers[tier].split(" ", -1)) {
                String name = word.replace("-", "");
                MemberPlan member = rig.member(name, tier, MonitorRig.check(name));
                members.add(word.equals(name) ? member : member.with(AdminState.DRAINING, 1));
            }
        }
        rig.apply(new PoolPlan("db", null, policy, ofSeconds(30), null, members, FirstCheck.AWAIT));
    }

    private void start(TierPolicy policy, String... tiers) {
        apply(policy, tiers);
        rig.run(ofSeconds(1));
    }

    /** Fails a primary server over, with a client that confirms the hold. */
    private void failOver(String server) {
        kill(server);
        rig.runWithTraffic(ofMillis(10));
        revive(server);
    }

    private void kill(String server) {
        rig.kill(server);
        rig.run(ofSeconds(4));
    }

    private void revive(String server) {
        rig.revive(server);
        rig.run(ofSeconds(12));
    }

    private static long movedMillis(Transition event) {
        assertThat(event.times().mostMovedNanos()).isNotNegative();
        return event.times().mostMovedNanos() / MonitorRig.MILLI;
    }

    @Test
    void firstChecksStartAtOnceAndPrimariesGoFirst() {
        List<String> many = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            many.add("b" + i);
        }
        apply(SPILL, "a", String.join(" ", many));
        assertThat(rig.routing.lanes()).isEmpty();
        rig.run(ofMillis(10));
        assertThat(rig.status("a").health()).isEqualTo(Health.UP);
        rig.run(ofMillis(100));
        assertThat(rig.probes()).isEqualTo(101);
        assertThat(rig.routing.pending().isEmpty()).isTrue();
        assertThat(rig.share(0)).isEqualTo(1);
    }

    @Test
    void aSilentPrimaryHoldsTrafficForOneTimeout() {
        apply(SPILL, "a", "b");
        rig.blackHole(0);
        rig.run(ofMillis(990));
        assertThat(rig.routing.lanes()).isEmpty();
        rig.run(ofMillis(60));
        assertThat(rig.routing.lanes()).hasSize(1);
        assertThat(rig.serves("b")).isTrue();
    }

    @Test
    void aFailedPrimaryWaitsForTheSecondTierBeforeTheThirdServes() {
        rig.kill("a");
        apply(SPILL, "a", "b", "c");
        rig.blackHole(1);
        rig.run(ofMillis(500));
        assertThat(rig.routing.lanes()).isEmpty();
        rig.run(ofMillis(600));
        assertThat(rig.share(2)).isEqualTo(1);
    }

    @Test
    void replacingEveryPrimaryAddressIsNoFailover() {
        start(SPILL, "a", "b");
        apply(SPILL, "moved", "b");
        assertThat(rig.routing.lanes()).isEmpty();
        rig.run(ofMillis(100));
        assertThat(rig.share(0)).isEqualTo(1);
        assertThat(rig.kinds()).containsOnly(Kind.ENDPOINT_UP);
    }

    @ParameterizedTest
    @CsvSource({"1.4, false", "0, false", "0, true"})
    void correctingEveryAddressIsNoFailoverEvenIfTheBackupPassesFirst(double overprovisioning, boolean manual) {
        TierPolicy policy = policy(overprovisioning, manual);
        start(policy, "a", "b");
        rig.kill("typo1");
        rig.kill("typo2");
        start(policy, "typo1", "typo2");
        assertThat(rig.routing.mode()).isEqualTo(Mode.NONE);

        rig.delay("a", ofMillis(300));
        apply(policy, "a", "b");
        rig.run(ofMillis(200));
        assertThat(rig.status("b").health()).isEqualTo(Health.UP);
        assertThat(rig.routing.lanes()).isEmpty();
        rig.run(ofMillis(200));

        assertThat(rig.share(0)).isEqualTo(1);
        assertThat(rig.kinds()).doesNotContain(Kind.FAILOVER);
    }

    @ParameterizedTest
    @CsvSource({"a2, false", "b2, false", "a2, true", "b2, true"})
    void thePrimaryServesWhenAllReturnFromAnOutageAtNewAddresses(String slower, boolean manual) {
        start(policy(0, manual), "a", "b");
        rig.kill("a");
        kill("b");
        rig.delay(slower, ofMillis(300));
        start(policy(0, manual), "a2", "b2");
        assertThat(rig.share(0)).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"a2", "b2"})
    void replacingEveryAddressKeepsAManualHold(String slower) {
        start(policy(0, true), "a", "b");
        kill("a");
        rig.delay(slower, ofMillis(300));
        start(policy(0, true), "a2", "b2");
        assertThat(rig.status("a2").health()).isEqualTo(Health.UP);
        assertThat(rig.share(1)).isEqualTo(1);
    }

    @ParameterizedTest
    @CsvSource({"0, a, a, 1", "0, a, b, 1", "1.4, a a2, a, 0.3", "1.4, a a2, b, 0.3"})
    void correctingEveryAddressKeepsAManualHold(
            double overprovisioning, String primaries, String slower, double backupShare) {
        TierPolicy policy = policy(overprovisioning, true);
        start(policy, primaries, "b");
        failOver("a");
        rig.kill("typo1");
        rig.kill("typo2");
        start(policy, "typo1", "typo2");

        rig.delay(slower, ofMillis(300));
        start(policy, primaries, "b");

        assertThat(rig.status("a").health()).isEqualTo(Health.UP);
        assertThat(rig.share(1)).isEqualTo(backupShare);
    }

    @Test
    void theSlowStartOfADrilledBackupKeepsAManualHold() {
        start(policy(1.4, true), "a", "b");
        kill("a");
        revive("a");
        rig.monitor.setDrill(
                new InjectedFailure("test", false, true, false, (pool, member) -> member.tier() == 1, failure -> {}));
        rig.run(ofSeconds(30));
        assertThat(rig.share(0)).isEqualTo(1);

        rig.monitor.setDrill(null);
        rig.run(ofMinutes(2));

        assertThat(rig.share(1)).isEqualTo(1);
    }

    @ParameterizedTest
    @CsvSource({"a, 1", "a a2, 0.3"})
    void anOutageOfAllEndpointsKeepsTheSharesOfAManualHold(String primaries, double backupShare) {
        start(policy(1.4, true), primaries, "b");
        failOver("a");
        rig.kill(0);
        kill("b");
        assertThat(rig.routing.mode()).isEqualTo(Mode.NONE);

        rig.revive(0);
        revive("b");
        rig.run(ofMinutes(2));

        assertThat(rig.share(1)).isEqualTo(backupShare);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 50})
    void anOutageOfAllEndpointsCreatesNoManualHold(int panicPercent) {
        start(policy(1.4, true, panicPercent), "a", "b");
        rig.kill("a");
        kill("b");

        rig.revive("a");
        revive("b");

        assertThat(rig.share(0)).isEqualTo(1);
    }

    @ParameterizedTest
    @CsvSource({"b, a, b", "a, b, b added"})
    void aReloadDuringTheRecoveryFromAnOutageMovesNoClientToTheBackup(String faster, String slower, String backups) {
        start(SPILL, "a", "b");
        kill(faster);
        kill(slower);
        rig.run(ofSeconds(20));
        rig.delay(slower, ofMillis(700));
        rig.revive(0);
        rig.revive(1);
        for (int step = 0; step < 1_200 && rig.status(faster).check().health() != Health.UP; step++) {
            rig.run(ofMillis(10));
        }
        assertThat(rig.status(faster).check().health()).isEqualTo(Health.UP);
        assertThat(rig.routing.mode()).isEqualTo(Mode.NONE);

        apply(SPILL, "a", backups);
        for (int step = 0; step < 100; step++) {
            assertThat(rig.share(1)).isZero();
            rig.run(ofMillis(10));
        }

        assertThat(rig.share(0)).isEqualTo(1);
        assertThat(rig.status("b").health()).isEqualTo(Health.UP);
    }

    @Test
    void aHeldServerDoesNotInheritTheShareOfTheTierThatItReturnsTo() {
        start(policy(0, true), "a", "b");
        kill("a");
        revive("a");
        start(policy(0, true), "b", "a");

        rig.delay("moved", ofMillis(300));
        apply(policy(0, true), "a", "moved");
        rig.run(ofMillis(200));
        assertThat(rig.routing.lanes()).isEmpty();
        rig.run(ofMillis(200));

        assertThat(rig.share(1)).isEqualTo(1);
    }

    @Test
    void correctingEveryAddressDoesNotRestoreAReleasedHold() {
        TierPolicy policy = policy(0, true);
        start(policy, "a", "b");
        kill("a");
        revive("a");
        rig.monitor.failBack("db", ALICE);
        rig.run(ofSeconds(1));
        rig.kill("a");
        kill("b");

        start(policy, "a2", "b2");

        assertThat(rig.share(0)).isEqualTo(1);
    }

    @Test
    void aWeakHeldPrimaryDoesNotTakeTheShareOfAReplacedBackup() {
        start(policy(1.4, true), "a1 a2 a3", "b");
        List.of("a1", "a2").forEach(this::kill);
        double held = rig.share(0);

        rig.delay("moved", ofMillis(300));
        apply(policy(1.4, true), "a1 a2 a3", "moved");
        rig.run(ofMillis(200));
        assertThat(rig.routing.lanes()).isEmpty();
        rig.run(ofMillis(200));

        assertThat(rig.share(0)).isEqualTo(held).isBetween(0.46, 0.47);
    }

    @Test
    void addingABackupToAWeakPoolWithAManualHoldDelaysNothing() {
        start(policy(1.4, true), "a1 a2 a3", "b1 b2 b3");
        List.of("a1", "a2", "b1", "b2").forEach(this::kill);
        rig.delay("b4", ofMillis(300));
        apply(policy(1.4, true), "a1 a2 a3", "b1 b2 b3 b4");
        assertThat(rig.serves("a3") && rig.serves("b3")).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aHeldPrimaryWaitsForTheFirstCheckOfAReplacedBackup(boolean backupPasses) {
        start(policy(0, true), "a", "b");
        kill("a");
        revive("a");
        if (!backupPasses) {
            rig.kill("moved");
        }

        rig.delay("moved", ofMillis(300));
        apply(policy(0, true), "a", "moved");
        rig.run(ofMillis(200));
        assertThat(rig.routing.lanes()).isEmpty();
        rig.run(ofMillis(200));

        assertThat(rig.share(backupPasses ? 1 : 0)).isEqualTo(1);
    }

    @Test
    void aReloadDuringAFailoverNeitherDelaysNorMovesTraffic() {
        start(SPILL, "a", "b");
        kill("a");
        apply(SPILL, "a new", "b");
        assertThat(rig.share(1)).isEqualTo(1);
        rig.run(ofSeconds(5));
        assertThat(rig.share(1)).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void allOrNothingFailsBackInOneStepAndTakesStickyClientsAlong(boolean manual) {
        start(policy(0, manual), "a", "b");
        kill("a");
        revive("a");
        assertThat(rig.share(1)).isEqualTo(1);
        assertThat(rig.routing.keepers().stream()).containsExactly(1);
        if (manual) {
            rig.run(ofSeconds(60));
            rig.monitor.failBack("db", ALICE);
        }
        while (rig.share(0) == 0 && rig.probes() < 200) {
            rig.run(ofMillis(100));
        }
        assertThat(rig.share(0)).isEqualTo(1);
        assertThat(rig.routing.keepers().stream()).containsExactly(0);
    }

    @Test
    void switchingOverprovisioningOffEndsASplit() {
        start(SPILL, "a1 a2", "b");
        kill("a1");
        assertThat(rig.share(0)).isEqualTo(0.7);
        apply(ALL_OR_NOTHING, "a1 a2", "b");
        assertThat(rig.share(0)).isEqualTo(1);
    }

    @Test
    void aFlappingPrimaryMovesTrafficOnce() {
        start(ALL_OR_NOTHING, "a", "b");
        for (int i = 0; i < 4; i++) {
            kill("a");
            revive("a");
            assertThat(rig.share(1)).isEqualTo(1);
        }
        assertThat(rig.transitions(Kind.FAILOVER)).hasSize(1);
    }

    @Test
    void aSwitchoverToAnotherZoneIsAFailoverDespiteTheGap() {
        rig.kill("a2");
        rig.kill("b");
        start(SPILL, "a1 a2", "b");
        kill("a1");
        assertThat(rig.routing.mode()).isEqualTo(Mode.NONE);
        revive("b");
        assertThat(rig.share(1)).isEqualTo(1);
        assertThat(rig.kinds()).endsWith(Kind.POOL_BACK, Kind.FAILOVER);
    }

    @Test
    void aFailoverToABackupThatRecoversNamesThatBackup() {
        start(SPILL, "a1 a2", "b");
        kill("b");
        kill("a1");
        revive("b");
        rig.run(ofSeconds(60));
        assertThat(rig.share(1)).isPositive();
        assertThat(causesOfFailovers())
                .contains("tier 1 available 0 of 1 -> 1 of 1")
                .doesNotContain("tier 0 available 1 of 2 -> 1 of 2");
    }

    @Test
    void aFailoverByAHoldNamesOnlyTheHold() {
        start(policy(0, true), "a", "b");
        rig.monitor.changeHolds(List.of(HOLD), List.of(), "held by lb-2");
        rig.run(ofSeconds(1));
        assertThat(causesOfFailovers()).containsExactly("held by lb-2");
    }

    @Test
    void aFailoverAfterAnOutageOfBothTiersNamesTheOutage() {
        start(policy(0, true), "a", "b");
        apply(policy(0, true), "-a", "-b");
        rig.monitor.changeHolds(List.of(HOLD), List.of(), "held by lb-2");
        rig.run(ofSeconds(1));
        start(policy(0, true), "a", "b");
        assertThat(causesOfFailovers()).endsWith("tier 0 has recovered from the outage, and waits for its failback");
    }

    private List<String> causesOfFailovers() {
        return rig.transitions(Kind.FAILOVER).stream()
                .flatMap(event -> event.causes().stream())
                .map(Cause::words)
                .toList();
    }

    @Test
    void aPromotedStandbyKeepsTheTraffic() {
        start(policy(0, true), "a", "b");
        kill("a");
        revive("a");
        apply(policy(0, true), "b", "a");
        assertThat(rig.serves("b")).isTrue();
        assertThat(rig.serves("a")).isFalse();
    }

    @Test
    void manualFailbackHoldsWhenThePrimaryWasDownAtStart() {
        rig.kill("a");
        start(policy(0, true), "a", "b");
        revive("a");
        rig.run(ofSeconds(60));
        assertThat(rig.share(1)).isEqualTo(1);
        assertThat(rig.monitor.failBack("db", ALICE)).isTrue();
        rig.run(ofMillis(100));
        assertThat(rig.share(0)).isEqualTo(1);
    }

    @Test
    void undrainingAPrimaryEndpointSendsNothingToTheBackup() {
        start(SPILL, "a1 -a2", "b");
        rig.run(ofSeconds(5));
        apply(SPILL, "a1 a2", "b");
        assertThat(rig.share(0)).isEqualTo(1);
        assertThat(rig.status("a2").warmPercent()).isEqualTo(10);
    }

    @Test
    void aBackupThatRestartsLaterTakesNothingFromAColdPrimary() {
        start(SPILL, "a", "b");
        kill("b");
        kill("a");
        revive("a");
        revive("b");
        assertThat(rig.serves("a")).isTrue();
        assertThat(rig.serves("b")).isFalse();
    }

    @Test
    void drainedEndpointsAreNoLastResort() {
        start(SPILL, "-a", "b");
        kill("b");
        assertThat(rig.routing.lanes()).isEmpty();
    }

    @Test
    void eachShiftIsTimedFromItsOwnCause() {
        start(SPILL, "a1 a2", "b");
        rig.kill("a1");
        rig.runWithTraffic(ofSeconds(3));
        rig.kill("a2");
        rig.runWithTraffic(ofSeconds(1));
        assertThat(rig.transitions(Kind.FAILOVER))
                .hasSize(2)
                .allSatisfy(event -> assertThat(movedMillis(event)).isLessThan(300));
    }

    @Test
    void anEarlierLossThatMovedNothingIsNotTheCause() {
        start(ALL_OR_NOTHING, "a1 a2", "b");
        rig.kill("a1");
        rig.runWithTraffic(ofSeconds(3));
        rig.kill("a2");
        rig.runWithTraffic(ofSeconds(1));
        assertThat(rig.transitions(Kind.FAILOVER)).singleElement().satisfies(event -> {
            assertThat(movedMillis(event)).isLessThan(300);
            assertThat(event.causes().toString()).contains("a2").doesNotContain("a1");
        });
    }

    @Test
    void timeWithoutClientsIsNotReportedAsFailoverTime() {
        start(SPILL, "a", "b");
        rig.kill("a");
        rig.run(ofSeconds(6));
        rig.runWithTraffic(ofSeconds(10));
        assertThat(rig.transitions(Kind.FAILOVER))
                .singleElement()
                .satisfies(event -> assertThat(event.times().mostMovedNanos()).isEqualTo(Times.NOT_KNOWN));
    }

    @Test
    void aManualFailbackIsTimedFromTheCommand() {
        start(policy(0, true), "a", "b");
        kill("a");
        revive("a");
        rig.monitor.failBack("db", ALICE);
        rig.runWithTraffic(ofSeconds(1));
        assertThat(movedMillis(rig.transitions(Kind.FAILBACK_BEGUN).get(0))).isLessThan(300);
    }
}
