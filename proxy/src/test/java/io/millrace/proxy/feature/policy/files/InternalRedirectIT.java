package io.millrace.proxy.feature.policy.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.RouteActionsConfigTest;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.EachVersion;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The policy {@code internal-redirect}, with and without a cache in front of the backend. */
final class InternalRedirectIT {

    private static final String LARGE = "0123456789".repeat(40_000);
    private static final String TO_FILE = "X-Accel-Redirect: /downloads/a.txt\r\n";
    private static final AtomicInteger REQUESTS = new AtomicInteger();

    @TempDir
    private static Path directory;

    private static RecordingBackend backend;
    private static TestNode node;
    private static volatile String response;

    @BeforeAll
    static void start() throws Exception {
        Path files = Files.createDirectories(directory.resolve("files/sub")).getParent();
        Files.writeString(files.resolve("a.txt"), "the file");
        Files.writeString(files.resolve("a b.txt"), "spaced");
        Files.writeString(files.resolve("large.bin"), LARGE);
        Files.writeString(Files.createDirectory(directory.resolve("other")).resolve("a.txt"), "the other file");
        Files.createSymbolicLink(files.resolve("link"), Files.writeString(directory.resolve("secret"), "secret"));
        backend = RecordingBackend.start(BackendScript.http(request -> {
            REQUESTS.incrementAndGet();
            return response;
        }));
        node = TestNode.start(1, """
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    http2: { enabled: on }
                    internal-redirect:
                      - { prefix: /downloads/, root: "DIR/files" }
                      - { prefix: /downloads/other, root: "DIR/other" }
                    routes:
                      - { match: { path: /off }, pool: app, internal-redirect: off }
                      - { match: { path: /cached }, pool: app, cache: on }
                      - { match: { path: /sticky }, pool: sticky }
                      - { pool: app }
                pools:
                  - { name: app, endpoints: [ "%1$s" ] }
                  - { name: sticky, endpoints: [ "%1$s" ], affinity: { cookie: LB } }
                """.formatted(backend.address()).replace("DIR", directory.toString()));
    }

    @AfterAll
    static void stop() throws IOException {
        node.close();
        backend.close();
    }

    @BeforeEach
    void redirectToTheFile() {
        response = Answers.ok("placeholder", TO_FILE);
    }

    private static WireResponse get(String path, String headers) throws IOException {
        return node.exchange("GET " + path + " HTTP/1.1\r\nHost: a\r\n" + headers + "\r\n");
    }

    @ParameterizedTest
    @CsvSource({"HTTP_1, /", "HTTP_2, /", "HTTP_3, /", "HTTP_1, /cached", "HTTP_2, /cached", "HTTP_3, /cached"})
    void servesTheFileWithTheKeptHeaders(EachVersion version, String path) throws IOException {
        response = Answers.ok(
                "placeholder",
                TO_FILE + "Content-Type: a/b\r\nContent-Disposition: attachment\r\n"
                        + "Set-Cookie: a=1\r\nCache-Control: private\r\nETag: \"x\"\r\nContent-Encoding: gzip\r\n");
        EachVersion.Reply reply = version.get(node, path);
        assertThat(reply.body()).isEqualTo("the file");
        assertThat(reply.headers())
                .containsEntry("content-type", "a/b")
                .containsEntry("content-disposition", "attachment")
                .containsEntry("set-cookie", "a=1")
                .containsEntry("cache-control", "private")
                .doesNotContainKeys("x-accel-redirect", "content-encoding");
        assertThat(version.get(node, path, "if-none-match", reply.headers().get("etag"))
                        .status())
                .isEqualTo(304);
        assertThat(version.get(node, path, "range", "bytes=4-").body()).isEqualTo("file");
    }

    @ParameterizedTest
    @CsvSource({
        "/downloads/a%20b.txt?x=1, spaced",
        "/downloads/a b.txt, spaced",
        "/downloads/other/a.txt, the other file"
    })
    void findsTheFileBelowTheLongestPrefix(String target, String body) throws IOException {
        response = Answers.ok("", "X-Accel-Redirect: " + target + "\r\n");
        assertThat(get("/", "").text()).isEqualTo(body);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "/a.txt",
                "/downloadsa.txt",
                "/downloads/../secret",
                "/downloads/%2e%2e/secret",
                "/downloads/..%2fsecret",
                "/downloads/link",
                "/downloads/sub",
                "/downloads/",
                "/downloads/missing",
                "@named",
                "/downloads/a.txt\r\nX-Accel-Redirect: /downloads/a.txt"
            })
    void anyOtherTargetGets404WithoutTheFilesHeaders(String target) throws IOException {
        response = Answers.ok("placeholder", "X-Accel-Redirect: " + target + "\r\nCache-Control: max-age=9\r\n");
        WireResponse refused = get("/", "");
        assertThat(refused.text()).isEqualTo("404 not found\n");
        assertThat(refused.fields().has("Cache-Control")).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"/", "/cached"})
    void anyMethodGetsTheFileAndBothConnectionsStayUsable(String path) throws IOException {
        response = Answers.chunked("place", "holder")
                .replaceFirst("\r\n", "\r\nX-Accel-Redirect: /downloads/large.bin\r\n");
        get(path, "");
        int connections = backend.connections().size();
        try (RawClient client = node.connect()) {
            String rest = " " + path + " HTTP/1.1\r\nHost: a\r\n";
            client.send("POST" + rest + "Content-Length: 2\r\n\r\nxyGET" + rest + "\r\n");
            assertThat(client.response().text()).isEqualTo(LARGE);
            assertThat(client.response().text()).isEqualTo(LARGE);
            response = "HTTP/1.1 200 OK\r\n" + TO_FILE + "\r\n";
            assertThat(client.send("HEAD" + rest + "\r\n")
                            .response("HEAD")
                            .fields()
                            .one("Content-Length"))
                    .isEqualTo("8");
        }
        assertThat(backend.connections()).hasSize(connections);
    }

    @ParameterizedTest
    @CsvSource({"/, Content-Length: 8", "/cached, Content-Length: 8", "/, Content-Length: 400000", "/cached, A: b"})
    void aBodyThatNeverComesDoesNotHoldTheFileBack(String path, String framing) throws IOException {
        response = "HTTP/1.1 200 OK\r\n" + TO_FILE + framing + "\r\n\r\n";
        assertThat(get(path, "").text()).isEqualTo("the file");
    }

    @Test
    void aBackendMayRedirectDuringAnUploadAndClose() throws Exception {
        try (RecordingBackend hasty = RecordingBackend.start(connection -> {
                    connection.reader().requestHeadOrNull();
                    connection.send("HTTP/1.1 200 OK\r\n" + TO_FILE + "Content-Length: 8\r\n\r\n");
                    connection.close();
                });
                TestNode own = TestNode.start(
                        1,
                        Setup.http(
                                List.of("internal-redirect: { prefix: /downloads/, root: '" + directory + "/files' }"),
                                List.of(),
                                hasty.address()));
                RawClient client = own.connect()) {
            client.send("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 4\r\n\r\n");
            assertThat(client.response().text()).isEqualTo("the file");
            assertThat(client.send("body")
                            .exchange("GET / HTTP/1.1\r\nHost: a\r\n\r\n")
                            .text())
                    .isEqualTo("the file");
        }
    }

    @Test
    void theCacheAsksTheBackendOnceForEachRequestAndStoresNothing() throws IOException {
        response = Answers.ok("placeholder", TO_FILE + "Cache-Control: public, max-age=600\r\n");
        int before = REQUESTS.get();
        assertThat(get("/cached/once", "Range: bytes=4-\r\n").text()).isEqualTo("file");
        assertThat(get("/cached/once", "").text()).isEqualTo("the file");
        assertThat(REQUESTS).hasValue(before + 2);
    }

    @Test
    void aRedirectedPostInvalidatesItsUrl() throws IOException {
        response = Answers.ok("old", "Cache-Control: max-age=600\r\n");
        get("/cached/changed", "");
        response = Answers.ok("", TO_FILE);
        node.exchange("POST /cached/changed HTTP/1.1\r\nHost: a\r\n\r\n");
        assertThat(get("/cached/changed", "").text()).isEqualTo("the file");
    }

    @Test
    void anInterimResponseHidesTheHeaderAndTheAffinityCookieIsSent() throws IOException {
        response = "HTTP/1.1 103 Early Hints\r\n" + TO_FILE + "\r\n" + Answers.ok("", TO_FILE);
        try (RawClient client = node.connect()) {
            client.send("GET /sticky HTTP/1.1\r\nHost: a\r\n\r\n");
            assertThat(client.reader().responseHead().fields().lines()).isEmpty();
            assertThat(client.response().fields().one("Set-Cookie")).startsWith("LB=");
        }
    }

    @Test
    void onlyTheBackendOfARouteWithThePolicyReachesTheFiles() throws IOException {
        assertThat(get("/off", "").text()).isEqualTo("placeholder");
        response = Answers.ok("backend");
        assertThat(get("/downloads/a.txt", TO_FILE).text()).isEqualTo("backend");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            pool: p, internal-redirect: { prefix: /a, root: missing }                          | no such directory
            pool: p, internal-redirect: [ { prefix: /a, root: . }, { prefix: /a/, root: . } ] | repeated prefix
            """)
    void reportsAMistakeOnceWithItsPosition(String routeKeys, String message) {
        RouteActionsConfigTest.assertMistake(routeKeys, message);
    }
}
