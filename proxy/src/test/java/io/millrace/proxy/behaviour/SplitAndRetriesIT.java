package io.millrace.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.Http2Backend;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Weighted splits, and the retries and timeouts of a route. */
@ExtendWith(CleanState.class)
class SplitAndRetriesIT {

    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";
    private static final String UNAVAILABLE = "HTTP/1.1 503 No\r\nContent-Length: 4\r\n\r\nbusy";

    @AutoClose
    private RecordingBackend stable;

    @AutoClose
    private RecordingBackend canary;

    @AutoClose
    private TestNode node;

    @BeforeEach
    void startBackends() throws IOException {
        stable = RecordingBackend.start(BackendScript.ok("stable"));
        canary = RecordingBackend.start(BackendScript.ok("canary"));
    }

    private String split(int stableWeight, int canaryWeight, String poolKeys) {
        return """
                listeners:
                  - { name: web, bind: "127.0.0.1:0", protocol: http, split: [ { pool: a, weight: %d }, { pool: b, weight: %d } ] }
                pools:
                  - { name: a, endpoints: [ %s ], %s }
                  - { name: b, endpoints: [ %s ], %s }
                """.formatted(stableWeight, canaryWeight, stable.address(), poolKeys, canary.address(), poolKeys);
    }

    private static String route(String routeKeys, String poolKeys) {
        return "listeners: [ { name: web, bind: \"127.0.0.1:0\", protocol: http, routes: [ { pool: a, " + routeKeys
                + " } ] } ]\npools: [ { name: a, ejection: off, " + poolKeys + " } ]";
    }

    private long canaryCount(int requests, String header) throws IOException {
        long count = 0;
        try (RawClient client = node.connect()) {
            for (int i = 0; i < requests; i++) {
                String text = client.exchange("GET / HTTP/1.1\r\nHost: a\r\n" + header + "\r\n\r\n")
                        .text();
                count += text.equals("canary") ? 1 : 0;
            }
        }
        return count;
    }

    @Test
    void sharesRequestsByWeight() throws Exception {
        node = TestNode.start(1, split(9, 1, "balance: round-robin"));

        assertThat(canaryCount(100, "A: b")).isBetween(9L, 11L);
        assertThat(node.meter("millrace.policy.actions", "policy", "split")).isEqualTo(100);
    }

    @Test
    void aStickyClientKeepsItsPoolUntilItsWeightIsZero() throws Exception {
        String sticky = "affinity: { cookie: LB }";
        node = TestNode.start(1, split(0, 1, sticky));
        String cookie =
                "Cookie: " + node.exchange(GET).fields().one("Set-Cookie").replaceFirst(";.*", "");

        node.reload(split(99, 1, sticky));
        assertThat(canaryCount(10, cookie)).isEqualTo(10);
        node.reload(split(100, 0, sticky));
        assertThat(canaryCount(10, cookie)).isZero();
    }

    @Test
    void sessionTablesAndHashesKeepAClientInOnePool() throws Exception {
        node = TestNode.start(1, split(1, 1, "affinity: { table: { on: source } }"));
        assertThat(canaryCount(10, "A: b")).isIn(0L, 10L);

        node.reload(split(1, 1, "balance: maglev, hash: { on: { header: User } }"));
        Set<Long> counts = new HashSet<>();
        for (int user = 0; user < 20; user++) {
            counts.add(canaryCount(3, "User: " + user));
        }
        assertThat(counts).containsExactlyInAnyOrder(0L, 3L);
    }

    @Test
    @ExpectedLog({"ENDPOINT_DOWN", "PANIC_ENTERED", "POOL_EMPTY"})
    void aPoolWithoutHealthyEndpointsLeavesItsShare() throws Exception {
        canary.script(
                BackendScript.http(request -> request.target().equals("/up") ? UNAVAILABLE : Answers.ok("canary")));
        node = TestNode.start(1, split(1, 1, "health-check: { type: http, path: /up, interval: 100ms }"));

        Await.until("only the stable pool serves", () -> {
            try {
                return canaryCount(6, "A: b") == 0;
            } catch (IOException failed) {
                throw new UncheckedIOException(failed);
            }
        });
        assertThat(node.exchange(GET).text()).isEqualTo("stable");
    }

    @Test
    void retriesListedStatusesOfIdempotentRequestsOnly() throws Exception {
        List<String> bodies = new CopyOnWriteArrayList<>();
        stable.script(BackendScript.http(request -> {
            bodies.add(request.text());
            return UNAVAILABLE;
        }));
        node = TestNode.start(
                1, route("retries: { count: 3, statuses: [ 503 ] }", "endpoints: [ " + stable.address() + " ]"));

        assertThat(node.exchange("PUT / HTTP/1.1\r\nHost: a\r\nContent-Length: 3\r\n\r\nput")
                        .text())
                .isEqualTo("busy");
        assertThat(node.exchange("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 4\r\n\r\npost")
                        .status())
                .isEqualTo(503);
        String large = "x".repeat(20_000);
        assertThat(node.exchange("PUT / HTTP/1.1\r\nHost: a\r\nContent-Length: 20000\r\n\r\n" + large)
                        .status())
                .isEqualTo(503);

        assertThat(bodies).containsExactly("put", "put", "put", "put", "post", large);
        assertThat(node.meter("millrace.policy.actions", "outcome", "retried")).isEqualTo(3);
        assertThat(node.meter("millrace.policy.actions", "outcome", "exhausted"))
                .isEqualTo(1);
    }

    @Test
    void aRetryGoesToAnotherEndpointWithTheSameEdits() throws Exception {
        canary.script(BackendScript.http(request -> UNAVAILABLE));
        stable.script(BackendScript.http(
                request -> Answers.ok(request.target() + request.fields().all("A"))));
        node = TestNode.start(
                1,
                route(
                        "retries: { count: 1, statuses: 503 }, rewrite: { prefix: /x }, request-headers: { add: { A: b } }",
                        "endpoints: [ " + canary.address() + ", " + stable.address() + " ]"));

        for (int i = 0; i < 6; i++) {
            assertThat(node.exchange(GET).text()).isEqualTo("/x/[b]");
        }
        assertThat(canary.connections()).isNotEmpty();
    }

    @ParameterizedTest
    @CsvSource({"rebind, 1, 2, busy", "rebind, 2, 2, other", "fail, 2, 3, busy"})
    void aStickyClientIsRetriedAtItsOwnEndpointFirst(String onDown, int count, int ownAttempts, String body)
            throws Exception {
        AtomicInteger rejected = new AtomicInteger();
        stable.script(BackendScript.http(request -> {
            if (request.target().equals("/login")) {
                return Answers.ok("stable");
            }
            rejected.incrementAndGet();
            return UNAVAILABLE;
        }));
        canary.script(BackendScript.ok("other"));
        String retries = "retries: { count: " + count + ", statuses: 503 }";
        String endpoints = "affinity: { cookie: LB, on-down: " + onDown + " }, endpoints: [ " + stable.address();
        node = TestNode.start(1, route(retries, endpoints + " ]"));
        String cookie = node.exchange("GET /login HTTP/1.1\r\nHost: a\r\n\r\n")
                .fields()
                .one("Set-Cookie")
                .replaceFirst(";.*", "");
        node.reload(route(retries, endpoints + ", " + canary.address() + " ]"));

        assertThat(node.exchange("GET / HTTP/1.1\r\nHost: a\r\nCookie: " + cookie + "\r\n\r\n")
                        .text())
                .isEqualTo(body);
        assertThat(rejected).hasValue(ownAttempts);
    }

    @Test
    void retriesOverOneHttp2Connection() throws Exception {
        AtomicInteger calls = new AtomicInteger();
        try (Http2Backend backend = Http2Backend.start(call -> {
            if (calls.incrementAndGet() < 3) {
                call.head(calls.get() == 1, ":status", "503");
            } else {
                call.ok("third");
            }
        })) {
            node = TestNode.start(
                    1,
                    route(
                            "retries: { statuses: [ 503 ] }",
                            "upstream-protocol: h2, endpoints: [ " + backend.address() + " ]"));

            assertThat(node.exchange(GET).text()).isEqualTo("third");
        }
    }

    @Test
    void aCountOfZeroDoesNotRetryALostConnection() throws Exception {
        stable.script(BackendScript.once(""));
        node = TestNode.start(1, route("retries: { count: 0 }", "endpoints: [ " + stable.address() + " ]"));

        assertThat(node.exchange(GET).status()).isEqualTo(502);
        assertThat(stable.connections()).hasSize(1);
    }

    @Test
    void theTimeoutsOfARouteReplaceThoseOfItsPool() throws Exception {
        stable.script(BackendScript.silent());
        String pool = "timeouts: { response-head: 1h }, endpoints: [ " + stable.address() + " ]";
        node = TestNode.start(
                1, route("timeouts: { response-head: 20ms }, retries: { count: 1, statuses: 504 }", pool));
        assertThat(node.exchange(GET).status()).isEqualTo(504);
        assertThat(node.meter("millrace.policy.actions", "outcome", "retried")).isEqualTo(1);

        node.reload(route("timeouts: { request: 20ms }", pool));
        assertThat(node.exchange(GET).text()).isEqualTo("504 request timeout\n");
        assertThat(node.meter("millrace.policy.actions", "policy", "timeouts")).isEqualTo(3);
    }
}
