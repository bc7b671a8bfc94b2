package io.millrace.proxy.feature.cache;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.compat.Baselines;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import java.io.ByteArrayInputStream;
import java.io.DataOutputStream;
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
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.ObjectNode;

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
    private static final Page PUBLIC = new Page(
            "/public", "Authorization: Bearer alice", 200, "Cache-Control: public, s-maxage=86400\r\n", "for all");
    private static final Page WITHOUT_LIFETIME = new Page("/ttl/undeclared", "", "stored for default-ttl");

    private static final List<Page> WITH_LIFETIME = List.of(
            new Page("/page?q=%C3%BC", FRESH + "ETag: \"1\"\r\nX-Own: value\r\n", "page"),
            new Page("/binary", FRESH, CachedSite.noise(1, 20_000)),
            new Page("/moved", "Accept: */*", 301, FRESH + "Location: /page\r\n", ""),
            PUBLIC,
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

    /** Its copy claims a later version of each head, so it keeps the responses that may be personal too. */
    private static TestNode trusting;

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
    static void startOnCopies(Path released) throws Exception {
        failing = RecordingBackend.start(
                BackendScript.http(request -> "HTTP/1.1 503 Service Unavailable\r\nContent-Length: 0\r\n\r\n"));
        node = startOnACopy(released, false);
        trusting = startOnACopy(released, true);
    }

    @AfterParameterizedClassInvocation
    static void stop() throws Exception {
        for (AutoCloseable each : new AutoCloseable[] {node, trusting, failing}) {
            if (each != null) {
                each.close();
            }
        }
    }

    /** The copy has another time in its first block, so that the ages do not depend on today's date. */
    private static TestNode startOnACopy(Path released, boolean trusted) throws Exception {
        ByteBuffer in = ByteBuffer.wrap(Files.readAllBytes(released.resolve(StoredCache.NAME)));
        Path state = Files.createTempDirectory(scratch, "state");
        try (DataOutputStream out = new DataOutputStream(Files.newOutputStream(state.resolve(StoredCache.NAME)))) {
            out.writeInt(in.getInt());
            while (in.hasRemaining()) {
                byte type = in.get();
                byte[] block = new byte[in.getInt()];
                in.get(block).position(in.position() + Integer.BYTES);
                if (type == 'H') {
                    long stoppedMillis = System.currentTimeMillis() - DOWNTIME_SECONDS * 1000;
                    block = JSON.writeValueAsBytes(
                            ((ObjectNode) JSON.readTree(block)).put("wallMillis", stoppedMillis));
                } else if (type == 'E' && trusted) {
                    raiseVersions(ByteBuffer.wrap(block));
                }
                CRC32C checksum = new CRC32C();
                checksum.update(type);
                checksum.update(block);
                out.writeByte(type);
                out.writeInt(block.length);
                out.write(block);
                out.writeInt((int) checksum.getValue());
            }
        }
        return TestNode.startWithState(state, CONFIGURATION.formatted(failing.address()));
    }

    /** A head ends with its version and two latencies. */
    private static void raiseVersions(ByteBuffer items) {
        while (items.hasRemaining()) {
            byte type = items.get();
            int length = items.getInt();
            items.position(items.position() + length);
            if (type == CacheTransfer.HEAD) {
                items.put(items.position() - 1 - 2 * Long.BYTES, Byte.MAX_VALUE);
            }
        }
    }

    @Test
    void aResponseThatTheBackendHasDeclaredPublicIsAHit() throws IOException {
        assertHit(node, PUBLIC);
    }

    @Test
    void aResponseWithOnlyALifetimeIsDroppedIfItMayBePersonal() {
        boolean storedForAnyUser = Stream.of("7f7c900c", "4351f76f").anyMatch(released.getParent()::endsWith);
        assertThat(WITH_LIFETIME)
                .filteredOn(page -> !page.equals(PUBLIC))
                .allSatisfy(page ->
                        assertThat(page.getFrom(node).status()).isEqualTo(storedForAnyUser ? 503 : page.status()));
    }

    @Test
    void everyResponseIsReadAsItWasWritten() {
        assertThat(WITH_LIFETIME).allSatisfy(page -> assertHit(trusting, page));
    }

    @Test
    void aResponseWhoseLifetimeCameFromDefaultTtlIsDroppedIfItMayBePersonal() throws IOException {
        boolean storedForAnyRequest = released.getParent().endsWith("7f7c900c");
        assertThat(node.exchange(CachedSite.request("/ttl/undeclared")).status())
                .isEqualTo(storedForAnyRequest ? 503 : 200);
    }

    @Test
    void aVariantThatWasNotStoredGoesToTheBackend() throws IOException {
        assertThat(trusting.exchange(CachedSite.request("/varied", "Accept-Language: fr"))
                        .status())
                .isEqualTo(503);
    }

    @Test
    void aResponseThatExpiredDuringTheStopCoversAFailure() throws IOException {
        WireResponse response = EXPIRED.getFrom(trusting);
        assertThat(response.text()).isEqualTo(EXPIRED.body());
        assertThat(CachedSite.status(response)).contains("stale");
    }

    @Test
    void aHitIsCompressedForItsClient() throws IOException {
        WireResponse response = trusting.exchange(CachedSite.request(TEXT.target(), "Accept-Encoding: gzip"));
        try (InputStream body = new GZIPInputStream(new ByteArrayInputStream(response.body()))) {
            assertThat(body).hasContent(TEXT.body());
        }
    }

    private static void assertHit(TestNode from, Page page) throws IOException {
        WireResponse response = page.getFrom(from);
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
