package io.millrace.healthcheck.pool;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.healthcheck.verdict.ProbeResult;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Checks that give no result, in simulated time. */
class MonitorBlockedChecksTest {

    private static final ProbeResult NOT_RUN = new ProbeResult(
            ProbeResult.Outcome.INCONCLUSIVE, ProbeResult.Layer.SELF, ProbeResult.Reason.NOT_RUN, "no such file");

    private final MonitorRig rig = new MonitorRig();

    @Test
    void aCheckThatCannotBeRunIsReportedOnceForItsPoolUntilItRunsAgain() {
        rig.apply(rig.twoZones(2, true));
        rig.run(Duration.ofSeconds(3));
        rig.forced = NOT_RUN;
        rig.run(Duration.ofSeconds(4));
        assertEquals(Map.of(), rig.monitor.blockedChecks());

        rig.run(Duration.ofSeconds(10));
        assertEquals(Map.of("web", "SELF could not be run no such file"), rig.monitor.blockedChecks());
        assertEquals(1, rig.transitions(Kind.CHECK_BLOCKED).size());
        assertEquals(1, rig.share(0));

        rig.forced = null;
        rig.run(Duration.ofSeconds(3));
        assertEquals(Map.of(), rig.monitor.blockedChecks());
        assertEquals(1, rig.transitions(Kind.CHECK_RESUMED).size());
    }

    @Test
    void aBlockedCheckIsAProblemUntilAReloadRemovesIt() {
        rig.forced = NOT_RUN;
        rig.apply(rig.twoZones(1, true));
        rig.run(Duration.ofSeconds(10));
        rig.apply(rig.twoZones(1, true));
        assertEquals(1, rig.monitor.blockedChecks().size());

        rig.apply(rig.twoZones(1, false));
        assertEquals(Map.of(), rig.monitor.blockedChecks());
    }
}
