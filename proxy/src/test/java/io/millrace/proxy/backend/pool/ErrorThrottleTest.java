package io.millrace.proxy.backend.pool;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.millrace.healthcheck.outlier.Answer;
import io.millrace.healthcheck.outlier.Passage;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.loop.Workers;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Shares of endpoints that fail at once, with simulated clients that send one request after the other. */
class ErrorThrottleTest {
    private static final long MILLI = 1_000_000;
    private static final String BOUNDED = ", hash: { bounded-load: 1.25 }";
    private static final Workers WORKERS = new Workers(2, Transport.NIO, 1, 16);

    private static final Backend HEALTHY = new Backend(100, 0, 0);
    private static final Backend FAILING = new Backend(100, 1, 1);

    private record Backend(long okMillis, double errorRate, long errorMillis) {}

    private record Request(int client, Passage passage, boolean error, long endNanos) {}

    private final SplittableRandom random = new SplittableRandom(7);
    private Answer errorKind = Answer.APP_FAILURE;
    private long nowNanos;

    @AfterAll
    static void stopWorkers() {
        WORKERS.close();
    }

    static Stream<Arguments> algorithmsAndClients() {
        return Stream.of(
                        "least-request",
                        "least-connections",
                        "peak-ewma",
                        "maglev" + BOUNDED,
                        "rendezvous" + BOUNDED,
                        "round-robin")
                .flatMap(balance -> Stream.of(1, 2, 8, 200).map(clients -> Arguments.of(balance, clients)));
    }

    @ParameterizedTest
    @MethodSource("algorithmsAndClients")
    void aFailingEndpointGetsAtMostItsShareAndWinsItBack(String balance, int clients) {
        Pool pool = pool(balance, endpoints(3));
        assertThat(shares(pool, clients, 900, FAILING, HEALTHY, HEALTHY)[0]).isBetween(0.02, 0.34);

        shares(pool, clients, 900, HEALTHY, HEALTHY, HEALTHY);
        assertThat(shares(pool, clients, 3000, HEALTHY, HEALTHY, HEALTHY)[0]).isCloseTo(1 / 3.0, within(0.04));
    }

    @ParameterizedTest
    @MethodSource("algorithmsAndClients")
    void soDoesOneThatFailsHalfOfItsRequests(String balance, int clients) {
        double[] shares =
                shares(pool(balance, endpoints(3)), clients, 3000, new Backend(100, 0.5, 1), HEALTHY, HEALTHY);
        assertThat(shares[0]).isLessThan(0.34);
    }

    @ParameterizedTest
    @ValueSource(strings = {"least-request", "least-connections", "peak-ewma"})
    void theOnlyHealthyEndpointKeepsItsShare(String balance) {
        double[] shares = shares(pool(balance, endpoints(4)), 16, 3000, FAILING, FAILING, FAILING, HEALTHY);
        assertThat(shares[3]).isGreaterThan(0.25);
    }

    @Test
    void theShareFollowsTheWeight() {
        Pool pool = pool("least-connections", "endpoints: [ 10.0.0.1:80, { address: 10.0.0.2:80, weight: 9 } ]");
        assertThat(shares(pool, 20, 2000, FAILING, HEALTHY)[0]).isBetween(0.04, 0.1);
    }

    @ParameterizedTest
    @ValueSource(doubles = {0.02, 0.1, 0.3, 0.6, 1})
    void errorsThatAllEndpointsReturnLeaveTheBalanceAlone(double rate) {
        Backend fast = new Backend(10, rate, 10);
        Backend slow = new Backend(100, rate, 100);
        Pool pool = pool("least-connections", endpoints(3));
        shares(pool, 30, 3000, fast, slow, slow);
        assertThat(shares(pool, 30, 10_000, fast, slow, slow)[0]).isCloseTo(10 / 12.0, within(0.03));
    }

    @Test
    void gatewayFailuresThatAllEndpointsReturnLeaveLatencyEstimatesAlone() {
        errorKind = Answer.GATEWAY_FAILURE;
        Backend slow = new Backend(100, 0.2, 100);
        double[] shares = shares(pool("peak-ewma", endpoints(2)), 1, 3000, new Backend(10, 0.2, 10), slow);
        assertThat(shares[0]).isGreaterThan(0.9);
    }

    @Test
    void gatewayFailuresOfOneEndpointRaiseItsLatencyEstimate() {
        errorKind = Answer.GATEWAY_FAILURE;
        Pool pool = pool("peak-ewma", endpoints(2));
        assertThat(shares(pool, 1, 1000, FAILING, HEALTHY)[0]).isLessThan(0.1);

        shares(pool, 1, 300, HEALTHY, HEALTHY);
        assertThat(shares(pool, 1, 1000, HEALTHY, HEALTHY)[0]).isCloseTo(0.5, within(0.05));
    }

    @Test
    void throttlingMovesNothingToTheBackupZone() {
        Pool pool = pool(
                "least-connections",
                "zones: [ { name: a, " + endpoints(2) + " }, { name: b, role: backup, endpoints: [ 10.0.1.1:80 ] } ]");
        assertThat(shares(pool, 8, 1000, FAILING, HEALTHY, HEALTHY)[2]).isZero();

        List<Endpoint> tried = new ArrayList<>(List.of(pool.endpoints().get(1)));
        for (int retry = 0; retry < 10; retry++) {
            assertThat(pool.pickOrNull(WORKERS.all().get(0), tried, 0, nowNanos))
                    .isSameAs(pool.endpoints().get(0));
        }
    }

    private static String endpoints(int count) {
        return IntStream.rangeClosed(1, count)
                .mapToObj(host -> "10.0.0." + host + ":80")
                .collect(Collectors.joining(", ", "endpoints: [ ", " ]"));
    }

    private static Pool pool(String balance, String endpoints) {
        String text = """
                listeners: [ { name: l, bind: "127.0.0.1:0", protocol: http, pool: web } ]
                pools: [ { name: web, balance: %s, %s } ]
                """.formatted(balance, endpoints);
        ConfigReader.Result result = ConfigReader.read("test.yaml", text);
        assertThat(result).as(text).isInstanceOf(ConfigReader.Valid.class);
        return RoutedPools.of(Pools.none(WORKERS.count(), 3)
                        .next(((ConfigReader.Valid) result).config().pools(), null, Map.of()))
                .named("web");
    }

    private double[] shares(Pool pool, int clients, int requests, Backend... backends) {
        double[] shares = new double[backends.length];
        PriorityQueue<Request> open = new PriorityQueue<>(Comparator.comparingLong(Request::endNanos));
        for (int sent = 0; sent < requests; sent++) {
            int client = sent < clients ? sent : finish(open.remove());
            int worker = client % WORKERS.count();
            nowNanos += MILLI / 10;
            Endpoint picked = pool.pickOrNull(WORKERS.all().get(worker), null, random.nextLong(), nowNanos);
            Backend backend = backends[pool.placeOf(picked)];
            shares[pool.placeOf(picked)] += 1.0 / requests;
            Passage passage = new Passage();
            passage.begin(picked.traffic(), worker, nowNanos);
            boolean error = random.nextDouble() < backend.errorRate();
            long tookNanos = (error ? backend.errorMillis() : backend.okMillis()) * MILLI;
            open.add(new Request(client, passage, error, nowNanos + tookNanos));
        }
        while (!open.isEmpty()) {
            finish(open.remove());
        }
        return shares;
    }

    /** Returns the client, which is free for its next request. */
    private int finish(Request request) {
        nowNanos = Math.max(nowNanos, request.endNanos());
        request.passage().answered(request.error() ? errorKind : Answer.OK, nowNanos);
        request.passage().end();
        return request.client();
    }
}
