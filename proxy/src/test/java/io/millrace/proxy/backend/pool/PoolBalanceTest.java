package io.millrace.proxy.backend.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.outlier.Answer;
import io.millrace.healthcheck.outlier.Passage;
import io.millrace.healthcheck.pool.Routing;
import io.millrace.healthcheck.pool.Routing.Lane;
import io.millrace.healthcheck.tier.Mode;
import io.millrace.proxy.backend.balance.HashKey;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The algorithms where a pool uses them: with what is under way, lanes, trials, and over reloads. */
class PoolBalanceTest {
    private static final long LATER_NANOS = 1_000_000;

    private final Workers workers = new Workers(2, Transport.NIO, 1, 16);
    private final Worker worker = workers.all().get(0);
    private final List<Passage> open = new ArrayList<>();
    private long nowNanos = NanoClock.now();

    @AfterEach
    void stopWorkers() {
        workers.close();
    }

    private static List<PoolConfig> pools(String balance, String zones) {
        String text = """
                listeners: [ { name: l, bind: "127.0.0.1:0", protocol: http, pool: web } ]
                pools: [ { name: web, balance: %s, zones: [ %s ] } ]
                """.formatted(balance, zones);
        ConfigReader.Result result = ConfigReader.read("test.yaml", text);
        assertThat(result).as(text).isInstanceOf(ConfigReader.Valid.class);
        return ((ConfigReader.Valid) result).config().pools();
    }

    private static String zone(String name, String role, int from, int to) {
        return "{ name: " + name + ", role: " + role + ", endpoints: ["
                + IntStream.range(from, to)
                        .mapToObj(host -> "\"10.0.0." + host + ":80\"")
                        .collect(Collectors.joining(", "))
                + "] }";
    }

    private Pools poolsOf(String balance, int size) {
        return RoutedPools.of(Pools.none(workers.count(), 3)
                .next(pools(balance, zone("a", "primary", 1, size + 1)), null, Map.of()));
    }

    private Pool pool(String balance, int size) {
        return poolsOf(balance, size).named("web");
    }

    /** Picks and has it under way, seen by everybody from the next pick on. */
    private Endpoint begin(Pool pool, int workerIndex) {
        nowNanos += LATER_NANOS;
        Endpoint picked = pool.pickOrNull(workers.all().get(workerIndex), null, 0, nowNanos);
        Passage passage = new Passage();
        passage.begin(picked.traffic(), workerIndex, nowNanos);
        open.add(passage);
        return picked;
    }

    private static long key(int number) {
        byte[] text = ("client " + number).getBytes(StandardCharsets.US_ASCII);
        return HashKey.of(text, 0, text.length);
    }

    private Endpoint pick(Pool pool, int client) {
        nowNanos += LATER_NANOS;
        return pool.pickOrNull(worker, null, key(client), nowNanos);
    }

    private static int[] underWay(Pool pool) {
        return pool.endpoints().stream()
                .mapToInt(endpoint -> endpoint.traffic().inFlight())
                .toArray();
    }

    @ParameterizedTest
    @ValueSource(strings = {"least-connections", "least-request"})
    void whatAnotherWorkerHasUnderWayCounts(String balance) {
        Pool pool = pool(balance, 2);
        for (int i = 0; i < 40; i++) {
            begin(pool, i < 30 ? 0 : 1);
        }
        assertThat(underWay(pool)).containsExactly(20, 20);
        Endpoint first = pool.endpoints().get(0);
        for (int i = 0; i < 10; i++) {
            new ArrayList<>(open).get(i).end();
        }
        int[] left = underWay(pool);
        while (Arrays.stream(underWay(pool)).sum() < 60) {
            begin(pool, 1);
        }
        assertThat(underWay(pool))
                .as("after %s for %s", Arrays.toString(left), first)
                .containsExactly(30, 30);
    }

    @Test
    void picksOfOneInstantCountBeforeTheyAreLookedAt() {
        Pool pool = pool("least-connections", 5);
        Map<Endpoint, Integer> picks = new HashMap<>();
        for (int i = 0; i < 50; i++) {
            picks.merge(pool.pickOrNull(worker, null, 0, nowNanos), 1, Integer::sum);
        }
        assertThat(picks.values()).containsOnly(10).hasSize(5);
    }

    @Test
    void aSlowEndpointIsLeftAndWhatIsKnownOfItStaysOverAReload() {
        Pools before = poolsOf("peak-ewma", 3);
        Pool pool = before.named("web");
        Endpoint slow = pool.endpoints().get(1);
        for (Endpoint endpoint : pool.endpoints()) {
            answer(endpoint, endpoint == slow ? 900_000_000 : 1_000_000);
        }
        Pool after = RoutedPools.of(before.next(pools("peak-ewma", zone("a", "primary", 1, 4)), null, Map.of()))
                .named("web");
        for (int i = 0; i < 100; i++) {
            assertThat(pick(pool, i)).isNotSameAs(slow);
            assertThat(pick(after, i)).isNotSameAs(slow);
        }
        nowNanos += 200_000_000_000L;
        for (Endpoint endpoint : pool.endpoints()) {
            answer(endpoint, 1_000_000);
        }
        assertThat(IntStream.range(0, 90).filter(i -> pick(after, i) == slow).count())
                .isEqualTo(30);
    }

    private void answer(Endpoint endpoint, long tookNanos) {
        Passage passage = new Passage();
        passage.begin(endpoint.traffic(), 0, nowNanos - tookNanos);
        passage.answered(Answer.OK, nowNanos);
        passage.end();
    }

    @ParameterizedTest
    @ValueSource(strings = {"maglev", "rendezvous"})
    void aClientKeepsItsEndpointOverAReloadInAnotherOrderAndTheLossOfAnother(String balance) {
        Pools before = poolsOf(balance, 10);
        Pool pool = before.named("web");
        String others = "{ name: b, role: primary, endpoints: [ \"10.0.0.9:80\", \"10.0.0.8:80\" ] }, "
                + zone("c", "primary", 1, 8);
        Pool after = RoutedPools.of(before.next(pools(balance, others), null, Map.of()))
                .named("web");
        int moved = 0;
        int lost = 0;
        for (int client = 0; client < 2000; client++) {
            String had = pick(pool, client).identity().hostAndPort();
            String has = pick(after, client).identity().hostAndPort();
            lost += had.equals("10.0.0.10:80") ? 1 : 0;
            moved += had.equals(has) ? 0 : 1;
        }
        assertThat(lost).as("a tenth of 2000").isBetween(150, 250);
        assertThat(moved).as("of which %d had to", lost).isBetween(lost, lost + (balance.equals("maglev") ? 100 : 0));
    }

    @ParameterizedTest
    @ValueSource(strings = {"maglev", "rendezvous"})
    void aClientStaysInItsLaneAndMovesOnlyWithTheShares(String balance) {
        Pools pools = RoutedPools.of(Pools.none(workers.count(), 3)
                .next(pools(balance, zone("a", "primary", 1, 4) + ", " + zone("b", "backup", 4, 7)), null, Map.of()));
        Pool pool = pools.named("web");
        route(pool, 0.7);
        List<Endpoint> had = new ArrayList<>();
        for (int client = 0; client < 2000; client++) {
            had.add(pick(pool, client));
            assertThat(pick(pool, client)).isSameAs(had.get(client));
        }
        assertThat(had.stream()
                        .filter(endpoint -> endpoint.identity().zone().equals("a"))
                        .count())
                .isBetween(1300L, 1500L);
        route(pool, 0.8);
        int moved = 0;
        for (int client = 0; client < 2000; client++) {
            Endpoint has = pick(pool, client);
            moved += has == had.get(client) ? 0 : 1;
            assertThat(has == had.get(client) || has.identity().zone().equals("a"))
                    .isTrue();
        }
        assertThat(moved).as("a tenth").isBetween(150, 250);
    }

    private static void route(Pool pool, double share) {
        int[] ones = {1, 1, 1};
        pool.route(new Routing(
                Mode.NORMAL,
                List.of(
                        new Lane(0, share, new int[] {0, 1, 2}, ones),
                        new Lane(1, 1 - share, new int[] {3, 4, 5}, ones))));
    }

    @Test
    void aRoutingThatChangesSharesAloneBuildsNoTableAnew() {
        Pool pool = pool("maglev", 6);
        route(pool, 0.5);
        Lanes before = pool.lanes();
        route(pool, 0.6);
        assertThat(pool.lanes().plan(0)).isSameAs(before.plan(0));
        assertThat(pool.lanes().plan(1)).isSameAs(before.plan(1));
    }

    @Test
    void oneThatReturnsGetsTheKeysOfItsWeightAndNoOthersMove() {
        Pool pool = pool("maglev", 10);
        int[] members = IntStream.range(0, 10).toArray();
        int[] cold = new int[10];
        Arrays.fill(cold, 100);
        cold[3] = 10;
        pool.route(new Routing(Mode.NORMAL, List.of(new Lane(0, 1, members, cold))));
        int atStart = keysOf(pool, 3);
        cold = cold.clone();
        cold[3] = 50;
        pool.route(new Routing(Mode.NORMAL, List.of(new Lane(0, 1, members, cold))));
        assertThat(atStart).as("of 3000, a hundredth").isBetween(15, 55);
        assertThat(keysOf(pool, 3)).as("a nineteenth").isBetween(120, 200);
    }

    @ParameterizedTest
    @ValueSource(strings = {"round-robin", "least-request", "least-connections", "peak-ewma", "maglev", "rendezvous"})
    void oneThatStartsSlowlyHasTheShareOfItsWeightUnderWayThoughItIsTheLeastBusy(String balance) {
        Pool pool = pool(balance, 3);
        pool.route(new Routing(Mode.NORMAL, List.of(new Lane(0, 1, new int[] {0, 1, 2}, new int[] {10, 100, 100}))));
        for (int client = 0; client < 4_200; client++) {
            new Passage().begin(pick(pool, client).traffic(), 0, nowNanos);
        }
        assertThat(underWay(pool)[0]).as("a twenty-first").isBetween(150, 250);
    }

    private int keysOf(Pool pool, int index) {
        return (int) IntStream.range(0, 3000)
                .filter(client -> pick(pool, client) == pool.endpoints().get(index))
                .count();
    }

    @Test
    void theFirstInTheFileServesAloneAndGrowsSlowlyWhenItReturns() {
        Pool pool = pool("first-available", 3);
        assertThat(IntStream.range(0, 20).mapToObj(i -> pick(pool, i)))
                .containsOnly(pool.endpoints().get(0));
        pool.endpoints().get(0).passOver().failed(nowNanos);
        assertThat(pick(pool, 1)).isSameAs(pool.endpoints().get(1));
        pool.endpoints().get(0).passOver().succeeded();
        pool.route(new Routing(Mode.NORMAL, List.of(new Lane(0, 1, new int[] {0, 1, 2}, new int[] {20, 100, 100}))));
        long first = IntStream.range(0, 100)
                .filter(i -> pick(pool, i) == pool.endpoints().get(0))
                .count();
        assertThat(first).isBetween(18L, 22L);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "round-robin",
                "least-request",
                "least-connections",
                "peak-ewma",
                "maglev",
                "rendezvous",
                "first-available"
            })
    void everyAlgorithmTriesEachEndpointOnceThenGivesUp(String balance) {
        Pool pool = RoutedPools.of(Pools.none(workers.count(), 3)
                        .next(
                                pools(balance, zone("a", "primary", 1, 5) + ", " + zone("b", "backup", 5, 7)),
                                null,
                                Map.of()))
                .named("web");
        pool.endpoints().get(2).passOver().failed(nowNanos + LATER_NANOS);
        List<Endpoint> tried = new ArrayList<>();
        for (Endpoint next = pool.pickOrNull(worker, tried, key(1), nowNanos);
                next != null;
                next = pool.pickOrNull(worker, tried, key(1), nowNanos)) {
            tried.add(next);
        }
        assertThat(tried).doesNotHaveDuplicates().hasSize(6);
        assertThat(tried.subList(0, 3))
                .extracting(endpoint -> endpoint.identity().zone())
                .containsOnly("a");
        assertThat(tried.get(5))
                .as("passed over, so the last")
                .isSameAs(pool.endpoints().get(2));
    }
}
