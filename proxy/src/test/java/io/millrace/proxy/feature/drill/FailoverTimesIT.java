package io.millrace.proxy.feature.drill;

import static io.millrace.healthcheck.event.Transition.Kind.FAILBACK_DONE;
import static io.millrace.healthcheck.event.Transition.Kind.FAILOVER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import com.sun.security.auth.module.UnixSystem;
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

/** The failover figures of docs/internals/OPERATING-COSTS.md. Times are printed; the tests fail if a request is lost. */
@Tag("benchmarks")
@ExtendWith(CleanState.class)
@ExpectedLog("pool=web")
class FailoverTimesIT {
    private static final int PER_SECOND = Integer.getInteger("millrace.drill.rate", 2_000);
    private static final Duration A_WHILE = Duration.ofSeconds(3);
    private static final String QUICK_RETURN = "failover: { hold-down: 3s, ramp-interval: 500ms, slow-start: 0s }";

    @AutoClose
    private static DrillBackend otherEndpoints;

    @AutoClose
    private static DrillBackend backupZone;

    @BeforeAll
    static void startSurvivors() throws Exception {
        otherEndpoints = DrillBackend.start(2).warm();
        backupZone = DrillBackend.start(3).warm();
    }

    @Test
    void aKilledEndpointLosesNoRequest() throws Exception {
        try (DrillBackend victim = DrillBackend.start(1);
                TestNode node =
                        Steps.start(DrillSite.oneZone(List.of(victim, otherEndpoints), DrillSite.DEFAULT_CHECK));
                OpenLoad load = new OpenLoad(node.web(), "/?delay=10", PER_SECOND)) {
            Steps.pass(A_WHILE);
            victim.kill();
            Steps.pass(A_WHILE);
            victim.restart();
            Steps.pass(Duration.ofSeconds(10));
            Seen seen = new Seen(load.end());

            System.out.printf(
                    "killed endpoint: %d of %d requests failed%n",
                    seen.failures().size(), seen.samples().size());
            assertThat(seen.failures()).isEmpty();
        }
    }

    @Test
    void aFrozenEndpointLosesNoRequest() throws Exception {
        try (DrillBackend victim = DrillBackend.start(1);
                TestNode node =
                        Steps.start(DrillSite.oneZone(List.of(victim, otherEndpoints), DrillSite.DEFAULT_CHECK));
                OpenLoad load = new OpenLoad(node.web(), "/?delay=10", PER_SECOND)) {
            Steps.pass(A_WHILE);
            victim.freeze();
            Steps.awaitDown(node, 1);
            Steps.pass(A_WHILE);
            Seen seen = new Seen(load.end());

            System.out.printf(
                    "frozen endpoint: the slowest request took %d ms%n",
                    seen.latency(100).toMillis());
            assertThat(seen.failures()).isEmpty();
        }
    }

    @Test
    void aKilledZoneLosesNoRequest() throws Exception {
        try (DrillBackend primary = DrillBackend.start(3).warm();
                TestNode node =
                        Steps.start(DrillSite.twoZones(primary, backupZone, DrillSite.FAST_CHECK, QUICK_RETURN));
                OpenLoad load = new OpenLoad(node.web(), "/?delay=20", PER_SECOND)) {
            settle(node);
            int started = node.node().health().transitions().size();
            long killedNanos = System.nanoTime();
            primary.kill();
            Duration measured = Steps.awaitMeasuredFailover(node, started);
            Steps.pass(A_WHILE);
            primary.restart();
            long restartedNanos = System.nanoTime();
            Steps.await(
                    "the end of the failback",
                    () -> !Steps.transitions(node, started, FAILBACK_DONE).isEmpty());
            long returnedNanos = System.nanoTime();
            Seen seen = new Seen(load.end());

            printMove("killed zone", seen, killedNanos, measured);
            System.out.printf(
                    "killed zone: %d failovers; p99 %d ms before, %d ms during the failback%n",
                    Steps.transitions(node, started, FAILOVER).size(),
                    seen.between(killedNanos - A_WHILE.toNanos() / 2, killedNanos)
                            .latency(99)
                            .toMillis(),
                    seen.between(restartedNanos, returnedNanos).latency(99).toMillis());
            assertThat(seen.failures()).isEmpty();
        }
    }

    @Test
    void aSilentZoneLosesNoRequest() throws Exception {
        assumeThat(new UnixSystem().getUid()).as("network namespaces need root").isZero();
        try (DrillNamespace namespace = new DrillNamespace();
                DrillBackend primary = DrillBackend.startIn(namespace, 3).warm();
                TestNode node =
                        Steps.start(DrillSite.twoZones(primary, backupZone, DrillSite.FAST_CHECK, QUICK_RETURN));
                OpenLoad load = new OpenLoad(node.web(), "/?delay=20", PER_SECOND / 2)) {
            settle(node);
            int started = node.node().health().transitions().size();
            long vanishedNanos = System.nanoTime();
            namespace.vanish();
            Duration measured = Steps.awaitMeasuredFailover(node, started);
            Steps.pass(A_WHILE);
            Seen seen = new Seen(load.end());

            printMove("silent zone", seen, vanishedNanos, measured);
            assertThat(seen.failures()).isEmpty();
        }
    }

    /** The first seconds of load can trip the short check timeout, so this also waits for traffic to return. */
    private static void settle(TestNode node) {
        Steps.pass(A_WHILE);
        Steps.awaitStarted(node);
    }

    private static void printMove(String fault, Seen seen, long faultNanos, Duration measured) {
        System.out.printf(
                "%s: 90 %% of requests moved within %d ms; the node measured %d ms%n",
                fault, seen.untilShare(backupZone.addresses(), 0.9, faultNanos).toMillis(), measured.toMillis());
    }
}
