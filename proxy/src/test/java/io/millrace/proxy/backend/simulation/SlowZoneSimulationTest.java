package io.millrace.proxy.backend.simulation;

import static io.millrace.healthcheck.event.Transition.Kind.ENDPOINT_DOWN;
import static io.millrace.healthcheck.event.Transition.Kind.ENDPOINT_EJECTED;
import static io.millrace.healthcheck.event.Transition.Kind.ENDPOINT_RETURNED;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.pool.InjectedFailure;
import io.millrace.healthcheck.verdict.ProbeResult;
import io.millrace.healthcheck.verdict.ProbeResult.Layer;
import io.millrace.healthcheck.verdict.ProbeResult.Reason;
import io.millrace.proxy.backend.simulation.Clients.Cost;
import io.millrace.proxy.config.Priority;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Slow and busy endpoints on a moved clock.  */
class SlowZoneSimulationTest {

    private static final Cost USUAL = cost("constant", 0.1);

    private static final String CHECKED = "health-check: { type: http }, ";

    /** How long a steady state is watched. */
    private static final int SECONDS = Integer.getInteger("millrace.test.seconds", 3600);

    private void simulate(int primaries, int backups, int workers, Consumer<Site> scenario) {
        Seeds.each(1, site -> {
            site.zone(primaries, workers, false)
                    .zone(backups, workers, true)
                    .start(CHECKED + "overload: on")
                    .run(1);
            site.node().transitions.clear();
            scenario.accept(site);
        });
    }

    private static Cost cost(String shape, double seconds) {
        return switch (shape) {
            case "constant" -> random -> seconds;
            case "exponential" -> random -> seconds * random.nextExponential();
            case "mixed" -> random -> random.nextDouble() < 0.3 ? 12 * seconds : seconds;
            default -> throw new IllegalArgumentException(shape);
        };
    }

    private static void assertNothingMoved(Site site) {
        assertThat(site.node().transitions.stream()
                        .limit(1)
                        .map(each -> each.at() + " " + each.kind() + " " + each.causes()))
                .isEmpty();
    }

    private static Clients failOver(Site site) {
        Clients clients = site.clients(1, 20, USUAL);
        site.measure(10);
        site.slowPrimary(40);
        site.measure(8);
        assertThat(site.node().primaryShare()).isZero();
        return clients;
    }

    @Tag("overload")
    @ParameterizedTest
    @CsvSource({
        // shape, service time, slowdown, endpoints, workers, rate, patience, healthy for, moves within
        "constant,    0.1,   40,   1,  4,   30, 2,  20, 8",
        "constant,    0.1,   40,   2,  4,   40, 1,  20, 8",
        "constant,    0.1,   40,   2,  4,   40, 2,  0,  8",
        "constant,    0.1,   40,   2,  4,   40, 5,  20, 8",
        "constant,    0.1,   40,   2,  4,   40, 30, 20, 8",
        "constant,    0.1,   80,   1,  4,   30, 5,  20, 8",
        "constant,    0.1,   400,  1,  4,   30, 30, 20, 8",
        "constant,    0.1,   40,   2,  4,   40, 60, 20, 8",
        "constant,    0.1,   40,   1,  500, 30, 60, 0,  8",
        "constant,    0.1,   80,   2,  500, 10, 3,  20, 8",
        "constant,    0.1,   40,   50, 4,   10, 2,  20, 8",
        "constant,    0.1,   40,   1,  4,   2,  2,  20, 30",
        "constant,    0.002, 2000, 2,  1,   50, 2,  20, 8",
        "exponential, 0.002, 2000, 2,  1,   50, 2,  20, 8",
        "exponential, 0.1,   40,   2,  4,   40, 2,  20, 8",
        "exponential, 0.1,   40,   2,  500, 40, 2,  20, 15",
        "mixed,       0.1,   40,   2,  50,  40, 2,  20, 15",
        "constant,    2,     20,   2,  50,  20, 20, 60, 150",
        "exponential, 2,     20,   2,  50,  20, 20, 60, 150"
    })
    void aSlowZoneLosesItsTrafficOnceAndGetsItBack(
            String shape,
            double service,
            double slowdown,
            int endpoints,
            int workers,
            double rate,
            double patience,
            int healthy,
            int within) {
        simulate(endpoints, endpoints, workers, site -> {
            Clients clients = site.clients(1, rate, cost(shape, service));
            clients.patience = patience;
            site.measure(healthy);
            site.slowPrimary(slowdown);
            site.measure(within);
            assertThat(site.node().primaryShare()).as("share when slow").isZero();
            site.measure(SECONDS);
            assertThat(clients.servedShare()).as("served").isGreaterThan(0.97);
            assertThat(site.node().transitions(ENDPOINT_RETURNED).size())
                    .as("early returns")
                    .isZero();

            site.slowPrimary(1);
            site.measure(25);
            assertThat(site.node().primaryShare()).as("share in the hold-down").isZero();
            site.measure(service < 1 ? 170 : 300);
            assertThat(site.node().primaryShare()).as("share at the end").isEqualTo(1);
            assertThat(site.node().transitions(ENDPOINT_EJECTED).size()).isEqualTo(endpoints);
        });
    }

    @Tag("overload")
    @ParameterizedTest
    @CsvSource({"3, 0, 1, 2, 20", "2, 0, 1, 2, 20", "3, 0, 2, 10, 8", "2, 2, 2, 10, 9", "3, 1, 1, 10, 8"})
    void stickyClientsLeaveSlowEndpoints(int primaries, int backups, int slow, double rate, int within) {
        simulate(primaries, backups, 4, site -> {
            List<Clients> all = new ArrayList<>();
            for (int home = 0; home < primaries; home++) {
                all.add(site.clients(1, rate, USUAL));
                all.get(home).stickTo(home);
            }
            site.measure(20);
            site.backends.subList(0, slow).forEach(backend -> backend.factor = 80);
            site.measure(within);
            assertThat(site.node().transitions(ENDPOINT_EJECTED).size())
                    .as("ejected")
                    .isEqualTo(slow);
            site.measure(280);
            all.forEach(clients -> assertThat(clients.servedShare()).isEqualTo(1));
            site.slowPrimary(1);
            site.measure(60);
            assertThat(site.node().transitions(ENDPOINT_RETURNED).size())
                    .as("returned")
                    .isEqualTo(slow);
        });
    }

    @Tag("overload")
    @ParameterizedTest
    @CsvSource({"long polls", "static files", "unique paths"})
    void otherTrafficDoesNotHideASlowZone(String other) {
        simulate(2, 2, 4, site -> {
            Clients pages = site.clients(1, 10, USUAL);
            site.clients(2, 10, USUAL).paths = pages.paths = other.equals("unique paths") ? 1_000_000 : 1;
            if (pages.paths == 1) {
                Clients more = other.equals("long polls")
                        ? site.clients(3, 30, random -> 25)
                        : site.clients(3, 5, random -> 0.002);
                more.needsWorker = false;
                more.patience = 60;
            }
            site.measure(60);
            site.slowPrimary(40);
            site.measure(12);
            assertThat(site.node().primaryShare()).isZero();
            site.measure(SECONDS);
            assertThat(site.node().transitions(ENDPOINT_RETURNED).size()).isZero();
        });
    }

    @Test
    void trafficThatIsPartlySlowByNatureReachesTheBackupOnlyInAFewTrials() {
        simulate(1, 1, 500, site -> {
            Clients clients = site.clients(1, 30, random -> 0.1);
            site.run(6);
            clients.cost = random -> random.nextDouble() < 0.3 ? 1.2 : 0.1;
            clients.rate(90);
            site.measure(20);
            assertThat(clients.lost).as("lost").isZero();
            assertThat(site.trials()).as("trials").isLessThan(clients.served / 50);
            assertNothingMoved(site);
        });
    }

    @ParameterizedTest
    @CsvSource({"writes, 1.5, 1", "writes, 0.1, 20", "sticky, 2, 1", "sticky, 0.4, 5"})
    void writesAndSessionsStayWithAZoneThatServesThem(String type, double service, double slowdown) {
        simulate(1, 1, 500, site -> {
            Clients clients = site.clients(1, 4, cost("constant", service));
            clients.patience = 30;
            clients.writes = type.equals("writes");
            clients.homes = new int[clients.writes ? 0 : 1];
            site.measure(10);
            assertThat(site.trials()).isZero();
            site.slowPrimary(slowdown);
            site.measure(100);
            assertThat(clients.lost).as("lost").isZero();
            assertThat(site.trials()).as("trials").isZero();
            assertNothingMoved(site);
            assertThat(site.node().pool.samplerOrNull().untestedSlowZones())
                    .isEqualTo(slowdown == 1 ? List.of() : List.of("a"));
            site.slowPrimary(1);
            site.measure(15);
            assertThat(site.node().pool.samplerOrNull().untestedSlowZones()).isEmpty();
        });
    }

    @ParameterizedTest
    @CsvSource({"1, 1, 500, 4", "1, 10, 500, 4", "0, 10, 500, 1", "2, 10, 500, 4", "2, 0.001, 4, 8"})
    void neitherImpatientClientsNorAPeakSendWritesToTheStandby(int kind, double leaving, int workers, double rate) {
        simulate(1, 1, workers, site -> {
            Clients writers = site.clients(1, rate, cost("constant", 1.5));
            writers.writes = true;
            writers.patience = 60;
            Clients others = site.clients(kind, leaving, cost("constant", 1.5));
            others.patience = 1;
            others.paths = kind == 0 ? 1_000_000 : 1;
            site.measure(100);
            assertThat(writers.trials).isZero();
        });
    }

    @Tag("overload")
    @ParameterizedTest
    @CsvSource({"4, 40, 2, 10, 0", "500, 40, 2, 10, 0", "4, 40, 10, 25, 0", "4, 40, 30, 50, 20", "4, 4000, 60, 70, 0"})
    void writesLeaveAZoneThatLosesThemAndDoNotTestItsReturn(
            int workers, double slowdown, double patience, int within, int backlogSeconds) {
        simulate(1, 1, workers, site -> {
            Clients writers = site.clients(1, 20, USUAL);
            writers.writes = true;
            writers.patience = patience;
            site.measure(10);
            site.slowPrimary(slowdown);
            site.measure(within);
            assertThat(site.node().primaryShare()).as("share when slow").isZero();
            // The node sheds some writes until the backup has worked off those that were waiting for the primary.
            site.measure(backlogSeconds);
            assertThat(writers.lost).as("lost behind the backlog").isLessThanOrEqualTo(writers.served);
            assertThat(site.trials()).isZero();
            site.measure(40);
            assertThat(site.trials()).isZero();
            assertThat(writers.servedShare()).isGreaterThan(0.99);
            site.slowPrimary(1);
            site.backends.get(0).workers = 500;
            site.measure(400);
            assertThat(site.node().primaryShare()).isEqualTo(1);
        });
    }

    @Tag("overload")
    @Test
    void anUntestedZoneThatIsStillSlowIsEjectedAgain() {
        simulate(2, 2, 4, site -> {
            Clients writers = site.clients(1, 20, USUAL);
            writers.writes = true;
            site.measure(10);
            site.slowPrimary(40);
            site.measure(3600);
            assertThat(writers.servedShare()).isGreaterThan(0.98);
        });
    }

    @Test
    void aPageThatSetsCookiesIsATrialOnlyOnceItHasBecomeSlow() {
        for (double before : List.of(1.0, 15.0)) {
            simulate(1, 1, 500, site -> {
                Clients clients = site.clients(1, 4, USUAL);
                clients.getCookies = true;
                site.backends.forEach(backend -> backend.factor = before);
                site.measure(10);
                site.backends.forEach(backend -> backend.factor = 15);
                site.measure(40);
                assertThat(site.trials() > 0).isEqualTo(before == 1);
            });
        }
    }

    @Test
    void patientStickyClientsLeaveAZoneThatRespondsToNone() {
        simulate(1, 1, 500, site -> {
            Clients clients = site.clients(1, 4, USUAL);
            clients.stickTo(0);
            clients.patience = 60;
            site.measure(10);
            site.slowPrimary(4000);
            site.measure(20);
            assertThat(site.node().primaryShare()).isZero();
        });
    }

    @Test
    void trialsAreFewAndSpareImportantRequests() {
        simulate(1, 1, 4, site -> {
            Clients high = site.clients(1, 10, USUAL);
            high.priority = Priority.HIGH;
            Clients usual = failOver(site);
            site.measure(100);
            assertThat(usual.lost).isZero();
            assertThat(site.trials()).isBetween(10L, 20L);
            assertThat(high.trials).isZero();
        });
    }

    @Tag("overload")
    @ParameterizedTest
    @CsvSource({
        "constant, 4, 2, 0",
        "constant, 500, 60, 0",
        "exponential, 500, 2, 0",
        "exponential, 4, 60, 0",
        "constant, 4, 2, 20",
        "exponential, 500, 60, 20"
    })
    void nothingFlapsWhenAllZonesAreSlow(String shape, int workers, double patience, int backupLater) {
        simulate(2, 2, workers, site -> {
            site.clients(1, 20, cost(shape, 0.1)).patience = patience;
            site.measure(20);
            site.slowPrimary(40);
            site.measure(backupLater);
            site.backends.forEach(backend -> backend.factor = 40);
            site.measure(SECONDS);
            assertThat(site.node().transitions(ENDPOINT_EJECTED).size()).isLessThanOrEqualTo(2);
        });
    }

    @Tag("overload")
    @ParameterizedTest
    @CsvSource({
        "constant, 1, 400, 2",
        "constant, 2, 400, 2",
        "constant, 2, 400, 6",
        "exponential, 2, 400, 2",
        "constant, 2, 4, 2"
    })
    void nothingMovesWhenAllZonesRecoverTogether(String shape, int endpoints, int workers, double patience) {
        for (int seconds : IntStream.rangeClosed(4, 40).toArray()) {
            simulate(endpoints, endpoints, workers, site -> {
                site.clients(1, 15, cost(shape, 0.1));
                site.clients(1, 3, cost(shape, 0.1)).patience = patience;
                site.measure(10);
                site.backends.forEach(backend -> backend.factor = 40);
                site.measure(seconds);
                site.backends.forEach(backend -> backend.factor = 1);
                site.measure(30);
                assertNothingMoved(site);
            });
        }
    }

    @Test
    void noRequestIsDivertedOnceTheSuspectsHaveRecovered() {
        simulate(2, 2, 400, site -> {
            site.clients(1, 4, cost("constant", 0.1));
            site.measure(20);
            site.backends.forEach(backend -> backend.factor = 40);
            site.measure(4);
            site.backends.forEach(backend -> backend.factor = 1);
            site.measure(3);
            site.measure(30);
            assertThat(site.trials()).isZero();
        });
    }

    @Tag("overload")
    @ParameterizedTest
    @CsvSource({"1, 2", "2, 2", "1, 0.3"})
    void nothingMovesWhenTheEventsOfLongPollsResume(int endpoints, double eventAfter) {
        for (int seconds : IntStream.rangeClosed(4, 40).toArray()) {
            simulate(endpoints, endpoints, 10_000, site -> {
                site.clients(1, 10, cost("exponential", eventAfter)).patience = 10;
                site.measure(10);
                site.backends.forEach(backend -> backend.factor = 10_000);
                site.measure(seconds);
                site.backends.forEach(backend -> backend.factor = 1);
                site.measure(60);
                assertNothingMoved(site);
            });
        }
    }

    @Tag("overload")
    @ParameterizedTest
    @CsvSource({
        "exponential, 0.002, 2, 1, 100",
        "mixed, 0.1, 2, 50, 60",
        "mixed, 0.1, 20, 4, 10",
        "mixed, 0.1, 2, 4, 14",
        "constant, 2, 2, 50, 20",
        "exponential, 2, 3, 50, 20",
        "exponential, 2, 2, 1, 0.7",
        "exponential, 0.5, 2, 4, 14",
        "constant, 0.1, 2, 4, 100",
        "exponential, 0.1, 1, 4, 200",
        "constant, 2, 2, 4, 8"
    })
    void neitherNaturalLatencyNorLoadMovesTraffic(
            String shape, double service, int endpoints, int workers, double rate) {
        simulate(endpoints, endpoints, workers, site -> {
            Clients clients = site.clients(1, rate / 10, cost(shape, service));
            clients.patience = Math.max(2, 20 * service);

            site.measure(100 * service + 10);
            site.backends.forEach(backend -> backend.checksQueue = true);
            clients.rate(rate);
            site.measure(SECONDS);
            assertNothingMoved(site);
        });
    }

    @Tag("overload")
    @ParameterizedTest
    @CsvSource({
        // kind, rate, held for, patience, sticky, rate of the others
        "2, 20, 25, 60, false, 2", "1, 20, 25, 60, false, 2", "1, 7, 5, 60, false, 3", "2, 20, 25, 60, false, 0.001",
        "2, 5, 25, 60, true, 0.2", "1, 50, 5, 1, true, 6", "1, 50, 5, 2, false, 6", "2, 20, 5, 2, true, 1"
    })
    void longPollsAndClientsThatGiveUpMoveNoTraffic(
            int kind, double rate, double held, double patience, boolean sticky, double others) {
        simulate(2, 2, 4, site -> {
            site.clients(1, others, cost("exponential", 0.05));
            site.measure(30);
            Clients waiting = site.clients(kind, rate, random -> held);
            waiting.needsWorker = false;
            waiting.patience = patience;
            waiting.homes = new int[sticky ? 1 : 0];
            site.measure(SECONDS);
            assertNothingMoved(site);
            assertThat(site.trials()).as("trials").isLessThan(100 + (int) (SECONDS * (rate + others) / 50));
            if (sticky && patience > held) {
                assertThat(waiting.trials).as("sticky polls that went astray").isZero();
            }
        });
    }

    @Tag("overload")
    @ParameterizedTest
    @CsvSource({"constant, 2", "constant, 60", "exponential, 60"})
    void aBurstMovesNoTraffic(String shape, double patience) {
        simulate(1, 1, 4, site -> {
            Clients clients = site.clients(1, 20, cost(shape, 0.1));
            clients.patience = patience;
            site.backends.forEach(backend -> backend.checksQueue = true);
            for (int done = 0; done < SECONDS; done += 60) {
                site.measure(20);
                clients.burst(200);
                site.measure(40);
            }
            assertNothingMoved(site);
        });
    }

    @Tag("overload")
    @Test
    void clientsThatGiveUpDoNotMoveTheOtherStickyClients() {
        simulate(2, 0, 4, site -> {
            site.clients(1, 3, USUAL).stickTo(0);
            site.clients(1, 10, USUAL).stickTo(1);
            site.measure(30);
            Clients leaving = site.clients(1, 20, cost("constant", 5));
            leaving.needsWorker = false;
            leaving.stickTo(0);
            site.measure(SECONDS);
            assertNothingMoved(site);
        });
    }

    @Test
    void aColdStartMovesNoTraffic() {
        simulate(2, 2, 500, site -> {
            site.clients(1, 30, USUAL);
            site.slowPrimary(30);
            site.measure(3);
            site.slowPrimary(1);
            site.measure(30);
            assertNothingMoved(site);
        });
    }

    @Test
    void anEndpointThatServesNobodyGoesDownInTheUsualTime() {
        simulate(1, 1, 4, site -> {
            site.backends.forEach(backend -> backend.checksQueue = true);
            site.clients(1, 30, USUAL);
            site.measure(20);
            site.backends.get(0).workers = 0;
            site.measure(4.2);
            assertThat(site.node().transitions(ENDPOINT_DOWN)).hasSize(1);
        });
    }

    @ParameterizedTest
    @CsvSource({"L7, STATUS, 1", "L4, REFUSED, 1", "L4, TIMED_OUT, 1", "L7, TIMED_OUT, 0"})
    void servingExcusesOnlyACheckThatMayHaveQueued(Layer layer, Reason reason, int down) {
        simulate(1, 1, 4, site -> {
            site.clients(1, 20, USUAL);
            site.measure(5);
            site.backends.get(0).checkResult = ProbeResult.failed(layer, reason, "");
            site.measure(5);
            assertThat(site.node().transitions(ENDPOINT_DOWN)).hasSize(down);
        });
    }

    @Test
    void aDrilledZoneGetsNoTrialsAndReplacesNoSlowOne() {
        simulate(1, 1, 4, site -> {
            failOver(site);
            site.node()
                    .monitor
                    .setDrill(new InjectedFailure(
                            "b", false, true, true, (pool, member) -> member.tier() == 1, problem -> {}));
            site.measure(30);
            assertThat(site.trials()).isZero();
            assertThat(site.node().transitions(ENDPOINT_RETURNED)).hasSize(1);
            assertThat(site.node().primaryShare()).isEqualTo(1);
        });
    }

    @Tag("overload")
    @Test
    void latencyEjectionSparesASaturatedEndpoint() {
        simulate(5, 0, 1, site -> {
            site.clients(1, 100, cost("constant", 0.01));
            site.measure(10);
            site.clients(1, 200, cost("constant", 0.01)).stickTo(0);
            site.measure(90);
            assertNothingMoved(site);
        });
    }

    @Test
    void aSlowZoneReturnsWhenNoOtherServes() {
        simulate(1, 1, 4, site -> {
            failOver(site);
            site.backends.get(1).checkResult = ProbeResult.failed(Layer.L4, Reason.REFUSED, "");
            site.measure(30);
            assertThat(site.node().transitions(ENDPOINT_RETURNED)).hasSize(1);
            assertThat(site.node().primaryShare()).isEqualTo(1);
        });
    }

    @Test
    void theEjectionSurvivesAnUpgradeAndAReloadAndManualFailbackHolds() {
        simulate(1, 1, 4, site -> {
            failOver(site);
            site.node().upgrade();
            site.node().reload(CHECKED + "overload: on, failover: { failback: manual }");
            site.measure(60);
            assertThat(site.node().monitor.status().get(0).members().get(0).ejectedBecause())
                    .startsWith("slow: ");
            assertThat(site.node().transitions(ENDPOINT_RETURNED)).isEmpty();
            site.slowPrimary(1);
            site.measure(90);
            assertThat(site.node().transitions(ENDPOINT_RETURNED)).hasSize(1);
            assertThat(site.node().primaryShare()).isZero();
        });
    }

    @ParameterizedTest
    @CsvSource({"overload: off", "'overload: on, ejection: off'"})
    void aReloadCanTurnItOff(String keys) {
        simulate(1, 1, 4, site -> {
            failOver(site);
            site.node().reload(CHECKED + keys);
            site.measure(130);
            assertThat(site.trials()).isZero();
            assertThat(site.node().primaryShare()).isEqualTo(1);
        });
    }
}
