package io.millrace.proxy.feature.policy.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import io.millrace.proxy.traffic.http.downstream.LastWords;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The {@code static} action over real sockets and files. */
final class StaticFilesIT {

    private static final byte[] LARGE = new byte[1_000_003];
    private static final long HUGE_BYTES = 1L << 32;

    @TempDir
    private static Path directory;

    private static Path root;
    private static TestNode node;

    @BeforeAll
    static void start() throws Exception {
        root = directory.resolve("www");
        write("index.html", "home");
        write("digits.txt", "0123456789");
        write("empty.txt", "");
        write("docs/index.html", "docs");
        write("bare/a.css", "a{}");
        write("app/shell.html", "shell");
        write("app/main.js", "main");
        write("text/long.txt", "line\n".repeat(30_000));
        write(".env", "secret");
        write("app/.env", "secret");
        write("app/lib/a.js", "a");
        write(".git/config", "secret");
        write(".well-known/acme-challenge/token", "token");
        write("../www-private/secret.txt", "secret");
        Files.writeString(Path.of(URI.create(root.toUri() + "caf%C3%A9.txt")), "coffee");
        new Random(23).nextBytes(LARGE);
        Files.write(root.resolve("large.bin"), LARGE);
        Files.createSymbolicLink(root.resolve("inside.txt"), Path.of("digits.txt"));
        Files.createSymbolicLink(root.resolve("outside.txt"), Path.of("../www-private/secret.txt"));
        Files.createSymbolicLink(root.resolve("outside"), directory.resolve("www-private"));
        Files.createSymbolicLink(root.resolve("loop"), Path.of("loop"));
        assertThat(new ProcessBuilder("mkfifo", root.resolve("pipe").toString())
                        .start()
                        .waitFor())
                .isZero();
        Files.createSymbolicLink(directory.resolve("current"), root);
        node = TestNode.start("""
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    http2: { enabled: on }
                    routes:
                      - { match: { path: /app }, static: { root: "ROOT", fallback: /app/shell.html } }
                      - { match: { path: /text }, static: "ROOT", compression: on }
                      - { match: { path: /manual/ }, static: "ROOT", rewrite: { prefix: /docs/ } }
                      - { match: { path: =/robots.txt }, static: "ROOT", rewrite: { prefix: /digits.txt } }
                      - { match: { path: /start }, static: "ROOT", rewrite: { regex: ".*", to: /docs } }
                      - { match: { path: /later }, static: { root: "ROOT-later", optional: true } }
                      - { static: { root: "ROOT" } }
                """.replace("ROOT", directory.resolve("current").toString()));
    }

    private static void write(String name, String content) throws IOException {
        Path file = root.resolve(name).normalize();
        Files.createDirectories(file.getParent());
        Files.writeString(file, content);
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    private static String request(String method, String target, String... headers) {
        return method + " " + target + " HTTP/1.1\r\nHost: a\r\n"
                + Stream.of(headers).map(line -> line + "\r\n").reduce("", String::concat) + "\r\n";
    }

    private static WireResponse get(String target, String... headers) throws IOException {
        return node.exchange(request("GET", target, headers));
    }

    @Test
    void anOptionalRootServesOnceItExists() throws IOException {
        assertThat(get("/later/a.txt").status()).isEqualTo(404);
        write("../current-later/later/b.txt", "b");
        assertThat(get("/later/b.txt").text()).isEqualTo("b");
    }

    @Test
    void servesFilesWithTheirMediaTypes() throws IOException {
        assertThat(get("/bare/a.css?v=1").fields().one("Content-Type")).isEqualTo("text/css; charset=utf-8");
        assertThat(get("/large.bin").fields().one("Content-Type")).isEqualTo("application/octet-stream");
        assertThat(get("/large.bin").body()).isEqualTo(LARGE);
        assertThat(get("/empty.txt").status()).isEqualTo(200);
        assertThat(get("/caf%c3%a9.txt").text()).isEqualTo("coffee");
        assertThat(get("/inside.txt").text()).isEqualTo("0123456789");
        assertThat(get("/.well-known/acme-challenge/token").text()).isEqualTo("token");
        assertThat(node.meter("millrace.policy.actions", "policy", "static", "outcome", "served"))
                .isPositive();
    }

    @Test
    void servesIndexesAndRedirectsToDirectories() throws IOException {
        assertThat(get("/").text()).isEqualTo("home");
        assertThat(get("/docs/").text()).isEqualTo("docs");
        WireResponse redirect = get("//docs?a=%20b");
        assertThat(redirect.status()).isEqualTo(301);
        assertThat(redirect.fields().one("Location")).isEqualTo("/docs/?a=%20b");
    }

    @Test
    void servesTheRewrittenPathAndRedirectsToTheRequestedOne() throws IOException {
        assertThat(get("/manual/index.html").text()).isEqualTo("docs");
        assertThat(get("/manual/").text()).isEqualTo("docs");
        assertThat(get("/manual").fields().one("Location")).isEqualTo("/manual/");
        assertThat(get("/robots.txt").text()).isEqualTo("0123456789");
        assertThat(get("/start/").text()).isEqualTo("docs");
        assertThat(get("/manual/..;/digits.txt").status()).isIn(400, 404);
    }

    @Test
    void fallsBackForMissingFilesOnly() throws IOException {
        assertThat(get("/app/users/7").text()).isEqualTo("shell");
        assertThat(get("/app/main.js").text()).isEqualTo("main");
    }

    @Test
    void fallsBackForPathsThatCannotNameAFile() throws IOException {
        for (String path : List.of(
                "reset/" + "x".repeat(300),
                "x/".repeat(2100),
                "branch/fix%2Flogin",
                "lib%2Fa.js",
                "users/corp%5Cann",
                "search/a%0Ab",
                "main.js%00",
                "tree/.github",
                ".env",
                "..%2Fdigits.txt",
                "../app/main.js")) {
            WireResponse response = get("/app/" + path);
            assertThat(response.status() + " " + response.text()).as(path).isEqualTo("200 shell");
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "/missing",
                "/bare/",
                "/digits.txt/",
                "/digits.txt/x",
                "/.env",
                "/%2eenv",
                "/.git/config",
                "/pipe",
                "/loop",
                "/outside.txt",
                "/outside/secret.txt",
                "/outside",
                "/../www-private/secret.txt",
                "/%2e%2e/www-private/secret.txt",
                "/docs%2f..%2f..%2fwww-private/secret.txt",
                "/..%5cwww-private",
                "/.well-known/../.env",
                "/digits.txt%00.html"
            })
    void findsNothingElse(String target) throws IOException {
        assertThat(get(target).status()).isEqualTo(404);
    }

    @Test
    void handlesHeadAndOtherMethodsOnOneConnection() throws IOException {
        try (RawClient client = node.connect()) {
            client.send(request("HEAD", "/large.bin") + request("DELETE", "/digits.txt") + request("GET", "/"));
            assertThat(client.response("HEAD").fields().one("Content-Length")).isEqualTo("1000003");
            WireResponse refused = client.response();
            assertThat(refused.status()).isEqualTo(405);
            assertThat(refused.fields().one("Allow")).isEqualTo("GET, HEAD");
            assertThat(client.response().text()).isEqualTo("home");
        }
    }

    @Test
    void evaluatesConditions() throws IOException {
        WireResponse whole = get("/digits.txt");
        String etag = whole.fields().one("ETag");
        String date = whole.fields().one("Last-Modified");
        String past = "Thu, 01 Jan 2004 00:00:00 GMT";
        assertThat(get("/digits.txt", "If-None-Match: \"x\", W/" + etag).status())
                .isEqualTo(304);
        assertThat(get("/digits.txt", "If-Modified-Since: " + date).status()).isEqualTo(304);
        assertThat(get("/digits.txt", "If-Modified-Since: " + past).status()).isEqualTo(200);
        assertThat(get("/digits.txt", "If-Modified-Since: soon").status()).isEqualTo(200);
        assertThat(get("/digits.txt", "If-None-Match: \"x\"", "If-Modified-Since: " + date)
                        .status())
                .isEqualTo(200);
        assertThat(get("/digits.txt", "If-Match: W/" + etag).status()).isEqualTo(412);
        assertThat(get("/digits.txt", "If-Unmodified-Since: " + past).status()).isEqualTo(412);
        assertThat(get("/digits.txt", "Range: bytes=8-", "If-Range: " + etag).text())
                .isEqualTo("89");
        assertThat(get("/digits.txt", "Range: bytes=8-", "If-Range: " + date).text())
                .isEqualTo("89");
        assertThat(get("/digits.txt", "Range: bytes=8-", "If-Range: W/" + etag).status())
                .isEqualTo(200);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"Thu, 05 Mar 2020 08:09:07 GMT", "Thursday, 05-Mar-20 08:09:07 GMT", "Thu Mar  5 08:09:07 2020"})
    void readsAllThreeDateFormats(String date) throws IOException {
        write("dated.txt", "dated");
        Files.setLastModifiedTime(root.resolve("dated.txt"), FileTime.from(Instant.parse("2020-03-05T08:09:07Z")));
        String earlier = date.replace(":07", ":06");

        assertThat(get("/dated.txt", "If-Modified-Since: " + date).status()).isEqualTo(304);
        assertThat(get("/dated.txt", "If-Modified-Since: " + earlier).status()).isEqualTo(200);
        assertThat(get("/dated.txt", "If-Unmodified-Since: " + earlier).status())
                .isEqualTo(412);
        assertThat(get("/dated.txt", "Range: bytes=1-", "If-Range: " + date).status())
                .isEqualTo(206);
    }

    @Test
    void lastModifiedIsNeverAfterDate() throws IOException {
        write("future.txt", "future");
        Files.setLastModifiedTime(
                root.resolve("future.txt"), FileTime.from(Instant.now().plus(Duration.ofDays(30))));
        WireResponse response = get("/future.txt");

        assertThat(date(response, "Last-Modified")).isBeforeOrEqualTo(date(response, "Date"));
    }

    @Test
    void localErrorsHaveADate() throws IOException {
        Instant before = Instant.now().minus(Duration.ofHours(1));

        assertThat(date(get("/missing"), "Date")).isAfter(before);
        assertThat(date(node.exchange("GET / HTTP/1.1\r\n\r\n"), "Date")).isAfter(before);
        assertThat(LastWords.badRequest("no")).containsPattern("\r\nDate: .{25} GMT\r\n");
    }

    private static Instant date(WireResponse response, String header) {
        return DateTimeFormatter.RFC_1123_DATE_TIME.parse(response.fields().one(header), Instant::from);
    }

    @Test
    void servesRanges() throws IOException {
        WireResponse part = get("/large.bin", "Range: bytes=7-200006");
        assertThat(part.status()).isEqualTo(206);
        assertThat(part.fields().one("Content-Range")).isEqualTo("bytes 7-200006/1000003");
        assertThat(part.body()).isEqualTo(Arrays.copyOfRange(LARGE, 7, 200_007));
        WireResponse beyond = get("/digits.txt", "Range: bytes=10-");
        assertThat(beyond.status()).isEqualTo(416);
        assertThat(beyond.fields().one("Content-Range")).isEqualTo("bytes */10");
    }

    @Test
    void servesHttp2() throws IOException {
        try (Http2Client client = Http2Client.connect(node.web())) {
            assertThat(client.get(1, "/docs/").answer(1).body()).isEqualTo("docs");
            client.headers(3, true, Http2Client.request("GET", "/text/long.txt", "range", "bytes=0-49999"));
            assertThat(client.answer(3).body()).isEqualTo("line\n".repeat(10_000));
        }
    }

    @Test
    void compressesFilesAndRevalidatesThem() throws IOException {
        WireResponse response = get("/text/long.txt", "Accept-Encoding: gzip");
        try (GZIPInputStream in = new GZIPInputStream(new ByteArrayInputStream(response.body()))) {
            assertThat(in).hasContent("line\n".repeat(30_000));
        }
        String etag = response.fields().one("ETag");
        WireResponse cached = get("/text/long.txt", "Accept-Encoding: gzip", "If-None-Match: " + etag);
        assertThat(cached.status()).isEqualTo(304);
        assertThat(cached.fields().one("ETag")).isEqualTo(etag).startsWith("W/");
    }

    @Test
    void cutsADownloadWhoseFileShrinksAndClosesTheFileOfAClientThatLeaves() throws IOException {
        Path file = root.resolve("huge.bin");
        try (RandomAccessFile huge = new RandomAccessFile(file.toFile(), "rw");
                RawClient leaving = node.connect();
                RawClient staying = node.connect()) {
            huge.setLength(HUGE_BYTES);
            leaving.send(request("GET", "/huge.bin")).readExactly(1000);
            staying.send(request("GET", "/huge.bin")).readExactly(1000);
            leaving.reset();
            huge.setLength(0);
            staying.drainTo(OutputStream.nullOutputStream());
        }
        Await.until("the file is closed", () -> !OpenFiles.anyPathContains("huge.bin"));
    }
}
