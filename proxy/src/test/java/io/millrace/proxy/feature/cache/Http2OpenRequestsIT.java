package io.millrace.proxy.feature.cache;

import static io.millrace.proxy.testing.Http2Client.CANCEL;
import static io.millrace.proxy.testing.Http2Client.DATA;
import static io.millrace.proxy.testing.Http2Client.END_HEADERS;
import static io.millrace.proxy.testing.Http2Client.END_STREAM;
import static io.millrace.proxy.testing.Http2Client.HEADERS;
import static io.millrace.proxy.testing.Http2Client.PING;
import static io.millrace.proxy.testing.Http2Client.RST_STREAM;
import static io.millrace.proxy.testing.Http2Client.request;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The cache and HTTP/2 requests whose headers do not end the stream. */
@ExtendWith(CleanState.class)
final class Http2OpenRequestsIT {
    private static final byte HPACK_ADD_ENTRY = 0x40;
    private static final int HPACK_NEWEST_ENTRY = 0x80 | 62;

    @AutoClose
    private RecordingBackend backend;

    @AutoClose
    private TestNode node;

    @AutoClose
    private Http2Client client;

    @BeforeEach
    void start() throws Exception {
        backend = RecordingBackend.start(BackendScript.ok("body"));
        node = TestNode.startWithBudget(
                "1MiB",
                Setup.http(
                        List.of("http2: { enabled: on }", "cache: { default-ttl: 1h }"), List.of(), backend.address()));
        client = Http2Client.connect(node.web());
    }

    /** Sends the headers and the next frame in one write, so that a slow test cannot outlast the wait. */
    private void send(int stream, String method, int type, int flags, byte... payload) throws IOException {
        ByteArrayOutputStream frames = new ByteArrayOutputStream();
        frames.write(Http2Client.bytes(HEADERS, END_HEADERS, stream, Http2Client.block(request(method, "/"))));
        frames.write(Http2Client.bytes(type, flags, stream, payload));
        client.send(frames.toByteArray());
    }

    private String cacheStatus(int stream) throws IOException {
        return client.answer(stream).fields().get("cache-status");
    }

    @ParameterizedTest
    @ValueSource(strings = {"GET", "HEAD"})
    void anEmptyDataFrameIsNoBody(String method) throws IOException {
        send(1, "GET", DATA, END_STREAM);
        assertThat(cacheStatus(1)).endsWith("stored");

        send(3, method, DATA, END_STREAM);

        assertThat(cacheStatus(3)).startsWith("millrace; hit");
        assertThat(backend.connection(0).received()).doesNotContainIgnoringCase("chunked", "content-length");
    }

    @Test
    void aBodyIsForwarded() throws IOException {
        send(1, "GET", DATA, END_STREAM, "query".getBytes(StandardCharsets.US_ASCII));

        assertThat(cacheStatus(1)).endsWith("bypass");
        assertThat(backend.connection(0).received()).endsWith("5\r\nquery\r\n0\r\n\r\n");
    }

    @Test
    void trailersAreForwarded() throws IOException {
        send(1, "GET", HEADERS, END_HEADERS | END_STREAM, Http2Client.block("x-sum", "0"));

        assertThat(cacheStatus(1)).endsWith("bypass");
        assertThat(backend.connection(0).received()).endsWith("0\r\nx-sum: 0\r\n\r\n");
    }

    @Test
    void aStreamThatStaysOpenIsForwarded() throws IOException {
        client.headers(1, false, request("GET", "/"));
        Await.until("the backend has the headers", () -> backend.receivedBytes() > 0);
        client.data(1, true, "late");

        assertThat(cacheStatus(1)).endsWith("bypass");
        assertThat(backend.connection(0).received()).endsWith("4\r\nlate\r\n0\r\n\r\n");
    }

    @Test
    void aCancelledRequestIsCountedAndLeavesNothingToTheNextStream() throws IOException {
        send(1, "GET", RST_STREAM, 0, new byte[] {0, 0, 0, CANCEL});
        client.frame(PING, 0, 0, new byte[8]).next(PING);
        assertThat(node.meter("millrace.http.exchanges.failed", "reason", "client_gone"))
                .isEqualTo(1);

        send(3, "POST", DATA, END_STREAM, (byte) 'x');

        assertThat(cacheStatus(3)).endsWith("method");
        assertThat(backend.connections()).hasSize(1);
        assertThat(backend.connection(0).received()).startsWith("POST ").doesNotContain("GET");
    }

    @Test
    @ExpectedLog("memory budget of 1 MiB reached")
    void waitingRequestsAreShedWhenMemoryIsFull() throws IOException {
        client.send(largeOpenRequests(40));

        assertThat(client.answer(1).status()).isEqualTo("503");
        assertThat(client.ends()).isTrue();
        assertThat(node.meter("millrace.memory.shed", "kind", "request")).isEqualTo(40);
        assertThat(backend.connections()).isEmpty();
        assertThat(node.exchange("GET / HTTP/1.1\r\nHost: a\r\n\r\n").text()).isEqualTo("body");
    }

    /** GETs with 40 KB of headers each. HPACK makes them small enough for one read, so that all wait at once. */
    private static byte[] largeOpenRequests(int count) {
        byte[] tableEntry = Http2Client.block("x-large", "x".repeat(2_000));
        tableEntry[0] = HPACK_ADD_ENTRY;
        ByteArrayOutputStream frames = new ByteArrayOutputStream();
        for (int i = 0; i < count; i++) {
            ByteArrayOutputStream block = new ByteArrayOutputStream();
            block.writeBytes(Http2Client.block(request("GET", "/")));
            if (i == 0) {
                block.writeBytes(tableEntry);
            }
            for (int copy = 0; copy < 20; copy++) {
                block.write(HPACK_NEWEST_ENTRY);
            }
            frames.writeBytes(Http2Client.bytes(HEADERS, END_HEADERS, 2 * i + 1, block.toByteArray()));
        }
        return frames.toByteArray();
    }
}
