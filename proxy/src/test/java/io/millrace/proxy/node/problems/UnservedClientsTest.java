package io.millrace.proxy.node.problems;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.control.report.InForce;
import io.millrace.proxy.node.metrics.RouteTallies;
import io.millrace.proxy.stats.outcome.Cause;
import io.millrace.proxy.stats.outcome.Outcome;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.traffic.client.ClientOutcome;
import io.millrace.proxy.traffic.http.Failure;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.IntConsumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The problems that follow from outcomes, second by second on a moved clock. */
class UnservedClientsTest {
    private static final Cause DENIED = new Cause(Outcome.REFUSED, "auth_denied");
    private static final String CONFIG = """
            listeners:
              - name: web
                bind: 127.0.0.1:0
                protocol: http
                routes: [ { name: pay, match: { path: /pay }, pool: shop }, { name: rest, pool: shop } ]
            pools:
              - name: shop
                overload: %s
                zones:
                  - { name: a, endpoints: [ 127.0.0.1:1, 127.0.0.1:2, 127.0.0.1:3 ] }
                  - { name: b, role: backup, endpoints: [ 127.0.0.1:4 ] }
            """;

    private static TestNode node;

    private final UnservedClients clients = new UnservedClients();
    private final List<String> seen = new ArrayList<>();
    private final RouteTallies tallies = new RouteTallies();

    @BeforeAll
    static void start() throws Exception {
        node = TestNode.start(1, CONFIG.formatted("off"));
        node.node().problems().stop();
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @BeforeEach
    void settle() throws Exception {
        overload("off");
        run(70, second -> {});
    }

    private void overload(String value) throws Exception {
        reload(CONFIG.formatted(value));
    }

    private void reload(String config) throws Exception {
        node.reload(config);
        tallies.update(node.node().inForce().config());
        clients.configure(node.node().inForce(), tallies);
    }

    private void count(int times, Cause cause, String route, int endpoint) {
        InForce active = node.node().inForce();
        Pool pool = active.pools().get(0);
        for (int i = 0; i < times; i++) {
            ClientOutcome.count(
                    cause,
                    active.listeners().get(0).listener().outcomes(),
                    tallies.ofOrNull("web", route),
                    pool,
                    pool.endpoints().get(endpoint));
        }
    }

    private List<String> run(int seconds, int rate, Cause cause) {
        return run(seconds, second -> count(rate, cause, "rest", second % 3));
    }

    /** Returns the problems at the end. */
    private List<String> run(int seconds, IntConsumer traffic) {
        List<String> texts = List.of();
        for (int second = 0; second < seconds; second++) {
            traffic.accept(second);
            texts = clients.sample(0).stream().map(each -> each.report().text()).toList();
            seen.addAll(texts);
        }
        return texts;
    }

    @Test
    void aRenamedPoolHasItsProblemOnceAndUnderItsNewName() throws Exception {
        reload(CONFIG.formatted("off").replace("shop", "store"));

        assertThat(run(6, 1, Cause.SLOW_RESPONSE)).singleElement().asString().startsWith("pool store");
    }

    @Test
    void amongManyIdlePoolsAndRoutesAProblemBeginsAndEndsOnTime() throws Exception {
        StringBuilder routes = new StringBuilder("routes: [ ");
        StringBuilder pools = new StringBuilder();
        for (int i = 0; i < 200; i++) {
            routes.append("{ match: { path: /%d }, pool: p%d }, ".formatted(i, i));
            pools.append("  - { name: p%d, zones: [ { name: a, endpoints: [ 127.0.0.1:5 ] } ] }\n".formatted(i));
        }
        reload(CONFIG.formatted("off").replace("routes: [ ", routes) + pools);
        run(3, second -> {});

        assertThat(run(6, 1, Cause.SLOW_RESPONSE)).singleElement().asString().startsWith("pool shop");
        assertThat(run(10, second -> {})).hasSize(1);
        assertThat(run(1, second -> {})).isEmpty();
        run(20, 10, Cause.SERVED);
        assertThat(run(10, 10, DENIED)).singleElement().asString().contains("route rest");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 500})
    void aSlowZoneIsNamedUntilServiceIsBack(int rate) {
        run(20, rate, Cause.SERVED);
        assertThat(run(6, rate, Cause.SLOW_RESPONSE))
                .containsExactly(
                        "pool shop, zone a: 100 % of the pool's clients go unserved:"
                                + " the backends are too slow or overloaded; set overload: on, or lower timeouts.response-head");
        assertThat(run(6, second -> count(rate, Cause.SERVED, "rest", 3))).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "ABANDONED, queued, lower limits.queue-timeout",
        "SHED, queue_timeout, limits.queue-timeout",
        "SHED, queue_full, limits.queue is full"
    })
    void limitsAreNamedOnlyIfThePoolHasThem(Outcome outcome, String word, String key) throws Exception {
        Cause cause = new Cause(outcome, word);
        overload("on");
        assertThat(run(6, 1, cause)).singleElement().asString().doesNotContain("limits.");
        overload("on\n    limits: { per-endpoint: 4 }");
        assertThat(run(70, 1, cause)).singleElement().asString().contains(key);
    }

    @ParameterizedTest
    @CsvSource({"FAILED, backend_5xx", "FAILED, grpc_error", "FAILED, stalled", "ABANDONED, stalled_body"})
    void errorsAndStallsNameOverloadOnlyIfThePoolLacksIt(Outcome outcome, String word) throws Exception {
        assertThat(run(6, 1, new Cause(outcome, word)))
                .singleElement()
                .asString()
                .contains("overload: on");
        overload("on");
        assertThat(run(6, 1, new Cause(outcome, word)))
                .singleElement()
                .asString()
                .doesNotContain("overload");
    }

    @Test
    void oneSlowEndpointOfThreeIsNamedWithoutABreakAtOneRequestASecond() {
        IntConsumer traffic =
                second -> count(1, second % 3 == 2 ? Cause.SLOW_RESPONSE : Cause.SERVED, "rest", second % 3);
        run(9, traffic);
        seen.clear();
        run(300, traffic);
        assertThat(seen).hasSize(300).allMatch(text -> text.startsWith("pool shop, zone a, endpoint 127.0.0.1:3: "));
        assertThat(run(11, second -> {})).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"pay, 0, route pay", "rest, 1, endpoint 127.0.0.1:2"})
    void aSmallPartOfABusyPoolIsNamed(String route, int endpoint, String place) {
        assertThat(run(6, second -> {
                    count(1000, Cause.SERVED, "rest", 0);
                    count(1, Cause.BACKEND_5XX, route, endpoint);
                }))
                .singleElement()
                .asString()
                .contains(place + ": 100 % of its clients");
    }

    @ParameterizedTest
    @CsvSource({
        "SHED, queue_timeout, pool shop, timeouts.response-head",
        "SHED, queue_full, pool shop, its queue is full",
        "SHED, listener_full, listener web, max-connections",
        "SHED, too_many_handshakes, listener web, tls.max-handshakes",
        "SHED, handshake_overload, listener web, ECDSA",
        "SHED, node_full, this node, limits.connections",
        "SHED, out_of_memory, this node, node.memory-budget",
        "SHED, out_of_resources, this node, file descriptor limit",
        "FAILED, head_too_late, pool shop, timeouts.response-head",
        "FAILED, unavailable, pool shop, check the endpoints",
        "FAILED, auth_failed, 'listener web, route rest', check auth",
        "SHED, auth_overloaded, 'listener web, route rest', add capacity to the service of auth",
        "COVERED, stale, pool shop, cache.stale-if-error"
    })
    void oneCauseGivesOneProblemWithItsKey(Outcome outcome, String word, String place, String key) {
        assertThat(run(6, 1, new Cause(outcome, word)))
                .singleElement()
                .asString()
                .startsWith(place)
                .contains(key);
        assertThat(run(6, 1, Cause.SERVED)).isEmpty();
    }

    @Test
    void aResponseTimeoutFirstAdvisesTheTimeoutOfTheRoute() {
        assertThat(run(6, 1, new Cause(Outcome.FAILED, "head_too_late")))
                .singleElement()
                .asString()
                .containsSubsequence("long polls", "the route's timeouts.response-head", "overload: on");
    }

    @Test
    void aBackupZoneIsAdvisedOnlyIfThePoolHasNone() throws Exception {
        Cause unavailable = Failure.UNAVAILABLE.cause();
        assertThat(run(6, 1, unavailable)).singleElement().asString().endsWith("; check the endpoints");
        reload(CONFIG.formatted("off").replace("role: backup, ", ""));
        assertThat(run(6, 1, unavailable)).singleElement().asString().endsWith("add a zone with role: backup");
    }

    @Test
    void theAdviceFollowsTheConfigurationAndTheBackup() throws Exception {
        Cause shed = Failure.OVERLOADED.cause();
        overload("{ spill: false }");
        assertThat(run(6, 5, shed)).singleElement().asString().contains("overloaded", "set overload.spill");
        overload("on");
        assertThat(run(1, 5, shed)).singleElement().asString().endsWith("; add capacity");
        overload("{ spill: false }");
        count(1, Cause.SERVED, "rest", 3);
        assertThat(run(1, 5, shed)).singleElement().asString().endsWith("; add capacity");
    }

    @ParameterizedTest
    @CsvSource({"rest, auth_denied, 'listener web, route rest:'", "-, no_route, listener web:"})
    void refusalsThatReplaceServiceAreAProblemWhileTheyLast(String route, String word, String place) {
        IntConsumer refused = second -> count(1, new Cause(Outcome.REFUSED, word), route, 0);
        run(10, 1, Cause.SERVED);
        assertThat(run(10, refused))
                .singleElement()
                .asString()
                .startsWith(place)
                .contains(word);
        assertThat(run(600, refused)).hasSize(1);
        assertThat(run(6, 1, Cause.SERVED)).isEmpty();
    }

    @Test
    void aQuietRouteThatRefusesAfterAReloadIsAProblem() {
        run(1, 10, Cause.SERVED);
        run(30, second -> {});
        clients.onReload();
        assertThat(run(6, 1, DENIED)).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"banned", "disconnected"})
    void clientsThatAnOperatorTurnsAwayAreNoProblem(String word) {
        run(20, 10, Cause.SERVED);
        run(10, 10, new Cause(Outcome.REFUSED, word));

        assertThat(seen).isEmpty();
    }

    @Test
    void ordinaryLifeRaisesNothing() {
        run(1, 30, Cause.SERVED);
        run(60, 50, DENIED);
        run(20, 2, Cause.SERVED);
        run(60, second -> {
            count(2, Cause.SERVED, "rest", 0);
            count(200, DENIED, "rest", 0);
        });
        for (Cause cause : List.of(new Cause(Outcome.REFUSED, "rate_limited"), Cause.CANCELLED, Cause.LOCAL_5XX)) {
            run(20, 2, Cause.SERVED);
            run(30, 50, cause);
        }
        run(30, second -> count(second == 15 ? 1 : 0, Cause.BACKEND_5XX, "rest", 0));
        run(3, 100, Failure.UNAVAILABLE.cause());
        run(10, 20, Cause.SERVED);
        Random random = new Random(1);
        run(
                3600,
                second -> random.ints(20, 0, 1000)
                        .forEach(lot -> count(
                                1,
                                lot < 2 ? Cause.BACKEND_5XX : lot < 7 ? Cause.SLOW_RESPONSE : Cause.SERVED,
                                "rest",
                                lot % 3)));
        assertThat(seen).isEmpty();
    }
}
