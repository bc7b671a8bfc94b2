package io.millrace.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Fields;
import io.millrace.proxy.testing.Http2Backend;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireRequest;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Header edits, redirects, fixed responses, rewrites and body limits, over both HTTP versions. */
@ExtendWith(CleanState.class)
class RouteActionsIT {

    private final BlockingQueue<WireRequest> received = new LinkedBlockingQueue<>();

    @TempDir
    private Path directory;

    @AutoClose
    private RecordingBackend backend;

    @AutoClose
    private TestNode node;

    private void start(String listenerKeys) throws Exception {
        backend = RecordingBackend.start(BackendScript.http(request -> {
            received.add(request);
            return Answers.ok("ok", "Server: app\r\nX-Debug-A: 1\r\nCache-Control: max-age=1\r\n");
        }));
        node = TestNode.start(
                1, file(listenerKeys) + "pools: [ { name: app, endpoints: [ " + backend.address() + " ] } ]");
    }

    private static String file(String listenerKeys) {
        return "listeners:\n  - name: web\n    bind: 127.0.0.1:0\n    protocol: http\n    http2: { enabled: on }\n"
                + listenerKeys.indent(4);
    }

    private static String get(String target, String... headers) {
        return "GET " + target + " HTTP/1.1\r\nHost: example.com:8080\r\n"
                + Stream.of(headers).map(header -> header + "\r\n").collect(Collectors.joining()) + "\r\n";
    }

    private WireRequest forwarded(String request) throws IOException {
        assertThat(node.exchange(request).status()).isEqualTo(200);
        return received.remove();
    }

    private String location(String target, String... headers) throws IOException {
        return node.exchange(get(target, headers)).fields().one("Location");
    }

    @Test
    void editsRequestHeadersOfTheListenerAndThenOfTheRoute() throws Exception {
        start("""
                underscore-names: allow
                request-headers: { set: { X-Real-IP: "%{client}", X-Both: listener }, add: { X-List: two } }
                routes:
                  - name: all
                    pool: app
                    request-headers:
                      remove: [ X-Old, "X-Internal-*", "Content-*", "Ho*" ]
                      set: { X-Both: route, X-New: "%{header.x-old}", X-None: "%{header.missing}" }
                      default: { X-Has: no, X-About: "%{request} %{listener} %{route} %{pool} 100%" }
                """);
        Fields fields = forwarded(get(
                        "/a?b",
                        "Connection: x-real-ip, x-new",
                        "x-real-ip: 1.1.1.1",
                        "X_Real_IP: 2.2.2.2",
                        "X-List: one",
                        "X-Old: \"a\\b\"",
                        "X-None: spoofed",
                        "X-Has: yes",
                        "x-internal-key: 1",
                        "Content-Length: 0"))
                .fields();

        assertThat(fields.lines())
                .map(Fields.Field::toString)
                .filteredOn(line -> !line.startsWith("X-Forwarded") && !line.startsWith("X-Request-Id"))
                .containsExactly(
                        "Host: example.com:8080",
                        "X-List: one",
                        "X-Has: yes",
                        "Content-Length: 0",
                        "X-Real-IP: 127.0.0.1",
                        "X-List: two",
                        "X-Both: route",
                        "X-New: \"a\\b\"",
                        "X-About: GET /a?b HTTP/1.1 web all app 100%");
    }

    @Test
    void editsOverrideTheForwardedHeaders() throws Exception {
        start("""
                pool: app
                forwarded: { host: true, request-id: false }
                request-headers:
                  remove: [ X-Forwarded-For ]
                  set: { X-Forwarded-Proto: https, Host: inner.test }
                  default: { X-Forwarded-Host: unused, X-Request-Id: mine }
                """);
        Fields fields = forwarded(get("/", "X-Forwarded-Proto: ftp", "X-Request-Id: spoofed"))
                .fields();

        assertThat(fields.lines())
                .map(Fields.Field::toString)
                .containsExactlyInAnyOrder(
                        "Host: inner.test",
                        "X-Forwarded-Proto: https",
                        "X-Forwarded-Host: example.com:8080",
                        "X-Request-Id: mine");
    }

    @Test
    void editsEveryResponseIncludingErrors() throws Exception {
        start("""
                response-headers:
                  remove: [ "X-Debug-*" ]
                  set: { Server: edge, X-About: "%{status} %{endpoint}%{failure} %{header.origin}", X-Id: "%{request_id}" }
                  default: { Cache-Control: no-store }
                routes: [ { match: { path: /app }, pool: app } ]
                """);
        Fields fields = node.exchange(get("/app", "Origin: o")).fields();
        assertThat(fields.all("Server")).containsExactly("edge");
        assertThat(fields.has("X-Debug-A")).isFalse();
        assertThat(fields.one("Cache-Control")).isEqualTo("max-age=1");
        assertThat(fields.one("X-About")).isEqualTo("200 " + backend.address() + " o");
        assertThat(fields.one("X-Id")).isEqualTo(received.remove().fields().one("X-Request-Id"));

        assertThat(node.exchange(get("/other", "Origin: o")).fields().one("X-About"))
                .isEqualTo("404 no_route o");
        WireResponse refused = node.exchange("GET / HTTP/1.1\r\n\r\n");
        assertThat(refused.status()).isEqualTo(400);
        assertThat(refused.fields().one("Cache-Control")).isEqualTo("no-store");
        try (Http2Client client = Http2Client.connect(node.web())) {
            assertThat(client.get(1, "/app").answer(1).fields())
                    .containsEntry("server", "edge")
                    .doesNotContainKey("x-debug-a");
            assertThat(client.get(3, "/other").answer(3).fields()).containsEntry("x-about", "404 no_route");
        }
    }

    @Test
    void editsResponsesByTheirStatusInTheOrderOfTheList() throws Exception {
        start("""
                response-headers:
                  - { set: { X-Frame-Options: DENY, Cache-Control: no-store } }
                  - { status: 200-399, set: { Cache-Control: "max-age=3600" } }
                  - { status: [ 404, 5xx ], remove: X-Frame-Options }
                routes:
                  - { match: { path: /app }, pool: app }
                  - { match: { path: /399 }, respond: { status: 399 } }
                  - { match: { path: /400 }, respond: { status: 400 } }
                """);

        assertThat(node.exchange(get("/app")).fields().one("Cache-Control")).isEqualTo("max-age=3600");
        assertThat(node.exchange(get("/399")).fields().one("Cache-Control")).isEqualTo("max-age=3600");
        Fields refused = node.exchange(get("/400")).fields();
        assertThat(refused.one("Cache-Control")).isEqualTo("no-store");
        assertThat(refused.one("X-Frame-Options")).isEqualTo("DENY");
        try (Http2Client client = Http2Client.connect(node.web())) {
            assertThat(client.get(1, "/app").answer(1).fields()).containsEntry("cache-control", "max-age=3600");
            assertThat(client.get(3, "/missing").answer(3).fields())
                    .containsEntry("cache-control", "no-store")
                    .doesNotContainKey("x-frame-options");
        }
    }

    @Test
    void skipsOnlyThePolicyOfTheListenerThatARouteSetsToOff() throws Exception {
        start("""
                rate-limit: { rate: 3/h }
                request-headers: { set: { X-In: listener } }
                response-headers: { set: { X-Out: listener } }
                routes:
                  - { match: { path: /health }, pool: app, rate-limit: off }
                  - { match: { path: /in }, pool: app, request-headers: off }
                  - { match: { path: /out }, pool: app, response-headers: off }
                  - { pool: app }
                """);

        assertThat(forwarded(get("/health")).fields().one("X-In")).isEqualTo("listener");
        assertThat(node.exchange(get("/in")).fields().has("X-Out")).isTrue();
        assertThat(received.remove().fields().has("X-In")).isFalse();
        assertThat(node.exchange(get("/out")).fields().has("X-Out")).isFalse();
        assertThat(received.remove().fields().has("X-In")).isTrue();
        assertThat(node.exchange(get("/")).status()).isEqualTo(200);

        assertThat(node.exchange(get("/")).status()).isEqualTo(429);
        assertThat(node.exchange(get("/health")).status()).isEqualTo(200);
        assertThat(node.exchange(get("/health/..%2Fapi")).status()).isEqualTo(429);
    }

    @Test
    void liftsTheTimeoutsOfTheListenerAndThePoolOnARouteWithTimeoutsOff() throws Exception {
        CompletableFuture<Void> otherExpired = new CompletableFuture<>();
        backend = RecordingBackend.start(BackendScript.http(request -> {
            received.add(request);
            otherExpired.join();
            return Answers.ok("ok", "");
        }));
        node = TestNode.start(
                1,
                file("""
                timeouts: { request: 100ms }
                routes: [ { match: { path: /slow }, pool: app, timeouts: off }, { pool: app } ]
                """) + "pools: [ { name: app, endpoints: [ " + backend.address()
                        + " ], timeouts: { response-head: 100ms, stream-idle: 100ms } } ]");

        try (RawClient slow = node.connect()) {
            slow.send(get("/slow"));
            Await.until("the first request", () -> !received.isEmpty());
            try {
                assertThat(node.exchange(get("/")).status()).isEqualTo(504);
            } finally {
                otherExpired.complete(null);
            }
            assertThat(slow.response().status()).isEqualTo(200);
        }
    }

    @Test
    void redirectsWithoutAnyPool() throws Exception {
        node = TestNode.start(1, file("""
                routes:
                  - { match: { path: /scheme }, redirect: { scheme: https, status: 308 } }
                  - { match: { path: /port }, redirect: { scheme: https, port: 8443 } }
                  - { match: { path: /default }, redirect: { port: 80 } }
                  - { match: { path: /same }, redirect: { scheme: http, prefix: /new } }
                  - { match: { path: /host }, redirect: { host: "www.%{host}" } }
                  - { match: { path: /old/ }, redirect: { prefix: / } }
                  - { match: { path: /login }, redirect: { location: "/in?next=%{target}" } }
                  - { match: { path: /header }, redirect: { location: "/%{header.to}" } }
                  - { match: { path: /whole }, redirect: { location: "https://a.test%{target}" } }
                  - redirect: { location: "%{path}/" }
                """));
        assertThat(node.exchange(get("/scheme")).status()).isEqualTo(308);
        assertThat(location("/scheme/a%20b?x=%2F")).isEqualTo("https://example.com/scheme/a%20b?x=%2F");
        assertThat(location("/port")).isEqualTo("https://example.com:8443/port");
        assertThat(location("/default")).isEqualTo("http://example.com/default");
        assertThat(location("/same/a?b")).isEqualTo("http://example.com:8080/new/a?b");
        assertThat(location("/host")).isEqualTo("http://www.example.com/host");
        assertThat(location("/old?a")).isEqualTo("/?a");
        assertThat(location("/old//evil.test")).isEqualTo("/evil.test");
        assertThat(location("/old/\\evil.test")).isEqualTo("/%5Cevil.test");
        assertThat(location("/login?a=1&b=%20")).isEqualTo("/in?next=/login?a=1%26b=%2520");
        assertThat(location("/header", "To: /evil.test")).isEqualTo("/evil.test");
        assertThat(location("/header", "To: \\\t/evil.test")).isEqualTo("/%5C%09/evil.test");
        assertThat(location("http://evil.test/whole?a")).isEqualTo("https://a.test/whole?a");
        assertThat(node.exchange(get("/header", "To: " + "%".repeat(30_000))).status())
                .isEqualTo(431);
        assertThat(location("//evil.test")).isEqualTo("/evil.test/");
        assertThat(node.exchange("GET /scheme HTTP/1.0\r\n\r\n").fields().one("Location"))
                .isEqualTo("https://127.0.0.1/scheme");
        try (Http2Client client = Http2Client.connect(node.web())) {
            assertThat(client.get(1, "/scheme?q").answer(1).fields()).containsEntry("location", "https://a/scheme?q");
        }
    }

    @Test
    void fixedResponsesKeepTheConnectionAndDropTheRequestBody() throws Exception {
        node = TestNode.start(1, file("""
                routes:
                  - { match: { path: =/ping }, respond: { body: pöng } }
                  - { match: { path: =/empty }, respond: { status: 204, headers: { Allow: GET } } }
                  - { match: { path: =/json }, respond: { status: 418, content-type: application/json, body: '"%{header.a}"' } }
                  - respond: { content-type: text/html, body: "<p>%{header.a}" }
                """));
        try (RawClient client = node.connect()) {
            assertThat(client.send("HEAD /ping HTTP/1.1\r\nHost: a\r\n\r\n")
                            .response("HEAD")
                            .fields()
                            .one("Content-Length"))
                    .isEqualTo("5");
            assertThat(client.exchange("POST /ping HTTP/1.1\r\nHost: a\r\nContent-Length: 7\r\n\r\nGET")
                            .body())
                    .asString(StandardCharsets.UTF_8)
                    .isEqualTo("pöng");
            WireResponse empty = client.exchange(
                    " / HPOST /empty HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n0\r\n\r\n");
            assertThat(empty.fields().lines()).map(Fields.Field::name).containsExactly("Allow", "Date");
            assertThat(client.exchange(get("/json", "A: \"")).text()).isEqualTo("\"\\u0022\"");
            assertThat(client.exchange(get("/", "A: <b>")).text()).isEqualTo("<p>&#x3C;b&#x3E;");
        }
        WireResponse expecting =
                node.exchange("PUT /ping HTTP/1.1\r\nHost: a\r\nExpect: 100-continue\r\nContent-Length: 1\r\n\r\n");
        assertThat(expecting.status()).isEqualTo(200);
        assertThat(expecting.closes()).isTrue();
        assertThat(node.exchange("PUT /ping HTTP/1.1\r\nHost: a\r\nContent-Length: 9999999\r\n\r\n")
                        .closes())
                .isTrue();
        try (Http2Client client = Http2Client.connect(node.web())) {
            client.headers(1, false, Http2Client.request("POST", "/json", "a", "b"))
                    .data(1, true, "unread");
            assertThat(client.answer(1).body()).isEqualTo("\"b\"");
            assertThat(client.headers(3, true, Http2Client.request("HEAD", "/ping"))
                            .answer(3)
                            .body())
                    .isEmpty();
        }
    }

    @Test
    void rewritesKeepTheQueryAndEscapesAndStayInTheirPrefix() throws Exception {
        start("""
                routes:
                  - { match: { path: /api/ }, pool: app, rewrite: { prefix: / } }
                  - { match: { path: [ /pub, /pub/lic ] }, pool: app, rewrite: { prefix: /files/, host: inner.test } }
                  - { match: { path: /u }, pool: app, rewrite: { regex: "^/u/(?P<id>[^/]+)", to: "/user?id=${id}" } }
                  - { pool: app, rewrite: { regex: "^/img(.*)", to: "/static/$1" } }
                """);
        Map<String, String> cases = new LinkedHashMap<>();
        cases.put("/api", "/");
        cases.put("/api?a=/../b", "/?a=/../b");
        cases.put("/api/a%2Fb%20%41?x=%2F", "/a%2Fb%20%41?x=%2F");
        cases.put("/%61pi/a/%2e%2e/b", "/b");
        cases.put("/x/../api/a", "/a");
        cases.put("http://h/api/a", "/a");
        cases.put("/pub/a", "/files/a");
        cases.put("/pub/lic/a", "/files/a");
        cases.put("/%75/a&b%41/x?y", "/user/x?id=a%26b%41&y");
        cases.put("/other", "/other");
        for (Map.Entry<String, String> each : cases.entrySet()) {
            assertThat(forwarded(get(each.getKey())).target()).isEqualTo(each.getValue());
        }
        for (String climbing : List.of("/pub/..%2Fa", "/pub/..;/a", "/pub/%2e.\\a", "/pub/a%5c..%5c..", "/img../a")) {
            assertThat(node.exchange(get(climbing)).status()).as(climbing).isEqualTo(400);
        }
        assertThat(received).isEmpty();
        assertThat(forwarded(get("http://h/pub")).fields().all("Host")).containsExactly("inner.test");
    }

    @Test
    void anHttp2BackendGetsTheEditedRequest() throws Exception {
        try (Http2Backend h2 = Http2Backend.start(call -> call.ok("ok"))) {
            node = TestNode.start(
                    1,
                    file("""
                    routes:
                      - { match: { path: /a }, pool: app, rewrite: { prefix: /b, host: inner }, request-headers: { set: { X-A: b } } }
                    """) + "pools: [ { name: app, upstream-protocol: h2, endpoints: [ " + h2.address() + " ] } ]");
            try (Http2Client client = Http2Client.connect(node.web())) {
                assertThat(client.get(1, "/a/c?d").answer(1).body()).isEqualTo("ok");
            }
            Http2Backend.Call call = h2.calls().get(0);
            assertThat(Stream.of(":path", ":authority", "x-a", "x-forwarded-host")
                            .map(call::field))
                    .containsExactly("/b/c?d", "inner", "b", "a");
        }
    }

    @Test
    void limitsBodiesByLengthAndWhileTheyStream() throws Exception {
        start("""
                max-body: 4
                routes: [ { match: { path: /big }, pool: app, max-body: off }, { pool: app } ]
                """);
        String post = "POST / HTTP/1.1\r\nHost: a\r\n";
        assertThat(node.exchange(post + "Expect: 100-continue\r\nContent-Length: 5\r\n\r\n")
                        .status())
                .isEqualTo(413);
        assertThat(backend.connections()).isEmpty();
        String chunked = "Transfer-Encoding: chunked\r\n\r\n2\r\nab\r\n";
        assertThat(node.exchange(post + chunked + "3\r\ncde\r\n0\r\n\r\n").status())
                .isEqualTo(413);
        try (Http2Client client = Http2Client.connect(node.web())) {
            client.headers(1, false, Http2Client.request("POST", "/"))
                    .data(1, false, "abc")
                    .data(1, true, "de");
            assertThat(client.answer(1).status()).isEqualTo("413");
        }
        assertThat(forwarded(post + chunked + "2\r\ncd\r\n0\r\n\r\n").text()).isEqualTo("abcd");
        assertThat(forwarded("POST /big HTTP/1.1\r\nHost: a\r\nContent-Length: 5\r\n\r\nabcde")
                        .text())
                .isEqualTo("abcde");
        assertThat(node.meter("millrace.policy.actions", "policy", "max-body")).isEqualTo(3);
    }

    @Test
    void policiesShowInTheLogAndInMetricsThatSurviveAReload() throws Exception {
        Path log = directory.resolve("access.log");
        String file =
                file("access-log: { to: " + log + ", format: '%{route} %{status} %{bytes_out} %{policies}' }\n" + """
                response-headers: { set: { A: b } }
                routes: [ { name: ping, respond: { body: pong } } ]
                """);
        node = TestNode.start(1, file);
        node.exchange(get("/"));
        node.reload(file.replace("pong", "again"));
        node.exchange(get("/"));

        Await.until("two log lines", () -> lines(log).size() == 2);
        assertThat(lines(log))
                .containsExactly(
                        "ping 200 4 respond:sent,response-headers:applied",
                        "ping 200 5 respond:sent,response-headers:applied");
        assertThat(node.meter("millrace.policy.actions", "route", "ping", "policy", "respond"))
                .isEqualTo(2);
    }

    private static List<String> lines(Path file) {
        try {
            return Files.readAllLines(file);
        } catch (IOException notYet) {
            return List.of();
        }
    }
}
