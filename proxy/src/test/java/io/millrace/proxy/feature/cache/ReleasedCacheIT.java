package io.millrace.proxy.feature.cache;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.proxy.compat.Baselines;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** A node starts on the {@code cache.bin} that a release wrote at its stop. */
@ParameterizedClass
@MethodSource("releases")
class ReleasedCacheIT {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String CACHE = "cache";
    private static final long DOWNTIME_SECONDS = 600;
    private static final String FRESH = "Cache-Control: max-age=86400\r\n";

    /** Entries refer to a hash of their route, so add to this but change nothing. */
    private static final String CONFIGURATION = """
            listeners:
              - name: web
                bind: 127.0.0.1:0
                protocol: http
                routes:
                  - { match: { path: /ttl/ }, pool: app, cache: { default-ttl: 1d } }
                  - { match: { path: /zip/ }, pool: app, cache: on, compression: on }
                  - match: { host: a, path: /edited/ }
                    pool: app
                    request-headers: { set: { X-Site: shop } }
                    cache: { bypass: [ { path: /edited/account/ } ] }
                  - { pool: app, cache: on }
            pools: [ { name: app, endpoints: [ "%s" ] } ]
            """;

    /** A request with one header, and the backend's response to it. */
    private record Page(String target, String requestHeader, int status, String headers, String body) {
        Page(String target, String headers, String body) {
            this(target, "Accept: */*", 200, headers, body);
        }

        WireResponse getFrom(TestNode node) throws IOException {
            return node.exchange(CachedSite.request(target, requestHeader));
        }

        String response() {
            return Answers.ok(body, headers).replaceFirst("200 OK", status + " Recorded");
        }
    }

    /** The word "packed", compressed with gzip. */
    private static final String GZIPPED = new String(
            HexFormat.of().parseHex("1f8b08000000000002032b484cce4e4d010010b4f62106000000"),
            StandardCharsets.ISO_8859_1);

    private static final Page TEXT =
            new Page("/zip/text", FRESH + "Content-Type: text/plain\r\n", "some text ".repeat(200));
    private static final Page EXPIRED =
            new Page("/expired", "Cache-Control: max-age=300, stale-if-error=86400\r\n", "old");
    private static final Page WITHOUT_LIFETIME = new Page("/ttl/undeclared", "", "stored for default-ttl");

    private static final List<Page> WITH_LIFETIME = List.of(
            new Page("/page?q=%C3%BC", FRESH + "ETag: \"1\"\r\nX-Own: value\r\n", "page"),
            new Page("/binary", FRESH, CachedSite.noise(1, 20_000)),
            new Page("/moved", "Accept: */*", 301, FRESH + "Location: /page\r\n", ""),
            new Page(
                    "/public",
                    "Authorization: Bearer alice",
                    200,
                    "Cache-Control: public, s-maxage=86400\r\n",
                    "for all"),
            new Page("/varied", "Accept-Language: en", 200, FRESH + "Vary: Accept-Language\r\n", "hello"),
            new Page("/varied", "Accept-Language: de", 200, FRESH + "Vary: Accept-Language\r\n", "hallo"),
            new Page(
                    "/packed",
                    "Accept-Encoding: gzip",
                    200,
                    FRESH + "Vary: Accept-Encoding\r\nContent-Encoding: gzip\r\n",
                    GZIPPED),
            new Page("/packed", FRESH + "Vary: Accept-Encoding\r\n", "packed"),
            new Page("/ttl/max-age", FRESH, "declared with max-age"),
            new Page("/ttl/expires", "Expires: Thu, 01 Jan 2150 00:00:00 GMT\r\n", "declared with Expires"),
            new Page("/edited/page", FRESH, "edited"),
            TEXT);

    @TempDir
    private static Path scratch;

    private static RecordingBackend failing;
    private static TestNode node;

    /** JUnit passes a class's argument to its lifecycle methods only if a field or the constructor takes it. */
    @Parameter
    Path released;

    static List<Path> releases() throws IOException {
        return Baselines.ofEveryRelease(CACHE);
    }

    @BeforeAll
    static void recordIfAsked() throws Exception {
        if (!Baselines.RECORDING) {
            return;
        }
        Path state = scratch.resolve("record");
        AtomicReference<Page> next = new AtomicReference<>();
        try (RecordingBackend backend = RecordingBackend.start(
                        BackendScript.http(request -> next.get().response()));
                TestNode release = TestNode.startWithState(state, CONFIGURATION.formatted(backend.address()))) {
            for (Page page : Stream.concat(WITH_LIFETIME.stream(), Stream.of(EXPIRED, WITHOUT_LIFETIME))
                    .toList()) {
                next.set(page);
                assertThat(page.getFrom(release).text()).isEqualTo(page.body());
            }
        }
        Path target = Files.createDirectories(Baselines.recorded(CACHE));
        Files.copy(state.resolve(StoredCache.NAME), target.resolve(StoredCache.NAME));
    }

    @BeforeParameterizedClassInvocation
    static void startOnACopy(Path released) throws Exception {
        Path state = Files.createTempDirectory(scratch, "state");
        byte[] file = Files.readAllBytes(released.resolve(StoredCache.NAME));
        Files.write(
                state.resolve(StoredCache.NAME), writtenAt(System.currentTimeMillis() - DOWNTIME_SECONDS * 1000, file));
        failing = RecordingBackend.start(
                BackendScript.http(request -> "HTTP/1.1 503 Service Unavailable\r\nContent-Length: 0\r\n\r\n"));
        node = TestNode.startWithState(state, CONFIGURATION.formatted(failing.address()));
    }

    @AfterParameterizedClassInvocation
    static void stop() throws IOException {
        if (node != null) {
            node.close();
        }
        if (failing != null) {
            failing.close();
        }
    }

    /** Replaces the time in the file's first block, so that the ages do not depend on today's date. */
    private static byte[] writtenAt(long wallMillis, byte[] file) throws IOException {
        ByteBuffer in = ByteBuffer.wrap(file);
        int version = in.getInt();
        byte type = in.get();
        byte[] old = new byte[in.getInt()];
        in.get(old).position(in.position() + Integer.BYTES);
        byte[] header = JSON.writeValueAsBytes(((ObjectNode) JSON.readTree(old)).put("wallMillis", wallMillis));
        CRC32C checksum = new CRC32C();
        checksum.update(type);
        checksum.update(header);
        return ByteBuffer.allocate(file.length - old.length + header.length)
                .putInt(version)
                .put(type)
                .putInt(header.length)
                .put(header)
                .putInt((int) checksum.getValue())
                .put(in)
                .array();
    }

    @Test
    void responsesWithADeclaredLifetimeAreHits() {
        assertThat(WITH_LIFETIME).allSatisfy(ReleasedCacheIT::assertHit);
    }

    @Test
    void aResponseWhoseLifetimeCameFromDefaultTtlIsDroppedIfItMayBePersonal() throws IOException {
        boolean storedForAnyRequest = released.getParent().endsWith("7f7c900c");
        assertThat(node.exchange(CachedSite.request("/ttl/undeclared")).status())
                .isEqualTo(storedForAnyRequest ? 503 : 200);
    }

    @Test
    void aVariantThatWasNotStoredGoesToTheBackend() throws IOException {
        assertThat(node.exchange(CachedSite.request("/varied", "Accept-Language: fr"))
                        .status())
                .isEqualTo(503);
    }

    @Test
    void aResponseThatExpiredDuringTheStopCoversAFailure() throws IOException {
        WireResponse response = EXPIRED.getFrom(node);
        assertThat(response.text()).isEqualTo(EXPIRED.body());
        assertThat(CachedSite.status(response)).contains("stale");
    }

    @Test
    void aHitIsCompressedForItsClient() throws IOException {
        WireResponse response = node.exchange(CachedSite.request(TEXT.target(), "Accept-Encoding: gzip"));
        try (InputStream body = new GZIPInputStream(new ByteArrayInputStream(response.body()))) {
            assertThat(body).hasContent(TEXT.body());
        }
    }

    private static void assertHit(Page page) throws IOException {
        WireResponse response = page.getFrom(node);
        assertThat(CachedSite.status(response)).isEqualTo("hit");
        assertThat(response.status()).isEqualTo(page.status());
        assertThat(response.text()).isEqualTo(page.body());
        assertThat(Long.parseLong(response.fields().one("Age"))).isGreaterThanOrEqualTo(DOWNTIME_SECONDS);
        page.headers()
                .lines()
                .map(line -> line.split(": ", 2))
                .forEach(header -> assertThat(response.fields().one(header[0])).isEqualTo(header[1]));
    }
}
