package io.millrace.proxy.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.pool.AdminOverride;
import io.millrace.proxy.stats.metrics.Scrape;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.SwitchableCheck;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireRequest;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.net.SocketException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Reloads during every kind of wait for an endpoint. The client asks for {@code /orders}, which the first file routes
 * to the pool {@code app} with server 0. {@code -Dmillrace.test.seeds=N} runs more reloads.
 */
final class WaitingClientsIT {

    private static final List<String> POOLS = List.of("app", "orders", "other");
    private static final String LIMITS = "limits: { per-endpoint: 1, queue-timeout: 1m },";
    private static final String NOBODY = "nobody";
    private static final Site FIRST = new Site(Map.of("app", 0), "app", "app");

    enum Wait {
        QUEUE,
        RESTART,
        FIRST_CHECK,
        DOWN,
        RETRY,
        UPLOAD
    }

    /** Each pool has one server. A TCP listener has only the pool for {@code /orders}. */
    record Site(Map<String, Integer> servers, String orders, String rest) {
        static Site of(Random random) {
            List<Integer> free = new ArrayList<>(List.of(0, 1, 2));
            Collections.shuffle(free, random);
            List<String> names = new ArrayList<>(POOLS);
            Collections.shuffle(names, random);
            List<String> used = names.subList(0, 1 + random.nextInt(3));
            Map<String, Integer> servers = new TreeMap<>();
            used.forEach(name -> servers.put(name, free.removeLast()));
            return new Site(servers, used.getFirst(), used.get(random.nextInt(used.size())));
        }

        String ordersServer() {
            return servers.get(orders).toString();
        }
    }

    private final List<RecordingBackend> servers = new ArrayList<>();
    private final List<AutoCloseable> open = new ArrayList<>();
    private final Semaphore held = new Semaphore(0);
    private final CountDownLatch letGo = new CountDownLatch(1);
    private final AtomicBoolean failsOnce = new AtomicBoolean();
    private String protocol = "http";
    private String listenerKeys = "";
    private String poolKeys = "";
    private int port;
    private TestNode node;

    @BeforeEach
    void startServers() throws IOException {
        for (int i = 0; i < 3; i++) {
            String name = Integer.toString(i);
            servers.add(RecordingBackend.start(BackendScript.http(request -> respond(name, request))));
        }
        open.addAll(servers);
    }

    private String respond(String name, WireRequest request) {
        boolean fails = failsOnce.getAndSet(false);
        if (fails || request.target().equals("/hold")) {
            held.release();
            Await.passed(letGo);
        }
        return fails ? "HTTP/1.1 503 Busy\r\nContent-Length: 0\r\n\r\n" : Answers.ok(name);
    }

    @AfterEach
    void stop() throws Exception {
        letGo.countDown();
        for (AutoCloseable each : open.reversed()) {
            each.close();
        }
    }

    private String file(Site site) {
        String routes = protocol.equals("tcp") || site.orders().equals(site.rest())
                ? "pool: " + site.orders()
                : "routes: [ { match: { path: /orders }, pool: %s }, { pool: %s } ]"
                        .formatted(site.orders(), site.rest());
        String pools = site.servers().entrySet().stream()
                .map(pool -> "{ name: %s, %s endpoints: [ '%s' ] }"
                        .formatted(
                                pool.getKey(),
                                poolKeys,
                                servers.get(pool.getValue()).address()))
                .collect(Collectors.joining(", "));
        return "listeners: [ { name: web, bind: '127.0.0.1:%d', protocol: %s, %s %s } ]\npools: [ %s ]\n"
                .formatted(port, protocol, listenerKeys, routes, pools);
    }

    private void start() throws Exception {
        node = TestNode.start(file(FIRST));
        open.add(node);
    }

    private RawClient send(String path) throws IOException {
        RawClient client = node.connect();
        open.add(client);
        return client.sendSeen("GET " + path + " HTTP/1.1\r\nHost: a\r\n\r\n");
    }

    private RawClient hold() throws IOException {
        RawClient holder = send("/hold");
        Await.until("a request at the server", held::tryAcquire);
        return holder;
    }

    private void awaitMetric(String name, int value) {
        Await.until(name + " = " + value, () -> node.meter(name) == value);
    }

    private record Waiting(RawClient client, AutoCloseable end) {}

    private Waiting begin(Wait wait) throws Exception {
        return switch (wait) {
            case QUEUE -> {
                poolKeys = LIMITS;
                start();
                RawClient holder = hold();
                RawClient client = send("/orders");
                awaitMetric("millrace.pool.queue.waiting", 1);
                yield new Waiting(client, () -> {
                    letGo.countDown();
                    holder.close();
                });
            }
            case RESTART -> {
                poolKeys = "connect-retry: { window: 1m }, timeouts: { connect-budget: 1m },";
                start();
                servers.getFirst().refuse();
                RawClient client = send("/orders");
                awaitMetric("millrace.pool.connects.waiting", 1);
                yield new Waiting(client, servers.getFirst()::comeBack);
            }
            case FIRST_CHECK -> {
                start();
                SwitchableCheck check = new SwitchableCheck(() -> {
                    Await.passed(letGo);
                    return true;
                });
                open.add(check);
                poolKeys +=
                        "health-check: { type: http, port: %d, interval: 1m, timeout: 30s },".formatted(check.port());
                node.reload(file(FIRST));
                yield new Waiting(send("/orders"), letGo::countDown);
            }
            case DOWN -> {
                SwitchableCheck check = new SwitchableCheck();
                open.add(check);
                check.passes(false);
                poolKeys = ("health-check: { type: http, port: %d, interval: 100ms, rise: 1, fall: 1 },"
                                + " failover: { panic-threshold: off }, connect-retry: { window: 1m },"
                                + " timeouts: { connect-budget: 1m },")
                        .formatted(check.port());
                start();
                Await.until(
                        "DOWN",
                        () -> node.node()
                                        .health()
                                        .pools()
                                        .getFirst()
                                        .members()
                                        .getFirst()
                                        .health()
                                == Health.DOWN);
                RawClient client = send("/orders");
                awaitMetric("millrace.pool.connects.waiting", 1);
                yield new Waiting(client, () -> check.passes(true));
            }
            case RETRY -> {
                listenerKeys = "retries: { count: 1, statuses: [ 503 ] },";
                start();
                failsOnce.set(true);
                RawClient client = send("/orders");
                Await.until("the first attempt", held::tryAcquire);
                yield new Waiting(client, letGo::countDown);
            }
            case UPLOAD -> {
                listenerKeys = "buffering: on,";
                start();
                RawClient client = node.connect();
                open.add(client);
                client.sendSeen("POST /orders HTTP/1.1\r\nHost: a\r\nContent-Length: 2\r\n\r\nx");
                yield new Waiting(client, () -> client.send("x"));
            }
        };
    }

    static Stream<Arguments> reloads() {
        List<Site> sites = new ArrayList<>(List.of(
                new Site(Map.of("orders", 0, "app", 1), "orders", "app"),
                new Site(Map.of("orders", 2, "app", 1), "orders", "app"),
                new Site(Map.of("other", 0, "app", 1), "app", "app")));
        for (int seed = 0; seed < Integer.getInteger("millrace.test.seeds", 2); seed++) {
            sites.add(Site.of(new Random(0x9E3779B97F4A7C15L * seed)));
        }
        return sites.stream()
                .flatMap(site -> Stream.of(Wait.values())
                        .filter(wait -> wait != Wait.DOWN)
                        .flatMap(wait -> Stream.of("http", "tcp")
                                .filter(each -> each.equals("http") || (wait != Wait.RETRY && wait != Wait.UPLOAD))
                                .map(each -> Arguments.of(wait, each, site))));
    }

    @ParameterizedTest
    @MethodSource("reloads")
    void aClientGoesOnlyWhereTheOldOrTheNewFileRoutesIt(Wait wait, String listener, Site next) throws Exception {
        protocol = listener;
        Waiting waiting = begin(wait);

        node.reload(file(next));
        waiting.end().close();

        boolean follows = next.orders().equals("app");
        if (wait == Wait.FIRST_CHECK && !follows && !next.ordersServer().equals("0")) {
            // A server that has left its pool before it passed a check gets no client. The check may have come first.
            assertThat(responder(waiting.client())).isIn("0", NOBODY);
        } else if (follows && wait != Wait.RESTART && wait != Wait.QUEUE) {
            assertThat(responder(waiting.client())).isEqualTo(next.ordersServer());
        } else {
            // The old server may have had room, or been back, first.
            assertThat(responder(waiting.client())).isIn("0", next.ordersServer());
        }
    }

    @ParameterizedTest
    @CsvSource({"FIRST_CHECK, http", "FIRST_CHECK, tcp", "DOWN, http", "DOWN, tcp"})
    void aClientWhoseRouteAndPoolBothChangeGetsTheHealthOfItsServer(Wait wait, String listener) throws Exception {
        protocol = listener;
        Waiting waiting = begin(wait);

        node.reload(withServer(file(new Site(Map.of("app", 0, "orders", 1), "orders", "app")), 2));
        waiting.end().close();

        assertThat(responder(waiting.client())).isEqualTo("0");
    }

    @Test
    void aClientOfAStandbyPoolDoesNotFollowTheHealthOfAnotherShape() throws Exception {
        poolKeys = "failover: { overprovisioning: off, failback: manual },";
        Waiting waiting = begin(Wait.FIRST_CHECK);

        node.reload(withServer(file(new Site(Map.of("app", 0, "orders", 1), "orders", "app")), 2));
        waiting.end().close();

        assertThat(responder(waiting.client())).isEqualTo(NOBODY);
    }

    @Test
    void aClientWhosePrimaryHasLeftItsPoolDoesNotGoToTheStandby() throws Exception {
        String file = """
                listeners: [ { name: web, bind: '127.0.0.1:0', protocol: http, pool: %s } ]
                pools: [ { name: db, failover: { overprovisioning: off, failback: manual }, %s zones: [ %s ] } %s ]
                """;
        String primary =
                "{ name: main, endpoints: [ '%s' ] }".formatted(servers.get(0).address());
        String standby = "{ name: spare, role: backup, endpoints: [ '%s' ] }"
                .formatted(servers.get(1).address());
        node = TestNode.start(file.formatted("db", LIMITS, primary + ", " + standby, ""));
        open.add(node);
        hold();
        RawClient client = send("/orders");
        awaitMetric("millrace.pool.queue.waiting", 1);

        node.reload(file.formatted(
                "writer",
                LIMITS,
                standby.replace("role: backup,", ""),
                ", { name: writer, zones: [ " + primary + " ] }"));
        letGo.countDown();

        assertThat(responder(client)).isIn("0", NOBODY);
    }

    @ParameterizedTest
    @EnumSource(names = {"DRAINING", "MAINTENANCE"})
    void aClientThatStaysWithAReplacedPoolFollowsItsOverrides(AdminState state) throws Exception {
        Waiting waiting = begin(Wait.QUEUE);
        node.reload(withServer(file(new Site(Map.of("app", 0, "orders", 1), "orders", "app")), 2));
        awaitMetric("millrace.pool.queue.waiting", 1);

        var origin = new AdminOverride.Origin("ann", "", "", Instant.EPOCH);
        var override = new AdminOverride(AdminOverride.Scope.ofZone("app", "default"), state, null, origin, null);
        node.node().health().setOverrides(List.of(override), "a test");
        waiting.end().close();

        assertThat(responder(waiting.client())).isEqualTo(NOBODY);
    }

    @Test
    void aClientThatStaysWithAReplacedPoolDoesNotGoToTheStandbyAfterAFailback() throws Exception {
        String file = """
                listeners: [ { name: web, bind: '127.0.0.1:0', protocol: http, pool: %s } ]
                pools:
                  - { name: other, endpoints: [ '%s' ] }
                  - { name: db, failover: { overprovisioning: off, failback: manual }, %s zones: [
                      { name: main, endpoints: [ { address: '%s', state: STATE } ] },
                      { name: spare, role: backup, endpoints: [ '%s' MORE ] } ] }
                """;
        UnaryOperator<String> to = pool -> file.formatted(
                pool,
                servers.get(2).address(),
                LIMITS,
                servers.get(0).address(),
                servers.get(1).address());
        node = TestNode.start(to.apply("db").replace("STATE", "maintenance").replace("MORE", ""));
        open.add(node);
        hold();
        RawClient client = send("/orders");
        awaitMetric("millrace.pool.queue.waiting", 1);
        node.reload(to.apply("other").replace("STATE", "ready").replace("MORE", ", '127.0.0.1:1'"));
        awaitMetric("millrace.pool.queue.waiting", 1);

        var origin = new AdminOverride.Origin("ann", "", "", Instant.EPOCH);
        assertThat(node.node().health().failBack("db", origin)).isTrue();
        letGo.countDown();

        assertThat(responder(client)).isEqualTo(NOBODY);
    }

    /** Adds a server to the pool that has server 0. */
    private String withServer(String file, int added) {
        String first = "'" + servers.getFirst().address() + "'";
        return file.replace(first, first + ", '" + servers.get(added).address() + "'");
    }

    private static String responder(RawClient client) throws IOException {
        try {
            WireResponse response = client.response();
            return response.status() == 503 ? NOBODY : response.text();
        } catch (SocketException reset) {
            return NOBODY;
        }
    }

    @ParameterizedTest
    @MethodSource("followers")
    void aClientFollowsThePoolThatItsRouteStillNames(Wait wait, String listener, Site next) throws Exception {
        protocol = listener;
        Waiting waiting = begin(wait);

        node.reload(file(next));

        assertThat(waiting.client().response().text()).isEqualTo("1");
    }

    static Stream<Arguments> followers() {
        Site replaced = new Site(Map.of("app", 1), "app", "app");
        Site keptAside = new Site(Map.of("app", 1, "other", 0), "app", "other");
        return Stream.of(
                Arguments.of(Wait.QUEUE, "http", keptAside),
                Arguments.of(Wait.QUEUE, "tcp", keptAside),
                Arguments.of(Wait.QUEUE, "tcp", replaced),
                Arguments.of(Wait.RESTART, "http", replaced),
                Arguments.of(Wait.RESTART, "tcp", keptAside));
    }

    @ParameterizedTest
    @ValueSource(strings = {"http", "tcp"})
    void aClientFollowsItsPoolAlthoughItsListenerIsRenamedAndWidened(String listener) throws Exception {
        protocol = listener;
        port = ReservedPort.next();
        Waiting waiting = begin(Wait.QUEUE);

        String next = file(new Site(Map.of("app", 1), "app", "app"));
        node.reload(next.replace("name: web, bind: '127.0.0.1", "name: front, bind: '0.0.0.0"));

        assertThat(waiting.client().response().text()).isEqualTo("1");
    }

    @Test
    void aRenamedPoolKeepsItsQueueAndItsLimit() throws Exception {
        Waiting waiting = begin(Wait.QUEUE);

        assertThat(Scrape.text(node.node().meters())).contains("pool=\"app\"");

        node.reload(file(new Site(Map.of("other", 0), "other", "other")));

        assertThat(Scrape.text(node.node().meters())).contains("pool=\"other\"").doesNotContain("pool=\"app\"");
        RawClient later = send("/later");

        awaitMetric("millrace.pool.queue.waiting", 2);
        assertThat(servers.getFirst().connections()).hasSize(1);
        waiting.end().close();
        assertThat(waiting.client().response().status()).isEqualTo(200);
        assertThat(later.response().status()).isEqualTo(200);
    }

    @Test
    void aRenameThatAlsoAddsAServerKeepsTheQueueAndTheLimit() throws Exception {
        Waiting waiting = begin(Wait.QUEUE);

        node.reload(withServer(file(new Site(Map.of("other", 0), "other", "other")), 1));

        assertThat(waiting.client().response().text()).isEqualTo("1");
        hold();
        send("/later");
        awaitMetric("millrace.pool.queue.waiting", 1);
        assertThat(servers.getFirst().connections()).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{ name: other, endpoints: [ SERVER ] }",
                "{ name: other, endpoints: [ SERVER, '127.0.0.1:1' ] }",
                "{ name: app, zones: [ { name: east, endpoints: [ SERVER ] } ] }",
                "{ name: app, proxy-protocol: v1, endpoints: [ SERVER ] }"
            })
    void aRunningRequestStillCountsAtItsServer(String pool) throws Exception {
        start();
        RawClient holder = hold();
        String name = pool.contains("other") ? "other" : "app";
        String next = "listeners: [ { name: web, bind: '127.0.0.1:0', protocol: http, pool: %s } ]\npools: [ %s ]"
                .formatted(name, pool.replace("SERVER", "'" + servers.getFirst().address() + "'"));

        node.reload(next);
        assertThat(node.meter("millrace.endpoint.in.flight", "pool", name)).isEqualTo(1);
        node.reload(file(new Site(Map.of("app", 1), "app", "app")));
        node.reload(next);
        assertThat(node.meter("millrace.endpoint.in.flight", "pool", name)).isEqualTo(1);

        letGo.countDown();
        assertThat(holder.response().status()).isEqualTo(200);
        awaitMetric("millrace.endpoint.in.flight", 0);
    }

    @Test
    void aQueuedRequestFollowsTheNewSheddingRule() throws Exception {
        listenerKeys = "priority: low,";
        Waiting waiting = begin(Wait.QUEUE);

        listenerKeys = "priority: high,";
        poolKeys = "overload: on, limits: { per-endpoint: 1, queue: 1, queue-timeout: 1m },";
        node.reload(file(FIRST));
        // A reload takes its waiters out of the queue until they have picked again.
        awaitMetric("millrace.pool.queue.waiting", 1);
        send("/urgent");

        assertThat(waiting.client().response().status()).isEqualTo(503);
        assertThat(node.meter("millrace.pool.failures", "reason", "overloaded")).isEqualTo(1);
    }

    @Test
    void aRetryDoesNotReturnToAStrangerOnceTheClientsOwnServerIsListed() throws Exception {
        listenerKeys = "retries: { count: 1, statuses: [ 503 ] },";
        poolKeys = "affinity: { cookie: { name: LB }, on-down: fail },";
        node = TestNode.start(file(new Site(Map.of("app", 1), "app", "app")));
        open.add(node);
        String cookie = send("/").response().fields().one("Set-Cookie").replaceFirst(";.*", "");
        node.reload(file(FIRST));
        failsOnce.set(true);
        RawClient client = node.connect();
        open.add(client);
        client.send("GET /orders HTTP/1.1\r\nHost: a\r\nCookie: " + cookie + "\r\n\r\n");
        Await.until("the first attempt", held::tryAcquire);

        String own = "{ address: '%s', state: maintenance }, "
                .formatted(servers.get(1).address());
        node.reload(file(FIRST).replace("endpoints: [ ", "endpoints: [ " + own));
        letGo.countDown();

        assertThat(client.response().status()).isEqualTo(503);
    }

    @Test
    void aClientThatStaysWithARemovedServerKeepsItsLimit() throws Exception {
        Waiting waiting = begin(Wait.QUEUE);

        poolKeys = "";
        node.reload(file(new Site(Map.of("orders", 2, "app", 1), "orders", "app")));
        assertThat(send("/").response().text()).isEqualTo("1");

        awaitMetric("millrace.pool.queue.waiting", 1);
        assertThat(servers.getFirst().connections()).hasSize(1);
        waiting.end().close();
        assertThat(waiting.client().response().text()).isEqualTo("0");
    }

    @Test
    void aShorterQueueLosesNoClientThatWaitsAlready() throws Exception {
        Waiting waiting = begin(Wait.QUEUE);
        RawClient second = send("/second");
        awaitMetric("millrace.pool.queue.waiting", 2);

        poolKeys = "limits: { per-endpoint: 1, queue: 1, queue-timeout: 1m },";
        node.reload(file(FIRST));
        awaitMetric("millrace.pool.queue.waiting", 2);

        assertThat(send("/third").response().status()).isEqualTo(503);
        waiting.end().close();
        assertThat(waiting.client().response().status()).isEqualTo(200);
        assertThat(second.response().status()).isEqualTo(200);
    }
}
