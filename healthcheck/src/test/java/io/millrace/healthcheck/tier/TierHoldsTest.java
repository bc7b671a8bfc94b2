package io.millrace.healthcheck.tier;

import static io.millrace.healthcheck.tier.Selection.WHOLE;
import static io.millrace.healthcheck.tier.TierSelectionTest.supply;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.tier.FailbackProgress.Phase;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which tiers wait for the operator under manual failback, with and without drills. No time passes. */
final class TierHoldsTest {
    private final TierSelection tiers = new TierSelection(Policies.manual(Policies.DEFAULT, true));

    @ParameterizedTest
    @CsvSource({"0, 100, true", "100, 0, false", "50, 100, false", "0, 0, false"})
    void onlyATierThatIsDownWhileALaterOneServesIsBypassed(int primary, int backup, boolean held) {
        select(primary, backup);
        tiers.barBypassedTiers();
        select(100, 100);

        assertThat(tiers.awaitsFailBack()).isEqualTo(held);
    }

    @ParameterizedTest
    @CsvSource({"100, 7000", "0, 10000"})
    void aTierIsHeldOnlyWhileALaterOneServes(int backup, int parts) {
        select(100, 100);
        select(50, backup);

        assertThat(tiers.heldAt(0)).isEqualTo(parts);
    }

    @Test
    void liftingAHealthyTierDoesNotSkipItsNextHoldDown() {
        select(100, 100);
        tiers.lift(1, 0);
        select(100, 0);
        select(100, 100);

        assertThat(tiers.progress(0)).extracting(FailbackProgress::phase).containsExactly(Phase.HOLD_DOWN);
    }

    @Test
    void aTierRampsUpAfterADrillWithoutTheOperator() {
        select(100, 100);
        drillPrimary(100, 100);

        assertThat(select(100, 100)).isEqualTo(WHOLE / 10);
        assertThat(select(100, 100)).as("the next step takes time").isEqualTo(WHOLE / 10);
    }

    @Test
    void anIdleBackupThatFailsDuringItsDrillIsNotHeld() {
        select(100, 100);
        tiers.select(List.of(supply(100), supply(0)), List.of(supply(100), supply(100)), 0);
        select(100, 0);
        select(100, 100);

        assertThat(tiers.awaitsFailBack()).isFalse();
    }

    @Test
    void aWeakTierThatCarriedEverythingHasNotFailedOver() {
        select(50, 0);
        drillPrimary(50, 100);
        drillPrimary(50, 100);

        assertThat(tiers.heldAt(0)).isEqualTo(WHOLE);
    }

    @Test
    void theOperatorCanReleaseAHeldRamp() {
        select(0, 100);
        select(100, 100);
        tiers.failBack(0);
        tiers.hold(0, 0);

        assertThat(select(100, 100)).isZero();
        assertThat(tiers.failBack(0)).isTrue();
    }

    @Test
    void aForgottenTierNoLongerWaits() {
        select(0, 100);
        select(100, 100);
        tiers.forget(0);

        assertThat(tiers.mayFailBack()).isFalse();
    }

    @Test
    void aTierThatHadNoMembersStartsWithoutAHold() {
        tiers.hold(0, 0);
        tiers.select(List.of(Supply.EMPTY, supply(100)), 0);

        assertThat(select(100, 100)).isEqualTo(WHOLE);
    }

    @Test
    void anAdoptedHoldOutlastsADrill() {
        drillPrimary(100, 100);
        tiers.adopt(new FailbackProgress(0, 0, Phase.OPERATOR, 0), 0);

        assertThat(select(100, 100)).isZero();
    }

    @Test
    void aTierMayTakeMoreUntilItFalls() {
        assertThat(tiers.mayTakeMore(0)).isTrue();
        select(50, 100);

        assertThat(tiers.mayTakeMore(0)).isFalse();
        assertThat(tiers.mayTakeMore(1)).isTrue();
    }

    @Test
    void anEvenSplitGoesToThePrimaryWhenOverprovisioningEnds() {
        tiers.hold(0, WHOLE / 2);
        tiers.apply(Policies.overprovisioning(Policies.DEFAULT, 0));

        assertThat(select(100, 100)).isEqualTo(WHOLE);
    }

    /** Takes the available percentages, and returns the primary's share. */
    private int select(int primary, int backup) {
        return tiers.select(List.of(supply(primary), supply(backup)), 0).parts().get(0);
    }

    private void drillPrimary(int primary, int backup) {
        tiers.select(List.of(supply(0), supply(backup)), List.of(supply(primary), supply(backup)), 0);
    }
}
