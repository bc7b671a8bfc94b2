package io.millrace.proxy.feature.policy.buffering;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.util.concurrent.CountDownLatch;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Responses to clients that read late. */
final class ResponseBufferingIT extends BufferingFixture {
    /** More than the kernel's socket buffers take. */
    private final byte[] body = random(16 * MIB);

    private final CountDownLatch backendFree = new CountDownLatch(1);

    private void serve(String headerLines, boolean chunked) {
        app.script(connection -> {
            connection.socket().setSendBufferSize(64 * 1024);
            connection.requestOrNull();
            connection.send("HTTP/1.1 200 OK\r\nConnection: close\r\n" + headerLines
                    + (chunked
                            ? "Transfer-Encoding: chunked\r\n\r\n" + Integer.toHexString(body.length)
                            : "Content-Length: " + body.length + "\r\n")
                    + "\r\n");
            connection.send(body);
            connection.send(chunked ? "\r\n0\r\nX-Sum: 7\r\n\r\n" : "");
            connection.ending();
            backendFree.countDown();
        });
    }

    private RawClient slowClient() throws IOException {
        return RawClient.connect(node.web(), 64 * 1024);
    }

    @ParameterizedTest
    @CsvSource({
        "'', false",
        "'', true",
        "cache: on, false",
        "cache: on, true",
        "'response-rate: { rate: 800Mbit }', true"
    })
    void theBackendIsFreeBeforeTheClientReads(String keys, boolean chunked) throws Exception {
        poolKeys = "limits: { per-endpoint: 1 }";
        serve("Cache-Control: max-age=60\r\n", chunked);
        node = TestNode.start("cache: { size: 8MiB }\n" + file(keys, app.address()));
        try (RawClient client = slowClient()) {
            client.send(GET + GET);
            Await.passed(backendFree);
            app.script(BackendScript.ok("next"));
            assertThat(node.exchange(GET).text()).isEqualTo("next");
            WireResponse response = client.response();
            assertSame(response.body(), body);
            assertThat(response.trailers().has("X-Sum")).isEqualTo(chunked && !keys.contains("cache"));
            assertThat(client.response().text()).isEqualTo("next");
        }
    }

    @Test
    void aCompressedBodyIsStoredWithItsEnd() throws Exception {
        serve("Content-Type: text/plain\r\n", false);
        start("compression: on");
        try (RawClient client = slowClient()) {
            client.send("GET / HTTP/1.1\r\nHost: a\r\nAccept-Encoding: gzip\r\n\r\n");
            Await.passed(backendFree);
            assertSame(
                    new GZIPInputStream(
                                    new ByteArrayInputStream(client.response().body()))
                            .readAllBytes(),
                    body);
        }
    }

    @Test
    void anHttp2ClientWithAClosedWindowHoldsNoBackend() throws Exception {
        serve("", false);
        start("");
        try (Http2Client client = Http2Client.connect(node.web())) {
            client.get(1, "/");
            Await.passed(backendFree);
            client.frame(Http2Client.WINDOW_UPDATE, 0, body.length).frame(Http2Client.WINDOW_UPDATE, 1, body.length);
            assertSame(client.answer(1).body().getBytes(ISO_8859_1), body);
        }
    }

    @Test
    void theStartGoesOutAtOnceAndACutStaysVisible() throws Exception {
        app.script(BackendScript.onceAndHold("HTTP/1.1 200 OK\r\nContent-Length: 99000000\r\n\r\nab"));
        start("");
        try (RawClient client = slowClient()) {
            WireResponse.Head head = client.send(GET).reader().responseHead();
            assertThat(client.readExactly(2)).asString().isEqualTo("ab");
            app.connection(0).send(body);
            app.connection(0).halfClose();
            assertThatThrownBy(() -> client.reader().finish(head, "GET"))
                    .isInstanceOf(IOException.class)
                    .isNotInstanceOf(SocketTimeoutException.class);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "Content-Type: text/plain, 1",
        "Content-Type: Text/Event-Stream; charset=utf-8, 0",
        "Content-Type: application/grpc+proto, 0",
        "x-accel-buffering: No, 0"
    })
    void streamsAreNotStored(String header, int stored) throws Exception {
        app.script(BackendScript.once(Answers.ok("a".repeat(MIB), header + "\r\n")));
        start("response-headers: { remove: [ X-Accel-Buffering ] }");
        try (Http2Client client = Http2Client.connect(node.web())) {
            client.get(1, "/");
            // The window stays closed until then, and opens by one frame at a time, so the client always lags.
            Await.until("storing has begun, if at all", () -> count("response") >= stored);
            for (int received = 0; received < MIB; ) {
                int bytes = client.next(Http2Client.DATA).payload().length;
                client.frame(Http2Client.WINDOW_UPDATE, 0, bytes).frame(Http2Client.WINDOW_UPDATE, 1, bytes);
                received += bytes;
            }
        }
        assertThat(count("response")).isEqualTo(stored);
    }

    @ParameterizedTest
    @CsvSource({"'buffering: { response: 4MiB }', auto", "'', 4MiB"})
    @ExpectedLog("buffering: ")
    void aFullBufferPassesTheRestAtTheClientsSpeed(String keys, String diskQuota) throws Exception {
        quota = diskQuota;
        serve("", false);
        start(keys);
        try (RawClient client = slowClient()) {
            client.send(GET);
            Await.until("the buffer is full", () -> count("overflow") == 1);
            assertThat(report().usedBytes()).isLessThan(5 * MIB);
            assertThat(problems()).hasSize(keys.isEmpty() ? 1 : 0);
            assertSame(client.response().body(), body);
        }
    }

    @Test
    @ExpectedLog("buffering: ")
    void aLargerQuotaFreesAWaitingBackend() throws Exception {
        quota = "1MiB";
        serve("", false);
        start("");
        try (RawClient client = slowClient()) {
            client.send(GET);
            Await.until("the buffer is full", () -> count("overflow") == 1);
            quota = "auto";
            node.reload(file("", app.address()));
            Await.passed(backendFree);
            assertSame(client.response().body(), body);
        }
    }

    @Test
    @Tag("lab")
    void aClientThatNeverReadsLosesItsFileAtTheIdleTimeout() throws Exception {
        serve("", false);
        start("timeouts: { stream-idle: 2s }");
        try (RawClient client = slowClient()) {
            client.send(GET);
            Await.until("a file is open", () -> report().files() == 1);
            Await.until("the file is closed", () -> report().files() == 0);
        }
    }
}
