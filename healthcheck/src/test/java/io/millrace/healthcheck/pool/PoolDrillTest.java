package io.millrace.healthcheck.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.event.Transition;
import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.healthcheck.tier.TierPolicy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A drill on a pool with manual failback, a long hold-down and a ramp of four steps, in simulated time. */
final class PoolDrillTest {

    private static final Duration SETTLING = Duration.ofSeconds(8);

    private final MonitorRig rig = new MonitorRig();
    private final List<Integer> holds = new ArrayList<>();
    private final List<String> realFailures = new ArrayList<>();

    private boolean forced;

    private void startPool() {
        TierPolicy manual = new TierPolicy(
                1.4, MonitorRig.TIERS.minAvailable(), Duration.ofMinutes(5), 25, Duration.ofSeconds(1), true, 0, false);
        rig.monitor.onHolds(() -> rig.monitor.holds().forEach(hold -> holds.add(hold.parts())));
        rig.apply(new PoolPlan(
                "web", null, manual, Duration.ZERO, null, rig.twoZones(2, true).members(), FirstCheck.AWAIT));
        rig.run(SETTLING);
    }

    private void drill(int tier, boolean byProbes) {
        rig.monitor.setDrill(new InjectedFailure(
                "test", byProbes, true, forced, (pool, member) -> member.tier() == tier, realFailures::add));
    }

    private void endDrill() {
        rig.monitor.setDrill(null);
        rig.run(SETTLING);
    }

    @Test
    void trafficLeavesAtOnceAndReturnsByTheRampWithoutAHold() {
        startPool();
        int eventsBefore = rig.kinds().size();

        drill(0, false);
        assertThat(rig.share(1)).isEqualTo(1);
        assertThat(rig.routing.down().isEmpty()).as("no close-on-down").isTrue();
        assertThat(rig.routing.keepers().stream()).containsExactly(2, 3);
        assertThat(rig.routing.fallback().stream()).containsExactly(0, 1);
        rig.run(SETTLING);
        assertThat(rig.status("a0").health()).isEqualTo(Health.UP);
        rig.monitor.setDrill(null);
        assertThat(rig.share(0)).isEqualTo(0.25);
        rig.run(SETTLING);

        assertThat(rig.share(0)).isEqualTo(1);
        assertThat(holds).isEmpty();
        assertThat(realFailures).isEmpty();
        assertThat(rig.kinds()).contains(Kind.FAILOVER, Kind.FAILBACK_BEGUN, Kind.FAILBACK_DONE);
        assertThat(rig.monitor.journal().latest().stream().skip(eventsBefore).map(Transition::drill))
                .containsOnly("test");
    }

    @Test
    void depthProbeTakesAsLongAsRealFailedChecks() {
        startPool();

        drill(0, true);
        rig.run(Duration.ofMillis(990));
        assertThat(rig.share(0)).isEqualTo(1);
        rig.run(Duration.ofMillis(2_100));

        assertThat(rig.share(0)).isZero();
        assertThat(rig.transitions(Kind.ENDPOINT_DOWN))
                .hasSize(2)
                .allMatch(down -> down.causes().get(0).words().equals("drill test: 3 checks failed"));
    }

    @Test
    void aDrillThatStartsBeforeThePoolLeavesNoHold() {
        drill(0, true);
        startPool();
        assertThat(rig.share(0)).isZero();

        endDrill();

        assertThat(rig.share(0)).isEqualTo(1);
        assertThat(holds).isEmpty();
    }

    @Test
    void aRealFailureBeneathTheDrillIsReportedAndHoldsItsShare() {
        startPool();
        drill(0, false);
        rig.kill("a0");
        rig.run(SETTLING);
        assertThat(rig.transitions(Kind.ENDPOINT_DOWN).stream().map(Transition::drill))
                .containsExactly("test", "test", null);

        endDrill();
        assertThat(rig.serves("a0")).isFalse();
        rig.revive("a0");
        rig.run(SETTLING.multipliedBy(2));

        assertThat(rig.share(0)).isEqualTo(0.7);
        assertThat(holds).hasSize(1);
        assertThat(realFailures).isEmpty();
    }

    @Test
    void aHoldFromBeforeOutlastsADrillOfTheBackup() {
        startPool();
        rig.kill(0);
        rig.run(SETTLING);
        rig.revive(0);
        rig.run(SETTLING.multipliedBy(2));

        drill(1, false);
        rig.run(SETTLING);
        assertThat(rig.share(0)).isEqualTo(1);
        endDrill();

        assertThat(rig.share(1)).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 300, 700, 1_200, 1_900})
    void aSurvivorWithoutTrafficIsFoundDeadWithinThreeFastIntervals(int afterMillis) {
        startPool();
        drill(0, false);
        rig.run(Duration.ofMillis(afterMillis));

        rig.kill("b0");
        rig.run(Duration.ofMillis(1_600));

        assertThat(realFailures).containsExactly("endpoint b0 of pool web is DOWN");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aPoolWithNothingLeftFromTheStartIsReportedUnlessTheDrillIsForced(boolean force) {
        startPool();
        rig.kill(1);
        rig.run(SETTLING);
        forced = force;

        drill(0, false);

        assertThat(realFailures.contains("pool web has no other available endpoint left"))
                .isNotEqualTo(force);
    }

    @Test
    void aRealFailureOfASurvivorIsReported() {
        startPool();
        drill(0, false);

        rig.kill("b1");
        rig.runWithTraffic(Duration.ofMillis(100));

        assertThat(realFailures).containsExactly("endpoint b1 of pool web is ejected: connect failed");
    }
}
