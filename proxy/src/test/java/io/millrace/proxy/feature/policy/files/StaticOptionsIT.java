package io.millrace.proxy.feature.policy.files;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Several roots, {@code else}, {@code precompressed} and {@code follow-links}, over real sockets and files. */
final class StaticOptionsIT {

    @TempDir
    private static Path directory;

    private static HttpServer backend;
    private static TestNode node;

    @BeforeAll
    static void start() throws Exception {
        for (String name : List.of(
                "a/both.js",
                "a/both.js.gz",
                "a/docs/x.txt",
                "a/images/x.png",
                "a/.env",
                "a/lone.js.gz",
                "a/plain.txt",
                "b/both.js",
                "b/both.js.br",
                "b/docs/index.html",
                "b/all.js",
                "b/all.js.gz",
                "b/all.js.br",
                "b/all.js.zst",
                "outside/x.txt")) {
            Files.createDirectories(directory.resolve(name).getParent());
            Files.writeString(directory.resolve(name), name);
        }
        Files.createSymbolicLink(directory.resolve("a/link"), directory.resolve("outside"));
        Files.createSymbolicLink(directory.resolve("a/plain.txt.gz"), directory.resolve("outside/x.txt"));
        backend = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        backend.createContext("/", call -> {
            String body = new String(call.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
            byte[] echo = ("pool " + call.getRequestMethod() + " " + call.getRequestURI() + " "
                            + call.getRequestHeaders().getFirst("X-Edit") + " " + body)
                    .getBytes(StandardCharsets.UTF_8);
            call.sendResponseHeaders(200, echo.length);
            call.getResponseBody().write(echo);
            call.close();
        });
        backend.start();
        node = TestNode.start(1, """
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    http2: { enabled: on }
                    routes:
                      - { match: { host: links }, static: { root: "DIR/a", follow-links: true } }
                      - static: { root: [ "DIR/a", "DIR/b" ], precompressed: true, else: { pool: app } }
                        request-headers: { set: { X-Edit: edited } }
                pools: [ { name: app, endpoints: [ "127.0.0.1:PORT" ] } ]
                """.replace("DIR", directory.toString())
                .replace("PORT", Integer.toString(backend.getAddress().getPort())));
    }

    @AfterAll
    static void stop() {
        node.close();
        backend.stop(0);
    }

    private static WireResponse get(String target, String... headers) throws IOException {
        String lines = Stream.of(headers).map(line -> line + "\r\n").collect(Collectors.joining());
        return node.exchange("GET " + target + " HTTP/1.1\r\nHost: a\r\n" + lines + "\r\n");
    }

    @Test
    void theFirstRootThatHasTheFileServesIt() throws IOException {
        assertThat(get("/both.js").text()).isEqualTo("a/both.js");
        assertThat(get("/all.js").text()).isEqualTo("b/all.js");
        assertThat(get("/docs/").text()).isEqualTo("b/docs/index.html");
        assertThat(get("/docs?1").fields().one("Location")).isEqualTo("/docs/?1");
        assertThat(get("/docs?2").fields().one("Location")).isEqualTo("/docs/?2");
    }

    @ParameterizedTest
    @ValueSource(strings = {"/missing?q=1", "/images", "/images/", "/.env", "/link/x.txt", "/lone.js", "/both.js/"})
    void whatNoFileAnswersGoesToThePool(String target) throws IOException {
        for (int i = 0; i < 2; i++) {
            assertThat(get(target, "Accept-Encoding: gzip").text()).isEqualTo("pool GET " + target + " edited ");
        }
        assertThat(node.meter("millrace.policy.actions", "policy", "static", "outcome", "forwarded"))
                .isGreaterThanOrEqualTo(2);
    }

    @ParameterizedTest
    @CsvSource({"POST, /both.js", "GET, /with-body"})
    void thePoolGetsTheRequestBody(String method, String path) throws IOException {
        String request = method + " " + path + "1 HTTP/1.1\r\nHost: a\r\nContent-Length: 4\r\n\r\nbody";
        assertThat(node.exchange(request).text()).isEqualTo("pool " + method + " " + path + "1 edited body");
        try (Http2Client client = Http2Client.connect(node.web())) {
            client.headers(1, false, Http2Client.request(method, path)).data(1, true, "body");
            assertThat(client.answer(1).body()).isEqualTo("pool " + method + " " + path + " edited body");
        }
    }

    @Test
    void aWebSocketGoesToThePoolEvenIfAFileHasItsPath() throws IOException {
        assertThat(get("/both.js", "Connection: upgrade", "Upgrade: websocket").text())
                .startsWith("pool GET");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            /all.js  | gzip, br, zstd   | b/all.js.zst | zstd
            /all.js  | gzip, br         | b/all.js.br  | br
            /all.js  | gzip, zstd;q=0.5 | b/all.js.gz  | gzip
            /both.js | br, gzip         | a/both.js.gz | gzip
            """)
    void aPrecompressedFileStandsInWithItsOwnEntityTag(String path, String accepted, String file, String coding)
            throws IOException {
        WireResponse plain = get(path);
        WireResponse response = get(path, "Accept-Encoding: " + accepted);

        assertThat(response.text()).isEqualTo(file);
        assertThat(response.fields().one("Content-Encoding")).isEqualTo(coding);
        assertThat(response.fields().one("Content-Type")).startsWith("text/javascript");
        String condition = "If-None-Match: " + response.fields().one("ETag");
        WireResponse unchanged = get(path, "Accept-Encoding: " + accepted, condition);
        assertThat(unchanged.status()).isEqualTo(304);
        assertThat(get(path, condition).text()).isEqualTo(plain.text());
        assertThat(List.of(plain, response, unchanged))
                .allSatisfy(each -> assertThat(each.fields().one("Vary")).isEqualTo("Accept-Encoding"));
    }

    @Test
    void onlyFollowLinksLeadsOutOfTheRoot() throws IOException {
        assertThat(get("/plain.txt", "Accept-Encoding: gzip").text()).isEqualTo("a/plain.txt");
        String rest = " HTTP/1.1\r\nHost: links\r\n\r\n";
        assertThat(node.exchange("GET /link/x.txt" + rest).text()).isEqualTo("outside/x.txt");
        assertThat(node.exchange("GET /link/../outside/x.txt" + rest).status()).isIn(400, 404);
    }

    @Test
    void theExplanationNamesEveryOption() {
        StaticConfig config =
                new StaticConfig(List.of(Path.of("/a"), Path.of("/b")), List.of(), null, "app", true, true);

        assertThat(config.describe())
                .isEqualTo("static: files in /a then /b, precompressed, follows links out of the root, else pool app");
    }

    @Test
    @Tag("lab")
    void aFileThatIsRequestedAllTheTimeIsSeenToAppearChangeAndGo() throws IOException {
        Path file = directory.resolve("b/changing.txt");
        awaitText("pool GET");
        Files.writeString(file, "one");
        awaitText("one");
        var modified = Files.getLastModifiedTime(file);
        Files.setLastModifiedTime(Files.writeString(file, "two"), modified);
        awaitText("two");
        Files.delete(file);
        awaitText("pool GET");
    }

    private static void awaitText(String start) {
        Await.until(start, () -> {
            try {
                return get("/changing.txt").text().startsWith(start);
            } catch (IOException failed) {
                throw new UncheckedIOException(failed);
            }
        });
    }
}
