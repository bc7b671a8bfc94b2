package io.millrace.proxy.feature.tap;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.outlier.Traffic;
import io.millrace.proxy.cli.Commands;
import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.Http3Client;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.WireResponse;
import io.millrace.proxy.testing.tls.Certificates;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code millrace ctl tap} on a node without an access log. */
@ExtendWith(CleanState.class)
@ExpectedLog({"^ENDPOINT_", "^ZONE_", "^POOL_", "^PANIC_", "answer not passed on"})
final class TapIT {
    @TempDir
    private Path directory;

    private RecordingBackend app;
    private RecordingBackend bad;
    private String dead;
    private AdminNode node;

    private final class Run {
        final StringWriter out = new StringWriter();
        final StringWriter err = new StringWriter();
        final FutureTask<Integer> exit;

        Run(String words) {
            String line = "ctl " + words
                    + (words.contains("--address")
                            ? ""
                            : " --address 127.0.0.1:" + node.admin().address().getPort());
            exit = new FutureTask<>(
                    () -> Commands.execute(new PrintWriter(out, true), new PrintWriter(err, true), line.split(" ")));
            new Thread(exit).start();
            Await.until("the start", () -> exit.isDone() || err.toString().contains("tapping"));
        }

        String output() throws Exception {
            assertThat(exit.get(10, TimeUnit.SECONDS)).as(err.toString()).isZero();
            return out.toString();
        }

        String failure() throws Exception {
            assertThat(exit.get(10, TimeUnit.SECONDS)).isOne();
            return err.toString();
        }
    }

    @BeforeEach
    void start() throws Exception {
        app = RecordingBackend.start(BackendScript.http(
                request -> Answers.ok("ok", "Set-Cookie: s=secret\r\nLocation: /next?code=secret\r\n")));
        bad = RecordingBackend.start(BackendScript.silent());
        dead = "127.0.0.1:" + ReservedPort.next();
        Certificates.write(directory, "a", Certificates.ecdsa("a", "a.test"));
        node = AdminNode.start(directory, config(""));
    }

    private String config(String admin) {
        return """
                admin: { bind: "127.0.0.1:0" %s }
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    http2: { enabled: on }
                    routes:
                      - { match: { path: /cached }, pool: three, cache: on, retries: { statuses: [ 503 ] }, auth: { forward: { pool: app } } }
                      - { match: { path: /denied }, pool: app, access: { deny: [ 127.0.0.1 ] }, name: closed }
                      - { match: { path: /narrow }, pool: narrow }
                      - { match: { path: /timed }, pool: narrow, timeouts: { response-head: 50ms } }
                      - { match: { path: /idle }, pool: narrow, timeouts: { stream-idle: 200ms } }
                      - { match: { path: /dead }, pool: dead }
                      - { pool: app }
                  - { name: secure, bind: "127.0.0.1:0", protocol: https, http3: on, pool: app, tls: { certificates: [ { certificate: a.pem, key: a.key } ] } }
                  - { name: db, bind: "127.0.0.1:0", protocol: tcp, pool: three }
                pools:
                  - { name: app, endpoints: [ "APP" ] }
                  - { name: three, balance: first-available, endpoints: [ "DEAD", "BAD", "APP" ] }
                  - { name: narrow, connect-retry: off, limits: { per-endpoint: 1, queue-timeout: 50ms }, endpoints: [ "BAD" ] }
                  - { name: dead, connect-retry: { window: 500ms }, endpoints: [ "DEAD" ] }
                """.formatted(admin)
                .replace("APP", app.address())
                .replace("BAD", bad.address())
                .replace("DEAD", dead);
    }

    @AfterEach
    void stop() throws Exception {
        if (node != null) {
            node.close();
        }
        app.close();
        bad.close();
    }

    private InetSocketAddress address(String listener) {
        return node.node().addresses(listener).get(0);
    }

    private static String request(String target) {
        return "GET " + target + " HTTP/1.1\r\nHost: a\r\n\r\n";
    }

    private WireResponse send(String text) throws IOException {
        try (RawClient client = RawClient.connect(address("web"))) {
            return client.exchange(text);
        }
    }

    @Test
    void namesTheDroppedHeadersWithoutTheirValues() throws Exception {
        Run tap = new Run("tap --limit 1");
        send("GET / HTTP/1.1\r\nHost: a\r\nApi_Key: secret\r\nX-Forwarded-Port: 1\r\n\r\n");
        assertThat(tap.output())
                .contains("dropped  api_key:underscore-names, x-forwarded-port:trusted-proxies")
                .doesNotContain("secret");
    }

    @Test
    void showsTheAttemptsOfASubrequestAndOfACacheFetch() throws Exception {
        bad.script(BackendScript.once("HTTP/1.1 503 No\r\nContent-Length: 0\r\n\r\n"));
        Run tap = new Run("tap --limit 1 --endpoint " + dead);
        send(request("/other"));
        send(request("/cached"));

        assertThat(tap.output())
                .containsSubsequence(
                        "GET a/cached HTTP/1.1 -> 200 served",
                        "auth allowed",
                        "retries retried",
                        "cache miss",
                        app.address() + " for auth -> 200",
                        dead + " for cache -> connect_refused",
                        bad.address() + " for cache -> 503 retried_status",
                        app.address() + " for cache -> 200");
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            # path; response; the tap's step; outcome; counts as an error; gateway failures
            /narrow; 200 OK|Content-Length: 0||; 200; served; false; 0
            /narrow; 404 No|Content-Length: 0||; 404; served; true; 0
            /narrow; 503 No|Content-Length: 0||; 503; failed; true; 1
            /narrow; 200 OK|Content-Length: x||; bad_answer; failed; true; 1
            /narrow; 503 No|Transfer-Encoding: chunked||x|; 503 bad_answer; failed; true; 1
            /narrow; 200 OK|grpc-status: 13|Content-Length: 0||; 200 grpc-status=13; failed; true; 0
            /narrow; 200 OK|Transfer-Encoding: chunked||0|grpc-status: 14||; 200 grpc-status=14; failed; true; 0
            /narrow; 200 OK|Transfer-Encoding: chunked||0|grpc-status: 0||; 200 grpc-status=0; served; false; 0
            /timed; 200; head_too_late; failed; true; 1
            /idle; 200 OK|Content-Length: 9||half; 200 stalled; failed; true; 0
            /idle; 200 OK|Content-Type: text/event-stream||data|; 200 stalled; failed; false; 0
            """)
    void theTapTheOutcomeAndTheEndpointAgreeOnAnAttempt(
            String path, String response, String step, String outcome, boolean error, int failures) throws Exception {
        bad.script(BackendScript.onceAndHold("HTTP/1.1 " + response.replace("|", "\r\n")));
        Run tap = new Run("tap --limit 1");
        try (RawClient client = RawClient.connect(address("web"))) {
            client.send(request(path));
            assertThat(tap.output()).contains(" " + outcome).containsOnlyOnce(bad.address() + " -> " + step);
        }

        Traffic traffic =
                node.node().inForce().pools().get(2).endpoints().get(0).traffic();
        List<Boolean> errors = new CopyOnWriteArrayList<>();
        node.node().context().workers().onEach(worker -> errors.add(traffic.latestWasError(worker.index())));
        assertThat(errors.contains(true)).isEqualTo(error);
        assertThat(traffic.gatewayFailures()).isEqualTo(failures);
        assertThat(traffic.inFlight()).isZero();
    }

    @Test
    void showsRefusalsAndFailuresWithTheIdThatTheClientGot() throws Exception {
        Run tap = new Run("tap --limit 4 --outcome refused,failed");
        send(request("/"));
        String denied = send(request("/denied")).fields().one("X-Request-Id");
        send("OPTIONS * HTTP/1.0\r\n\r\n");
        send(request("http://a?b"));
        String malformed = send("GET / HTTP/1.1\r\n\r\n").fields().one("X-Request-Id");
        String failed = send(request("/dead")).fields().one("X-Request-Id");
        try (RawClient plain = RawClient.connect(address("secure"))) {
            plain.exchange(request("/?secret"));
        }

        assertThat(tap.output())
                .doesNotContain("secret")
                .containsSubsequence(
                        "403 refused",
                        "route closed, id " + denied,
                        "access denied: address",
                        "400 refused",
                        malformed,
                        "503 failed",
                        failed,
                        "connect_refused",
                        "dead connect_retry",
                        "unavailable: connect_refused",
                        "listener secure",
                        "plain_http");
    }

    @Test
    void masksSecretsInEachVersionAlsoOnOpenConnections() throws Exception {
        String[] headers = {
            "authorization", "Bearer secret", "x-key", "secret", "referer", "https://u:secret@b/?q=secret"
        };
        try (Http2Client two = Http2Client.connect(address("web"));
                Http3Client three = Http3Client.connect(address("secure"))) {
            Run json = new Run("tap --limit 3 --headers --json");
            Run plain = new Run("tap --limit 3");
            send("GET http://a/p?t=secret HTTP/1.1\r\nHost: a\r\nCookie: secret\r\nUser-Agent: a\u009bb\r\n\r\n");
            two.headers(1, true, Http2Client.request("GET", "/p?t=secret", headers))
                    .answer(1);
            three.get("/p?t=secret", headers);

            assertThat(json.output())
                    .doesNotContain("secret", "\u009b")
                    .contains(
                            "HTTP/1.1",
                            "HTTP/2.0",
                            "HTTP/3.0",
                            "authorization: ***",
                            "referer: https://***@b/?q=***",
                            "a\\u009bb");
            assertThat(json.output().lines())
                    .hasSize(3)
                    .allSatisfy(
                            line -> assertThat(line).contains("\"target\":\"/p?t=***\"", "location: /next?code=***"));
            assertThat(plain.output()).doesNotContain("referer");
        }
    }

    @Test
    void showsARequestThatHungBeforeTheTapAndOneThatIsShedBehindIt() throws Exception {
        try (RawClient hung = RawClient.connect(address("web"))) {
            hung.send(request("/narrow/first"));
            Await.until("the request", () -> bad.receivedBytes() > 0);
            assertThat(new Run("tap --limit 1 --pool narrow --status 5xx --slower-than 50ms").output())
                    .containsSubsequence("/narrow/first", "running for", bad.address(), "phase    response");

            Run tap = new Run("tap --limit 2");
            send(request("/narrow/second"));
            bad.refuse();
            bad.connection(0).reset();
            assertThat(tap.output())
                    .containsSubsequence(
                            "503 shed", "narrow queue -> queue_timeout", "/narrow/first", "steps not recorded");
        }
    }

    @Test
    void showsATcpConnectionWhileItHangsAndWhenItEnds() throws Exception {
        Run tap = new Run("tap --limit 2 --listener db --slower-than 100ms");
        try (RawClient client = RawClient.connect(address("db"))) {
            client.send("hello");
            Await.until("the hang", () -> tap.out.toString().contains("tcp -> running") && bad.receivedBytes() > 0);
        }
        assertThat(tap.output())
                .containsSubsequence("running", "tcp -> ", dead + " -> connect_refused", bad.address() + " -> done");
    }

    @Test
    void limitsTapsAndEndsThemOnDisconnectExpiryAndStop() throws Exception {
        List<RawClient> readers = new ArrayList<>();
        for (int i = 0; i < Taps.MAX_TAPS; i++) {
            readers.add(
                    RawClient.connect(node.admin().address())
                            .send(
                                    "POST /tap HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: 2\r\n\r\n{}"));
        }
        awaitTaps(Taps.MAX_TAPS);
        assertThat(new Run("tap").failure()).contains("too many taps");
        assertThat(node.json("/status").at("/taps/running")).hasSize(Taps.MAX_TAPS);
        assertThat(new Run("status").output()).contains("tap by anonymous from 127.0.0.1: all requests");
        for (RawClient reader : readers) {
            reader.close();
        }
        awaitTaps(0);

        assertThat(new Run("tap --for 1ms").output()).isEmpty();
        Run tap = new Run("tap");
        node.close();
        node = null;
        assertThat(tap.failure()).contains("has stopped");
    }

    @Test
    @ExpectedLog("connection turned away")
    void findsAConnectionOverTheLimitByItsStatus() throws Exception {
        node.edit(config("").replace("http2: { enabled: on }", "max-connections: 1"));
        node.change("/reload", "{}");
        Run tap = new Run("tap --status 5xx --limit 1");
        try (RawClient first = RawClient.connect(address("web"))) {
            first.exchange("GET / HTTP/1.1\r\nHost: a\r\n\r\n");
            send(request("/"));
            assertThat(tap.output()).contains("503 shed", "listener_full");
        }
    }

    @Test
    void endsWithAnUpgrade() throws Exception {
        Run tap = new Run("tap");
        node.admin().release(message -> {});
        assertThat(tap.failure()).contains("the node was upgraded");
        awaitTaps(0);
    }

    private void awaitTaps(int count) {
        Await.until(
                count + " taps",
                () -> node.node().meters().get("millrace.tap.active").gauge().value() == count);
    }

    @Test
    void outlastsAReloadButNotTheLossOfItsAccess() throws Exception {
        Run tap = new Run("tap");
        node.edit(config("").replace("closed", "renamed"));
        node.change("/reload", "{}");
        send(request("/denied"));
        Await.until("the request", () -> tap.out.toString().contains("route renamed"));

        Path tokens = Files.writeString(directory.resolve("tokens"), "ann " + "t".repeat(32) + "\n");
        Files.setPosixFilePermissions(tokens, PosixFilePermissions.fromString("rw-------"));
        node.edit(config(", token-file: tokens"));
        node.change("/reload", "{}");
        assertThat(tap.failure()).contains("tokens or TLS settings have changed");
        assertThat(new Run("tap").failure()).contains("--token-file");
    }
}
