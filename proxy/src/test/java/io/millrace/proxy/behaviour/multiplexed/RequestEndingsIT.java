package io.millrace.proxy.behaviour.multiplexed;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendConnection;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.EachVersion;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.LoopTurns;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each way in which a request can end has the same result in HTTP/1.1, HTTP/2 and HTTP/3. */
@ExtendWith(CleanState.class)
final class RequestEndingsIT {
    private static final Map<String, String> SETTINGS = Map.of(
            "-", "",
            "cache", "cache: on",
            "max-body", "max-body: 3",
            "body-time", "timeouts: { request-body: 50ms }",
            "head-time", "");

    private static final Map<String, String> RESPONSES = Map.of(
            "ok", Answers.ok("ok"),
            "100", "HTTP/1.1 100 Continue\r\n\r\n",
            "half", "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\no\r\n",
            "rest", "1\r\nk\r\n0\r\n\r\n",
            "junk", "junk\r\n\r\n");

    @TempDir
    private Path directory;

    @AutoClose
    private Http3Site site;

    @AutoClose
    private StepClient client;

    private StepClient slotHolder;
    private int earlierConnections;

    /**
     * In the steps, {@code status} and {@code body} are what the client reads. {@code got} waits until the backend has the
     * head and exactly this body, with a slash for CRLF. {@code sends} and {@code closes} are the backend's actions.
     * Between {@code queue} and {@code dequeue} another client holds the endpoint's only slot.
     *
     * @param reused whether the backend's connection serves the next request; if not, it must be closed
     */
    @ParameterizedTest(name = "{0}: {1}")
    @CsvSource(delimiter = '|', textBlock = """
            # Complete requests
            -         | POST content-length 2, last ab, got ab, sends ok, status 200, body ok | true | 200 -- -
            -         | POST, data ab, end x 1, got 2/ab/0/x:1//, sends ok, status 200, body ok | true | 200 -- -
            cache     | GET, end, got, sends ok, status 200, body ok | true | 200 -- -
            -         | GET content-length 2, got, last ab, got ab, sends ok, status 200 | true | 200 -- -
            -         | DELETE, pause, data ab, end, got 2/ab/0//, sends ok, status 200, body ok | true | 200 -- -
            -         | DELETE expect 100-continue, got, sends 100, status 100, end, got 0//, sends ok, status 200 \
                      | true | 200 -- -
            # The response comes before the end of the request
            -         | POST, got, sends half, status 200, end, got 0//, sends rest, body ok | true | 200 -- -
            -         | POST, data ab, got 2/ab/, sends ok, status 200, body ok, data cd, end | false | 200 -- -
            max-body  | POST, data ab, got 2/ab/, data cd, status 413, got 2/ab/ | false | 413 PD body_too_large
            # The client leaves
            -         | POST, data ab, got 2/ab/, cancel | false | - CD client_gone
            -         | POST, data ab, got 2/ab/, disconnect | false | - CD client_gone
            -         | POST, got, end, got 0//, cancel | false | - CH client_gone
            -         | POST, got, sends half, status 200, cancel | false | 200 CD client_gone
            -         | POST, got, end, got 0//, sends half, status 200, disconnect | false | 200 CD client_gone
            # The client stalls
            body-time | POST, status 408 | false | 408 c. body_timeout
            body-time | DELETE, data ab, status 408 | false | 408 c. body_timeout
            body-time | PUT expect 100-continue, got, sends 100, status 100, status 408 | false | 408 cD body_timeout
            body-time | queue, PUT expect 100-continue, data ab, pause, dequeue, status 408 \
                      | false | 408 cD body_timeout
            # The backend fails
            -         | POST, data ab, got 2/ab/, closes, status 502 | false | 502 SD answer_cut
            -         | POST, got, end, got 0//, sends junk, status 502 | false | 502 PH bad_answer
            -         | POST, got, end, got 0//, sends half, status 200, closes, body (cut) | false | 200 SD answer_cut
            head-time | POST, got, end, got 0//, status 504 | false | 504 sH head_too_late
            """)
    @ExpectedLog("malformed status line")
    void endsAlike(String setting, String steps, boolean reused, String logged) throws Exception {
        Path log = directory.resolve("access.log");
        site = new Http3Site(directory);
        site.backend.script(BackendScript.silent());
        site.pool = List.of(
                "limits: { per-endpoint: 1 }",
                "ejection: off",
                setting.equals("head-time") ? "timeouts: { response-head: 50ms }" : "");
        List<String> listener = List.of(
                SETTINGS.get(setting),
                "http2: { enabled: on }",
                "access-log: { to: " + log + ", format: '%{path} %{status} %{ended} %{failure} %{protocol}' }");
        site.node = TestNode.start(1, Setup.http(listener, site.pool, site.backend.address()));
        for (EachVersion version : EachVersion.values()) {
            if (version == EachVersion.HTTP_3) {
                site.node.reload(site.setup(listener.toArray(String[]::new)));
            }
            try {
                run(version, steps, reused);
            } catch (IOException | AssertionError failure) {
                throw new AssertionError(version + ": " + failure, failure);
            }
        }
        site.node.close();
        assertThat(Files.readAllLines(log))
                .filteredOn(line -> line.startsWith("/row"))
                .hasSize(EachVersion.values().length)
                .allMatch(line -> line.matches("/row " + logged + " HTTP/.*"));
    }

    private void run(EachVersion version, String steps, boolean reused) throws IOException {
        client = StepClient.connect(version, site.node.web());
        earlierConnections = site.backend.connections().size();
        for (String step : steps.split(", ", -1)) {
            String[] words = step.split(" ", -1);
            step(version, words[0], Arrays.copyOfRange(words, 1, words.length));
        }
        site.awaitMeter(0, "millrace.http.exchanges.active");
        site.awaitMeter(0, "millrace.endpoint.in.flight");

        // This needs the endpoint's only slot, and in HTTP/2 it reuses the objects of the first request.
        client.head("GET", "/next", "content-length", "0");
        client.end();
        assertThat(backend("/next").received().contains("/row")).as("reused").isEqualTo(reused);
        backend("/next").send(Answers.ok("next", "Connection: close\r\n"));
        assertThat(client.status() + client.body()).isEqualTo("200next");
        client.close();
        site.awaitBackendClosed();
        if (!reused && !steps.contains("got 0//")) {
            find("/row").ifPresent(cut -> assertThat(cut.received()).doesNotContain("\r\n0\r\n"));
        }
    }

    private void step(EachVersion version, String action, String... arguments) throws IOException {
        String argument = String.join("", arguments);
        switch (action) {
            case "GET", "POST", "PUT", "DELETE" -> client.head(action, "/row", arguments);
            case "data" -> client.data(argument);
            case "last" -> client.last(argument);
            case "end" -> client.end(arguments);
            case "pause" -> LoopTurns.await();
            case "cancel" -> client.cancel();
            case "disconnect" -> {
                client.close();
                client = StepClient.connect(version, site.node.web());
            }
            case "status" -> assertThat(client.status()).isEqualTo(argument);
            case "body" -> assertThat(client.body()).isEqualTo(argument);
            case "got" ->
                Await.until("the body " + argument, () -> backendBody().equals(argument));
            case "sends" -> backend("/row").send(RESPONSES.get(argument));
            case "closes" -> backend("/row").halfClose();
            case "queue" -> {
                slotHolder = StepClient.connect(version, site.node.web());
                slotHolder.head("PUT", "/slot", "expect", "100-continue");
                backend("/slot");
            }
            case "dequeue" -> slotHolder.close();
            default -> throw new IllegalArgumentException(action);
        }
    }

    private String backendBody() {
        return backend("/row")
                .received()
                .split("\r\n\r\n", 2)[1]
                .replace("\r\n", "/")
                .replace(" ", "");
    }

    private BackendConnection backend(String path) {
        Await.until(path + " at the backend", () -> find(path).isPresent());
        return find(path).orElseThrow();
    }

    private Optional<BackendConnection> find(String path) {
        return site.backend.connections().stream()
                .skip(earlierConnections)
                .filter(each -> each.received().matches("(?s).*" + path + " .*\r\n\r\n.*"))
                .findFirst();
    }
}
