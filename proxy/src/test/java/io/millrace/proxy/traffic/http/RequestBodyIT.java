package io.millrace.proxy.traffic.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Request bodies over a long round trip, and on a connection that the backend closes. */
class RequestBodyIT {

    @ParameterizedTest
    @CsvSource({
        "PUT, 11, 0, 200",
        "PUT, 5, 100000, 200",
        "DELETE, 0, 11, 200",
        "PUT, 20000, 0, 502",
        "POST, 11, 0, 502",
        "PATCH, 11, 0, 502"
    })
    void onlyAnIdempotentRequestIsSentAgainAfterAReusedConnectionCloses(
            String method, int before, int after, int status) throws Exception {
        AtomicInteger connections = new AtomicInteger();
        String first = "1".repeat(before);
        String rest = "2".repeat(after);
        try (RecordingBackend backend = RecordingBackend.start(connection -> {
                    boolean closes = connections.incrementAndGet() == 1;
                    connection.send(Answers.ok(connection.requestOrNull().text(), ""));
                    StringBuilder seen = new StringBuilder();
                    while (closes && !seen.toString().endsWith("\r\n\r\n" + first)) {
                        byte[] piece = new byte[4096];
                        seen.append(new String(piece, 0, connection.stream().read(piece), StandardCharsets.ISO_8859_1));
                    }
                    connection.close();
                });
                TestNode node = TestNode.start(1, Setup.http(backend.address()));
                RawClient client = node.connect()) {
            client.exchange("GET / HTTP/1.1\r\nHost: a\r\n\r\n");

            client.send(method + " / HTTP/1.1\r\nHost: a\r\nContent-Length: " + (before + after) + "\r\n\r\n" + first);
            if (after > 0) {
                Await.until("the second connection", () -> connections.get() == 2);
                client.send(rest);
            }

            WireResponse response = client.response();
            assertThat(response.status()).isEqualTo(status);
            assertThat(response.text().equals(first + rest)).isEqualTo(status == 200);
            assertThat(connections).hasValue(status == 200 ? 2 : 1);
        }
    }

    /** The budget has room for one grown window, so each upload also shows that the last has returned its share. */
    @Test
    void anHttp2UploadGetsMoreThanAMegabyteUnderWay() throws Exception {
        try (RecordingBackend backend = RecordingBackend.start(
                        connection -> connection.stream().transferTo(OutputStream.nullOutputStream()));
                TestNode node = TestNode.startWithBudget(
                        "16MiB", Setup.http(List.of("http2: { enabled: on }"), List.of(), backend.address()))) {
            for (int i = 0; i < 2; i++) {
                try (Http2Client client = Http2Client.connect(node.web())) {
                    assertThat(uploadUntilGrown(client, 1)).isBetween(1 << 20, 3 << 20);
                    client.frame(Http2Client.RST_STREAM, 1, Http2Client.CANCEL);
                    assertThat(uploadUntilGrown(client, 3)).isBetween(1 << 20, 3 << 20);
                }
            }
        }
    }

    /** Sends all that it may for some round trips, and returns the last credit. */
    private static int uploadUntilGrown(Http2Client client, int stream) throws IOException {
        client.headers(stream, false, Http2Client.request("PUT", "/"));
        int credit = 65_535;
        for (int round = 0; round < 20 && credit < 1 << 20; round++) {
            for (int left = credit; left > 0; left -= 16_384) {
                client.frame(Http2Client.DATA, 0, stream, new byte[Math.min(left, 16_384)]);
            }
            Http2Client.Frame update = client.next(Http2Client.WINDOW_UPDATE);
            while (update.stream() != stream) {
                update = client.next(Http2Client.WINDOW_UPDATE);
            }
            credit = ByteBuffer.wrap(update.payload()).getInt();
        }
        return credit;
    }
}
