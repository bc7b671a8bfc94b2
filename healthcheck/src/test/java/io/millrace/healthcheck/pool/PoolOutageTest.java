package io.millrace.healthcheck.pool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.healthcheck.tier.LastResort;
import io.millrace.healthcheck.tier.Mode;
import io.millrace.healthcheck.tier.TierPolicy;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Outages of a whole pool with two tiers of three members, in simulated time. */
@ExtendWith(QuietTransitions.class)
class PoolOutageTest {
    private final MonitorRig rig = new MonitorRig();

    private void start(LastResort lastResort, boolean checked) {
        apply(lastResort, checked);
        rig.run(Duration.ofSeconds(3));
    }

    private void apply(LastResort lastResort, boolean checked) {
        TierPolicy tiers = new TierPolicy(
                1.4,
                MonitorRig.TIERS.minAvailable(),
                Duration.ofSeconds(30),
                10,
                Duration.ofSeconds(10),
                false,
                0,
                false,
                lastResort);
        rig.apply(MonitorRig.plan(tiers, rig.twoZones(3, checked).members()));
    }

    @ParameterizedTest
    @CsvSource({
        "FAIL_OPEN, true, 25000",
        "FAIL_OPEN, true, 4300",
        "FAIL_OPEN, true, 300",
        "FAIL_OPEN, false, 9000",
        "PASSING, true, 25000",
        "PASSING, true, 8100"
    })
    void nobodyMovesWhenAllRecoverTogether(LastResort lastResort, boolean checked, int outageMillis) {
        start(lastResort, checked);
        rig.kill(0);
        rig.kill(1);
        rig.runWithTraffic(Duration.ofMillis(outageMillis));
        int failovers = rig.transitions(Kind.FAILOVER).size();

        rig.revive(0);
        rig.revive(1);
        for (int step = 0; step < 1_200; step++) {
            rig.runWithTraffic(Duration.ofMillis(10));
            assertEquals(0, rig.share(1));
            assertEquals(
                    rig.routing.mode() == Mode.NONE ? 0 : 6,
                    rig.routing.keepers().cardinality());
        }

        assertEquals(Mode.NORMAL, rig.routing.mode());
        assertTrue(rig.serves("a0") && rig.serves("a1") && rig.serves("a2"));
        assertEquals(failovers, rig.transitions(Kind.FAILOVER).size());
        assertFalse(rig.monitor.status().get(0).heldBack());
    }

    @ParameterizedTest
    @CsvSource({"false, 600", "true, 1700"})
    void aSingleBackupThatRecoversServesPromptly(boolean primariesAreSilent, int withinMillis) {
        start(LastResort.PASSING, true);
        rig.kill(0);
        rig.kill(1);
        if (primariesAreSilent) {
            rig.blackHole(0);
        }
        rig.run(Duration.ofSeconds(20));

        rig.revive("b1");
        while (rig.status("b1").check().contrary() == 0) {
            rig.run(Duration.ofMillis(10));
        }
        rig.run(Duration.ofMillis(withinMillis));

        assertTrue(rig.serves("b1"));
        assertEquals(1, rig.routing.keepers().cardinality());
    }

    @Test
    void aPrimaryThatFailedEarlierGetsNoClientsWhenThePoolFailsOpen() {
        start(LastResort.FAIL_OPEN, true);
        rig.kill(0);
        rig.run(Duration.ofSeconds(8));
        rig.kill(1);
        rig.run(Duration.ofSeconds(5));

        assertEquals(1, rig.share(1));
        assertEquals("{3, 4, 5}", rig.routing.keepers().toString());
    }

    @Test
    void aNodeThatStartsDuringTheOutageKeepsTheClientsOfEveryTier() {
        apply(LastResort.FAIL_OPEN, true);
        rig.kill(0);
        rig.kill(1);
        rig.run(Duration.ofSeconds(5));

        assertEquals(0, rig.share(1));
        assertEquals(6, rig.routing.keepers().cardinality());
    }

    @Test
    void theStepsOfASlowStartAreNoFailovers() {
        start(LastResort.FAIL_OPEN, true);
        rig.kill(1);
        rig.kill("a0");
        rig.kill("a1");
        rig.run(Duration.ofSeconds(10));
        rig.revive("b0");
        while (!rig.serves("b0")) {
            rig.run(Duration.ofMillis(100));
        }
        int failovers = rig.transitions(Kind.FAILOVER).size();

        rig.run(Duration.ofSeconds(35));

        assertEquals(failovers, rig.transitions(Kind.FAILOVER).size());
    }
}
