package io.millrace.proxy.feature.drill;

import static io.millrace.healthcheck.event.Transition.Kind.FAILBACK_BEGUN;
import static io.millrace.healthcheck.event.Transition.Kind.FAILBACK_DONE;
import static io.millrace.healthcheck.event.Transition.Kind.FAILOVER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import com.sun.security.auth.module.UnixSystem;
import io.millrace.healthcheck.event.Transition;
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

/** A whole primary zone dies, vanishes or bounces under load, and comes back. */
@Tag("drills")
@ExtendWith(CleanState.class)
@ExpectedLog("pool=web")
class ZoneDrillIT {
    private static final int ENDPOINTS = 3;
    private static final Duration RAMP_INTERVAL = Duration.ofMillis(400);
    private static final String QUICK_RETURN =
            "failover: { hold-down: 1s, ramp-interval: " + RAMP_INTERVAL.toMillis() + "ms, slow-start: 0s }";

    @AutoClose
    private static DrillBackend backup;

    @BeforeAll
    static void startBackup() throws Exception {
        backup = DrillBackend.start(ENDPOINTS);
    }

    /**
     * A killed process closes its sockets one by one. A request can lose its connection and then one more at each
     * endpoint, which takes more retries than the default two.
     */
    private static TestNode startForKills(DrillBackend primary, String failover) throws Exception {
        return Steps.start(DrillSite.twoZones(primary, backup, DrillSite.REFUSAL_CHECK, failover)
                .replace("pool: web }", "pool: web, retries: { count: " + (ENDPOINTS + 1) + " } }"));
    }

    @Test
    void aZoneThatIsKilledIsReplacedWithoutLossAndReturnsInSteps() throws Exception {
        try (DrillBackend primary = DrillBackend.start(ENDPOINTS);
                TestNode node = startForKills(primary, QUICK_RETURN);
                OpenLoad load = new OpenLoad(node.web(), "/?delay=20", DrillSite.PER_SECOND)) {
            load.awaitServedBy(primary);
            int started = node.node().health().transitions().size();
            long killedNanos = System.nanoTime();
            primary.kill();
            requireMeasuredFailover(node, started, killedNanos);
            load.awaitServedBy(backup);

            long restartedNanos = System.nanoTime();
            primary.restart();
            Steps.awaitStarted(node);
            Steps.await(
                    "the end of the failback",
                    () -> !Steps.transitions(node, started, FAILBACK_DONE).isEmpty());
            long returnedNanos = System.nanoTime();
            load.awaitServedBy(primary);
            Seen seen = new Seen(load.end());

            assertThat(seen.failures()).isEmpty();
            requireSteps(node, started, seen.between(restartedNanos, returnedNanos), primary);
        }
    }

    /** Ten steps have nine intervals between them, during which both zones serve. */
    private static void requireSteps(TestNode node, int started, Seen ramp, DrillBackend primary) {
        Transition begun = Steps.transitions(node, started, FAILBACK_BEGUN).get(0);
        List<Transition> done = Steps.transitions(node, started, FAILBACK_DONE);
        assertThat(begun.after()).isEqualTo("10/90");
        assertThat(Duration.between(begun.at(), done.get(done.size() - 1).at()))
                .isGreaterThan(RAMP_INTERVAL.multipliedBy(8));
        assertThat(ramp.samples().stream()
                        .dropWhile(sample -> !primary.addresses().contains(sample.servedBy())))
                .as("requests after the first that the primary zone served again")
                .anyMatch(sample -> backup.addresses().contains(sample.servedBy()));
    }

    /** The node counts from the first failed check or connect, which may have begun just before the fault. */
    private static void requireMeasuredFailover(TestNode node, int started, long faultNanos) {
        Duration measured = Steps.awaitMeasuredFailover(node, started);
        assertThat(measured)
                .isPositive()
                .isLessThan(Duration.ofNanos(System.nanoTime() - faultNanos).plusSeconds(3));
    }

    @Test
    void withoutOverprovisioningAZoneReturnsInOneStep() throws Exception {
        String allOrNothing = "failover: { overprovisioning: off, hold-down: 1s, ramp-interval: 1h }";
        try (DrillBackend primary = DrillBackend.start(ENDPOINTS);
                TestNode node = startForKills(primary, allOrNothing);
                OpenLoad load = new OpenLoad(node.web(), "/?delay=5", DrillSite.PER_SECOND)) {
            load.awaitServedBy(primary);
            assertThat(new Seen(load.samples()).shareOf(primary.addresses())).isEqualTo(1);
            primary.kill();
            Steps.awaitDown(node, ENDPOINTS);
            load.awaitServedBy(backup);
            primary.restart();
            Steps.awaitStarted(node);
            load.awaitServedBy(primary);
            long returnedNanos = System.nanoTime();
            load.awaitServedBy(primary);
            Seen seen = new Seen(load.end());

            assertThat(seen.failures()).isEmpty();
            assertThat(Steps.transitions(node, 0, FAILBACK_BEGUN)).hasSize(1);
            assertThat(seen.between(returnedNanos, System.nanoTime()).shareOf(primary.addresses()))
                    .isEqualTo(1);
        }
    }

    @Test
    void aZoneThatDropsAllPacketsIsReplacedWithoutLoss() throws Exception {
        assumeThat(new UnixSystem().getUid()).as("network namespaces need root").isZero();
        String patient = "timeouts: { connect-budget: 1m }";
        try (DrillNamespace namespace = new DrillNamespace();
                DrillBackend primary = DrillBackend.startIn(namespace, ENDPOINTS);
                TestNode node = Steps.start(DrillSite.twoZones(primary, backup, DrillSite.SILENCE_CHECK, patient));
                OpenLoad load = new OpenLoad(node.web(), "/?delay=20", DrillSite.PER_SECOND / 2)) {
            load.awaitServedBy(primary);
            int started = node.node().health().transitions().size();
            long vanishedNanos = System.nanoTime();
            namespace.vanish();
            requireMeasuredFailover(node, started, vanishedNanos);
            load.awaitServedBy(backup);

            assertThat(new Seen(load.end()).failures()).isEmpty();
        }
    }

    /** The zone bounces for longer than the hold-down, so traffic would return if a failure did not restart it. */
    @Test
    void aZoneThatKeepsBouncingIsLeftOnce() throws Exception {
        Duration holdDown = Duration.ofSeconds(5);
        String failover = "failover: { hold-down: " + holdDown.toSeconds() + "s }";
        try (DrillBackend primary = DrillBackend.start(ENDPOINTS);
                TestNode node = startForKills(primary, failover);
                OpenLoad load = new OpenLoad(node.web(), "/?delay=5", DrillSite.PER_SECOND / 2)) {
            load.awaitServedBy(primary);
            primary.kill();
            Steps.awaitDown(node, ENDPOINTS);
            load.awaitServedBy(backup);
            assertThat(Steps.transitions(node, 0, FAILOVER)).isNotEmpty();
            int left = node.node().health().transitions().size();
            long leftNanos = System.nanoTime();

            for (int bounce = 0; bounce < 4; bounce++) {
                primary.restart();
                Steps.awaitDown(node, 0);
                Steps.pass(holdDown.dividedBy(10));
                primary.kill();
                Steps.awaitDown(node, ENDPOINTS);
                Steps.pass(holdDown.dividedBy(5));
            }
            Seen seen = new Seen(load.end());

            assertThat(seen.failures()).isEmpty();
            assertThat(seen.between(leftNanos, System.nanoTime()).shareOf(backup.addresses()))
                    .isEqualTo(1);
            assertThat(node.node().health().transitions().stream().skip(left).map(Transition::kind))
                    .doesNotContain(FAILOVER, FAILBACK_BEGUN, FAILBACK_DONE);
        }
    }
}
