package io.millrace.proxy.backend.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.AdminState;
import io.millrace.proxy.config.Priority;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Goodput under overload. Unless a test says otherwise, a backend has 4 workers of 100 ms, and clients leave after 2 s. */
final class OverloadSimulationTest {

    private static final long SEED = Long.getLong("millrace.test.seed", 1);
    private static final int HOUR = 3600;
    private static final int CAPACITY = 40;
    private static final String ON = "overload: on";

    /** Distributions of the service time, each with a mean of 1. */
    enum Shape {
        CONSTANT,
        EXPONENTIAL,
        /** 30 % take twelve times as long as the rest. */
        MIXED;

        Clients.Cost times(double seconds) {
            return random -> seconds
                    * switch (this) {
                        case CONSTANT -> random.nextDouble(0.98, 1.02);
                        case EXPONENTIAL -> random.nextExponential();
                        case MIXED -> (random.nextDouble() < 0.3 ? 12 : 1) / 4.3;
                    };
        }
    }

    private Site site;
    private Clients normal;
    private Clients high;

    private void start(int nodes, int workers, String keys) {
        start(nodes, workers, keys, 1, 0);
    }

    private void start(int nodes, int workers, String keys, int primaries, int backups) {
        site = new Site(SEED, nodes)
                .zone(primaries, workers, false)
                .zone(backups, workers, true)
                .start(keys);
        normal = site.clients(1, 0, Shape.CONSTANT.times(0.1));
        high = site.clients(2, 0, Shape.CONSTANT.times(0.1));
        high.priority = Priority.HIGH;
    }

    private void offer(double perSecond, double seconds) {
        normal.rate(0.8 * perSecond);
        high.rate(0.2 * perSecond);
        site.run(seconds);
    }

    private void assertServes(double perSecond, double seconds) {
        site.clients.forEach(clients -> clients.countFrom(0));
        site.run(seconds);
        assertThat((normal.served + high.served) / seconds)
                .as("seed %d: %s", SEED, normal)
                .isGreaterThan(0.9 * perSecond);
    }

    @Test
    void withoutTheKeyNobodyIsServed() {
        start(1, 4, "overload: off");
        offer(2 * CAPACITY, 8);
        site.measure(20);
        assertThat(normal.servedShare()).isZero();
    }

    @ParameterizedTest
    @CsvSource({"1, 120", "2, 60", "3, 60"})
    void aBackupWithTwiceItsCapacityServesWhatItCanAndRecovers(int nodes, int seconds) {
        start(nodes, 4, "overload: on", 3, 1);
        offer(2 * CAPACITY, 10);
        site.nodes.forEach(node -> node.override(site.zones.get(0), AdminState.MAINTENANCE));
        site.run(8);

        for (int window : new int[] {20, seconds}) {
            assertServes(CAPACITY, window);
            assertThat(high.servedShare()).isGreaterThan(0.99);
            assertThat(normal.shedSeconds / normal.shed).isLessThan(0.5);
        }

        offer(0.6 * CAPACITY, 10);
        site.measure(30);
        assertThat(normal.servedShare()).isOne();
        offer(0.1 * CAPACITY, 20);
        assertThat(site.node().pool.counters().limiter().engaged()).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"1, 150, 150", "3, 150, 150", "1, 600, 160", "2, 300, 160"})
    void spillUsesTheBackupWithoutBuryingIt(int nodes, int offered, int possible) {
        start(nodes, 4, ON, 3, 1);
        offer(60, 10);
        assertThat(site.node().pool.picksByTier()[1]).isZero();
        offer(offered, 8);
        assertServes(possible, 30);
        assertThat(site.node().pool.counters().limiter().spilled()).isPositive();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "overload: { spill: false }",
                ON + ", failover: { overprovisioning: off }",
                ON + ", failover: { failback: manual }"
            })
    void withoutSpillTheBackupStaysIdle(String keys) {
        start(1, 4, keys, 3, 1);
        offer(150, 8);
        assertServes(3 * CAPACITY, 20);
        assertThat(site.node().pool.picksByTier()[1]).isZero();
    }

    @Tag("overload")
    @Test
    void manyEndpointsDoNotBuryTheLastOneWithoutALimit() {
        start(1, 4, "overload: on", 30, 0);
        offer(15 * CAPACITY, 3);
        offer(60 * CAPACITY, 8);
        assertServes(30 * CAPACITY, 5);
    }

    @ParameterizedTest
    @ValueSource(doubles = {0.5, 1})
    void theQueueStaysWithinThePatienceOfClientsOfASlowService(double seconds) {
        start(1, 40, ON);
        normal.cost = Shape.CONSTANT.times(seconds);
        normal.rate(80 / seconds);
        site.run(30);
        assertServes(40 / seconds, 60);
    }

    @Test
    void lowPriorityIsShedFirst() {
        start(1, 4, ON);
        Clients low = site.clients(3, 0, Shape.CONSTANT.times(0.1));
        low.priority = Priority.LOW;
        low.rate(60);
        offer(25, 10);
        site.measure(60);
        assertThat(normal.servedShare()).isGreaterThan(0.99);
        assertThat(low.servedShare()).isBetween(0.15, 0.3);
    }

    @Test
    void trafficThatIsAllHighIsStillLimited() {
        start(1, 4, ON);
        high.rate(3 * CAPACITY);
        site.run(8);
        assertServes(CAPACITY, 120);
    }

    @ParameterizedTest
    @CsvSource({"0.3, 2", "0.2, 4"})
    void aMinorityThatBypassesTheQueueDoesNotHideIt(double share, int load) {
        for (int seed = 0; seed < 6; seed++) {
            Site mixed = new Site(seed, 1).zone(1, 4, false).start(ON);
            Clients queued = mixed.clients(1, 25, Shape.CONSTANT.times(0.1));
            Clients quick = mixed.clients(2, 25 * share / (1 - share), random -> 0.05);
            quick.needsWorker = false;
            mixed.run(20);
            queued.rate(load * CAPACITY);
            quick.rate(load * CAPACITY * share / (1 - share));
            mixed.measure(30);
            assertThat(queued.served / 30.0).as("seed %d: %s", seed, queued).isGreaterThan(0.8 * CAPACITY);
        }
    }

    @Test
    void stickyClientsOverloadOnlyTheirOwnEndpoint() {
        start(1, 4, "overload: on", 2, 0);
        Clients sticky = site.clients(1, 0, Shape.CONSTANT.times(0.1));
        sticky.stickTo(0);
        sticky.rate(2 * CAPACITY);
        offer(20, 8);
        site.measure(60);
        assertThat(normal.servedShare()).isGreaterThan(0.99);
        assertThat(sticky.served / 60.0).isGreaterThan(0.85 * CAPACITY);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 4, 100})
    void aFixedLimitIsTheCeiling(int ceiling) {
        start(1, 4, ON + ", limits: { per-endpoint: " + ceiling + " }");
        offer(2 * CAPACITY, 8);
        assertServes(Math.min(CAPACITY, 10 * ceiling), 30);
        assertThat((normal.served + high.served) / 30.0).isLessThan(10.1 * ceiling);
    }

    @ParameterizedTest
    @CsvSource({"1, 1", "2, 1.5", "1, 1.87", "1, 10", "3, 10"})
    void aQueueFromBeforeTheStartDrains(int nodes, double seconds) {
        start(nodes, 4, ON);
        for (int i = 0; i < seconds * CAPACITY; i++) {
            site.backends.get(0).work(0.1, () -> {});
        }
        offer(2 * CAPACITY, 15 + seconds);
        assertServes(CAPACITY, 30);
    }

    /** The node takes the queue for the usual latency. Only some starts go wrong from that, so it takes many seeds to find one. */
    @ParameterizedTest
    @ValueSource(doubles = {1.5, 2})
    void aNodeThatStartsInFrontOfAQueueSoonServesMost(double load) {
        for (int seed = 0; seed < 100; seed++) {
            Site started = new Site(seed, 1).zone(1, 4, false).start(ON);
            for (int i = 0; i < CAPACITY; i++) {
                started.backends.get(0).work(0.1, () -> {});
            }
            Clients clients = started.clients(1, load * CAPACITY, Shape.CONSTANT.times(0.1));
            started.run(8);
            clients.countFrom(0);
            started.run(15);
            assertThat(clients.served / 15.0).as("seed %d: %s", seed, clients).isGreaterThan(0.75 * CAPACITY);
        }
    }

    /** A fifth of the responses are quick by nature, which must not make the others look queued. */
    @Test
    void aNodeThatStartsInFrontOfAQueueStopsSheddingWhenTheBackendGrows() {
        for (int seed = 0; seed < 10; seed++) {
            Site started = new Site(seed, 1).zone(1, 16, false).start(ON);
            for (int i = 0; i < 160; i++) {
                started.backends.get(0).work(0.1, () -> {});
            }
            Clients clients = started.clients(1, 2 * CAPACITY, random -> random.nextDouble() < 0.2 ? 0.005 : 0.5);
            started.run(12);
            started.backends.get(0).workers = 64;
            started.run(10);
            started.measure(15);
            assertThat(clients.servedShare()).as("seed %d: %s", seed, clients).isOne();
        }
    }

    /** Its usual latency is half of the clients' patience, but includes no queue. */
    @Test
    void aSurgeSoonAfterTheStartKeepsASlowServiceBusy() {
        start(1, 40, ON);
        normal.cost = Shape.CONSTANT.times(1);
        normal.rate(30);
        site.run(8);
        normal.rate(80);
        site.run(20);
        assertServes(40, 20);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void theLimitFollowsTheBackend(int nodes) {
        start(nodes, 4, ON);
        normal.rate(200);
        site.run(30);
        assertThat(site.nodes.stream()
                        .mapToDouble(node -> node.limit(0).saturatedPerSecond())
                        .sum())
                .isBetween(0.85 * CAPACITY, 1.15 * CAPACITY);

        normal.cost = Shape.CONSTANT.times(0.3);
        site.run(10);
        assertServes(CAPACITY / 3.0, 60);

        site.backends.get(0).workers = 100;
        site.run(15);
        assertServes(200, 10);
    }

    @ParameterizedTest
    @CsvSource({"/, 20, 200, 4", "/static, 0.001, 200, 20", "/, 0.002, 200, 4", "/, 0.002, 200, 20", "/, 0.001, 404, 4"
    })
    void requestsThatNeedNoWorkerDoNotMisleadTheLimit(String path, double seconds, int status, int perSecond) {
        start(1, 4, ON);
        Clients others = site.clients(path.length(), 0, random -> seconds);
        others.needsWorker = false;
        others.patience = 60;
        others.status = status;
        others.rate(perSecond);
        offer(2 * CAPACITY, 10);
        assertServes(CAPACITY, 60);
    }

    @Tag("overload")
    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void spillHoldsForAnHour(int nodes) {
        start(nodes, 4, ON, 3, 1);
        offer(150, 8);
        assertServes(150, HOUR);
    }

    /** Clients of a service that takes more than 100 ms are as much more patient, and it has as much longer to settle.
     * Two cases are short, because their hour would be 18 million and a billion requests. */
    @Tag("overload")
    @ParameterizedTest
    @CsvSource({
        "0.002, CONSTANT, 1, 1.25, 1, 3600",
        "0.002, EXPONENTIAL, 1, 2, 3, 3600",
        "0.002, MIXED, 1, 10, 2, 300",
        "0.002, CONSTANT, 500, 1.25, 3, 3",
        "0.02, MIXED, 8, 3, 2, 3600",
        "0.1, CONSTANT, 1, 10, 1, 3600",
        "0.1, EXPONENTIAL, 1, 2, 1, 3600",
        "0.1, CONSTANT, 4, 2, 1, 3600",
        "0.1, CONSTANT, 4, 2, 3, 3600",
        "0.1, CONSTANT, 4, 10, 3, 3600",
        "0.1, EXPONENTIAL, 4, 1.25, 2, 3600",
        "0.1, MIXED, 4, 10, 1, 3600",
        "0.1, EXPONENTIAL, 40, 2, 3, 3600",
        "0.5, MIXED, 100, 5, 2, 3600",
        "2, CONSTANT, 1, 2, 1, 3600",
        "2, EXPONENTIAL, 8, 10, 3, 3600",
        "2, CONSTANT, 500, 10, 1, 3600",
        "2, EXPONENTIAL, 500, 1.25, 2, 3600",
        "2, MIXED, 500, 2, 3, 3600"
    })
    void holdsTheTargets(double service, Shape shape, int workers, double load, int nodes, int seconds) {
        overload(service, shape, workers, load, nodes);
        assertServes(workers / service, seconds);
        assertThat(high.servedShare()).as("seed %d: %s", SEED, high).isGreaterThan(0.99);
    }

    /** Each node keeps at least one request at the endpoint, so the queue there is longer and some high requests come too late. */
    @Tag("overload")
    @ParameterizedTest
    @CsvSource({"CONSTANT, 10", "EXPONENTIAL, 2", "MIXED, 1.25"})
    void threeNodesShareASingleWorker(Shape shape, double load) {
        overload(0.1, shape, 1, load, 3);
        site.measure(HOUR);
        assertThat(normal.served + high.served).isGreaterThan(9L * HOUR);
        assertThat(high.servedShare()).as("seed %d: %s", SEED, high).isGreaterThan(0.88);
    }

    private void overload(double service, Shape shape, int workers, double load, int nodes) {
        start(nodes, workers, ON);
        double scale = Math.max(1, service / 0.1);
        double capacity = workers / service;
        for (Clients clients : List.of(normal, high)) {
            clients.cost = shape.times(service);
            clients.patience = 2 * scale;
        }
        offer(capacity / 2, 3 * scale);
        high.rate(0.4 * capacity);
        normal.rate((load - 0.4) * capacity);
        // Each of three nodes sees a third of the responses, so at ten times the capacity a longer backlog builds
        // first.
        site.run((nodes == 3 && load == 10 ? 16 : 8) * scale);
    }
}
