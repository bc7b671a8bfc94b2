package io.millrace.proxy.behaviour.multiplexed;

import static io.millrace.proxy.testing.Http2Client.CONTINUATION;
import static io.millrace.proxy.testing.Http2Client.END_HEADERS;
import static io.millrace.proxy.testing.Http2Client.END_STREAM;
import static io.millrace.proxy.testing.Http2Client.HEADERS;
import static io.millrace.proxy.testing.Http2Client.PROTOCOL_ERROR;
import static io.millrace.proxy.testing.Http2Client.RST_STREAM;
import static io.millrace.proxy.testing.Http2Client.request;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.Http2Client.Frame;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** What breaks the rules of HTTP/2: refused, and no business of anybody else's. */
@ExtendWith(CleanState.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class Http2BadInputIT {
    @AutoClose
    private RecordingBackend backend;

    @AutoClose
    private TestNode node;

    @BeforeAll
    void start() throws Exception {
        backend = RecordingBackend.start(BackendScript.ok("body"));
        node = TestNode.start(Setup.http(List.of("http2: { enabled: on }"), List.of(), backend.address()));
    }

    @AfterEach
    void theNextClientIsServed() throws IOException {
        try (Http2Client client = Http2Client.connect(node.web())) {
            client.get(1, "/");
            assertThat(client.answer(1).status()).isEqualTo("200");
        }
    }

    static Stream<Arguments> malformed() {
        return Stream.of(
                Arguments.of("upper-case name", request("GET", "/", "X-Upper", "1")),
                Arguments.of("empty name", request("GET", "/", "", "1")),
                Arguments.of("space in name", request("GET", "/", "a b", "1")),
                Arguments.of("colon in name", request("GET", "/", "a:b", "1")),
                Arguments.of("line break in name", request("GET", "/", "a\r\nb", "1")),
                Arguments.of("line break in value", request("GET", "/", "a", "1\r\nx-evil: 1")),
                Arguments.of("LF in value", request("GET", "/", "a", "1\nx")),
                Arguments.of("NUL in value", request("GET", "/", "a", "1\0")),
                Arguments.of("space before value", request("GET", "/", "a", " 1")),
                Arguments.of("space after value", request("GET", "/", "a", "1 ")),
                Arguments.of("connection", request("GET", "/", "connection", "close")),
                Arguments.of("keep-alive", request("GET", "/", "keep-alive", "1")),
                Arguments.of("proxy-connection", request("GET", "/", "proxy-connection", "1")),
                Arguments.of("transfer-encoding", request("GET", "/", "transfer-encoding", "chunked")),
                Arguments.of("upgrade", request("GET", "/", "upgrade", "h2c")),
                Arguments.of("te", request("GET", "/", "te", "gzip")),
                Arguments.of("unknown pseudo-field", request("GET", "/", ":other", "1")),
                Arguments.of("pseudo-field of an answer", request("GET", "/", ":status", "200")),
                Arguments.of("repeated pseudo-field", request("GET", "/", ":path", "/b")),
                Arguments.of(
                        "late pseudo-field",
                        new String[] {":method", "GET", ":scheme", "http", ":path", "/", "a", "b", ":authority", "a"}),
                Arguments.of("no method", new String[] {":scheme", "http", ":authority", "a", ":path", "/"}),
                Arguments.of("no scheme", new String[] {":method", "GET", ":authority", "a", ":path", "/"}),
                Arguments.of("no path", new String[] {":method", "GET", ":scheme", "http", ":authority", "a"}),
                Arguments.of("empty path", request("GET", "")),
                Arguments.of("path without slash", request("GET", "p")),
                Arguments.of("absolute path", request("GET", "http://b/")),
                Arguments.of("path with space", request("GET", "/a b")),
                Arguments.of("path with line break", request("GET", "/ HTTP/1.1\r\nx: y")),
                Arguments.of("asterisk", request("GET", "*")),
                Arguments.of("method with space", request("GET /b", "/")),
                Arguments.of(
                        "odd scheme",
                        new String[] {":method", "GET", ":scheme", "ftp", ":authority", "a", ":path", "/"}),
                Arguments.of("another host", request("GET", "/", "host", "b")),
                Arguments.of("two hosts", request("GET", "/", "host", "a", "host", "a")),
                Arguments.of("length without data", request("GET", "/", "content-length", "1")));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("malformed")
    void aMalformedRequestIsResetAndReachesNobody(String what, String[] fields) throws IOException {
        long before = requestsWithoutBody();
        try (Http2Client client = Http2Client.connect(node.web())) {
            client.headers(1, true, fields);
            Frame reset = client.next(RST_STREAM);
            assertThat(reset.stream()).isEqualTo(1);
            assertThat(reset.code()).isEqualTo(PROTOCOL_ERROR);
            assertThat(requestsWithoutBody()).isEqualTo(before);
            client.get(3, "/");
            assertThat(client.answer(3).status()).isEqualTo("200");
        }
    }

    /** Without those of POST, since what was cut of these may come to the backend a moment later. */
    private long requestsWithoutBody() {
        return backend.connections().stream()
                .flatMap(connection -> connection.received().lines())
                .filter(line -> line.endsWith(" HTTP/1.1") && !line.startsWith("POST "))
                .count();
    }

    static Stream<Arguments> refused() {
        return Stream.of(
                Arguments.of("userinfo in authority", "400", new String[] {
                    ":method", "GET", ":scheme", "http", ":authority", "u@a", ":path", "/"
                }),
                Arguments.of("no authority", "400", new String[] {":method", "GET", ":scheme", "http", ":path", "/"}),
                Arguments.of("fragment", "400", request("GET", "/a#b")),
                Arguments.of("bad escape", "400", request("GET", "/%zz")),
                Arguments.of("two lengths", "400", request("GET", "/", "content-length", "0", "content-length", "0")),
                Arguments.of("odd length", "400", request("GET", "/", "content-length", "+1")),
                Arguments.of("expectation", "417", request("GET", "/", "expect", "more")),
                Arguments.of("long path", "414", request("GET", "/" + "p".repeat(17_000))),
                Arguments.of("large list", "431", request("GET", "/", repeated("c", "v".repeat(3000), 25))),
                Arguments.of("many fields", "431", request("GET", "/", repeated("c", "v", 101))),
                Arguments.of("crumbs", "431", request("GET", "/", repeated("cookie", "v".repeat(3000), 25))),
                Arguments.of("CONNECT", "501", new String[] {":method", "CONNECT", ":authority", "a:1"}));
    }

    private static String[] repeated(String name, String value, int times) {
        String[] pairs = new String[2 * times];
        for (int i = 0; i < times; i++) {
            pairs[2 * i] = name;
            pairs[2 * i + 1] = value;
        }
        return pairs;
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("refused")
    void whatHttp1WouldRefuseIsAnswered(String what, String status, String[] fields) throws IOException {
        long before = requestsWithoutBody();
        try (Http2Client client = Http2Client.connect(node.web())) {
            sendBlock(client, Http2Client.block(fields));
            assertThat(client.answer(1).status()).isEqualTo(status);
            assertThat(requestsWithoutBody()).isEqualTo(before);
        }
    }

    private static void sendBlock(Http2Client client, byte[] block) throws IOException {
        int first = Math.min(block.length, 16_000);
        client.frame(HEADERS, END_STREAM | (first == block.length ? END_HEADERS : 0), 1, Arrays.copyOf(block, first));
        for (int at = first; at < block.length; at += 16_000) {
            int end = Math.min(block.length, at + 16_000);
            client.frame(CONTINUATION, end == block.length ? END_HEADERS : 0, 1, Arrays.copyOfRange(block, at, end));
        }
    }

    static Stream<Arguments> refusedToHead() {
        return Stream.of(
                Arguments.of("expectation", "417", head("/", "expect", "more")),
                Arguments.of("bad escape", "400", head("/%zz")),
                Arguments.of("long path", "414", head("/" + "p".repeat(17_000))),
                Arguments.of("many fields", "431", head("/", repeated("c", "v", 101))));
    }

    private static String[] head(String path, String... more) {
        return request("HEAD", path, more);
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("refusedToHead")
    void aHeadRequestIsRefusedWithoutABody(String what, String status, String[] fields) throws IOException {
        try (Http2Client client = Http2Client.connect(node.web())) {
            sendBlock(client, Http2Client.block(fields));
            Http2Client.Answer answer = client.answer(1);
            assertThat(answer.status()).isEqualTo(status);
            assertThat(answer.fields()).containsKey("content-length");
            assertThat(answer.body()).isEmpty();
        }
    }

    @Test
    void dataThatDoesNotMatchTheLengthIsReset() throws IOException {
        try (Http2Client client = Http2Client.connect(node.web())) {
            client.headers(1, false, request("POST", "/", "content-length", "5"))
                    .data(1, true, "four");
            assertThat(client.next(RST_STREAM).code()).isEqualTo(PROTOCOL_ERROR);
            client.headers(3, false, request("POST", "/", "content-length", "3"))
                    .data(3, true, "four");
            assertThat(client.next(RST_STREAM).code()).isEqualTo(PROTOCOL_ERROR);
        }
    }
}
