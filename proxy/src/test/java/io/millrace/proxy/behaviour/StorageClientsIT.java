package io.millrace.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Fields;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireRequest;
import io.millrace.proxy.testing.WireResponse;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What S3 and WebDAV clients need of compression, the cache and Expect. */
@ExtendWith(CleanState.class)
final class StorageClientsIT {

    private static final String GZIP = "Accept-Encoding: gzip\r\n";

    @AutoClose
    private RecordingBackend backend;

    @AutoClose
    private TestNode node;

    private volatile String etag = "\"1\"";
    private volatile WireRequest received;

    /** The backend compares tags as text, as many do. */
    private void start(String keys) throws Exception {
        backend = RecordingBackend.start(BackendScript.http(request -> {
            received = request;
            Fields fields = request.fields();
            if (fields.has("If-Match") && !fields.one("If-Match").equals(etag)) {
                return "HTTP/1.1 412 Precondition Failed\r\nContent-Length: 0\r\n\r\n";
            }
            return String.join(",", fields.all("If-None-Match")).contains(etag)
                    ? "HTTP/1.1 304 Not Modified\r\nETag: " + etag + "\r\n\r\n"
                    : Answers.ok("text ".repeat(400), "Content-Type: text/plain\r\nETag: " + etag + "\r\n");
        }));
        node = TestNode.start(1, """
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    routes: [ { match: { method: PATCH }, pool: app }, { pool: app, compression: on, %s } ]
                pools: [ { name: app, endpoints: [ "%s" ] } ]
                """.formatted(keys, backend.address()));
    }

    private WireResponse send(String line, String headers) throws Exception {
        return node.exchange(line + " HTTP/1.1\r\nHost: a\r\n" + headers + "\r\n");
    }

    @ParameterizedTest
    @CsvSource({"'\"1\"', ''", "W/\"1\", ''", "bare, ''", "'\"1\"', cache: { default-ttl: 1h }"})
    void theBackendGetsItsOwnTagInConditions(String own, String keys) throws Exception {
        etag = own;
        start(keys);
        Fields compressed = send("GET /doc", GZIP).fields();
        String tag = compressed.one("ETag");
        assertThat(compressed.one("Content-Encoding")).isEqualTo("gzip");
        assertThat(tag).startsWith("W/");

        WireResponse unchanged = send("GET /doc", GZIP + "If-None-Match: " + tag + "\r\n");
        assertThat(unchanged.status()).isEqualTo(304);
        assertThat(unchanged.fields().one("ETag")).isEqualTo(tag);

        String conditions = "If-Match: %1$s\r\nIf: ([%1$s])\r\nIf-Range: %1$s\r\n".formatted(tag);
        for (String line : List.of("PUT /doc", "PATCH /doc")) {
            assertThat(send(line, conditions).status()).isEqualTo(200);
            assertThat(received.fields().one("If")).isEqualTo("([" + own + "])");
            assertThat(received.fields().one("If-Range")).isEqualTo(tag);
        }
        etag = "\"2\"";
        assertThat(send("PUT /doc", conditions).status()).isEqualTo(412);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "cache: { default-ttl: 1h }"})
    void aReadNeverTakesThePlainBytesForTheCompressedOnes(String keys) throws Exception {
        start(keys);
        String tag = send("GET /doc", GZIP).fields().one("ETag");
        String both = "If-None-Match: " + tag + ", " + etag + "\r\n";
        for (String plain : List.of("Accept-Encoding: identity\r\n", GZIP + "Range: bytes=5-\r\n")) {
            WireResponse unchanged = send("GET /doc", plain + both);
            assertThat(unchanged.status()).isEqualTo(304);
            assertThat(unchanged.fields().one("ETag")).isEqualTo(etag);
            assertThat(send("GET /doc", plain + "If-None-Match: " + tag + "\r\n")
                            .status())
                    .isIn(200, 206);
        }
        assertThat(send("GET /doc", GZIP + both).fields().one("ETag")).isEqualTo(tag);

        String range = GZIP + "Range: bytes=5-\r\n";
        assertThat(send("GET /doc", range + "If-Range: " + tag + "\r\n").status())
                .isEqualTo(200);
        assertThat(send("GET /doc", range + "If-Match: " + tag + "\r\n").status())
                .isEqualTo(200);
        assertThat(received.fields().has("Range")).isFalse();
        send("GET /doc", range + "If-Match: " + etag + "\r\n");
        assertThat(received.fields().has("Range")).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"AWS4-HMAC-SHA256 Credential=a, SignedHeaders=host, Signature=b", "SharedKey a:b"})
    void aClientThatSignsItsHeadersKeepsThemAndGetsTheOriginalTag(String credentials) throws Exception {
        start("");
        String earlier = send("GET /doc", GZIP).fields().one("ETag");
        Fields fields = send(
                        "GET /doc", GZIP + "Authorization: " + credentials + "\r\nIf-None-Match: " + earlier + "\r\n")
                .fields();
        assertThat(fields.one("ETag")).isEqualTo(etag);
        assertThat(fields.has("Content-Encoding")).isFalse();
        assertThat(received.fields().one("If-None-Match")).isEqualTo(earlier);
    }

    @ParameterizedTest
    @CsvSource({
        "MOVE /tmp, http://a/doc, true",
        "MOVE /tmp[1], https://a:443/doc, true",
        "POST /doc?uploadId=1, /other, true",
        "COPY /tmp, /doc, true",
        "MOVE /tmp, https://a/doc, true",
        "PUT /doc?X-Amz-Signature=1, /other, true",
        "POST /doc?action=1, /other, false",
        "MOVE /tmp, http://b/doc, false",
        "GET /tmp, /doc, false"
    })
    void aWriteRemovesWhatItChangesFromTheCache(String line, String destination, boolean removes) throws Exception {
        start(
                "cache: { default-ttl: 1h }, request-headers: { replace: [ { name: Destination, regex: '^https://a', to: 'http://inner' } ] }");
        send("GET /doc", "");
        etag = "\"2\"";
        send(line, "Destination: " + destination + "\r\n");
        assertThat(send("GET /doc", "").fields().one("ETag")).isEqualTo(removes ? "\"2\"" : "\"1\"");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "body"})
    void aSignedExpectReachesTheBackend(String body) throws Exception {
        start("buffering: on");
        try (RawClient client = node.connect()) {
            client.send(
                    "PUT /doc HTTP/1.1\r\nHost: a\r\nExpect: 100-continue\r\nAuthorization: a SignedHeaders=expect;host\r\nContent-Length: "
                            + body.length() + "\r\n\r\n" + body);
            assertThat(client.finalResponse("PUT").status()).isEqualTo(200);
        }
        assertThat(received.fields().has("Expect")).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"x-forwarded-prefix", "x-forwarded-host"})
    void aDroppedHeaderThatAnEditCopiesStaysInTheCacheKey(String name) throws Exception {
        start("cache: { default-ttl: 1h }, request-headers: { set: { Via: '%{header." + name + "}' } }");
        send("GET /doc", name + ": b\r\n");
        assertThat(send("GET /doc", name + ": b\r\n").fields().has("Age")).isTrue();
        assertThat(send("GET /doc", "").fields().has("Age")).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"'', 200", "buffering: on, 200", "access: { deny: [ 127.0.0.1 ] }, 403"})
    void anEmptyUploadGetsOneContinueAndKeepsItsConnection(String keys, int status) throws Exception {
        start(keys);
        try (RawClient client = node.connect()) {
            client.send("PUT /doc HTTP/1.1\r\nHost: a\r\nExpect: 100-continue\r\nContent-Length: 0\r\n\r\n".repeat(2));
            for (int i = 0; i < 2; i++) {
                assertThat(client.reader().responseHead().status()).isEqualTo(100);
                assertThat(client.response().status()).isEqualTo(status);
            }
        }
    }
}
