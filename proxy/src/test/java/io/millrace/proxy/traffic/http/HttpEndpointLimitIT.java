package io.millrace.proxy.traffic.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.contentOf;

import io.millrace.proxy.backend.overload.LimitState;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireRequest;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A pool's {@code limits} for HTTP requests. A request for {@code /hold} stays at its backend until it is let go. */
final class HttpEndpointLimitIT {

    private final Semaphore letGo = new Semaphore(0);
    private final List<String> arrivals = new CopyOnWriteArrayList<>();
    private final AtomicInteger active = new AtomicInteger();
    private final AtomicInteger mostActive = new AtomicInteger();
    private final List<RawClient> clients = new ArrayList<>();

    @TempDir
    private Path directory;

    private RecordingBackend first;
    private RecordingBackend second;
    private TestNode node;

    @BeforeEach
    void startBackends() throws IOException {
        first = RecordingBackend.start(BackendScript.http(request -> respond("first", request)));
        second = RecordingBackend.start(BackendScript.http(request -> respond("second", request)));
    }

    private String respond(String name, WireRequest request) {
        mostActive.accumulateAndGet(active.incrementAndGet(), Math::max);
        arrivals.add(request.target());
        if (request.target().equals("/hold")) {
            letGo.acquireUninterruptibly();
        }
        active.decrementAndGet();
        return request.target().equals("/upgrade")
                ? "HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: chat\r\n\r\n"
                : Answers.ok(name + request.text());
    }

    @AfterEach
    void stop() throws IOException {
        letGo.release(100);
        for (RawClient client : clients) {
            client.close();
        }
        node.close();
        first.close();
        second.close();
    }

    private String config(String poolKeys) {
        return """
                listeners:
                  - { name: web, bind: "127.0.0.1:0", protocol: http, pool: app, http2: { enabled: on },
                      access-log: { to: "%s", format: "%%{status} %%{ended} %%{failure}" } }
                pools: [ { name: app, %s } ]
                """.formatted(
                        directory.resolve("log"),
                        poolKeys.replace("FIRST", first.address()).replace("SECOND", second.address()));
    }

    private static String get(String path, String headers) {
        return "GET " + path + " HTTP/1.1\r\nHost: a\r\n" + headers + "\r\n";
    }

    private RawClient send(String request) throws IOException {
        RawClient client = node.connect();
        clients.add(client);
        return client.send(request);
    }

    private RawClient hold(String headers) throws IOException {
        int before = arrivals.size();
        RawClient client = send(get("/hold", headers));
        Await.until("held at the backend", () -> arrivals.size() > before);
        return client;
    }

    private RawClient queue(String request, int waitingThen) throws IOException {
        RawClient client = send(request);
        awaitWaiting(waitingThen);
        return client;
    }

    private void awaitWaiting(int count) {
        Await.until(count + " waiting", () -> node.meter("millrace.pool.queue.waiting") == count);
    }

    private void awaitLogged(String line) {
        Await.until(line, () -> contentOf(directory.resolve("log").toFile()).contains(line));
    }

    @Test
    void servesBothVersionsInOrderAndRejectsTheExcess() throws Exception {
        node = TestNode.start(config("endpoints: [ FIRST ], limits: { per-endpoint: 1, queue: 3 }"));
        hold("");
        RawClient one = queue(get("/1", ""), 1);
        try (Http2Client two = Http2Client.connect(node.web())) {
            two.get(1, "/2");
            awaitWaiting(2);
            RawClient three = queue("POST /3 HTTP/1.1\r\nHost: a\r\nContent-Length: 4\r\n\r\nbody", 3);
            assertThat(node.exchange(get("/4", "")).status()).isEqualTo(503);
            assertThat(two.get(3, "/5").answer(3).status()).isEqualTo("503");
            letGo.release();
            assertThat(one.response().status()).isEqualTo(200);
            assertThat(two.answer(1).status()).isEqualTo("200");
            assertThat(three.response().text()).isEqualTo("firstbody");
        }
        assertThat(arrivals).containsExactly("/hold", "/1", "/2", "/3");
        assertThat(node.meter("millrace.pool.failures", "reason", "queue_full")).isEqualTo(2);
        awaitLogged("503 SQ queue_full");
    }

    @Test
    void timesOutWithoutBlamingTheEndpoint() throws Exception {
        node = TestNode.start(config("endpoints: [ FIRST ], limits: { per-endpoint: 1, queue-timeout: 50ms }"));
        hold("");
        assertThat(node.exchange(get("/", "")).status()).isEqualTo(503);
        awaitLogged("503 sQ queue_timeout");
        assertThat(node.meter("millrace.endpoint.outcomes")).isZero();
    }

    @Test
    void freesThePlaceOrSlotOfAClientThatLeaves() throws Exception {
        node = TestNode.start(config("endpoints: [ FIRST ], limits: { per-endpoint: 1, queue: 1, queue-timeout: 1m }"));
        RawClient holder = hold("");
        queue(get("/closed", ""), 1).close();
        awaitWaiting(0);
        awaitLogged("- CQ client_gone");
        try (Http2Client client = Http2Client.connect(node.web())) {
            client.get(1, "/cancelled");
            awaitWaiting(1);
            client.frame(Http2Client.RST_STREAM, 1, Http2Client.CANCEL);
            awaitWaiting(0);
        }
        RawClient last = queue(get("/last", ""), 1);
        holder.reset();
        assertThat(last.response().status()).isEqualTo(200);
        assertThat(arrivals).containsExactly("/hold", "/last");
    }

    @Test
    void countsATunnelUntilItCloses() throws Exception {
        node = TestNode.start(config("endpoints: [ FIRST ], limits: { per-endpoint: 1 }"));
        RawClient tunnel = send(get("/upgrade", "Connection: upgrade\r\nUpgrade: chat\r\n"));
        assertThat(tunnel.response().status()).isEqualTo(101);
        RawClient waiter = queue(get("/", ""), 1);
        tunnel.close();
        assertThat(waiter.response().status()).isEqualTo(200);
    }

    @Test
    void makesAStickyClientWaitWhileOthersPass() throws Exception {
        node = TestNode.start(config(
                "endpoints: [ FIRST, SECOND ], affinity: { cookie: { name: LB } }, limits: { per-endpoint: 1 }"));
        WireResponse bound = send(get("/", "")).response();
        String cookie = "Cookie: " + bound.fields().one("Set-Cookie").replaceAll(";.*", "") + "\r\n";
        hold(cookie);
        RawClient sticky = queue(get("/", cookie), 1);
        assertThat(node.exchange(get("/", "")).text()).isNotEqualTo(bound.text());
        letGo.release();
        assertThat(sticky.response().text()).isEqualTo(bound.text());
    }

    @Test
    void keepsTheConnectionOfALoginWhileItsClientWaits() throws Exception {
        node = TestNode.start(config("endpoints: [ FIRST ], limits: { per-endpoint: 1 }"));
        RawClient loggedIn = send(get("/login", "Authorization: NTLM abc\r\n"));
        assertThat(loggedIn.response().status()).isEqualTo(200);
        hold("");
        loggedIn.send(get("/again", ""));
        awaitWaiting(1);
        letGo.release();
        assertThat(loggedIn.response().status()).isEqualTo(200);
        assertThat(first.connection(0).received()).contains("/login", "/again").doesNotContain("/hold");
    }

    @Test
    void sendsWaitersToAnEndpointThatAReloadAdds() throws Exception {
        String keys = "affinity: { cookie: { name: LB } }, limits: { per-endpoint: 1 }, endpoints: ";
        node = TestNode.start(config(keys + "[ FIRST ]"));
        hold("");
        RawClient waiter = queue(get("/", ""), 1);
        node.reload(config(keys + "[ FIRST, SECOND ]"));
        WireResponse response = waiter.response();
        assertThat(response.text()).isEqualTo("second");
        assertThat(response.fields().has("Set-Cookie")).isTrue();
    }

    @Test
    void givesBackTheSlotsOfFailedConnectsAndNeverExceedsTheLimit() throws Exception {
        second.refuse();
        node = TestNode.start(
                4, config("endpoints: [ FIRST, SECOND ], limits: { per-endpoint: 2, queue-timeout: 1m }"));
        for (int i = 0; i < 20; i++) {
            send(get("/", "").repeat(20));
        }
        for (RawClient client : clients) {
            for (int i = 0; i < 20; i++) {
                assertThat(client.response().text()).isEqualTo("first");
            }
        }
        assertThat(mostActive.get()).isBetween(1, 2);
        hold("");
        hold("");
        assertThat(active).hasValue(2);
    }

    private void startWithPriorities(String poolKeys) throws Exception {
        node = TestNode.start(
                config("endpoints: [ FIRST ], overload: on" + poolKeys).replace("pool: app,", """
                routes: [ { match: { path: /high }, pool: app, priority: high },
                          { match: { path: /low }, pool: app, priority: low }, { pool: app } ],\
                """));
    }

    @Test
    void withOverloadAHigherPriorityGoesFirstAndDisplacesALowerOne() throws Exception {
        startWithPriorities(", limits: { per-endpoint: 1, queue: 2 }");
        hold("");
        RawClient low = queue(get("/low", ""), 1);
        RawClient normal = queue(get("/normal", ""), 2);
        RawClient high = send(get("/high", ""));

        assertThat(low.response().status()).isEqualTo(503);
        awaitLogged("503 SQ overloaded");
        letGo.release();

        assertThat(high.response().status()).isEqualTo(200);
        assertThat(normal.response().status()).isEqualTo(200);
        assertThat(arrivals).containsExactly("/hold", "/high", "/normal");
    }

    @Test
    void aReloadThatTurnsOverloadOffReleasesTheWaiters() throws Exception {
        startWithPriorities("");
        node.node()
                .inForce()
                .pools()
                .get(0)
                .endpoints()
                .get(0)
                .learnedLimit()
                .restore(new LimitState(true, 1, 60_000_000_000L, 0), NanoClock.now());
        // The first request only shows the pool that there is a limit.
        hold("");
        hold("");
        RawClient waiter = queue(get("/", ""), 1);

        node.reload(config("endpoints: [ FIRST ]"));

        assertThat(waiter.response().status()).isEqualTo(200);
    }
}
