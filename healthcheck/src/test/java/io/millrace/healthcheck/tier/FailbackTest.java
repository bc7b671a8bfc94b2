package io.millrace.healthcheck.tier;

import static io.millrace.healthcheck.tier.Selection.WHOLE;
import static io.millrace.healthcheck.tier.TierSelectionTest.supply;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.tier.FailbackProgress.Phase;
import io.millrace.healthcheck.tier.TierEvent.Recorded;
import io.millrace.healthcheck.tier.TierEvent.Served;
import io.millrace.healthcheck.tier.TierEvent.Signal;
import io.millrace.healthcheck.tier.TierState.Held;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which tiers wait for the operator under manual failback, with and without drills. */
final class FailbackTest {
    private static final TierPolicy MANUAL = Policies.manual(Policies.DEFAULT, true);
    private static final TierPolicy STANDBY = Policies.overprovisioning(MANUAL, 0);

    private final TierSelection tiers = new TierSelection(MANUAL);

    @Test
    void noEventButTheOperatorsEndsAConfirmedHoldOfAStandbyPool() {
        for (int seed = 0; seed < 500; seed++) {
            Random random = new Random(seed);
            TierState state = new Held(0, 0, 0, null);
            for (int step = 0; step < 50; step++) {
                Failback failback = new Failback(STANDBY, random.nextLong());
                TierEvent event = randomEvent(random);
                state = failback.next(state, event);
                assertThat(failback.isFenced(state))
                        .as("seed %d: %s", seed, event)
                        .isTrue();
                assertThat(state.share()).isZero();
            }
        }
    }

    private static TierEvent randomEvent(Random random) {
        int share = random.nextInt(2) * WHOLE;
        return switch (random.nextInt(7)) {
            case 0 -> new TierEvent.Strength(share, Math.max(share, random.nextInt(2) * WHOLE));
            case 1 -> new TierEvent.Selected(share, random.nextBoolean(), random.nextBoolean());
            case 2 -> new Served(random.nextBoolean(), random.nextBoolean());
            case 3 -> new Recorded(0, random.nextBoolean());
            case 4 -> new FailbackProgress(0, share, List.of(Phase.values()).get(random.nextInt(4)), 0);
            case 5 -> Signal.SKIP_HOLD_DOWN;
            default -> Signal.OUTAGE_ENDED;
        };
    }

    @Test
    void theStatesAreTheSameWithAndWithoutDrills() {
        for (int seed = 0; seed < 500; seed++) {
            Random random = new Random(seed);
            TierPolicy policy = Policies.random(random);
            TierSelection drilled = new TierSelection(policy);
            TierSelection plain = new TierSelection(policy);
            for (long now = 0; now < 300_000_000_000L; now += random.nextLong(20_000_000_000L)) {
                int primary = 50 * random.nextInt(3);
                int backup = 50 * random.nextInt(3);
                List<Supply> real = List.of(supply(primary), supply(backup));
                plain.select(real, now);
                drilled.select(
                        List.of(supply(primary * random.nextInt(2)), supply(backup * random.nextInt(2))), real, now);
                assertThat(drilled.states()).as("seed %d", seed).isEqualTo(plain.states());
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"0, 100, true", "100, 0, false", "50, 100, true", "50, 0, false", "0, 0, false"})
    void aTierIsHeldOnlyIfALaterOneTakesItsTraffic(int primary, int backup, boolean held) {
        select(primary, backup);

        assertThat(tiers.state(0) instanceof Held).isEqualTo(held);
        assertThat(tiers.state(1)).isNotInstanceOf(Held.class);
    }

    @ParameterizedTest
    @CsvSource({"true, 10000", "false, 0"})
    void aHeldTierKeepsTheTrafficOfAFailedBackupOnceItHasServedAClient(boolean served, int parts) {
        select(0, 100);
        tiers.on(0, new Served(false, true), 0);
        select(100, 100);

        assertThat(select(100, 0)).isEqualTo(WHOLE);
        tiers.on(0, new Served(served, false), 0);

        assertThat(select(100, 100)).isEqualTo(parts);
    }

    @Test
    void aClientOfTheBackupHoldsATierThatFailedTogetherWithIt() {
        tiers.apply(STANDBY);
        select(0, 0);
        tiers.on(0, new Served(false, true), 0);

        assertThat(select(100, 0)).isZero();
    }

    @Test
    void releasingAHealthyTierDoesNotSkipItsNextHoldDown() {
        select(100, 100);
        tiers.on(1, Signal.RELEASED, 0);
        select(100, 0);
        select(100, 100);

        assertThat(tiers.progress(0)).extracting(FailbackProgress::phase).containsExactly(Phase.HOLD_DOWN);
    }

    @Test
    void aTierRampsUpAfterADrillWithoutTheOperator() {
        select(100, 100);
        drillPrimary();

        assertThat(select(100, 100)).isEqualTo(WHOLE / 10);
        assertThat(select(100, 100)).as("the next step takes time").isEqualTo(WHOLE / 10);
    }

    @Test
    void aRecordStopsARampUntilTheOperatorFailsBack() {
        select(0, 100);
        select(100, 100);
        tiers.on(Signal.FAILBACK, 0);
        tiers.on(0, new Recorded(0, true), 0);

        assertThat(select(100, 100)).isZero();
        assertThat(tiers.on(Signal.FAILBACK, 0)).isTrue();
    }

    @Test
    void aReplacedTierNoLongerWaits() {
        select(0, 100);
        select(100, 100);
        tiers.on(0, Signal.REPLACED, 0);

        assertThat(tiers.mayFailBack()).isFalse();
    }

    @Test
    void aResumedHoldOutlastsADrill() {
        drillPrimary();
        tiers.resume(List.of(new FailbackProgress(0, 0, Phase.OPERATOR, 0)), 0);

        assertThat(select(100, 100)).isZero();
    }

    @Test
    void anEvenSplitGoesToThePrimaryWhenOverprovisioningEnds() {
        tiers.on(0, new Recorded(WHOLE / 2, true), 0);
        tiers.apply(STANDBY);

        assertThat(select(100, 100)).isEqualTo(WHOLE);
    }

    /** Takes the available percentages, and returns the primary's share. */
    private int select(int primary, int backup) {
        return tiers.select(List.of(supply(primary), supply(backup)), 0).parts().get(0);
    }

    private void drillPrimary() {
        tiers.select(List.of(supply(0), supply(100)), List.of(supply(100), supply(100)), 0);
    }
}
