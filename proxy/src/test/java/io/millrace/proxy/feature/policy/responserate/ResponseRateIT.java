package io.millrace.proxy.feature.policy.responserate;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.EachVersion;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The policy {@code response-rate}. At the listener's rate, the large body would take more than an hour. */
final class ResponseRateIT {

    private static final int AFTER_BYTES = 20_000;
    private static final String SMALL = "0123456789".repeat(3_000);
    private static final String LARGE = "0123456789".repeat(400_000);
    private static final String MEDIUM = LARGE.substring(0, 600_000);
    private static final String FRESH = "Cache-Control: max-age=600\r\n";

    @TempDir
    private static Path directory;

    private static RecordingBackend backend;
    private static TestNode node;
    private static TestNode http2Backend;

    @BeforeAll
    static void start() throws Exception {
        Files.writeString(directory.resolve("small"), SMALL);
        Files.writeString(directory.resolve("medium"), MEDIUM);
        Files.writeString(directory.resolve("large"), LARGE);
        backend = RecordingBackend.start(BackendScript.http(request -> respond(request.target())));
        http2Backend = TestNode.start(1, """
                listeners: { name: web, bind: "127.0.0.1:0", protocol: http, http2: { enabled: on }, static: "%s" }
                """.formatted(directory));
        node = TestNode.start(1, """
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    http2: { enabled: on }
                    response-rate: { rate: 8kbit, after: 20000 }
                    routes:
                      - { match: { path: /off/ }, pool: app, response-rate: off }
                      - { match: { path: /slow/proxied/ }, pool: app }
                      - { match: { path: /slow/cached/ }, pool: app, cache: on }
                      - { match: { path: /slow/static/ }, static: "DIR", rewrite: &strip { prefix: / } }
                      - { match: { path: /slow/h2/ }, pool: h2, rewrite: *strip }
                      - { match: { path: /proxied/ }, pool: app, response-rate: &fast { rate: 24Mbit } }
                      - { match: { path: /cached/ }, pool: app, cache: on, response-rate: *fast }
                      - { match: { path: /static/ }, static: "DIR", rewrite: *strip, response-rate: *fast }
                      - { match: { path: /h2/ }, pool: h2, rewrite: *strip, response-rate: *fast }
                      - match: { path: /impatient/ }
                        pool: app
                        cache: on
                        timeouts: { stream-idle: 500ms }
                        response-rate: { rate: 640kbit }
                      - match: { path: /small/ }
                        pool: app
                        internal-redirect: { prefix: /, root: "DIR" }
                        response-rate: { rate: 1200kbit }
                pools:
                  - { name: app, endpoints: [ "%s" ] }
                  - { name: h2, endpoints: [ "127.0.0.1:%d" ], upstream-protocol: h2 }
                """.formatted(
                backend.address(), http2Backend.web().getPort()).replace("DIR", directory.toString()));
    }

    private static String respond(String target) {
        return switch (target.substring(target.lastIndexOf('/') + 1)) {
            case "large" -> Answers.ok(LARGE, FRESH);
            case "medium" -> Answers.ok(MEDIUM, FRESH);
            case "private" -> Answers.ok(MEDIUM);
            case "several-reads" -> Answers.ok(SMALL.repeat(5));
            case "trailer" -> Answers.chunked(SMALL).replace("\r\n0\r\n", "\r\n0\r\nX-Sum: 1\r\n");
            case "redirect" -> Answers.ok("", "X-Accel-Redirect: /small\r\n");
            default -> Answers.ok(SMALL);
        };
    }

    @AfterAll
    static void stop() throws IOException {
        node.close();
        http2Backend.close();
        backend.close();
    }

    private static String request(String path) {
        return "GET " + path + " HTTP/1.1\r\nHost: a\r\n\r\n";
    }

    @ParameterizedTest
    @ValueSource(strings = {"proxied", "cached", "static", "h2"})
    void aLimitedStreamGetsSmallPiecesWhileAnotherCompletes(String source) throws IOException {
        try (Http2Client client = Http2Client.connect(node.web())) {
            client.get(1, "/slow/" + source + "/large");
            int received = 0;
            int last = 0;
            while (received <= AFTER_BYTES + 100) {
                last = client.next(Http2Client.DATA).payload().length;
                received += last;
            }
            assertThat(last).isLessThanOrEqualTo(250);
            client.get(3, "/off/small");
            Http2Client.Frame frame = client.next();
            while (!frame.endsStream()) {
                frame = client.next();
            }
            assertThat(frame.stream()).isEqualTo(3);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"proxied", "cached", "static", "h2"})
    void anHttp1ClientGetsLittleMoreThanTheFreeBytes(String source) throws IOException {
        try (RawClient client = node.connect()) {
            client.send(request("/slow/" + source + "/large")).readExactly(AFTER_BYTES);
            assertThat(node.exchange(request("/off/medium")).text()).isEqualTo(MEDIUM);
            // The rest of the head, and at most the credit of half a minute.
            assertThat(client.unreadBytes()).isLessThan(30_000);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"/proxied/medium", "/cached/medium", "/cached/private", "/static/medium", "/h2/medium"})
    void theWholeBodyArrivesAndTheNextResponseHasItsOwnLimit(String path) throws IOException {
        try (RawClient client = node.connect()) {
            client.send(request(path) + request("/off/large"));
            assertThat(client.response().text()).isEqualTo(MEDIUM);
            assertThat(client.response().text()).isEqualTo(LARGE);
        }
    }

    @ParameterizedTest
    @CsvSource({"HTTP_1, plain", "HTTP_2, plain", "HTTP_1, redirect", "HTTP_2, redirect"})
    void theEndWaitsForTheHeldPartOfTheBody(EachVersion version, String name) throws IOException {
        assertThat(version.get(node, "/small/" + name).body()).isEqualTo(SMALL);
    }

    @Test
    void trailersFollowTheHeldPartOfTheBody() throws IOException {
        WireResponse response = node.exchange(request("/small/trailer"));
        assertThat(response.text()).isEqualTo(SMALL);
        assertThat(response.trailers().one("X-Sum")).isEqualTo("1");
    }

    @Test
    @Tag("lab")
    void waitingForTheRateIsNotIdleness() throws IOException {
        assertThat(node.exchange(request("/impatient/several-reads")).text()).isEqualTo(SMALL.repeat(5));
    }
}
