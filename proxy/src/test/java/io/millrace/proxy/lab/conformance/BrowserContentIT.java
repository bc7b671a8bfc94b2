package io.millrace.proxy.lab.conformance;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.aayushatharva.brotli4j.Brotli4jLoader;
import com.aayushatharva.brotli4j.encoder.Encoder;
import com.github.luben.zstd.Zstd;
import io.millrace.proxy.lab.Browser;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireRequest;
import io.millrace.proxy.testing.tls.Certificates;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Chromium loads a page through precompressed files, compression and the cache, also after the backend has stopped. */
@Tag("conformance")
@Timeout(180)
@ExtendWith(CleanState.class)
final class BrowserContentIT {
    private static final String PAGE = """
            <!doctype html><title>from .gz</title><link rel="icon" href="data:,">
            <link rel="stylesheet" href="style.css"><script src="app.js"></script><img src="api/logo.png">
            """;
    private static final String STYLE = "img { --source: from-br }";
    private static final String SCRIPT = """
            const get = async url => {
              const response = await fetch(url)
              return {
                status: response.status,
                encoding: response.headers.get('Content-Encoding'),
                cache: response.headers.get('Cache-Status'),
                body: await response.text()
              }
            }
            onload = async () => {
              const image = document.images[0]
              window.seen = {
                files: [document.title, getComputedStyle(image).getPropertyValue('--source'), 'from .zst'].join(),
                image: image.naturalWidth + 'x' + image.naturalHeight,
                orders: await get('api/orders').catch(String),
                stock: await get('api/stock').catch(String)
              }
            }
            """;

    /** A PNG of 3 by 2 pixels. */
    private static final byte[] LOGO = Base64.getDecoder()
            .decode("iVBORw0KGgoAAAANSUhEUgAAAAMAAAACCAAAAAC4HznGAAAAC0lEQVR4nGNggAAAAAgAAbdYc5UAAAAASUVORK5CYII=");

    /** Large enough for many reads and HTTP/2 frames. */
    private static final String JSON = IntStream.range(0, 10_000)
            .mapToObj(id -> "{\"id\":" + id + ",\"price\":" + id * 7919 % 1000 + "}")
            .collect(Collectors.joining(",", "[", "]"));

    private final List<String> backendRequests = new CopyOnWriteArrayList<>();

    @TempDir
    private Path directory;

    @Test
    @ExpectedLog({"ENDPOINT_EJECTED", "PANIC_ENTERED", "POOL_EMPTY"})
    void thePageIsCompleteOnAMissOnAHitAndWithoutItsBackend() throws Exception {
        RecordingBackend backend = RecordingBackend.start(BackendScript.http(this::respond));
        try (backend;
                TestNode node = TestNode.start(config(writeSite(), backend.address()));
                Browser browser = Browser.start()) {
            String url = "https://localhost:" + node.web().getPort() + "/";

            assertThat(cacheStatus(load(browser, url), "orders")).startsWith("millrace; fwd=");
            assertThat(cacheStatus(load(browser, url), "orders")).matches("millrace; hit; ttl=\\d+");
            assertThat(backendRequests).containsOnlyOnce("/api/orders", "/api/logo.png");

            backend.close();
            Await.until(
                    Duration.ofSeconds(60),
                    () -> "a stale response, after: " + browser.run("return seen.stock.cache"),
                    () -> cacheStatus(load(browser, url), "stock").matches(".*(ttl=-|fwd=stale).*"));
        }
    }

    /** Loads the page as a new visitor, checks all its parts, and returns what its script saw. */
    private static JsonNode load(Browser browser, String url) {
        // Opening the current URL again would be a reload, which asks caches to revalidate.
        browser.open("about:blank");
        browser.clearCache();
        browser.open(url);
        browser.await("window.seen");
        JsonNode seen = browser.run("return seen");

        assertThat(seen.path("files").asString()).isEqualTo("from .gz,from-br,from .zst");
        assertThat(seen.path("image").asString()).isEqualTo("3x2");
        assertJson(seen.path("orders"), "zstd");
        assertJson(seen.path("stock"), "br");
        return seen;
    }

    private static void assertJson(JsonNode response, String encoding) {
        assertThat(response.path("status").asInt()).as("%.300s", response).isEqualTo(200);
        assertThat(response.path("encoding").asString()).isEqualTo(encoding);
        assertThat(response.path("body").asString()).isEqualTo(JSON);
    }

    private static String cacheStatus(JsonNode seen, String resource) {
        return seen.path(resource).path("cache").asString();
    }

    private String respond(WireRequest request) {
        backendRequests.add(request.target());
        String lifetime = "Cache-Control: max-age=" + (request.target().equals("/api/stock") ? 1 : 3600) + "\r\n";
        return request.target().endsWith(".png")
                ? Answers.ok(new String(LOGO, ISO_8859_1), lifetime + "Content-Type: image/png\r\n")
                : Answers.ok(JSON, lifetime + "Content-Type: application/json\r\n");
    }

    /** Each file has one precompressed form. The plain files are blank, so the page works only from those forms. */
    private Path writeSite() throws IOException {
        Path site = Files.createDirectory(directory.resolve("site"));
        for (String name : List.of("index.html", "style.css", "app.js")) {
            Files.writeString(site.resolve(name), " ".repeat(2000));
        }
        try (OutputStream gzip = new GZIPOutputStream(Files.newOutputStream(site.resolve("index.html.gz")))) {
            gzip.write(PAGE.getBytes(ISO_8859_1));
        }
        Brotli4jLoader.ensureAvailability();
        Files.write(site.resolve("style.css.br"), Encoder.compress(STYLE.getBytes(ISO_8859_1)));
        Files.write(site.resolve("app.js.zst"), Zstd.compress(SCRIPT.getBytes(ISO_8859_1)));
        return site;
    }

    private String config(Path site, String backend) {
        Certificates.PemFiles server = Certificates.write(directory, "server", Certificates.ecdsa("localhost"));
        return """
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: https
                    tls: { certificates: [ { certificate: "%s", key: "%s" } ] }
                    compression: on
                    routes:
                      - match: { path: /api/stock }
                        pool: app
                        compression: { encodings: [ br ] }
                        cache: { stale-if-error: 1h }
                      - { match: { path: /api/ }, pool: app, cache: on }
                      - static: { root: "%s", precompressed: true }
                pools:
                  - { name: app, endpoints: [ "%s" ] }
                """.formatted(server.chain(), server.key(), site, backend);
    }
}
