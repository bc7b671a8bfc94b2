package io.millrace.proxy.backend.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.BiConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Ordinary situations in which {@code overload} must lose no request. Most run with six seeds, on one to three nodes. */
final class NoHarmSimulationTest {

    private static final int SPARE = 10_000;

    private static void assertAllServed(int workers, BiConsumer<Site, Clients> situation) {
        for (int seed = 0; seed < 6; seed++) {
            Site site = new Site(seed, 1 + seed % 3).zone(1, workers, false).start("overload: on");
            Clients clients = site.clients(1, 0, random -> random.nextDouble(0.098, 0.102));
            situation.accept(site, clients);
            assertThat(clients.servedShare()).as("seed %d: %s", seed, clients).isOne();
        }
    }

    @Test
    void trafficTriplesAndSomeOfItIsSlowByNature() {
        triple(60);
    }

    /** By chance, the first slow responses can outnumber the quick ones for a moment. That takes many seeds to find. */
    @Test
    void theFirstSlowResponsesAreNoQueue() {
        for (int seed = 0; seed < 200; seed++) {
            Site site = new Site(seed, 1).zone(1, SPARE, false).start("overload: on");
            Clients clients = site.clients(1, 30, random -> 0.1);
            site.run(6);
            clients.cost = random -> random.nextDouble() < 0.3 ? 1.2 : 0.1;
            clients.rate(90);
            site.run(3);
            assertThat(site.node().pool.counters().limiter().enqueued())
                    .as("seed %d", seed)
                    .isZero();
        }
    }

    @Tag("overload")
    @Test
    void trafficThatIsSlowByNatureLastsAnHour() {
        triple(3600);
    }

    private static void triple(int seconds) {
        assertAllServed(SPARE, (site, clients) -> {
            clients.rate(30);
            site.run(10);
            clients.cost = random -> random.nextDouble() < 0.3 ? 1.2 : 0.1;
            clients.rate(90);
            site.run(seconds);
            assertThat(site.node().pool.counters().limiter().enqueued()).isZero();
        });
    }

    @ParameterizedTest
    @ValueSource(doubles = {0, 0.1, 0.4})
    void theDatabaseBecomesSlow(double sigma) {
        assertAllServed(SPARE, (site, clients) -> {
            clients.patience = 10;
            clients.rate(100);
            site.run(10);
            clients.cost = random -> Math.exp(sigma * random.nextGaussian());
            site.run(30);
        });
    }

    @Test
    void aBackendStartsCold() {
        assertAllServed(SPARE, (site, clients) -> {
            clients.rate(100);
            for (int step = 0; step < 100; step++) {
                double seconds = 1.5 - step * 0.014;
                clients.cost = random -> seconds * random.nextDouble(0.7, 1.3);
                site.run(0.1);
            }
        });
    }

    @ParameterizedTest
    @ValueSource(doubles = {0.5, 0.9, 1})
    void requestsAreLongPolls(double share) {
        assertAllServed(SPARE, (site, clients) -> {
            clients.patience = 60;
            clients.cost = random -> random.nextDouble() < share ? Math.min(30, 20 * random.nextExponential()) : 0.1;
            clients.rate(30);
            site.run(60);
            clients.rate(90);
            site.run(40);
        });
    }

    @ParameterizedTest
    @CsvSource({"15000, 0.01", "400, 0.3", "120, 2"})
    void aBurstPasses(int perSecond, double seconds) {
        assertAllServed(4, (site, clients) -> {
            clients.patience = 10;
            clients.rate(20);
            site.run(10);
            clients.rate(perSecond);
            site.run(seconds);
            clients.rate(20);
            site.run(30);
        });
    }

    @Test
    void aFixedNumberOfClientsKeepsTheBackendBusy() {
        assertAllServed(4, (site, clients) -> {
            clients.closedLoop = true;
            clients.burst(60);
            site.run(60);
        });
    }

    @ParameterizedTest
    @CsvSource({"/report, 0.5, 0.5", "/, 2, 0.5", "/, 20, 0.02"})
    void aFewClientsAbandonManyRequests(String path, double othersPerSecond, double patience) {
        assertAllServed(SPARE, (site, clients) -> {
            Clients impatient = site.clients(path.length(), 0, random -> 5);
            impatient.patience = patience;
            impatient.rate(50);
            clients.rate(othersPerSecond);
            site.run(60);
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 30})
    void oneRouteHasRunOutOfItsOwnWorkers(int othersPerSecond) {
        assertAllServed(4, (site, clients) -> {
            site.clients(3, 0, random -> 0.5).rate(30);
            clients.needsWorker = false;
            clients.rate(othersPerSecond);
            site.run(60);
        });
    }

    @Test
    void clientsAbandonRequestsForManyPathsWhileTheOthersAreFew() {
        assertAllServed(SPARE, (site, clients) -> {
            clients.rate(2);
            site.run(20);
            for (int path = 0; path < 60; path++) {
                Clients impatient = site.clients(2 + path, 0, random -> 3);
                impatient.patience = 1.2;
                impatient.rate(0.5);
            }
            site.run(40);
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 10})
    void longPollsAreRenewedWhileNothingHappens(int renewalSeconds) {
        assertAllServed(SPARE, (site, clients) -> {
            clients.patience = renewalSeconds;
            clients.cost = random -> 2 * random.nextExponential();
            clients.rate(10);
            site.run(60);
            clients.cost = random -> 1000;
            site.run(30);
            assertThat(clients.shed).isZero();
            assertThat(site.node().pool.counters().limiter().waiting()).isZero();

            clients.cost = random -> random.nextDouble(2);
            site.run(renewalSeconds + 1);
            site.measure(20);
        });
    }

    @ParameterizedTest
    @CsvSource({"3", "6"})
    void patientClientsOfASlowDatabaseAreServedThoughMostLeave(int patientPerSecond) {
        assertAllServed(SPARE, (site, clients) -> {
            Clients impatient = site.clients(1, 0, clients.cost);
            impatient.rate(30);
            clients.patience = 6;
            clients.rate(patientPerSecond);
            site.run(10);
            clients.cost = random -> random.nextDouble(3.9, 4.1);
            impatient.cost = clients.cost;
            site.run(12);
            site.measure(60);
        });
    }

    @Test
    void abandonedRequestsAmongVaryingLatenciesAreNoQueue() {
        assertAllServed(SPARE, (site, clients) -> {
            Clients impatient = site.clients(1, 0, random -> 5);
            impatient.patience = 0.7;
            impatient.rate(20);
            clients.patience = 20;
            clients.cost = random -> 0.5 * random.nextExponential();
            clients.rate(10);
            site.run(120);
        });
    }
}
