package io.millrace.proxy.feature.drill;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.proxy.feature.capacity.DrillTarget;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

final class DrillLeasesTest {

    private static final DrillPlan ONE_MINUTE = new DrillPlan(
            "test",
            List.of(new DrillTarget.Zone(null, "a")),
            DrillPlan.Depth.STATE,
            Duration.ofMinutes(1),
            null,
            new DrillPlan.Expect(null, null, null, null));

    private static Drill startedAt(int second, boolean hold) {
        Origin origin = new Origin("alice", "", "", Instant.ofEpochSecond(second));
        return new Drill("" + second, ONE_MINUTE, hold, false, "n1", origin);
    }

    @Test
    void theOlderOfTwoOverlappingDrillsRuns() {
        assertThat(DrillLeases.choose(List.of(startedAt(0, false), startedAt(59, false))))
                .contains(startedAt(0, false));
    }

    @Test
    void aHoldComesBeforeAnOlderDrill() {
        assertThat(DrillLeases.choose(List.of(startedAt(0, false), startedAt(1, true), startedAt(2, true))))
                .contains(startedAt(1, true));
    }

    @Test
    void aDrillThatOnlyASlowClockStillShowsGivesWay() {
        assertThat(DrillLeases.choose(List.of(startedAt(0, false), startedAt(60, false))))
                .contains(startedAt(60, false));
    }
}
