package io.millrace.proxy.traffic.http.downstream;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Uploads that are refused while they are on their way, and are far larger than what the kernels hold of them. */
@Timeout(60)
@ExtendWith(CleanState.class)
final class RefusedUploadIT {
    private static final int MEBIBYTES = 48;
    private static final String CONFIG = """
            listeners:
              - name: web
                bind: 127.0.0.1:0
                protocol: http
                routes: [ { match: { path: /small }, pool: web, max-body: 1KiB }, { pool: web } ]
            pools: [ { name: web, endpoints: [ "%s" ] } ]
            """;

    @ParameterizedTest
    @CsvSource({"/backend, false, 403", "/small, false, 413", "/small, true, 413", "/%zz, false, 400"})
    void aClientThatSendsItsWholeUploadBeforeItReadsGetsTheStatus(String path, boolean chunked, int status)
            throws Exception {
        BackendScript refuse = connection -> {
            if (connection.reader().requestHeadOrNull() != null && path.equals("/backend")) {
                connection.send("HTTP/1.1 403 No\r\nConnection: close\r\nContent-Length: 0\r\n\r\n");
            }
            connection.ending();
        };
        try (RecordingBackend backend = RecordingBackend.start(refuse);
                TestNode node = TestNode.start(1, CONFIG.formatted(backend.address()));
                RawClient client = node.connect()) {
            int bytes = MEBIBYTES << 20;
            String framing = chunked
                    ? "Transfer-Encoding: chunked\r\n\r\n" + Integer.toHexString(bytes) + "\r\n"
                    : "Content-Length: " + bytes + "\r\n\r\n";
            client.send("PUT " + path + " HTTP/1.1\r\nHost: a.example\r\n" + framing);
            byte[] piece = new byte[1 << 20];
            for (int i = 0; i < MEBIBYTES; i++) {
                client.send(piece);
            }

            WireResponse response = client.response();
            assertThat(response.status()).isEqualTo(status);
            assertThat(response.closes()).isTrue();
        }
    }
}
