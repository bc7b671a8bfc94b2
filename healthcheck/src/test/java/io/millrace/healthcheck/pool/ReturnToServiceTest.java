package io.millrace.healthcheck.pool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.healthcheck.outlier.Traffic;
import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.healthcheck.pool.AdminOverride.Scope;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Endpoints that leave service and return, in simulated time. */
@ExtendWith(QuietTransitions.class)
class ReturnToServiceTest {

    private static final Origin ALICE = new Origin("alice", "10.0.0.9", "", Instant.EPOCH);
    private static final Scope A0 = Scope.ofMember("web", "a0");

    /** Two passes, one fast interval apart. */
    private static final Duration RISE = Duration.ofMillis(600);

    private final MonitorRig rig = new MonitorRig();

    @BeforeEach
    void start() {
        rig.apply(rig.twoZones(2, true));
        rig.run(Duration.ofSeconds(3));
    }

    private static AdminOverride set(Scope scope, AdminState state) {
        return new AdminOverride(scope, state, null, ALICE, null);
    }

    private void override(AdminOverride... all) {
        rig.monitor.setOverrides(List.of(all), "");
    }

    /** Leaves the check of a0 backed off, with several seconds until its next probe. */
    private void stopA0() {
        rig.kill("a0");
        rig.run(Duration.ofSeconds(45));
        long last = lastProbeNanos();
        while (lastProbeNanos() == last && rig.status("a0").check() != null) {
            rig.run(Duration.ofMillis(100));
        }
    }

    private long lastProbeNanos() {
        return rig.status("a0").check() == null ? 0 : rig.status("a0").check().lastEndNanos();
    }

    private Health settled() {
        Traffic traffic = rig.status("a0").plan().traffic();
        return rig.monitor.settledHealth(List.of(traffic)).get(traffic);
    }

    private void assertReturnsWithoutFailover() {
        assertEquals(Health.UNKNOWN, settled());
        rig.runWithTraffic(RISE);
        assertEquals(Health.UP, settled());
        assertTrue(rig.serves("a0"));
        assertEquals(List.of(), rig.transitions(Kind.FAILOVER));
        assertEquals(0, rig.share(1));
    }

    @ParameterizedTest
    @EnumSource(names = {"DRAINING", "MAINTENANCE"})
    void aReplacedServerIsCheckedAtOnceAndCausesNoFailover(AdminState state) {
        override(set(A0, state));
        stopA0();
        rig.revive("a0");
        override();
        assertReturnsWithoutFailover();
    }

    @Test
    void soIsOneWhoseWeightWasZero() {
        override(new AdminOverride(A0, null, 0, ALICE, null));
        stopA0();
        rig.revive("a0");
        override();
        assertReturnsWithoutFailover();
    }

    @Test
    void aConnectBackoffFromItsDowntimeEnds() {
        override(set(A0, AdminState.DRAINING));
        stopA0();
        for (int failures = 0; failures < 4; failures++) {
            rig.status("a0").plan().passOver().failed(rig.nanos);
            rig.run(Duration.ofSeconds(failures < 3 ? 1L << failures : 1));
        }
        rig.revive("a0");
        override(set(A0, AdminState.READY));
        assertReturnsWithoutFailover();
    }

    @Test
    void aZoneIsCheckedAtOnce() {
        override(set(Scope.ofZoneInAllPools("zone-0"), AdminState.DRAINING));
        stopA0();
        rig.revive("a0");
        override();
        rig.run(RISE);
        assertEquals(Health.UP, settled());
    }

    @Test
    void aServerThatFailsAgainIsDownAndWeakensItsTier() {
        override(set(A0, AdminState.DRAINING));
        stopA0();
        override();
        rig.run(Duration.ofMillis(100));
        assertEquals(Health.DOWN, settled());
        assertEquals(0.3, rig.share(1), 0.001);
    }

    @Test
    void onlyTheLossOfTheLastUsableEndpointEmptiesAPool() {
        AdminOverride primary = set(Scope.ofZone("web", "zone-0"), AdminState.DRAINING);
        AdminOverride backup = set(Scope.ofZone("web", "zone-1"), AdminState.MAINTENANCE);
        assertEquals(List.of(), rig.monitor.emptiedBy(List.of(primary)));
        rig.kill(1);
        rig.run(Duration.ofSeconds(5));
        assertEquals(List.of("web"), rig.monitor.emptiedBy(List.of(primary)));
        assertEquals(List.of(), rig.monitor.emptiedBy(List.of(backup, set(A0, AdminState.DRAINING))));
        rig.kill(0);
        rig.run(Duration.ofSeconds(5));
        assertEquals(List.of(), rig.monitor.emptiedBy(List.of(primary)));
        assertEquals(List.of("web"), rig.monitor.emptiedBy(List.of(primary, backup)), "the last resort");
    }
}
