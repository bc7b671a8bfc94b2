package io.millrace.proxy.traffic.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.OpenDescriptors;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.TestTransport;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How a route's body stages work together, and which of them let the kernel splice an upload. */
final class RequestBodyStageIT {
    private static final String MIRROR = "mirror: { pool: next, max-buffer: 64MiB }";
    private static final int PIECES = 16;

    @AutoClose
    private final RecordingBackend app;

    @AutoClose
    private final RecordingBackend next;

    RequestBodyStageIT() throws IOException {
        app = RecordingBackend.start(BackendScript.ok("app"));
        next = RecordingBackend.start(BackendScript.ok("next"));
    }

    private TestNode start(String policies) throws Exception {
        return TestNode.start("""
                listeners:
                  - { name: web, bind: "127.0.0.1:0", protocol: http, routes: [ { pool: app, %s } ] }
                pools:
                  - { name: app, health-check: off, endpoints: [ "%s" ] }
                  - { name: next, health-check: off, endpoints: [ "%s" ] }
                """.formatted(policies, app.address(), next.address()));
    }

    /** A splice shows as a new pipe, which its worker keeps for two seconds. Only epoll splices. */
    @ParameterizedTest
    @CsvSource({"'', true", "max-body: 1GiB, true", "'" + MIRROR + "', false"})
    void anUploadIsSplicedUnlessAStageNeedsItsBytes(String policies, boolean spliced) throws Exception {
        byte[] piece = new byte[1 << 20];
        try (TestNode node = start(policies);
                RawClient client = node.connect()) {
            List<String> before = pipes();
            boolean newPipe = false;
            client.send("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: " + PIECES * piece.length + "\r\n\r\n");
            for (int i = 0; i < PIECES; i++) {
                client.send(piece);
                newPipe |= !before.containsAll(pipes());
            }

            assertThat(client.response().text()).isEqualTo("app");
            assertThat(newPipe).isEqualTo(spliced && TestTransport.inForce() == Transport.EPOLL);
        }
    }

    private static List<String> pipes() {
        return OpenDescriptors.now().stream()
                .filter(open -> open.contains("pipe:"))
                .toList();
    }

    @Test
    void bytesThatOneStageRejectsReachNeitherTheNextStageNorTheBackend() throws Exception {
        app.script(BackendScript.silent());
        next.script(BackendScript.silent());
        try (TestNode node = start(MIRROR + ", max-body: 5");
                RawClient client = node.connect()) {
            client.send("POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nfirst\r\n");
            for (RecordingBackend backend : List.of(app, next)) {
                Await.until(
                        "the first chunk",
                        () -> backend.connection(0).received().endsWith("first\r\n"));
            }

            // Large enough to be written at once, without a flush.
            client.send("2000\r\n" + "x".repeat(0x2000) + "\r\n0\r\n\r\n");

            assertThat(client.response().status()).isEqualTo(413);
            for (RecordingBackend backend : List.of(app, next)) {
                Await.until("the close", () -> backend.connection(0).seenEndingOrNull() != null);
                assertThat(backend.connection(0).received()).endsWith("first\r\n");
            }
        }
    }
}
