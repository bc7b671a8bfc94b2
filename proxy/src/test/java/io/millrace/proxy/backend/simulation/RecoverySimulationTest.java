package io.millrace.proxy.backend.simulation;

import static io.millrace.healthcheck.event.Transition.Kind.ENDPOINT_EJECTED;
import static io.millrace.healthcheck.event.Transition.Kind.ENDPOINT_RETURNED;
import static io.millrace.healthcheck.event.Transition.Kind.ZONE_MARKED;
import static io.millrace.proxy.backend.simulation.Yardstick.DEFAULTS;
import static io.millrace.proxy.backend.simulation.Yardstick.OVERLOAD;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.event.Transition;
import io.millrace.proxy.backend.simulation.Backend.Fault;
import io.millrace.proxy.backend.simulation.Backend.Model;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Full, failing and thrashing endpoints on a moved clock. Service times vary by half in both directions. */
final class RecoverySimulationTest {
    private static final int SPARE = 1_000;

    private static Clients start(Site site, String keys, double rate, double service, double patience) {
        site.start(keys + ", health-check: { type: http }").run(1);
        Clients clients = site.clients(1, rate, random -> service * random.nextDouble(0.5, 1.5));
        clients.paths = 6;
        clients.patience = patience;
        return clients;
    }

    @ParameterizedTest
    @CsvSource({"QUEUE, 0.99", "REJECTS_503, 0.95"})
    void aSlowZoneTakesWhatItsSmallBackupCannot(Model backup, double share) {
        Seeds.each(1, site -> {
            Clients clients = start(site.zone(2, SPARE, false).zone(1, 1, true), OVERLOAD, 15, 0.1, 10);
            site.backends.get(2).factor = 2;
            site.backends.get(2).model = backup;
            site.run(20);
            site.slowPrimary(40);
            site.measure(150);
            assertThat(clients.servedShare()).as("while slow").isGreaterThan(share);
            site.slowPrimary(1);
            site.measure(150);
            assertThat(clients.servedShare()).as("afterwards").isGreaterThan(share);
        });
    }

    @ParameterizedTest
    @CsvSource({
        DEFAULTS + ", 1",
        DEFAULTS + ", 0",
        OVERLOAD + ", 1",
        OVERLOAD + ", 0",
        "ejection: { base-time: 10s }, 1",
        "ejection: { consecutive-gateway-failures: 2 }, 0"
    })
    void fullEndpointsStay(String keys, int backups) {
        Seeds.each(1, site -> {
            site.zone(3, 2, false).zone(backups, 2, true).backends.forEach(each -> each.model = Model.REJECTS_503);
            Clients clients = start(site, keys, 40, 0.3, 3);
            site.measure(120);
            assertThat(clients.served / 120.0).isGreaterThan(16);
            assertThat(site.node().transitions(ENDPOINT_EJECTED).size()).isZero();
        });
    }

    @ParameterizedTest
    @CsvSource({"1, 1, 0.003", "3, 1, 0.02", "2, 4, 0.01", "3, 8, 0.5"})
    void aPeakEjectsNoFullEndpoint(int nodes, int workers, double service) {
        Seeds.each(nodes, site -> {
            site.zone(2, workers, false)
                    .zone(1, workers, true)
                    .backends
                    .forEach(each -> each.model = Model.REJECTS_503);
            double capacity = 2 * workers / service;
            Clients clients = start(site, DEFAULTS, 0.4 * capacity, service, 3);
            site.run(25);
            clients.rate(2 * capacity);
            site.run(25);
            clients.rate(0.4 * capacity);
            site.run(25);
            site.nodes.forEach(node -> assertThat(
                            node.transitions(ENDPOINT_EJECTED).stream().map(Transition::causes))
                    .isEmpty());
        });
    }

    /** The idle time in the first window with errors must not make them look idle. */
    @Test
    void endpointsThatAreFullFromTheirFirstRequestStay() {
        for (int idleSeconds = 20; idleSeconds < 30; idleSeconds++) {
            Site site = new Site(1, 1).zone(3, 2, false);
            site.backends.forEach(each -> each.model = Model.REJECTS_503);
            Clients clients = start(site, idleSeconds % 2 == 0 ? DEFAULTS : OVERLOAD, 0, 0.3, 3);
            site.run(idleSeconds);
            clients.rate(40);
            site.run(30);
            assertThat(site.node().transitions(ENDPOINT_EJECTED))
                    .as("after %d s", idleSeconds)
                    .isEmpty();
        }
    }

    @Test
    void noneOfManyEndpointsThatAreOftenFullIsDemoted() {
        Seeds.each(1, site -> {
            site.zone(15, 2, false).backends.forEach(each -> each.model = Model.REJECTS_429);
            start(site, OVERLOAD, 25, 0, 30).cost = random -> random.nextExponential();
            site.run(300);
            assertThat(site.node().transitions(ENDPOINT_EJECTED).size()).isZero();
        });
    }

    @ParameterizedTest
    @CsvSource({
        // share of the requests, rate, service time, seconds without the fault
        "1,   200, 0.1,   25",
        "0.7, 200, 0.1,   25",
        "0.5, 200, 0.1,   25",
        "0.7, 20,  0.005, 25",
        "0.7, 20,  0.005, 0",
        "0.85, 40, 0.1,   0"
    })
    void aZoneThatSends503WithRoomToSpareLosesItsTrafficOnDefaults(
            double share, double rate, double service, int healthy) {
        Seeds.each(1, site -> {
            Clients clients = start(site.zone(2, SPARE, false).zone(2, SPARE, true), DEFAULTS, rate, service, 3);
            site.run(healthy);
            fail(site.zones.get(0), Fault.STATUS_503, share);
            site.run(share < 0.7 || healthy == 0 ? 30 : 15);
            site.measure(30);
            assertThat(clients.servedShare()).isGreaterThan(0.95);
        });
    }

    @Test
    void slow503sAreNoSignOfAFullEndpoint() {
        Seeds.each(1, site -> {
            Clients clients = start(site.zone(1, SPARE, false).zone(1, SPARE, true), DEFAULTS, 10, 0.1, 3);
            site.run(25);
            site.backends.get(0).errorSeconds = 0.5;
            fail(site.zones.get(0), Fault.STATUS_503, 0.7);
            site.run(20);
            site.measure(25);
            assertThat(clients.servedShare()).isGreaterThan(0.9);
        });
    }

    @Test
    void anImperfectBackupSendsNoTrafficBackToAZoneThatHangs() {
        Seeds.each(1, site -> {
            start(
                    site.zone(2, SPARE, false).zone(2, SPARE, true),
                    DEFAULTS + ", timeouts: { response-head: 2s }",
                    40,
                    0.03,
                    3);
            fail(site.zones.get(1), Fault.STATUS_500, 0.25);
            site.run(25);
            fail(site.zones.get(0), Fault.HANGS, 1);
            site.run(30);
            assertThat(site.node().transitions.toString())
                    .contains("ZONE_MARKED")
                    .doesNotContain("before the ejection");
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {404, 429, 500})
    void quickErrorsDoNotMakeTheOtherZoneLookSlow(int status) {
        Seeds.each(1, site -> {
            start(site.zone(3, SPARE, false).zone(3, SPARE, false), DEFAULTS, 100, 0.05, 3);
            site.backends.forEach(each -> each.errorStatus = status);
            fail(site.zones.get(0), Fault.STATUS_500, 1);
            site.run(60);
            assertThat(site.node().transitions(ENDPOINT_EJECTED)).isEmpty();
            assertThat(site.node().transitions(ZONE_MARKED)).isEmpty();
        });
    }

    @Test
    void anEjectionThatServesFewerIsUndone() {
        Seeds.each(1, site -> {
            Clients clients = start(site.zone(2, SPARE, false).zone(1, 1, true), DEFAULTS, 100, 0.1, 1);
            site.run(20);
            fail(site.zones.get(0), Fault.STATUS_502, 0.6);
            site.measure(100);
            assertThat(clients.servedShare()).isGreaterThan(0.37);
            assertThat(site.node().transitions.toString()).containsPattern("served \\d+ % .* and \\d+ % after");
        });
    }

    @Test
    void clientErrorsNeitherUndoAFailoverNorKeepAZoneFromReturning() {
        Seeds.each(1, site -> {
            Clients users = start(site.zone(2, SPARE, false).zone(2, SPARE, true), OVERLOAD, 20, 0.03, 3);
            users.credentials = true;
            site.run(20);
            fail(site.zones.get(0), Fault.STATUS_500, 0.35);
            site.run(20);
            site.clients(1, 30, random -> 0.002).status = 401;
            site.measure(30);
            assertThat(users.lost).isZero();
            fail(site.backends, Fault.NONE, 1);
            site.run(200);
            assertThat(site.node().primaryShare()).isOne();
        });
    }

    @ParameterizedTest
    @CsvSource({DEFAULTS + ", STATUS_502, 6, 10", OVERLOAD + ", STATUS_500, 1, 0.002"})
    void otherRequestsThatWorkDoNotHoldUpAFailover(String keys, Fault fault, int paths, double seconds) {
        Seeds.each(1, site -> {
            Clients users = start(site.zone(2, SPARE, false).zone(2, SPARE, true), keys, 10, 0.03, 3);
            users.paths = paths;
            Clients others = site.clients(2, 2, random -> seconds);
            others.patience = 30;
            others.meetsFaults = paths > 1;
            site.run(30);
            fail(site.zones.get(0), fault, 1);
            site.run(25);
            assertThat(site.node().primaryShare()).isZero();
        });
    }

    @Test
    void aSlowZoneThatServesKeepsItsSessionsThroughAnUpgrade() {
        Seeds.each(1, site -> {
            start(site.zone(2, SPARE, false).zone(2, SPARE, true), OVERLOAD, 10, 0.1, 60);
            Clients sticky = site.clients(2, 3, random -> 0.1);
            sticky.patience = 60;
            sticky.stickTo(0);
            site.run(20);
            site.slowPrimary(120);
            site.run(30);
            site.node().upgrade();
            site.run(30);
            assertThat(site.node().primaryShare()).isZero();
            assertThat(sticky.moves).isZero();
        });
    }

    @Test
    void oneSessionThatBeginsToFailMovesNoOther() {
        Seeds.each(1, site -> {
            Clients others = start(site.zone(2, SPARE, false), OVERLOAD, 7, 0.03, 3);
            others.homes = new int[] {0, 1, 0, 1};
            Clients one = site.clients(1, 5, others.cost);
            one.stickTo(0);
            site.run(20);
            one.status = 500;
            site.run(100);
            assertThat(others.moves).isZero();
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLargeEndpointServesAllStickyClientsOfAnOverloadedOne(boolean backup) {
        Seeds.each(1, site -> {
            Clients sticky = start(site.zone(1, 4, false).zone(1, SPARE, backup), OVERLOAD, 2, 1, 5);
            sticky.homes = new int[50];
            site.run(20);
            sticky.rate(20);
            site.run(15);
            assertThat(site.node().pool.counters().limiter().waiting()).isPositive();

            site.node().override(site.zones.get(0), AdminState.MAINTENANCE);
            site.measure(30);
            assertThat(sticky.servedShare()).isOne();
        });
    }

    @Test
    void oldErrorsDoNotKeepNewClientsFromAReturnedEndpoint() {
        Seeds.each(1, site -> {
            Clients sticky = start(site.zone(2, SPARE, false), DEFAULTS, 40, 1, 60);
            sticky.homes = new int[200];
            fail(site.backends.subList(0, 1), Fault.STATUS_502, 1);
            site.run(20);
            Arrays.fill(sticky.homes, 1);
            fail(site.backends.subList(0, 1), Fault.NONE, 1);
            site.run(120);

            site.clients(1, 0, sticky.cost).burst(20);
            assertThat(site.node().pool.endpoints().get(0).traffic().inFlight()).isEqualTo(20);
        });
    }

    private static void fail(List<Backend> backends, Fault fault, double share) {
        for (Backend backend : backends) {
            backend.fault = fault;
            backend.faultShare = share;
        }
    }

    @ParameterizedTest
    @CsvSource({
        // fault, share of the requests, faulty endpoints, primaries, backups, requests, patience, served from
        "STALLS,     1,   2, 2, 2, reads,  3,  20",
        "STALLS,     1,   2, 2, 2, reads,  60, 20",
        "STATUS_500, 1,   2, 2, 2, reads,  3,  20",
        "STATUS_500, 1,   2, 2, 2, writes, 3,  20",
        "STATUS_500, 1,   2, 2, 2, sticky, 3,  20",
        "STATUS_500, 0.3, 2, 2, 2, reads,  3,  30",
        "HANGS,      0.3, 2, 2, 2, reads,  3,  30",
        "STATUS_500, 1,   1, 3, 0, reads,  3,  20",
        "STATUS_500, 1,   1, 3, 0, sticky, 3,  20",
        "STATUS_500, 1,   2, 3, 0, writes, 3,  20"
    })
    void errorsAndStallsMoveTrafficUntilTheyEnd(
            Fault fault, double share, int faulty, int primaries, int backups, String type, int patience, int from) {
        Seeds.each(1, site -> {
            Clients clients =
                    start(site.zone(primaries, SPARE, false).zone(backups, SPARE, true), OVERLOAD, 6, 0.03, patience);
            clients.writes = type.equals("writes");
            clients.homes = type.equals("sticky") ? new int[] {0, 1, primaries - 1} : new int[0];
            site.run(20);
            fail(site.backends.subList(0, faulty), fault, share);
            site.run(from);
            site.measure(30 + patience);
            assertThat(clients.servedShare()).isGreaterThan(0.9);
            fail(site.backends, Fault.NONE, 1);
            site.run(240);
            assertThat(site.node().primaryShare()).as("share at the end").isOne();
            assertThat(site.node().transitions(ENDPOINT_RETURNED).size())
                    .isEqualTo(site.node().transitions(ENDPOINT_EJECTED).size());
        });
    }

    @ParameterizedTest
    @CsvSource({
        // status, service time, seconds without the fault
        "500, 0.03, 20",
        "500, 0.03, 0",
        "502, 0.03, 20",
        "503, 0.03, 20",
        "503, 0.03, 0",
        "503, 0.5,  20",
        "504, 0.5,  20",
        "429, 0.03, 20"
    })
    void aZoneThatFailsThreeRequestsInTenLosesItsTraffic(int status, double service, int healthy) {
        Seeds.each(1, site -> {
            site.zone(2, SPARE, false).zone(2, SPARE, true).backends.forEach(each -> each.errorStatus = status);
            Clients clients = start(site, OVERLOAD, 6, service, 3);
            site.run(healthy);
            fail(site.zones.get(0), Fault.STATUS_500, 0.3);
            site.run(30);
            site.measure(100);
            assertThat(clients.servedShare()).isGreaterThan(0.9);
        });
    }

    @ParameterizedTest
    @CsvSource({"2, 1, 30, false", "1, 6, 2, false", "1, 6, 30, false", "1, 6, 30, true", "2, 50, 30, true"})
    void aBrokenPageOrOneClientsErrorsMoveNothing(int kind, int paths, double rate, boolean sticky) {
        Seeds.each(1, site -> {
            Clients clients = start(site.zone(2, SPARE, false).zone(2, SPARE, true), OVERLOAD, 6, 0.03, 3);
            clients.homes = sticky ? new int[] {0, 1} : new int[0];
            site.run(20);
            Clients bad = site.clients(kind, rate, random -> 0.002);
            bad.status = 500;
            bad.paths = paths;
            bad.homes = new int[sticky ? 1 : 0];
            site.run(200);
            assertThat(site.node().transitions(ENDPOINT_EJECTED).size()).isZero();
            assertThat(clients.lost).isZero();
        });
    }

    @ParameterizedTest
    @CsvSource({"THRASHING, 20", "THRASHING, 30", "SHARED_CORES, 30"})
    void aBackendThatSharesItsCoresRecoversFromAPeak(Model model, int peak) {
        Seeds.each(1, site -> {
            site.zone(1, 4, false).backends.get(0).model = model;
            Clients clients = start(site, OVERLOAD, 5, 0.4, 5);
            site.run(20);
            clients.rate(peak);
            site.run(15);
            clients.rate(5);
            site.run(10);
            site.measure(20);
            assertThat(clients.servedShare()).isGreaterThan(0.95);
        });
    }

    @ParameterizedTest
    @CsvSource({"16", "1000"})
    void aSlowServiceGetsItsLimitBeforeItsResponsesShowAQueue(int workers) {
        Seeds.each(1, site -> {
            Clients clients = start(site.zone(2, workers, false), OVERLOAD, 1.5, 0, 30);
            clients.cost = random -> random.nextDouble(5, 20);
            clients.writes = true;
            site.run(60);
            clients.rate(5);
            site.run(30);
            long before = clients.served;
            for (int seconds = 30; seconds <= 120; seconds += 30) {
                site.run(30);
                assertThat((double) (clients.served - before) / seconds)
                        .as("over %d s", seconds)
                        .isGreaterThan(0.7 * 32 / 12.5);
            }
            assertThat(clients.lost > 0).as("%s", clients).isEqualTo(workers < SPARE);
        });
    }

    @Test
    void aCostlyPageIsLimitedAlone() {
        Seeds.each(1, site -> {
            site.zone(1, 4, false).backends.get(0).model = Model.SHARED_CORES;
            Clients cheap = start(site, OVERLOAD, 20, 0.01, 2);
            Clients reports = site.clients(2, 2, random -> random.nextDouble(0.25, 0.75));
            site.run(20);
            reports.rate(16);
            site.run(20);
            site.measure(60);
            assertThat(reports.servedShare()).as("reports").isGreaterThan(0.3);
            assertThat(cheap.servedShare()).as("others").isGreaterThan(0.95);
        });
    }

    /** The number of requests hardly rises, and fewer responses come, as in a slowdown. */
    @Test
    void aSurgeOfOneCostlyPageAmongManyCheapOnesGetsALimit() {
        Seeds.each(1, site -> {
            site.zone(1, 4, false).backends.get(0).model = Model.SHARED_CORES;
            Clients cheap = start(site, OVERLOAD, 100, 0.01, 2);
            Clients reports = site.clients(2, 2, random -> random.nextDouble(0.25, 0.75));
            site.run(30);
            reports.rate(16);
            site.run(20);
            site.measure(60);
            assertThat(reports.servedShare()).as("reports").isGreaterThan(0.25);
            assertThat(cheap.servedShare()).as("others").isGreaterThan(0.9);
        });
    }

    /** Only some slowdowns look like a queue, so it takes several seeds to find one. */
    @Test
    void aSlowdownWithSpareWorkersShedsNothing() {
        for (int seed = 1; seed <= 8; seed++) {
            Site site = new Site(seed, 2).zone(2, SPARE, false);
            Clients clients = start(site, OVERLOAD, 30, 3, 24);
            site.run(60);
            site.slowPrimary(4);
            site.run(150);
            assertThat(clients.lost).as("seed %d", seed).isZero();
        }
    }

    /** The yardstick has only sudden peaks. */
    @ParameterizedTest
    @EnumSource(names = {"QUEUE", "SHARED_CORES", "THRASHING"})
    void trafficThatGrowsSlowlyBeyondTheCapacityGetsALimit(Model model) {
        Seeds.each(1, site -> {
            site.zone(1, 4, false).backends.get(0).model = model;
            Clients clients = start(site, OVERLOAD, 20, 0.1, 2);
            for (int rate = 20; rate < 60; rate++) {
                clients.rate(rate);
                site.measure(10);
                assertThat(clients.served / 10.0).as("at %d a second", rate).isGreaterThan(0.55 * Math.min(rate, 40));
            }
        });
    }

    @Test
    void aQueueThatNoClientLeavesShedsNothing() {
        Seeds.each(1, site -> {
            Clients clients = start(site.zone(1, 4, false), OVERLOAD, 10, 0.2, 30);
            site.run(20);
            clients.rate(28);
            site.run(10);
            clients.rate(10);
            site.run(30);
            assertThat(clients.lost).isZero();
        });
    }

    @Test
    void pollsWhoseEventsGetRarerDoNotWait() {
        Seeds.each(1, site -> {
            start(site.zone(1, SPARE, false), OVERLOAD, 0.33, 0.005, 3);
            double[] nextEvent = {0};
            Clients polls =
                    site.clients(2, 0, random -> Math.max(0, nextEvent[0] - site.time.now()) + random.nextDouble(0.02));
            polls.closedLoop = true;
            polls.patience = 30;
            for (int i = 0; i < 30; i++) {
                site.time.after(0.01 + 0.2 * i, () -> polls.burst(1));
            }
            double[] pauses = {0.3, 0.3, 0.3, 0.3, 0.5, 0.5, 0.7, 1, 1.3, 1.6, 2};
            for (int i = 0; i < 30; i++) {
                nextEvent[0] = site.time.now() + pauses[Math.min(i, pauses.length - 1)];
                site.run(nextEvent[0] - site.time.now());
            }
            assertThat(site.node().pool.counters().limiter().enqueued()).isZero();
            assertThat(site.node().limit(0).saturatedPerSecond()).isZero();
        });
    }
}
