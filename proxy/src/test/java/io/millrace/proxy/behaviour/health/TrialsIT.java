package io.millrace.proxy.behaviour.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.slow.OfferedTrials;
import io.millrace.proxy.cli.Commands;
import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which requests become trials, and what their clients get. */
@ExtendWith(CleanState.class)
@ExpectedLog({"^ENDPOINT_", "^ZONE_", "answer not passed on"})
final class TrialsIT {
    private static final Duration LONG = Duration.ofMinutes(1);
    private static final Duration SHORT = Duration.ofMillis(50);
    private static final String HALF = "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nhalf";
    private static final int HELD_BYTES = 1024 * 1024;

    @TempDir
    private Path directory;

    private RecordingBackend primary;
    private RecordingBackend backup;
    private AdminNode node;

    @BeforeEach
    void start() throws Exception {
        primary = RecordingBackend.start(BackendScript.ok("primary"));
        backup = RecordingBackend.start(BackendScript.ok("backup"));
        node = AdminNode.start(directory, """
                admin: { bind: "127.0.0.1:0" }
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    access-log: { to: access.log }
                    request-headers: { set: { X-Site: shop } }
                    response-headers: { set: { Trial: "is %%{trial}" } }
                    routes:
                      - { match: { path: /cached }, pool: app, cache: on }
                      - { match: { path: /buffered }, pool: app, buffering: on }
                      - { match: { path: /timed }, pool: app, timeouts: { request: 2s } }
                      - { pool: app }
                pools:
                  - name: app
                    overload: on
                    ejection: off
                    affinity: { cookie: { name: LB } }
                    zones:
                      - { name: a, endpoints: [ "%s" ] }
                      - { name: b, role: backup, endpoints: [ "%s" ] }
                """.formatted(primary.address(), backup.address()));
    }

    @AfterEach
    void stop() throws Exception {
        node.close();
        primary.close();
        backup.close();
    }

    private void offer(Duration timeout, boolean losing) {
        OfferedTrials.offer(node.node().inForce().pools().get(0).samplerOrNull(), 1, timeout, losing);
    }

    private WireResponse send(String line, String rest) throws IOException {
        try (RawClient client = RawClient.connect(node.node().addresses("web").get(0))) {
            return client.exchange(line + " HTTP/1.1\r\nHost: a\r\n" + rest.replace("~", "\r\n"));
        }
    }

    private void assertDiscarded(String path, Duration timeout) throws IOException {
        offer(timeout, false);
        WireResponse response = send("GET " + path, "~");
        assertThat(response.text()).isEqualTo("primary");
        assertThat(response.fields().one("Trial")).isEqualTo("is discarded");
    }

    private String stickyCookie() throws IOException {
        return "Cookie: " + send("GET /", "~").fields().one("Set-Cookie").split(";", -1)[0] + "~~";
    }

    @Test
    void onlyASafeAnonymousRequestLeavesAnEndpointThatServes() throws IOException {
        String sticky = stickyCookie();
        offer(LONG, false);
        for (String line : List.of("POST /", "DELETE /", "GET /poll?sid=1", "GET /a;jsessionid=1")) {
            assertThat(send(line, "~").text()).as(line).isEqualTo("primary");
        }
        for (String rest : List.of(sticky, "Cookie: a=1~~", "Authorization: a~~", "Any: a~~", "Content-Length: 1~~a")) {
            assertThat(send("GET /", rest).text()).as(rest).isEqualTo("primary");
        }
        assertThat(backup.receivedBytes()).isZero();

        WireResponse trial = send("GET /?page=2", "Accept: */*~~");
        assertThat(trial.text()).isEqualTo("backup");
        assertThat(trial.fields().has("Set-Cookie"))
                .as("a session at the backup")
                .isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"/", "/cached", "/buffered"})
    void theClientGetsOnlyAWholeSuccess(String path) throws IOException {
        for (String response : List.of(
                "HTTP/1.1 400 Bad\r\nContent-Length: 0\r\n\r\n",
                "HTTP/1.1 302 Found\r\nLocation: /login\r\nContent-Length: 0\r\n\r\n",
                "HTTP/1.1 103 Hints\r\n\r\nHTTP/1.1 503 No\r\nContent-Length: 0\r\n\r\n",
                "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\nnonsense\r\n",
                Answers.ok("backup", "Set-Cookie: session=1\r\nConnection: close\r\n"),
                Answers.ok("x".repeat(HELD_BYTES + 1)),
                HALF,
                "nonsense\r\n\r\n",
                "")) {
            backup.script(BackendScript.once(response));
            assertDiscarded(path, LONG);
        }
        for (String response : List.of("", HALF)) {
            backup.script(BackendScript.onceAndHold(response));
            assertDiscarded(path, SHORT);
        }
        for (String body : List.of("", "x".repeat(HELD_BYTES))) {
            backup.script(BackendScript.once(Answers.ok(body, "Connection: close\r\n")));
            offer(LONG, false);
            WireResponse response = send("GET " + path, "~");
            assertThat(response.fields().one("Trial")).isEqualTo("is used");
            assertThat(response.text()).isEqualTo(body);
        }
        backup.refuse();
        assertDiscarded(path, LONG);
    }

    @Test
    void onlyAWholeSuccessCountsAgainstAZoneThatServes() throws IOException {
        assertThat(countsAsServed(HALF)).isFalse();
        assertThat(countsAsServed("HTTP/1.1 302 Found\r\nContent-Length: 0\r\n\r\n"))
                .isFalse();
        assertThat(countsAsServed(Answers.ok("a", "Set-Cookie: a=1\r\n"))).isTrue();
        assertThat(countsAsServed(Answers.ok("x".repeat(2 * HELD_BYTES)))).isTrue();
        assertThat(countsAsServed(Answers.ok("a"))).isTrue();
    }

    private boolean countsAsServed(String response) throws IOException {
        backup.script(BackendScript.once(response));
        BooleanSupplier served =
                OfferedTrials.compare(node.node().inForce().pools().get(0).samplerOrNull(), 1);
        for (int i = 0; i < 100; i++) {
            if (send("GET /", "~").fields().one("Trial").matches("is (used|discarded)")) {
                return served.getAsBoolean();
            }
        }
        throw new AssertionError("no request became a trial");
    }

    @Test
    @Tag("overload")
    void aTrialDoesNotUseUpTheRequestTimeout() throws IOException {
        backup.script(BackendScript.silent());
        assertDiscarded("/timed", Duration.ofSeconds(3));
    }

    @Test
    void anEndpointThatLosesClientsGivesUpWritesAndStickyRequestsToo() throws IOException {
        String sticky = stickyCookie();
        backup.script(BackendScript.http(request -> "HTTP/1.1 400 Bad\r\nContent-Length: 0\r\n\r\n"));

        offer(LONG, true);
        WireResponse read = send("GET /", sticky);
        assertThat(read.fields().one("Trial")).isEqualTo("is discarded");
        assertThat(read.text()).isEqualTo("primary");

        offer(LONG, true);
        assertThat(send("POST /", sticky).status()).as("a write is sent once").isEqualTo(400);
    }

    @Test
    void theLogAndTheTapMarkATrial() throws Exception {
        backup.script(BackendScript.once("HTTP/1.1 400 Bad\r\nContent-Length: 0\r\n\r\n"));
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text, true);
        String address = "127.0.0.1:" + node.admin().address().getPort();
        try (Background threads = new Background()) {
            Future<Integer> tap =
                    threads.start(() -> Commands.execute(out, out, "ctl", "tap", "--limit", "1", "--address", address));
            Await.until("the tap", () -> text.toString().contains("tapping"));
            assertDiscarded("/", LONG);
            assertThat(tap.get()).isZero();
        }
        assertThat(text.toString())
                .contains(backup.address() + " as a trial -> 400 trial_discarded", primary.address() + " -> 200");
        Path log = directory.resolve("access.log");
        Await.until("the log line", () -> log.toFile().length() > 0);
        assertThat(log).content().contains("\"status\":200", "\"trial\":\"discarded\"}");
    }
}
