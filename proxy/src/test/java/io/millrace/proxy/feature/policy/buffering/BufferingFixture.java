package io.millrace.proxy.feature.policy.buffering;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.control.report.ProblemReport;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** A node with one buffered route in front of a scripted backend. */
@ExtendWith(CleanState.class)
abstract class BufferingFixture {
    static final int MIB = 1 << 20;
    static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";

    final List<WireRequest> requests = new CopyOnWriteArrayList<>();

    @TempDir
    Path directory;

    @AutoClose
    RecordingBackend app;

    TestNode node;
    String quota = "auto";
    String poolKeys = "";

    @BeforeEach
    void startBackend() throws IOException {
        app = RecordingBackend.start(respondWith(() -> Answers.ok("app")));
    }

    @AfterEach
    void requireAllFilesClosed() {
        try {
            Await.until("no file is left", () -> report().files() == 0 && report().usedBytes() == 0);
        } finally {
            node.close();
        }
    }

    BackendScript respondWith(Supplier<String> response) {
        return BackendScript.http(request -> {
            requests.add(request);
            return response.get();
        });
    }

    String file(String routeKeys, String endpoint) {
        return """
                buffering: { directory: "%s", quota: %s }
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    http2: { enabled: on }
                    buffering: on
                    routes: [ { pool: app, %s } ]
                pools:
                  - { name: app, health-check: off, ejection: off, endpoints: [ "%s" ], %s }
                """.formatted(directory, quota, routeKeys, endpoint, poolKeys);
    }

    void start(String routeKeys) throws Exception {
        node = TestNode.start(1, file(routeKeys, app.address()));
    }

    BufferingReport report() {
        return new BufferingStatusMember().read(node.node().context());
    }

    List<String> problems() {
        return new BufferingStatusMember()
                .problems(report()).stream().map(ProblemReport::toString).toList();
    }

    double count(String outcome) {
        return node.meter("millrace.policy.actions", "policy", "buffering", "outcome", outcome);
    }

    static byte[] random(int bytes) {
        byte[] body = new byte[bytes];
        new Random(bytes).nextBytes(body);
        return body;
    }

    /** AssertJ would print megabytes. */
    static void assertSame(byte[] actual, byte[] expected) {
        assertThat(Arrays.mismatch(actual, expected))
                .as("the first differing byte")
                .isEqualTo(-1);
    }
}
