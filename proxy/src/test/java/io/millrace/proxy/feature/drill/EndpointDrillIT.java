package io.millrace.proxy.feature.drill;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.TestNode;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** One endpoint of three dies or freezes under idempotent requests. */
@Tag("drills")
@ExtendWith(CleanState.class)
@ExpectedLog("pool=web")
class EndpointDrillIT {
    private static final String NO_SLOW_START = "failover: { slow-start: 0s }";

    @AutoClose
    private static DrillBackend others;

    @BeforeAll
    static void startOthers() throws Exception {
        others = DrillBackend.start(2);
    }

    @Test
    void anEndpointThatIsKilledLosesNoRequest() throws Exception {
        try (DrillBackend victim = DrillBackend.start(1);
                TestNode node = Steps.start(
                        DrillSite.oneZone(List.of(victim, others), DrillSite.REFUSAL_CHECK, NO_SLOW_START));
                OpenLoad load = new OpenLoad(node.web(), "/?delay=50", DrillSite.PER_SECOND)) {
            load.awaitServedBy(victim);
            victim.kill();
            Steps.awaitDown(node, 1);
            load.awaitServedBy(others);
            victim.restart();
            load.awaitServedBy(victim);

            assertThat(new Seen(load.end()).failures()).isEmpty();
        }
    }

    /** The endpoint never thaws, so a request that stayed there or went there later would fail. */
    @Test
    void anEndpointThatFreezesLeavesTheRotationAndItsRequestsMove() throws Exception {
        try (DrillBackend victim = DrillBackend.start(1);
                TestNode node = Steps.start(DrillSite.oneZone(List.of(victim, others), DrillSite.SILENCE_CHECK));
                OpenLoad load = new OpenLoad(node.web(), "/?delay=50", DrillSite.PER_SECOND)) {
            load.awaitServedBy(victim);
            victim.freeze();
            Steps.awaitDown(node, 1);
            load.awaitServedBy(others);
            Seen seen = new Seen(load.end());

            assertThat(seen.failures()).isEmpty();
            assertThat(seen.latency(100))
                    .as("a request that waited for the verdict")
                    .isGreaterThan(Duration.ofSeconds(1));
        }
    }
}
