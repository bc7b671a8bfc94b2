package io.millrace.proxy.feature.policy.compression;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import io.millrace.proxy.traffic.policy.ContentCoding;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** The {@code compression} policy in front of a backend. */
final class CompressionIT {

    private static final String TEXT = "Millrace compresses this sentence. ".repeat(100);
    private static final String HTML = "Content-Type: text/html; charset=utf-8\r\n";
    private static final String GZIP = "Accept-Encoding: gzip\r\n";
    private static final String UNFINISHED =
            "HTTP/1.1 200 OK\r\n" + HTML + "Transfer-Encoding: chunked\r\n\r\n5\r\nfirst\r\n";
    private static final int GZIP_HEADER_BYTES = 10;

    private static RecordingBackend backend;
    private static TestNode node;

    /** What the backend sends for the next request, on whichever connection. */
    private static volatile String next;

    @BeforeAll
    static void start() throws Exception {
        backend = RecordingBackend.start(BackendScript.http(request -> next));
        node = TestNode.start("""
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    http2: { enabled: on }
                    compression: {}
                    routes:
                      - { match: { path: /off }, pool: app, compression: off }
                      - { match: { path: /all }, pool: app, compression: { types: [ "*/*" ], min-size: 0B, level: 1 } }
                      - { match: { path: /narrow }, pool: app, compression: { encodings: [ gzip, br ] } }
                      - { pool: app }
                pools: [ { name: app, endpoints: [ "%s" ] } ]
                """.formatted(backend.address()));
    }

    @AfterAll
    static void stop() throws IOException {
        node.close();
        backend.close();
    }

    private static WireResponse get(String path, String headers, String backendResponse) throws IOException {
        next = backendResponse;
        return node.exchange("GET " + path + " HTTP/1.1\r\nHost: a\r\n" + headers + "\r\n");
    }

    private static String decoded(byte[] body) throws IOException {
        return new String(Decoders.all(ContentCoding.GZIP, body), ISO_8859_1);
    }

    private static String accepting(ContentCoding coding) {
        return "Accept-Encoding: " + coding.token() + "\r\n";
    }

    @ParameterizedTest
    @EnumSource
    void compressesAndEditsTheHeaders(ContentCoding coding) throws IOException {
        WireResponse response = get(
                "/",
                accepting(coding),
                Answers.ok(TEXT, HTML + "ETag: \"1\"\r\nVary: Origin\r\nAccept-Ranges: bytes\r\n"));
        assertThat(Decoders.all(coding, response.body())).asString(ISO_8859_1).isEqualTo(TEXT);
        assertThat(response.body()).hasSizeLessThan(200);
        assertThat(response.fields().one("Content-Encoding")).isEqualTo(coding.token());
        assertThat(response.fields().one("ETag")).isEqualTo("W/\"1-millrace1\"");
        assertThat(response.fields().one("Vary")).isEqualTo("Origin, Accept-Encoding");
        assertThat(response.fields().has("Accept-Ranges")).isFalse();
        assertThat(node.meter("millrace.policy.actions", "policy", "compression", "outcome", coding.token()))
                .isPositive();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            /       | gzip, deflate, br, zstd | zstd
            /       | gzip, deflate, br       | br
            /       | zstd;q=0.5, gzip        | gzip
            /       | *                       | zstd
            /narrow | gzip, deflate, br, zstd | gzip
            /narrow | zstd, br                | br
            """)
    void theClientsWeightsComeBeforeTheConfiguredOrder(String path, String accepted, String chosen) throws IOException {
        WireResponse response = get(path, "Accept-Encoding: " + accepted + "\r\n", Answers.ok(TEXT, HTML));
        assertThat(response.fields().one("Content-Encoding")).isEqualTo(chosen);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            *                        | *
            Origin , ACCEPT-encoding | Origin , ACCEPT-encoding
            Accept-Encodings         | Accept-Encodings, Accept-Encoding
            """)
    void addsToVaryOnlyWhatIsMissing(String before, String after) throws IOException {
        WireResponse response = get("/", GZIP, Answers.ok(TEXT, HTML + "Vary: " + before + "\r\n"));
        assertThat(response.fields().one("Vary")).isEqualTo(after);
    }

    @Test
    @Tag("lab")
    void usesGzipWhileOpenStreamsFillTheEncodersPartOfTheBudget() throws Exception {
        String browser = "GET / HTTP/1.1\r\nHost: a\r\nAccept-Encoding: gzip, br, zstd\r\n\r\n";
        try (TestNode small = TestNode.startWithBudget("8MiB", """
                listeners:
                  - { name: web, bind: "127.0.0.1:0", protocol: http, http2: { enabled: on }, compression: on, pool: app }
                pools: [ { name: app, endpoints: [ "%s" ] } ]
                """.formatted(backend.address()))) {
            try (Http2Client slow = Http2Client.connect(small.web())) {
                next = UNFINISHED;
                slow.headers(1, true, Http2Client.request("GET", "/", "accept-encoding", "zstd"));
                slow.next(Http2Client.DATA);
                Await.until(
                        "the encoder is counted",
                        () -> small.meter("millrace.memory.budget.used.bytes") >= ZstdStream.ENCODER_BYTES);

                next = Answers.ok(TEXT, HTML);
                assertThat(decoded(small.exchange(browser).body())).isEqualTo(TEXT);
                assertThat(small.exchange(browser.replace("gzip, ", "")).text()).isEqualTo(TEXT);
            }
            Await.until("the stream has ended", () -> small.meter("millrace.connections.open") == 0);
            assertThat(small.exchange(browser).fields().one("Content-Encoding")).isEqualTo("zstd");
        }
    }

    @Test
    void compressesForHttp2AndHttp10() throws IOException {
        next = Answers.ok(TEXT, "Content-Type: application/problem+json\r\n");
        try (Http2Client client = Http2Client.connect(node.web())) {
            client.headers(
                    1, true, Http2Client.request("GET", "/", "accept-encoding", "deflate", "accept-encoding", "gzip"));
            Http2Client.Answer response = client.answer(1);
            assertThat(response.fields())
                    .containsEntry("content-encoding", "gzip")
                    .doesNotContainKey("content-length");
            assertThat(decoded(response.body().getBytes(ISO_8859_1))).isEqualTo(TEXT);
        }
        assertThat(decoded(node.exchange("GET / HTTP/1.0\r\n" + GZIP + "\r\n").body()))
                .isEqualTo(TEXT);
    }

    @ParameterizedTest
    @EnumSource
    void compressesABodyThatWouldBeSpliced(ContentCoding coding) throws IOException {
        byte[] noise = new byte[3 << 20];
        new Random(23).nextBytes(noise);
        String body = new String(noise, ISO_8859_1);
        WireResponse response = get("/all", accepting(coding), Answers.ok(body, "Content-Type: image/png\r\n"));
        assertThat(Arrays.equals(Decoders.all(coding, response.body()), noise)).isTrue();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            /    | Accept: */*                 | Content-Type: text/html                       | true
            /    | Accept-Encoding: gzip;q=0   | Content-Type: text/html                       | true
            /    | GZIP~Range: bytes=0-        | Content-Type: text/html                       | true
            /    | GZIP~Cache-Control: no-transform | Content-Type: text/html                  | true
            /    | GZIP | Content-Type: text/html~Cache-Control: public~Cache-Control: No-Transform | false
            /    | GZIP | Content-Type: text/html~Content-Encoding: br                         | false
            /    | GZIP | Content-Type: image/png                                              | false
            /    | GZIP | X-No-Type: 1                                                         | false
            /    | GZIP | Content-Type: application/json-seq                                   | false
            /narrow | Accept-Encoding: zstd | Content-Type: text/html                          | true
            /off | GZIP | Content-Type: text/html                                              | false
            /all | GZIP | Content-Type: Text/Event-Stream; charset=utf-8                       | false
            /all | GZIP | Content-Type: application/grpc+proto                                 | false
            /all | GZIP | Content-Type: text/html~Content-Range: bytes 0-3499/9000             | true
            """)
    void leavesAlone(String path, String requestHeaders, String responseHeaders, boolean varies) throws IOException {
        WireResponse response = get(
                path,
                requestHeaders.replace("GZIP", GZIP.strip()).replace("~", "\r\n") + "\r\n",
                Answers.ok(TEXT, responseHeaders.replace("~", "\r\n") + "\r\nETag: \"1\"\r\n"));
        assertThat(response.text()).isEqualTo(TEXT);
        assertThat(response.fields().one("ETag")).isEqualTo("\"1\"");
        assertThat(response.fields().has("Vary")).isEqualTo(varies);
    }

    @Test
    void leavesSmallAndBodilessResponsesAlone() throws IOException {
        assertThat(get("/", GZIP, Answers.ok("short", HTML)).text()).isEqualTo("short");
        for (String status : new String[] {"204 No Content", "304 Not Modified"}) {
            WireResponse response = get("/all", GZIP, "HTTP/1.1 " + status + "\r\n" + HTML + "\r\n");
            assertThat(response.fields().has("Content-Encoding")).isFalse();
        }
        next = "HTTP/1.1 200 OK\r\n" + HTML + "Content-Length: 5000\r\n\r\n";
        try (RawClient client = node.connect()) {
            WireResponse head = client.send("HEAD / HTTP/1.1\r\nHost: a\r\n" + GZIP + "\r\n")
                    .response("HEAD");
            assertThat(head.fields().one("Content-Length")).isEqualTo("5000");
            assertThat(head.fields().one("Vary")).isEqualTo("Accept-Encoding");
        }
    }

    @ParameterizedTest
    @EnumSource
    void passesOnWhatAnUnfinishedResponseHasSent(ContentCoding coding) throws IOException {
        next = UNFINISHED;
        try (Http2Client client = Http2Client.connect(node.web())) {
            client.headers(1, true, Http2Client.request("GET", "/", "accept-encoding", coding.token()));
            ByteArrayOutputStream received = new ByteArrayOutputStream();
            while (received.size() <= (coding == ContentCoding.GZIP ? GZIP_HEADER_BYTES : 0)) {
                received.writeBytes(client.next(Http2Client.DATA).payload());
            }
            assertThat(Decoders.first(5, coding, received.toByteArray()))
                    .asString(ISO_8859_1)
                    .isEqualTo("first");
        }
    }
}
