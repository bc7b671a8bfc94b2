package io.millrace.proxy.feature.policy.files;

import static io.millrace.proxy.testing.FastCgiBackend.END;
import static io.millrace.proxy.testing.FastCgiBackend.stderr;
import static io.millrace.proxy.testing.FastCgiBackend.stdout;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CapturedLog;
import io.millrace.proxy.testing.EachVersion;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.FastCgiBackend;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Requests and responses over FastCGI, with the policies of their route. */
final class FastCgiIT {

    private static final String OK = stdout("Content-Type: text/plain\r\n\r\nok") + END;

    /** The next responses. After them comes {@link #OK}. */
    private static final Queue<String> RESPONSES = new ConcurrentLinkedQueue<>();

    @TempDir
    private static Path directory;

    private static FastCgiBackend backend;
    private static FastCgiBackend shadow;
    private static RecordingBackend login;
    private static TestNode node;

    @BeforeAll
    static void start() throws Exception {
        Files.writeString(directory.resolve("index.php"), "source");
        Files.writeString(directory.resolve("a.txt"), "file");
        backend = new FastCgiBackend(_ -> Objects.requireNonNullElse(RESPONSES.poll(), OK));
        shadow = new FastCgiBackend(_ -> OK);
        login = RecordingBackend.start(BackendScript.http(_ -> Answers.ok("", "Remote-User: ann\r\n")));
        node = TestNode.start(1, """
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    http2: { enabled: on }
                    limits: { head: 256KiB }
                    underscore-names: allow
                    forwarded: { trusted-proxies: [ 127.0.0.1 ] }
                    internal-redirect: { prefix: /files/, root: "DIR" }
                    routes:
                      - { fastcgi: "DIR", pool: php }
                      - { match: { path: /cached }, fastcgi: "DIR", pool: php, cache: on }
                      - { match: { path: /small }, fastcgi: "DIR", pool: php, buffering: { request: 1KiB } }
                      - { match: { path: /off }, fastcgi: "DIR", pool: php, buffering: off }
                      - { match: { path: /mirrored }, fastcgi: "DIR", pool: php, mirror: { pool: shadow } }
                      - { match: { path: /old }, fastcgi: "DIR", pool: php, rewrite: { regex: "^.*", to: "/index.php?a=1" } }
                      - match: { path: /login }
                        auth: { forward: { pool: login, path: /check, copy-headers: [ Remote-User ] } }
                        fastcgi: "DIR"
                        pool: php
                      - match: { path: /params }
                        fastcgi:
                          root: "DIR"
                          params: { PHP_VALUE: "a=1\\nb=2", SITE: "%%{host}", HTTP_X_A: fixed, SERVER_SOFTWARE: "", N: 1 }
                        pool: php
                pools:
                  - { name: php, endpoints: [ "%s" ], ejection: off }
                  - { name: shadow, endpoints: [ "%s" ] }
                  - { name: login, endpoints: [ "%s" ] }
                """.formatted(backend.address(), shadow.address(), login.address())
                .replace("DIR", directory.toString()));
    }

    @AfterAll
    static void stop() throws IOException {
        node.close();
        backend.close();
        shadow.close();
        login.close();
    }

    @BeforeEach
    void forget() {
        RESPONSES.clear();
        backend.calls.clear();
    }

    private static WireResponse get(String target, String headers) throws IOException {
        return node.exchange("GET " + target + " HTTP/1.1\r\nHost: a\r\n" + headers + "\r\n");
    }

    private static WireResponse post(String target, String body) throws IOException {
        return node.exchange(
                "POST " + target + " HTTP/1.1\r\nHost: a\r\nContent-Length: " + body.length() + "\r\n\r\n" + body);
    }

    private static WireResponse responseTo(String output) throws IOException {
        RESPONSES.add(stdout(output) + END);
        return get("/", "");
    }

    private static Map<String, String> params() {
        return backend.calls.getLast().params();
    }

    @Test
    void theScriptLearnsTheRealClientAndTheTargetAsSent() throws IOException {
        get("/old/%7Ea?b=2", """
                X-Forwarded-For: 203.0.113.7\r
                X-Forwarded-Proto: https\r
                Authorization: Basic eDp5\r
                Cookie: a=1\r
                Cookie: b=2\r
                Proxy: evil\r
                X_A: forged\r
                """);
        assertThat(params())
                .containsAllEntriesOf(Map.of(
                        "REQUEST_URI", "/old/%7Ea?b=2",
                        "QUERY_STRING", "a=1&b=2",
                        "DOCUMENT_ROOT", directory.toRealPath().toString(),
                        "REMOTE_ADDR", "203.0.113.7",
                        "HTTPS", "on",
                        "SERVER_NAME", "a",
                        "SERVER_PORT", "443",
                        "HTTP_AUTHORIZATION", "Basic eDp5",
                        "HTTP_COOKIE", "a=1; b=2"))
                .doesNotContainKeys("HTTP_PROXY", "HTTP_X_A", "PATH_INFO", "PATH_TRANSLATED", "CONTENT_LENGTH");
    }

    @Test
    void paramsAddReplaceAndRemove() throws IOException {
        get("/params", "X-A: mine\r\n");
        assertThat(params())
                .containsAllEntriesOf(Map.of("PHP_VALUE", "a=1\nb=2", "SITE", "a", "HTTP_X_A", "fixed", "N", "1"))
                .doesNotContainKeys("SERVER_SOFTWARE", "HTTPS");
    }

    @Test
    void largeHeadsTakeSeveralRecordsButOneHeaderCannot() throws IOException {
        String value = "v".repeat(40_000);
        assertThat(get("/", "A: " + value + "\r\nB: " + value + "\r\n").text()).isEqualTo("ok");
        assertThat(params()).containsEntry("HTTP_A", value).containsEntry("HTTP_B", value);
        assertThat(get("/", "A: " + value + "\r\nA: " + value + "\r\n").status())
                .isEqualTo(431);
        assertThat(backend.calls).hasSize(1);
    }

    @Test
    void aBodyOfUnknownLengthGetsOne() throws IOException {
        for (String path : List.of("/", "/off")) {
            try (RawClient client = node.connect()) {
                client.send("POST " + path + " HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n"
                        + "Expect: 100-continue\r\n\r\n");
                assertThat(client.readExactly(25)).asString().isEqualTo("HTTP/1.1 100 Continue\r\n\r\n");
                assertThat(client.exchange("2\r\nab\r\n1\r\nc\r\n0\r\nX-Sum: 1\r\n\r\n")
                                .text())
                        .isEqualTo("ok");
            }
        }
        try (Http2Client client = Http2Client.connect(node.web())) {
            client.headers(1, false, Http2Client.request("POST", "/"))
                    .data(1, false, "ab")
                    .data(1, true, "c");
            assertThat(client.answer(1).body()).isEqualTo("ok");
        }
        assertThat(backend.calls).hasSize(3).allSatisfy(call -> {
            assertThat(call.body()).isEqualTo("abc");
            assertThat(call.params()).containsEntry("CONTENT_LENGTH", "3");
        });
    }

    @Test
    void aBodyThatDoesNotFitNeedsALength() throws IOException {
        String body = "0123456789".repeat(30_000);
        assertThat(post("/small", body).text()).isEqualTo("ok");
        assertThat(node.exchange("POST /small HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n800\r\n"
                                + "x".repeat(0x800) + "\r\n")
                        .status())
                .isEqualTo(413);
        assertThat(backend.calls).map(FastCgiBackend.Call::body).containsExactly(body);
    }

    @ParameterizedTest
    @EnumSource
    void statusAndBodyReachEachVersion(EachVersion version) throws IOException {
        String large = "0123456789".repeat(5_000);
        RESPONSES.add(stdout("Set-Cookie: a=1\nStatus: 404 Gone\n\n" + large) + END);
        EachVersion.Reply reply = version.get(node, "/");
        assertThat(reply.status()).isEqualTo(404);
        assertThat(reply.body()).isEqualTo(large);
        assertThat(reply.headers()).containsKeys("set-cookie", "date").doesNotContainKey("status");
        assertThat(version.send(node, "HEAD", "/").body()).isEmpty();
    }

    @Test
    void whatTheHeadRulesOutIsNotSent() throws IOException {
        try (RawClient client = node.connect()) {
            for (String head : List.of("Status: 204", "Status: 304", "Location: /a\r\nContent-Length: 0")) {
                RESPONSES.add(stdout(head + "\r\n\r\nsurplus") + END);
                WireResponse response = client.exchange("GET / HTTP/1.1\r\nHost: a\r\n\r\n");
                assertThat(response.status())
                        .isEqualTo(head.startsWith("L") ? 302 : Integer.parseInt(head.substring(8)));
            }
            RESPONSES.add(stdout("Content-Length: 2\r\n\r\nabc") + END);
            assertThat(client.exchange("GET / HTTP/1.1\r\nHost: a\r\n\r\n").text())
                    .isEqualTo("ab");
            assertThat(client.exchange("GET / HTTP/1.1\r\nHost: a\r\n\r\n").text())
                    .isEqualTo("ok");
        }
    }

    @Test
    void aTruncatedResponseIsNeitherCompleteNorCached() throws IOException {
        assertThat(responseTo("Content-Length: 9\r\n\r\nabc").status()).isEqualTo(502);
        RESPONSES.add(stdout("Cache-Control: max-age=60\r\n\r\nabc"));
        try (Http2Client client = Http2Client.connect(node.web())) {
            Http2Client.Answer cut = client.get(1, "/cached/cut").answer(1);
            assertThat(cut.resetCode() > 0 || "502".equals(cut.status()))
                    .as("%s", cut)
                    .isTrue();
            assertThat(client.get(3, "/cached/cut").answer(3).body()).isEqualTo("ok");
        }
    }

    @Test
    void onlyWhatIsSafeIsRetried() throws IOException {
        RESPONSES.add("");
        assertThat(get("/", "").text()).isEqualTo("ok");
        RESPONSES.add(FastCgiBackend.OVERLOADED);
        assertThat(get("/", "").text()).isEqualTo("ok");
        RESPONSES.add("");
        assertThat(post("/", "once").status()).isEqualTo(502);
        assertThat(backend.calls).hasSize(5);
    }

    @Test
    @ExpectedLog("invalid FastCGI response")
    void anInvalidResponseGives502() throws IOException {
        assertThat(responseTo("no header\r\n\r\n").status()).isEqualTo(502);
        RESPONSES.add("HTTP/1.1 400 Bad Request\r\n\r\n");
        assertThat(get("/", "").status()).isEqualTo(502);
    }

    @Test
    @ExpectedLog("FastCGI stderr")
    void stderrIsLoggedAsOneBoundedLine() throws IOException {
        CapturedLog log = CapturedLog.attached();
        RESPONSES.add(stderr("a\nb") + stderr("c".repeat(3000)) + OK);
        assertThat(get("/", "").text()).isEqualTo("ok");
        String line = "FastCGI stderr: a\\u000ab" + "c".repeat(2045) + " (and 955 more bytes)";
        Await.until(
                "the line",
                () -> log.lines().stream().anyMatch(each -> each.message().endsWith(line)));
    }

    @Test
    void theCacheFillsAndRevalidates() throws IOException {
        RESPONSES.add(stdout("Cache-Control: max-age=0\r\nETag: \"1\"\r\n\r\npage") + END);
        RESPONSES.add(stdout("Status: 304\r\nCache-Control: max-age=60\r\n\r\n") + END);
        for (int i = 0; i < 3; i++) {
            assertThat(get("/cached/a", "").text()).isEqualTo("page");
        }
        assertThat(backend.calls).hasSize(2);
        assertThat(params()).containsEntry("HTTP_IF_NONE_MATCH", "\"1\"").containsEntry("REQUEST_URI", "/cached/a");
        assertThat(get("/cached/b", "").text()).isEqualTo("ok");
    }

    @Test
    void aMirrorRunsTheSameScript() throws IOException {
        post("/mirrored", "body");
        Await.until("the copy", () -> !shadow.calls.isEmpty());
        assertThat(shadow.calls.getFirst().body()).isEqualTo("body");
        assertThat(shadow.calls.getFirst().params()).containsEntry("SCRIPT_FILENAME", params().get("SCRIPT_FILENAME"));
    }

    @Test
    void forwardAuthenticationStaysHttp() throws IOException {
        get("/login", "Remote-User: root\r\n");
        assertThat(params()).containsEntry("HTTP_REMOTE_USER", "ann");
    }

    @Test
    void anInternalRedirectServesFilesButNoSource() throws IOException {
        assertThat(responseTo("X-Accel-Redirect: /files/a.txt\r\n\r\n").text()).isEqualTo("file");
        assertThat(responseTo("X-Accel-Redirect: /files/index.php\r\n\r\n").status())
                .isEqualTo(404);
    }

    @Test
    void aFileThatCannotWorkIsRefusedWithItsCause() {
        Map.of(
                        "{ fastcgi: / }", "missing key \"pool\"",
                        "{ fastcgi: /, static: / }", "fastcgi without pool",
                        "{ fastcgi: { index: a.php }, pool: p }", "root, remote-root or both",
                        "{ fastcgi: { root: /, index: [ off, a.php ] }, pool: p }", "entries follow",
                        "{ fastcgi: { root: /, index: /a.cgi }, pool: p }", "not a script",
                        "{ fastcgi: { root: /, params: { PHP_VALUE: '%{query}' } }, pool: p }",
                                "a request could choose",
                        "{ fastcgi: { root: /, params: { HTTP_A: '%{host}' } }, pool: p }", "request-headers",
                        "{ fastcgi: /, pool: p }, { match: { path: /a }, pool: p }", "HTTP requests for FastCGI pool",
                        "{ fastcgi: /, pool: p, auth: { forward: { pool: p } } }", "HTTP requests for FastCGI pool",
                        "{ fastcgi: /, pool: h2 }", "a fastcgi route uses this pool")
                .forEach((routes, cause) -> assertThatThrownBy(() -> TestNode.config(1, """
                                listeners: [ { name: web, bind: ":80", protocol: http, routes: [ ROUTES ] } ]
                                pools:
                                  - { name: p, endpoints: [ "127.0.0.1:1" ] }
                                  - { name: h2, endpoints: [ "127.0.0.1:1" ], upstream-protocol: h2 }
                                """.replace("ROUTES", routes)))
                        .hasMessageContaining(cause));
    }
}
